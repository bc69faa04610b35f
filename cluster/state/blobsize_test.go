package state

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// blobSizes sets the sizes of some blobs, whether they are referenced or not.
func (g *generator) blobSizes() command.Command {
	c := &command.SizeBlobs{}
	for range rapid.IntRange(1, 4).Draw(g.t, "sizes") {
		digest := g.pick("sized", "sha256:00", "sha256:01", "sha256:02", "sha256:05", "sha256:06", "sha256:07", "sha256:08")
		c.Blobs = append(c.Blobs, command.BlobSize{Namespace: g.namespace(), Digest: digest, Size: rapid.Int64Range(-1, 20).Draw(g.t, "size")})
	}
	return c
}

// TestQuotas_blobs checks that a blob counts once for each namespace that
// references it. It counts from the time when its size is known until nothing
// references it.
func TestQuotas_blobs(t *testing.T) {
	r := newRig(t)
	r.module("other", "mod")
	r.limits("default", map[command.Quota]int64{command.QuotaBytes: 1000})
	s := r.worker("w", 10)
	const digest = "sha256:01"
	with := func(_ *queue.Spec, c *command.Call) { c.Payload, c.Blobs = nil, []string{digest} }
	without := func(_ *queue.Spec, c *command.Call) { c.Payload = nil }
	check := func(when string, own, other int64) {
		t.Helper()
		for range 2 { // the second time after a restart
			for namespace, want := range map[string]int64{"default": own, "other": other} {
				if got := r.m.Namespace(namespace).Used[command.QuotaBytes] - r.m.quotas.Of(namespace).ExpiringBytes; got != want {
					t.Errorf("%s: namespace %s uses %d bytes, not %d", when, namespace, got, want)
				}
			}
			r.reload()
		}
	}
	first := r.submit(1, with)
	if !first.Effects.Unsized {
		t.Error("nobody hears of a blob without a size")
	}
	second := r.submit(2, with)
	r.in("other", 3, with)
	check("before the size is known", 0, 0)
	if l := r.m.UnsizedBlobs(); len(l) != 4 { // including the modules
		t.Errorf("%+v wait for their sizes", l)
	}
	sizes := &command.SizeBlobs{Blobs: []command.BlobSize{{Namespace: "default", Digest: digest, Size: 1000}, {Namespace: "other", Digest: digest, Size: 1000},
		{Namespace: "other", Digest: "sha256:unknown", Size: 5}, {Namespace: "nobody", Digest: digest, Size: 5}}}
	r.do(sizes)
	check("once it is known", 1000, 1000)
	r.do(sizes)
	check("when it is said again", 1000, 1000)
	refuses(t, r.submit(4, without), command.CodeQuota, command.QuotaBytes)
	refuses(t, r.module("default", "second"), command.CodeQuota, command.QuotaBytes)
	if a := r.in("other", 4, without); a.Results[0].Code != command.OK {
		t.Errorf("another namespace's task is refused: %+v", a.Results[0])
	}
	r.complete(s, first.Effects.Assigned[0], queue.Outcome{OK: true})
	r.complete(s, second.Effects.Assigned[0], queue.Outcome{OK: true})
	check("while results are kept", 1000, 1000)
	for n := byte(1); n <= 2; n++ {
		refuses(t, r.submit(5, without), command.CodeQuota, command.QuotaBytes)
		if refused := r.delete(&command.DeleteFinished{Namespace: "default", Tasks: []command.FinishedTask{{ID: id(n), Attempts: 1}}}); len(refused) > 0 {
			t.Fatal("the task cannot be deleted")
		}
	}
	check("after the tasks were deleted", 0, 1000)
	if a := r.submit(5, without); a.Results[0].Code != command.OK {
		t.Errorf("refused though there is room again: %+v", a.Results[0])
	}
}
