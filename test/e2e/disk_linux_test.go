package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestFullDisk fills the disk of a node. First, new work is refused while
// accepted tasks continue. Then nothing can be written. At the end, there is
// free space again.
func TestFullDisk(t *testing.T) {
	t.Parallel()
	d := testnode.NewDisk(t, 2048)
	n := d.Node()
	n.Start()
	cl := n.Client()
	testnode.Push(t, cl, guests.Echo, guests.Sleep)
	l := testnode.NewLoad(t, 8, 200, func(int) *windrow.Client { return cl })
	l.Start()
	l.Wait()
	running := submitMany(t, cl, 4, sleepFor(500))
	waiting := submitMany(t, cl, 20, wire.Call{Task: "sleep.main", Countdown: windrow.After(time.Second)})

	d.Fill(300 << 20)
	call := func() *testnode.Answer {
		return n.Do("POST", "/v1/tasks", strings.NewReader(`{"task":"echo.main"}`), "Content-Type: application/json")
	}
	testnode.Poll(t, "new work to be refused", func() error { // the node checks the disk from time to time
		if a := call(); a.Status != 507 {
			return fmt.Errorf("answer %d %s", a.Status, a.Body)
		}
		return nil
	})
	l.Others = true // tasks accepted before the disk was full
	refused(t, call(), 507, "disk_full")
	refused(t, n.Do("PUT", "/v1/modules/more", strings.NewReader(string(guests.Wasm(guests.Fail))), "Content-Type: application/wasm"), 507, "disk_full")
	running.until("what ran to end on a disk that is low", succeeded)
	waiting.until("what waited to end on a disk that is low", succeeded)
	l.Check(cl)
	if _, err := cl.Tasks.Revoke(t.Context(), waiting.ids[0], true); !windrow.HasCode(err, "already_ended") {
		t.Errorf("revoke on a low disk: %v", err)
	}

	d.Fill(0)
	l.Check(cl)
	refused(t, call(), 507, "disk_full")
	if !n.Running() {
		t.Fatalf("a full disk ended the node:\n%s", n.Log())
	}

	d.Free()
	began := time.Now()
	var fresh *taskGroup
	testnode.Poll(t, "new work to be taken again", func() error {
		ids, err := n.Impatient().Tasks.SubmitBatch(context.Background(), []wire.Call{sleepFor(1)})
		fresh = &taskGroup{t: t, c: cl, ids: ids}
		return err
	})
	fresh.until("it to run", succeeded)
	t.Logf("new work was taken and run %v after there was space", time.Since(began).Round(time.Millisecond))
	l.Check(cl)

	// Do the same with a node that is killed while the disk is full.
	more := submitMany(t, cl, 50, wire.Call{Task: "sleep.main", Countdown: windrow.After(time.Hour)})
	d.Fill(0)
	n.Kill()
	n.Launch()
	if code, ended := n.ReadyOrEnd(); ended {
		t.Logf("on a full disk it ends with %d: %s", code, n.Log())
		if code != 1 || !strings.Contains(n.Log(), "space") {
			t.Errorf("it does not say that there is no space: %s", n.Log())
		}
		d.Free()
		n.Start()
	} else {
		d.Free()
	}
	l.Check(cl)
	more.until("what was acknowledged before", func(task *wire.Task) bool { return task.State == "pending" })
}

// TestPowerLoss simulates a power failure while clients submit tasks. All tasks
// acknowledged before it must still exist.
func TestPowerLoss(t *testing.T) {
	t.Parallel()
	d := testnode.NewDisk(t, 2048)
	n := d.Node()
	n.Start()
	testnode.Push(t, n.Client(), guests.Echo)
	l := testnode.NewLoad(t, 16, size(1500, 20_000), func(int) *windrow.Client { return n.Client() })
	l.Start()
	// The disks are checked afterwards. Otherwise the load would end during the first checks, and later cuts would hit an idle node.
	type powerCut struct {
		acked map[string]int
		disk  *testnode.Disk
	}
	var cuts []powerCut
	for _, at := range moments(l.Total*3/4, size(3, 50)) {
		l.WaitAcked(at)
		acked := l.IDs()
		n.Pause() // so that the copy is consistent
		cuts = append(cuts, powerCut{acked, d.CutPower()})
		n.Resume()
	}
	l.Wait()
	l.Check(n.Client())
	for i, cut := range cuts {
		again := cut.disk.Node()
		again.Start()
		cl := again.Client()
		for id, number := range cut.acked {
			task, err := cl.Tasks.Wait(context.Background(), id)
			if err != nil || task.State != "success" || string(task.Input) != fmt.Sprintf(`{"n":%d}`, number) {
				t.Fatalf("cut %d: of %d acknowledged tasks number %d is %+v, %v", i, len(cut.acked), number, task, err)
			}
		}
		t.Logf("cut %d: %d acknowledged tasks are there, and ended", i, len(cut.acked))
		again.Kill()
	}
}
