package suite

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
)

// limit is the time limit of one step. Only a server that hangs reaches it.
const limit = time.Minute

// exercise runs all tests against the client's server.
func exercise(t *testing.T, client *windrow.Client) {
	t.Helper()
	s := &suite{T: t, c: client}
	s.push()
	for _, c := range []struct {
		name string
		test func(*suite)
	}{
		{"a task runs and gives its input back", (*suite).echo},
		{"args and kwargs arrive", (*suite).arguments},
		{"a failure has its type and exit code", (*suite).failure},
		{"a failed attempt is retried as often as asked", (*suite).retries},
		{"a result is read as a Go value", (*suite).typed},
		{"the same idempotency key makes one task", (*suite).idempotency},
		{"another body under a key is refused", (*suite).idempotencyConflict},
		{"a unique key holds until its task has ended", (*suite).unique},
		{"a batch keeps its order", (*suite).batch},
		{"a batch is all or none", (*suite).batchRefused},
		{"a list pages through everything once", (*suite).list},
		{"a waiting task can be revoked", (*suite).revoke},
		{"a running task can be terminated", (*suite).terminate},
		{"a running task that is revoked without that goes on", (*suite).revokeRunning},
		{"a task expires", (*suite).expires},
		{"a task that takes too long is killed", (*suite).timeout},
		{"a log is kept and can be followed", (*suite).logs},
		{"what is followed ends with the task", (*suite).follow},
		{"events tell of every step once, in order", (*suite).events},
		{"a canvas of every kind has its result", (*suite).results},
		{"what a failure of a part does to the others", (*suite).failures},
		{"callbacks are called once, with what they are for", (*suite).callbacks},
		{"a run is listed, cancelled and known by its key", (*suite).runs},
		{"a canvas that is wrong is refused", (*suite).badCanvases},
		{"modules keep their versions", (*suite).modules},
		{"bytes that are no module are refused", (*suite).badModule},
		{"a module that is needed stays", (*suite).moduleInUse},
		{"what does not exist is not found", (*suite).notFound},
		{"a wrong field is named", (*suite).wrongField},
		{"a queue is paused, resumed and purged", (*suite).queues},
		{"a pool is made, changed and removed", (*suite).pools},
		{"a variable is set, read and removed", (*suite).variables},
		{"state keys change together", (*suite).state},
		{"a connection is created from a URL and tested", (*suite).connections},
		{"a schedule is put, triggered, paused and removed", (*suite).schedules},
		{"calls are routed by the names of their tasks", (*suite).routes},
		{"tasks are found and revoked by their labels", (*suite).labels},
		{"finished tasks and runs are deleted", (*suite).deletes},
		{"the cluster knows its leader", (*suite).cluster},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(&suite{T: t, c: client}) })
	}
}

// suite is one test with its client.
type suite struct {
	*testing.T
	c *windrow.Client
}

// bounded returns the context for one step.
func bounded(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}

// push uploads the guests.
func (s *suite) push() {
	t := s.T
	t.Helper()
	for _, name := range []string{"echo", "fail", "sleep", "logger"} {
		if _, _, err := s.c.Modules.Push(bounded(t), "suite-"+name, bytes.NewReader(guests.Wasm(name))); err != nil {
			t.Fatalf("push %s: %v", name, err)
		}
	}
}

// must fails the test after an error.
func must[T any](t *testing.T) func(T, error) T {
	t.Helper()
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// run submits a call and waits for the task to end.
func (s *suite) run(call wire.Call) *wire.Task {
	t := s.T
	t.Helper()
	return must[*wire.Task](t)(s.c.Tasks.SubmitWait(bounded(t), call))
}

// submit submits a call and returns the id of its task.
func (s *suite) submit(call wire.Call) string {
	t := s.T
	t.Helper()
	return must[*wire.Submitted](t)(s.c.Tasks.Submit(bounded(t), call)).ID
}

// refused verifies that a request failed with this status and code, and with a
// detail. An empty code matches any.
func refused(t *testing.T, err error, status int, code string) {
	t.Helper()
	e, ok := errors.AsType[*windrow.APIError](err)
	if !ok {
		t.Fatalf("got %v, want a refusal with code %s", err, code)
	}
	if e.Status != status || code != "" && e.Code != code {
		t.Fatalf("got %d %s (%s), want %d %s", e.Status, e.Code, e.Detail, status, code)
	}
	if e.Detail == "" {
		t.Errorf("the refusal %s does not say what to do", e.Code)
	}
}

// until polls until a task has one of the given states.
func (s *suite) until(id string, want ...string) {
	t := s.T
	t.Helper()
	ctx := bounded(t)
	for {
		task := must[*wire.Task](t)(s.c.Tasks.Get(ctx, id))
		if slices.Contains(want, task.State) {
			return
		}
		if wire.Final(task.State) {
			t.Fatalf("task %s ended with %s, want %v", id, task.State, want)
		}
		select {
		case <-time.After(2 * time.Millisecond):
		case <-ctx.Done():
			t.Fatalf("task %s stays %s, want %v", id, task.State, want)
		}
	}
}

// jsonEqual compares the values of two JSON texts.
func jsonEqual(t *testing.T, got, want string) {
	t.Helper()
	var g, w any
	if err := json.Unmarshal([]byte(got), &g); err != nil {
		t.Fatalf("%q is no JSON: %v", got, err)
	}
	if err := json.Unmarshal([]byte(want), &w); err != nil {
		t.Fatal(err)
	}
	gb, _ := json.Marshal(g) // values decoded from JSON can always be encoded
	wb, _ := json.Marshal(w)
	if string(gb) != string(wb) {
		t.Fatalf("got %s, want %s", gb, wb)
	}
}
