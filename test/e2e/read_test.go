package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"syscall"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// progress contains the order of a task's states. A reader must never see an
// earlier state after a later one.
var progress = map[string]int{"pending": 1, "received": 2, "started": 2, "success": 3}

// TestReadsNeverGoBack submits tasks to one server and reads them from the
// others, without passing an index. An acknowledged task must exist
// immediately, and its state must never go back, whichever server responds.
func TestReadsNeverGoBack(t *testing.T) {
	t.Parallel()
	c := inprocess.NewCluster(t, 3)
	testnode.Push(t, c.Client(), guests.Sleep)
	var work sync.WaitGroup
	for worker := range 4 {
		work.Go(func() {
			for round := range size(60, 3000) {
				at := c.Nodes[(worker+round)%3]
				a := at.Do("POST", "/v1/tasks", strings.NewReader(`{"task":"sleep.main","input":1}`), "Content-Type: application/json")
				var s wire.Submitted
				if err := json.Unmarshal(a.Body, &s); err != nil || a.Status != 202 {
					t.Errorf("answer %d %s", a.Status, a.Body)
					return
				}
				seen := 0
				for seen < 3 {
					asked := c.Nodes[rand.IntN(3)]
					a := asked.Do("GET", "/v1/tasks/"+s.ID, nil)
					var task wire.Task
					if err := json.Unmarshal(a.Body, &task); err != nil || a.Status != 200 {
						t.Errorf("acknowledged by %s, at %s: %d %s", c.ID(at), c.ID(asked), a.Status, a.Body)
						return
					}
					now := progress[task.State]
					if now < seen || now == 0 {
						t.Errorf("%s says %s of a task that was further before", c.ID(asked), task.State)
						return
					}
					seen = now
					if seen == 3 && string(task.Result) != "1" {
						t.Errorf("result %s", task.Result)
					}
				}
			}
		})
	}
	work.Wait()
}

// TestUnknownOutcomes submits tasks without idempotency keys while leaders are
// killed. Acknowledged tasks must exist once, and refused ones must not exist.
// Both are allowed only if the outcome was reported as unknown. A kill does not
// always cause such a case, so the short form repeats it until it does.
func TestUnknownOutcomes(t *testing.T) {
	t.Parallel()
	c := testnode.NewCluster(t, 3)
	testnode.Push(t, c.Client(), guests.Echo)
	s := &unsureClients{t: t, c: c, outcome: map[string]string{}}
	for range 6 {
		s.run(size(3, 60))
		if s.compareWithTasks() > 0 || t.Failed() {
			return
		}
	}
	t.Log("no kill left a task behind that was not acknowledged: this run says little")
}

// unsureClients submits each call once, without a key, while leaders are killed. It
// records the responses.
type unsureClients struct {
	t *testing.T
	c *testnode.Cluster

	mu      sync.Mutex
	outcome map[string]string // response by input
}

func (s *unsureClients) count(what string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, o := range s.outcome {
		if o == what {
			n++
		}
	}
	return n
}

// run submits calls from twelve clients and kills the given number of leaders
// meanwhile.
func (s *unsureClients) run(kills int) {
	s.t.Helper()
	stop := make(chan struct{})
	var work sync.WaitGroup
	for worker := range 12 {
		work.Go(func() {
			for round := 0; ; round++ {
				select {
				case <-stop:
					return
				default:
				}
				input := windrow.NewIdempotencyKey()
				what := submitOnce(s.c.Nodes[(worker+round)%3], input)
				s.mu.Lock()
				s.outcome[input] = what
				s.mu.Unlock()
			}
		})
	}
	defer work.Wait()
	defer close(stop)
	for range kills {
		before := s.count(acknowledged)
		testnode.Poll(s.t, "acknowledgements", func() error {
			if n := s.count(acknowledged); n < before+150 {
				return fmt.Errorf("%d", n)
			}
			return nil
		})
		leader := s.c.Leader()
		leader.Kill()
		leader.Start()
	}
}

// compareWithTasks compares the responses with the existing tasks. It returns the number
// of tasks that exist although they were not acknowledged.
func (s *unsureClients) compareWithTasks() (unacknowledged int) {
	s.t.Helper()
	s.c.WaitCaughtUp(s.c.Nodes[0]) // a list reflects what the responding node has applied
	found := map[string]int{}
	cl := s.c.Client()
	for listed, err := range cl.Tasks.List(context.Background(), windrow.TaskFilter{PageSize: 1000}) {
		if err != nil {
			s.t.Fatal(err)
		}
		task, err := cl.Tasks.Get(context.Background(), listed.ID)
		if err != nil {
			s.t.Fatal(err)
		}
		var input string
		if err := json.Unmarshal(task.Input, &input); err != nil {
			s.t.Fatal(err)
		}
		found[input]++
	}
	there := 0
	for input, what := range s.outcome {
		n := found[input]
		if what == acknowledged && n != 1 || what == notDone && n != 0 || n > 1 {
			s.t.Errorf("%s was %s and is there %d times", input, what, n)
		}
		switch what {
		case unknown:
			there += n
			unacknowledged += n
		case notDone:
			unacknowledged += n
		case acknowledged, unanswered:
		default:
			s.t.Errorf("%s was %s", input, what)
		}
	}
	s.t.Logf("%d acknowledged, %d not done, %d not answered, %d said to be unknown, of which %d are there",
		s.count(acknowledged), s.count(notDone), s.count(unanswered), s.count(unknown), there)
	return unacknowledged
}

// Possible outcomes of a submission for the client.
const (
	acknowledged = "acknowledged"
	notDone      = "refused as not done"
	unknown      = "of unknown outcome"
	unanswered   = "not answered"
)

// submitOnce sends a call once.
func submitOnce(n *testnode.Node, input string) string {
	a, err := n.Try("POST", "/v1/tasks", strings.NewReader(fmt.Sprintf(`{"task":"echo.main","input":%q}`, input)), "Content-Type: application/json")
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return notDone
	case err != nil:
		return unanswered
	case a.Problem.Code == wire.CodeUnknownOutcome:
		return unknown
	case a.Status == 202:
		return acknowledged
	case a.Status == 503 && a.Problem.Code == wire.CodeNoLeader:
		return notDone
	}
	return fmt.Sprintf("answered %d %s", a.Status, a.Body)
}
