package lead_test

import (
	"errors"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// withDefaultTimeout runs a test with one worker that has two slots.
func withDefaultTimeout(t *testing.T, test func(t *testing.T, c *cluster, w *node)) {
	rigged(t, func(t *testing.T, c *cluster) {
		c.workerTimeout = workerproto.DefaultTimeout
		c.lead()
		w := startWorker(t, "w", 1, c, newSandboxes(2))
		defer w.crash()
		c.ready(1)
		test(t, c, w)
	})
}

func TestGap_repeatsOnlyWhatOutlastsTheLease(t *testing.T) {
	for gap, repeats := range map[time.Duration]bool{2 * time.Second: false, 15 * time.Second: false, 27 * time.Second: false, time.Hour: true} {
		withDefaultTimeout(t, func(t *testing.T, c *cluster, _ *node) {
			short, long := c.submit(1, lasts(2*time.Second)), c.submit(2, lasts(35*time.Second))
			pass(time.Second)
			c.depose()
			pass(gap)
			c.lead()
			if v, _ := c.await(short); v.State != queue.Success || v.Repeats != nil {
				t.Errorf("the task that finished during a gap of %s: %+v", gap, v)
			}
			if v, _ := c.await(long); v.State != queue.Success || (v.Repeats != nil) != repeats {
				t.Errorf("the task that ran through a gap of %s: %+v", gap, v)
			}
		})
	}
}

func TestNewLeader_waitsForTheTimeoutOfTheSession(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		c.workerTimeout = 40 * time.Second
		c.lead()
		h := attachHand(t, c, "w", 1)
		c.workerTimeout = workerproto.MinTimeout
		c.lead()
		h.attach()
		if got := h.HelloReply().Timeout; got != 40*time.Second {
			t.Errorf("the worker was told %s", got)
		}
		pass(30 * time.Second)
		c.lead()
		if took := h.until("ended", hasEnded); !about(took, 40*time.Second) {
			t.Errorf("the session ended after %s", took)
		}
	})
}

func TestLeader_renewsNoLeaseWithoutAMajority(t *testing.T) {
	withDefaultTimeout(t, func(t *testing.T, c *cluster, w *node) {
		c.submit(1, lasts(time.Hour))
		pass(time.Second)
		c.cutOff.Store(true)
		pass(workerproto.DefaultTimeout - time.Second)
		if w.host.alive() != 0 {
			t.Error("the attempt still runs when the next leader is about to assign it again")
		}
	})
}

func TestClone_waitsForTheEndOfTheSession(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		original := attachHand(t, c, "w", 1)
		clone := &hand{t: t, c: c, hello: workerproto.Hello{Worker: "w", Incarnation: 2, LockID: "other"}}
		original.until("silent", isHeld)
		if _, err := c.Connect(t.Context(), &clone.hello); !errors.Is(err, workerproto.ErrIDInUse) {
			t.Errorf("the clone got %v", err)
		}
		original.until("ended", hasEnded)
		clone.attach()
	})
}

func TestDrain_survivesAGap(t *testing.T) {
	withDefaultTimeout(t, func(t *testing.T, c *cluster, w *node) {
		id := c.submit(1, lasts(5*time.Second))
		pass(time.Second)
		c.depose()
		drained := make(chan error)
		go func() { drained <- w.Drain(t.Context()) }()
		pass(15 * time.Second)
		c.lead()
		if v, _ := c.await(id); <-drained != nil || v.State != queue.Success || v.Repeats != nil {
			t.Errorf("%+v", v)
		}
	})
}

func TestDrain_endsWithTheLease(t *testing.T) {
	withDefaultTimeout(t, func(t *testing.T, c *cluster, w *node) {
		c.submit(1, lasts(time.Hour))
		pass(time.Second)
		c.depose()
		began := time.Now()
		if err := w.Drain(t.Context()); err != nil || time.Since(began) > workerproto.DefaultTimeout+5*time.Second {
			t.Errorf("the drain took %s: %v", time.Since(began), err)
		}
	})
}

func TestClosedConnection_stopsNewWorkAtOnce(t *testing.T) {
	rigged(t, func(t *testing.T, c *cluster) {
		h := attachHand(t, c, "w", 1)
		h.Close()
		if took := h.until("silent", isHeld); !about(took, 0) {
			t.Errorf("the worker could get tasks for another %s", took)
		}
		h.attach()
		if took := h.until("back", isFree); !about(took, 0) {
			t.Errorf("the worker got no tasks for another %s", took)
		}
	})
}
