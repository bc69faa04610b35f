package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
)

// orders are the keyword arguments of the only task, sim.add. It returns the sum of Add and of all
// numbers in its other arguments.
type orders struct {
	Add    int    `json:"add"`
	Millis int    `json:"ms,omitempty"`    // how long it runs
	Size   int    `json:"size,omitempty"`  // bytes that it adds to its result
	Fails  int    `json:"fails,omitempty"` // number of attempts that fail
	Call   string `json:"call,omitempty"`  // identifies the client's call
	Waits  string `json:"waits,omitempty"` // see function
}

// result is the result of sim.add. Only Sum is a number.
type result struct {
	Sum     int    `json:"sum"`
	Attempt string `json:"attempt"` // differs for each attempt
	Module  string `json:"module"`  // digest
	Padding string `json:"padding,omitempty"`
}

// sum adds all numbers in a JSON value.
func sum(value any) (total int) {
	switch v := value.(type) {
	case float64:
		return int(v)
	case []any:
		for _, item := range v {
			total += sum(item)
		}
	case map[string]any:
		for _, item := range v {
			total += sum(item)
		}
	}
	return total
}

// attempts records what runs in all sandboxes of the cluster.
type attempts struct {
	fail func(format string, args ...any)

	mu        sync.Mutex
	running   map[queue.ID]*attempt
	count     int
	functions map[queue.ID]continued
	began     map[string][]queue.ID // the task of each attempt, by call
}

type attempt struct {
	on   *sandboxes
	stop chan string // receives the error type of a kill
}

// tasksOf returns the task of each attempt of a call.
func (a *attempts) tasksOf(call string) []queue.ID {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.began[call])
}

// sandboxes implements node.Sandboxes for one process.
type sandboxes struct {
	all     *attempts
	machine string
	dead    bool
}

func (s *sandboxes) Submit(a *host.Attempt, done func(host.Result)) {
	var call struct {
		Args, Input any
		Kwargs      orders
	}
	if err := json.Unmarshal(a.Input, &call); err != nil {
		s.all.fail("task %s has the input %.200s: %v", a.ID, a.Input, err)
	}
	all, o := s.all, call.Kwargs
	all.mu.Lock()
	defer all.mu.Unlock()
	if s.dead {
		go done(host.Result{})
		return
	}
	if _, err := os.Stat(a.Module.Path); err != nil {
		all.fail("task %s runs on %s without its module: %v", a.ID, s.machine, err)
	}
	if other := all.running[a.ID]; other != nil {
		all.fail("task %s runs in two places: on %s and on %s", a.ID, other.on.machine, s.machine)
	}
	x := &attempt{on: s, stop: make(chan string, 1)}
	all.running[a.ID], all.began[o.Call] = x, append(all.began[o.Call], a.ID)
	all.count++
	out := result{Sum: o.Add + sum(call.Args) + sum(call.Input), Attempt: fmt.Sprint("#", all.count), Module: a.Module.Digest, Padding: strings.Repeat("x", o.Size)}
	last := queue.Outcome{OK: true, Result: encode(out)}
	if o.Waits != "" || a.Record != nil {
		last, o.Fails, o.Millis = all.step(a, o), 0, 30
	}
	go func() {
		began := time.Now()
		a.OnBegin(began)
		outcome := queue.Outcome{Error: &queue.Error{Type: "ValueError", Message: "as ordered"}}
		select {
		case outcome.Error.Type = <-x.stop:
		case <-time.After(time.Duration(o.Millis) * time.Millisecond):
			s.end(func(id queue.ID, y *attempt) bool { return y == x }, "")
			if a.Number > o.Fails {
				outcome = last
			}
		}
		outcome.Started, outcome.Finished, outcome.Usage.WallNanos = began.UnixNano(), time.Now().UnixNano(), int64(time.Since(began))
		done(host.Result{Began: true, Outcome: outcome})
	}()
}

// end ends some attempts of this process.
func (s *sandboxes) end(which func(queue.ID, *attempt) bool, errType string) {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	for id, x := range s.all.running {
		if x.on == s && which(id, x) {
			delete(s.all.running, id)
			x.stop <- errType
		}
	}
}

func (s *sandboxes) Kill(task queue.ID, errType string) {
	s.end(func(id queue.ID, _ *attempt) bool { return id == task }, errType)
}

// Close ends all attempts, and starts no others.
func (s *sandboxes) Close(context.Context) error {
	s.all.mu.Lock()
	s.dead = true
	s.all.mu.Unlock()
	s.end(func(queue.ID, *attempt) bool { return true }, queue.ErrWorkerLost)
	return nil
}

func (*sandboxes) Describe(context.Context, host.Module) ([]byte, error) {
	return []byte(`{"abi": 1, "tasks": [{"name": "add"}]}`), nil
}

// Every attempt begins at once, so none can be handed back.
func (*sandboxes) Drop(queue.ID)          {}
func (*sandboxes) TakeBack(time.Duration) {}
func (*sandboxes) SetConcurrency(int)     {}

func (*sandboxes) Compile(context.Context, host.Module) error    { return nil }
func (*sandboxes) PrepareLanguage(context.Context, string) error { return nil }
func (*sandboxes) Layers() []string                              { return []string{"landlock", "seccomp"} }

// Interrupt has no grace period here.
func (s *sandboxes) Interrupt(id queue.ID) { s.Kill(id, queue.ErrRevoked) }
