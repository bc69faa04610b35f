package e2e

import (
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"

	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestOutlastsEveryTimeout runs tasks that last several times longer than the
// session of a silent worker. Meanwhile, the leadership is transferred and the
// leader is killed. No task may be considered lost, and each must run once.
func TestOutlastsEveryTimeout(t *testing.T) {
	t.Parallel()
	c := testnode.NewCluster(t, 3, "--role", "server")
	cl := c.Client()
	testnode.Push(t, cl, guests.Sleep)
	c.AddWorker("--concurrency", "4")
	c.AddWorker("--concurrency", "4") // a free worker that would get lost tasks
	call := sleepFor(size(20_000, 60_000))
	call.Timeout = windrow.After(5 * time.Minute)
	begun := submitMany(t, c.Leader().Client(), 4, call)
	begun.until("all to be started", started)
	session := sessions(t, cl)
	c.HandOver()
	c.Leader().Kill()
	changed := time.Now()
	begun.c = cl
	for id, task := range begun.until("all to end", succeeded) {
		if task.Delivery != 1 || task.Attempt != 1 || task.StartedAt.After(changed) {
			t.Errorf("task %s had %d deliveries, %d attempts, and began %v after the leader was killed", id, task.Delivery, task.Attempt, task.StartedAt.Sub(changed))
		}
	}
	for worker, is := range sessions(t, cl) {
		if is != session[worker] {
			t.Errorf("the session of %s was %s and is %s", worker, session[worker], is)
		}
	}
}
