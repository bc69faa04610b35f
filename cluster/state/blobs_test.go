package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// TestBlobs_areReadInTheirNamespaces checks that knowing a digest is not enough
// to read a value of another namespace.
func TestBlobs_areReadInTheirNamespaces(t *testing.T) {
	r := newRig(t)
	const digest = "sha256:01"
	check := func(when string, own, other bool) {
		t.Helper()
		for range 2 { // the second time after a restart
			if got := r.m.BlobReadable("own", digest, true); got != own {
				t.Errorf("%s: readable in its namespace: %v", when, got)
			}
			if got := r.m.BlobReadable("other", digest, true); got != other {
				t.Errorf("%s: readable in another namespace: %v", when, got)
			}
			r.reload()
		}
	}
	check("before it is used", true, true)
	r.module("own", "mod")
	s := r.worker("w", 1)
	a := r.in("own", 1, func(_ *queue.Spec, c *command.Call) { c.Blobs = []string{digest} }).Effects.Assigned[0]
	check("of a task", true, false)
	r.complete(s, a, queue.Outcome{OK: true})
	check("of a finished task", true, false)
	if refused := r.delete(&command.DeleteFinished{Tasks: []command.FinishedTask{{ID: id(1), Attempts: 1}}}); len(refused) > 0 {
		t.Fatal("the task cannot be deleted")
	}
	check("after it was deleted", true, true)
	if uses := inside(&r.m.blobs, "uses"); uses.Len() != len(r.m.Blobs()) { // those of the modules
		t.Errorf("%s are left", describe(uses))
	}
}
