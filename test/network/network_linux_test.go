package network

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

// busyTasks is the number of tasks that use PostgreSQL and HTTP during each event.
const busyTasks = 6

func TestRunningTasksSurvive(t *testing.T) {
	if os.Getenv("WINDROW_LONG") == "" {
		t.Skip("run make bad-networks")
	}
	s := newSite(t)
	survives := func(event string, happen func(*testing.T)) {
		t.Run(event, func(t *testing.T) {
			ids := s.startWork(t)
			happen(t)
			s.finishWork(t, ids, 1)
		})
	}
	for _, gap := range []time.Duration{2 * time.Second, 5 * time.Second, 15 * time.Second} {
		survives(fmt.Sprint("worker away for ", gap), func(*testing.T) { s.cutOff(gap, s.worker) })
		survives(fmt.Sprint("follower away for ", gap), func(*testing.T) { s.cutOff(gap, s.Follower()) })
		survives(fmt.Sprint("leader away for ", gap), func(*testing.T) { s.cutOff(gap, s.Leader()) })
		survives(fmt.Sprint("all servers away for ", gap), func(*testing.T) { s.cutOff(gap, s.Nodes...) })
	}
	survives("each server killed", func(*testing.T) { s.restartEach((*testnode.Node).Kill) })
	survives("each server restarted", func(*testing.T) { s.restartEach(func(n *testnode.Node) { n.Stop() }) })
	survives("large values on a slow link", s.sendLargeValues)
	t.Run("SIGTERM to the worker", s.terminateWorker)
	t.Run("worker killed for good", s.killWorker)
}

func (s *site) cutOff(gap time.Duration, nodes ...*testnode.Node) {
	for _, n := range nodes {
		s.links[n].Set(testnode.Quality{Away: true})
	}
	<-time.After(gap)
	for _, n := range nodes {
		s.links[n].Set(testnode.Quality{})
	}
}

func (s *site) restartEach(end func(*testnode.Node)) {
	for _, n := range s.Nodes {
		end(n)
		n.Start()
		s.WaitCaughtUp(n)
	}
}

func (s *site) sendLargeValues(t *testing.T) {
	const outputs, outputSize, resultSize = 8, 3_000_000, 40_000_000
	link := s.links[s.worker]
	link.Set(testnode.Quality{RoundTrip: 30 * time.Millisecond, BitsPerSecond: 20e6})
	defer link.Set(testnode.Quality{})
	began, before := time.Now(), link.Sent()
	output := wire.Call{Task: "jobs.output", Args: json.RawMessage(fmt.Sprintf("[%d]", outputSize))}
	output.Outputs = []string{"out.bin"}
	writers := s.submit(t, outputs, output)
	large := s.submit(t, 1, wire.Call{Task: "jobs.result", Args: json.RawMessage(fmt.Sprintf("[%d]", resultSize))})[0]
	for _, id := range writers {
		if files := s.awaitSuccess(t, id, 1).Files; len(files) != 1 || files[0].Size != outputSize {
			t.Errorf("task %s has the outputs %+v", id, files)
		}
	}
	if result, err := windrow.Result[string](s.awaitSuccess(t, large, 1)); err != nil || len(result) != resultSize {
		t.Errorf("the result has %d bytes: %v", len(result), err)
	}
	ratio := float64(link.Sent()-before) / (outputs*outputSize + resultSize)
	t.Logf("the worker has sent %.2f times their bytes, in %v", ratio, time.Since(began).Round(time.Second))
	if ratio > 1.5 {
		t.Error("want at most 1.5 times")
	}
}

func (s *site) terminateWorker(t *testing.T) {
	ids := s.startWork(t)
	s.worker.Terminate()
	<-time.After(2 * time.Minute)
	s.finishWork(t, ids, 1)
	if code := s.worker.Wait(); code != 0 {
		t.Errorf("exit code %d", code)
	}
	s.worker.Start()
}

func (s *site) killWorker(t *testing.T) {
	ids := s.startWork(t)
	s.Join(s.spare)
	s.links[s.worker].Set(testnode.Quality{Away: true}) // a machine that dies closes no connections
	s.worker.Kill()
	killed := time.Now()
	s.awaitSteps(t, ids, 2)
	took := time.Since(killed)
	t.Logf("all tasks have started elsewhere after %v", took.Round(100*time.Millisecond))
	if took > 40*time.Second {
		t.Error("want at most 40s")
	}
	s.finishWork(t, ids, 2)
}

func (s *site) submit(t *testing.T, n int, call wire.Call) []string {
	t.Helper()
	ids, err := s.Client().Tasks.SubmitBatch(t.Context(), slices.Repeat([]wire.Call{call}, n))
	if err != nil {
		t.Fatal(err)
	}
	return ids
}

// startWork returns tasks that are in the middle of their work.
func (s *site) startWork(t *testing.T) []string {
	t.Helper()
	ids := s.submit(t, busyTasks, wire.Call{Task: "jobs.work"})
	s.awaitSteps(t, ids, 1)
	return ids
}

// awaitSteps waits until each task has started a number of times, and has taken a step since.
func (s *site) awaitSteps(t *testing.T, ids []string, starts int) {
	t.Helper()
	for _, id := range ids {
		testnode.Poll(t, "task "+id+" to work", func() error {
			if seen := s.receiver.of(id); seen.starts < starts || seen.steps == 0 {
				return fmt.Errorf("%+v", seen)
			}
			return nil
		})
	}
}

// finishWork lets the tasks of startWork end. The database must have a row for each of their requests.
func (s *site) finishWork(t *testing.T, ids []string, starts int) {
	t.Helper()
	for _, id := range ids {
		s.receiver.update(id, func(s *seen) { s.enough = true })
	}
	for _, id := range ids {
		if rows, steps := s.awaitSuccess(t, id, starts).Result, s.receiver.of(id).steps; string(rows) != strconv.Itoa(steps) {
			t.Errorf("task %s counts %s rows after %d requests", id, rows, steps)
		}
	}
}

// awaitSuccess waits for a task, which must have started a number of times.
func (s *site) awaitSuccess(t *testing.T, id string, starts int) *wire.Task {
	t.Helper()
	task, err := s.Client().Tasks.Wait(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	if got := s.receiver.of(id).starts; got != starts || task.State != wire.StateSuccess {
		t.Errorf("task %s has started %d times, want %d. Its state is %s: %+v", id, got, starts, task.State, task.Error)
	}
	return task
}
