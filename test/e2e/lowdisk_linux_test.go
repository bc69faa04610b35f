package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestLowDisk_refusesAllNewWork starts a node on a disk of 1 GiB and then uses
// up most of it. Requests that add work or data must fail with status 507.
// Results, and operations that free space, must succeed. A schedule must pause
// and continue later.
func TestLowDisk_refusesAllNewWork(t *testing.T) {
	t.Parallel()
	d := testnode.NewDisk(t, 1100)
	n := d.Node()
	n.Start()
	cl := n.Client()
	testnode.Push(t, cl, guests.Echo, guests.Sleep)
	must := func(status int, method, path, body string) *testnode.Answer {
		t.Helper()
		a := n.Do(method, path, strings.NewReader(body), "Content-Type: application/json")
		if a.Status != status {
			t.Fatalf("%s %s: %d %s, want %d", method, path, a.Status, a.Body, status)
		}
		return a
	}
	must(201, "PUT", "/v1/workflows/flow", `{"tasks":{"ask":{"approve":{"subject":"Go on?"}},"say":{"task":"echo.main","after":["ask"]},"wait":{"signal":{"name":"go"}}}}`)
	must(201, "PUT", "/v1/workflows/daily", `{"schedule":"@daily","tasks":{"say":{"task":"echo.main"}}}`)
	var run wire.Started
	if err := json.Unmarshal(must(202, "POST", "/v1/workflows/flow/runs", "{}").Body, &run); err != nil {
		t.Fatal(err)
	}
	must(201, "PUT", "/v1/schedules/often", `{"every":"1s","task":"echo.main","queue":"often"}`)
	fired := func() string {
		s, err := cl.Schedules.Get(context.Background(), "often")
		if err != nil {
			t.Fatal(err)
		}
		return s.LastRun
	}
	testnode.Poll(t, "the schedule to start a task", func() error {
		if fired() == "" {
			return fmt.Errorf("it has started none")
		}
		return nil
	})
	running := submitMany(t, cl, 4, sleepFor(1500))

	d.Fill(400 << 20)
	testnode.Poll(t, "the node to notice", func() error {
		if a := n.Do("GET", "/readyz", nil); a.Status != 200 || !strings.Contains(string(a.Body), "512 MiB") {
			return fmt.Errorf("readyz: %d %s", a.Status, a.Body)
		}
		return nil
	})
	last := fired()
	for _, c := range newWork(run.ID) {
		refused(t, must(507, c[0], c[1], c[2]), 507, "disk_full", "512 MiB", "--min-free-disk")
	}
	refused(t, n.Do("PUT", "/v1/modules/more", strings.NewReader(string(guests.Wasm(guests.Fail))), "Content-Type: application/wasm"), 507, "disk_full")
	refused(t, n.Do("PUT", "/v1/blobs/sha256:"+strings.Repeat("0", 64), strings.NewReader("0"), "Content-Type: application/octet-stream"), 507, "disk_full")
	must(200, "POST", "/v1/queues/often/pause", "")
	must(200, "POST", "/v1/queues/often/resume", "")
	running.until("what ran to end on a disk that is low", succeeded)
	if now := fired(); now != last {
		t.Errorf("the schedule started run %s on a disk that is low", now)
	}

	d.Free()
	testnode.Poll(t, "the schedule to start tasks again", func() error {
		if fired() == last {
			return fmt.Errorf("it has started none since")
		}
		return nil
	})
	must(200, "POST", "/v1/runs/"+run.ID+"/tasks/ask/answer", `{"approved":true}`)
	must(200, "POST", "/v1/runs/"+run.ID+"/signals/go", `1`)
	if r, err := cl.Runs.Wait(t.Context(), run.ID); err != nil || r.State != "success" {
		t.Errorf("the run that waited: %+v, %v", r, err)
	}
	if lines := strings.Count(n.Log(), "low disk space"); lines != 1 {
		t.Errorf("the log tells %d times that the disk is low:\n%s", lines, n.Log())
	}
}

// newWork lists requests, as method, path and body, that add work or data.
func newWork(run string) [][3]string {
	return [][3]string{
		{"POST", "/v1/tasks", `{"task":"echo.main"}`},
		{"POST", "/v1/tasks/batch", `[{"task":"echo.main"}]`},
		{"POST", "/v1/canvas", `{"group":[{"task":"echo.main"},{"task":"echo.main"}]}`},
		{"POST", "/v1/workflows/flow/runs", `{}`},
		{"POST", "/v1/runs/" + run + "/tasks/ask/answer", `{"approved":true}`},
		{"PUT", "/v1/runs/" + run + "/note", `{"note":"waits"}`},
		{"POST", "/v1/assets/orders/events", `{}`},
		{"PUT", "/v1/workflows/other", `{"tasks":{"say":{"task":"echo.main"}}}`},
		{"PUT", "/v1/schedules/other", `{"every":"1h","task":"echo.main"}`},
		{"POST", "/v1/workflows/daily/backfill", `{"start":"2026-01-01","end":"2026-01-04"}`},
		{"POST", "/v1/schedules/often/trigger", ``},
		{"POST", "/v1/runs/" + run + "/clear", `{}`},
		{"POST", "/v1/runs/" + run + "/signals/go", `1`},
		{"PUT", "/v1/state/other", `{"value":1}`},
		{"PUT", "/v1/variables/other", `{"value":1}`},
		{"PUT", "/v1/webhooks/other", `{"url":"task:echo.main","events":["task.failure"]}`},
	}
}

func TestLowDisk_ofTheLeaderRefusesUploadsToOthers(t *testing.T) {
	t.Parallel()
	d := testnode.NewDisk(t, 1100)
	low, other := d.Node(), testnode.New(t)
	c := testnode.Of(t, low, other)
	c.Found("--role", "server")
	if c.Leader() != low {
		c.HandOver()
	}
	d.Fill(400 << 20)
	testnode.Poll(t, "the other server to refuse an upload", func() error {
		a := other.Do("PUT", "/v1/blobs/sha256:"+strings.Repeat("0", 64), strings.NewReader("0"), "Content-Type: application/octet-stream")
		if a.Status != 507 {
			return fmt.Errorf("%d %s", a.Status, a.Body)
		}
		return nil
	})
}
