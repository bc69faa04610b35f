package windrow

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// TaskService submits tasks, waits for their results, and reads their logs. A task is one call of a function in a module.
// It runs at least once unless the call asks for early acknowledgement, and its result never changes.
type TaskService struct{ client *Client }

// waitStep is the longest time for which a single request waits for a task or
// run to end.
const waitStep = 30 * time.Second

const forever = 100 * 365 * 24 * time.Hour

// SubmitOption sets an option of a submission.
type SubmitOption func(*request)

// IdempotencyKey sets the idempotency key of a submission. For 24 hours, a
// submission with the same key creates no second task, even from another
// process. It takes precedence over the call's IdempotencyKey.
func IdempotencyKey(key string) SubmitOption {
	return func(r *request) { r.key = key }
}

// Submit creates a task and returns its id without waiting for it to run. Only call.Task,
// in the form "MODULE.TASK", is required:
//
//	task, err := client.Tasks.Submit(ctx, wire.Call{Task: "mail.send", Args: windrow.Args("ada@example.com")})
//
// When Submit returns without an error, a majority of the servers has the task on disk.
// The client's own retries never create a second task. If your program might crash and
// submit the call again, pass an [IdempotencyKey].
func (s *TaskService) Submit(ctx context.Context, call wire.Call, options ...SubmitOption) (*wire.Submitted, error) {
	var submitted wire.Submitted
	if err := s.submit(ctx, call, 0, &submitted, options); err != nil {
		return nil, err
	}
	return &submitted, nil
}

// SubmitWait submits a call and waits for the task to finish. A task that fails is not an error
// here: check its State, or decode it with [Result]. [Run] does both steps in one call.
//
// Cancelling ctx stops the waiting but not the task. To stop the task, use [TaskService.Revoke].
func (s *TaskService) SubmitWait(ctx context.Context, call wire.Call, options ...SubmitOption) (*wire.Task, error) {
	var t wire.Task
	if err := s.submit(ctx, call, waitStep, &t, options); err != nil {
		return nil, err
	}
	if wire.Final(t.State) {
		return &t, nil
	}
	return s.Wait(ctx, t.ID)
}

func (s *TaskService) submit(ctx context.Context, call wire.Call, wait time.Duration, out any, options []SubmitOption) error {
	// The header takes precedence over the field. Copy the field into the
	// header, or the client would send a generated key there.
	r := &request{method: http.MethodPost, path: "/tasks", wait: wait, key: call.IdempotencyKey}
	for _, o := range options {
		o(r)
	}
	r.body = jsonBody(call)
	_, err := s.client.do(ctx, r, out)
	return err
}

// Get returns the current state of a task, including its result once it has finished.
// If the task does not exist or its result has expired, [IsNotFound] is true for the error.
func (s *TaskService) Get(ctx context.Context, id string) (*wire.Task, error) {
	return s.get(ctx, id, 0)
}

// WaitUpTo waits for a task to finish, but no longer than wait. Running out of time is not
// an error: the task is returned in its current state, which you can test with [wire.Final].
func (s *TaskService) WaitUpTo(ctx context.Context, id string, wait time.Duration) (*wire.Task, error) {
	end := time.Now().Add(wait)
	for {
		step := min(waitStep, max(time.Until(end), 0))
		t, err := s.get(ctx, id, step)
		if err != nil || wire.Final(t.State) || !time.Now().Before(end) {
			return t, err
		}
	}
}

// Wait waits for a task to end, without a time limit. It survives a change of
// leader and the restart of a node.
func (s *TaskService) Wait(ctx context.Context, id string) (*wire.Task, error) {
	return s.WaitUpTo(ctx, id, forever)
}

func (s *TaskService) get(ctx context.Context, id string, wait time.Duration) (*wire.Task, error) {
	return ask[wire.Task](ctx, s.client, &request{method: http.MethodGet, path: "/tasks/" + escape(id), wait: wait})
}

// TaskFilter selects tasks for [TaskService.List]. Zero fields match every task.
type TaskFilter struct {
	States  []string
	Task    string // "MODULE.TASK", or "MODULE." for all tasks of a module
	Version uint32 // of the module
	Queue   string
	Worker  string            // id of the node that runs the task or ran it last
	Labels  map[string]string // labels that the task must all have
	// Search is a part of the task's name, its arguments, a label or the error, or the beginning of an id.
	Search       string
	Since, Until time.Time // range of submission times; Until is exclusive
	// PageSize is the number of tasks that one request fetches; 0 uses the
	// server's default.
	PageSize int
}

func (f *TaskFilter) query() url.Values {
	q := nonEmpty(map[string]string{"state": strings.Join(f.States, ","), "task": f.Task, "queue": f.Queue, "worker": f.Worker, "q": f.Search})
	for name, value := range f.Labels {
		q.Add("label", name+"="+value)
	}
	if f.Version > 0 {
		q.Set("version", strconv.FormatUint(uint64(f.Version), 10))
	}
	if !f.Since.IsZero() {
		q.Set("since", wire.Time{Time: f.Since}.String())
	}
	if !f.Until.IsZero() {
		q.Set("until", wire.Time{Time: f.Until}.String())
	}
	if f.PageSize > 0 {
		q.Set("limit", strconv.Itoa(f.PageSize))
	}
	return q
}

// List iterates over the tasks that match the filter, newest first. The steps of a run are listed
// together. It fetches pages as needed and stops after the first error.
func (s *TaskService) List(ctx context.Context, filter TaskFilter) iter.Seq2[wire.Task, error] {
	return list[wire.Task](ctx, s.client, "/tasks", filter.query())
}

// Revoke revokes a waiting task. With terminate, it also stops a running one,
// which can take a moment.
func (s *TaskService) Revoke(ctx context.Context, id string, terminate bool) (*wire.Submitted, error) {
	return exchange[wire.Submitted](ctx, s.client, http.MethodPost, "/tasks/"+escape(id)+"/revoke", wire.Revoke{Terminate: terminate})
}

// Signal sends a signal with any JSON value to a task. Its function receives it when it waits for this name.
func (s *TaskService) Signal(ctx context.Context, id, name string, value any) (*wire.Submitted, error) {
	return exchange[wire.Submitted](ctx, s.client, http.MethodPost, "/tasks/"+escape(id)+"/signals/"+escape(name), value)
}

// RevokeAll revokes all tasks that match, and returns their number. With a
// limit it sends a single request, otherwise as many as needed.
func (s *TaskService) RevokeAll(ctx context.Context, which wire.RevokeMany) (int, error) {
	sum := 0
	for {
		part, err := exchange[wire.RevokedMany](ctx, s.client, http.MethodPost, "/tasks/revoke", which)
		if err != nil {
			return sum, err
		}
		sum += part.Revoked
		if !part.More || which.Limit > 0 || part.Revoked == 0 {
			return sum, nil
		}
	}
}

// Stack returns the call stack and the local variables of a waiting durable function.
func (s *TaskService) Stack(ctx context.Context, id string) (*wire.Stack, error) {
	return exchange[wire.Stack](ctx, s.client, http.MethodGet, "/tasks/"+escape(id)+"/stack", nil)
}

// Record returns the record of a task's last failed attempt.
func (s *TaskService) Record(ctx context.Context, id string) (*wire.TaskRecord, error) {
	return exchange[wire.TaskRecord](ctx, s.client, http.MethodGet, "/tasks/"+escape(id)+"/record", nil)
}

// RecordCode returns a decrypted piece of the code that [TaskService.Record] names.
func (s *TaskService) RecordCode(ctx context.Context, id, digest string) ([]byte, error) {
	a, err := s.client.send(ctx, &request{method: http.MethodGet, path: "/tasks/" + escape(id) + "/record/" + digest, accept: wire.TypeBinary, stream: true})
	if err != nil {
		return nil, err
	}
	defer a.stream.Close()
	return io.ReadAll(a.stream)
}

// Dismiss removes failures from the overview. If the response has More, call it again.
func (s *TaskService) Dismiss(ctx context.Context, which wire.Dismiss) (*wire.Dismissed, error) {
	return exchange[wire.Dismissed](ctx, s.client, http.MethodPost, "/tasks/dismiss", which)
}

// finalEvents are the types of the events that report the end of a task.
var finalEvents = []string{"task." + wire.StateSuccess, "task." + wire.StateFailure, "task." + wire.StateRevoked,
	"task." + wire.StateSkipped, "task." + wire.StateUpstreamFailed, "task." + wire.StateRemoved}

// Results returns tasks as they end, with success or not. It follows the events
// of the cluster instead of asking for each task again and again, so it also
// suits thousands of tasks. It stops after the first error.
func (s *TaskService) Results(ctx context.Context, ids []string) iter.Seq2[wire.Task, error] {
	return func(yield func(wire.Task, error) bool) {
		if s.client.Index() == 0 {
			if _, err := s.client.Cluster.Get(ctx); err != nil {
				yield(wire.Task{}, err)
				return
			}
		}
		// The following reads see what has happened until now.
		after := fmt.Sprintf("%d-0", s.client.Index())
		open := map[string]bool{} // ids of the cluster, also for tasks with a client's id
		if !s.yieldEnded(ctx, ids, open, yield) || len(open) == 0 {
			return
		}
		for e, err := range s.client.Events(ctx, EventFilter{Types: finalEvents, After: after}) {
			ended := []string{e.TaskID}
			switch {
			case err != nil:
				yield(wire.Task{}, err)
				return
			case e.Type == wire.EventReset: // every task may have ended in the meantime
				ended = slices.Collect(maps.Keys(open))
			case !open[e.TaskID]:
				continue
			}
			if !s.yieldEnded(ctx, ended, open, yield) || len(open) == 0 {
				return
			}
		}
	}
}

// yieldEnded yields those of the tasks that have ended, and notes the others as
// open. It returns false if the caller needs no more.
func (s *TaskService) yieldEnded(ctx context.Context, ids []string, open map[string]bool, yield func(wire.Task, error) bool) bool {
	for _, id := range ids {
		t, err := s.Get(ctx, id)
		if err != nil {
			yield(wire.Task{}, err)
			return false
		}
		if !wire.Final(t.State) {
			open[t.ID] = true
			continue
		}
		delete(open, t.ID)
		if !yield(*t, nil) {
			return false
		}
	}
	return true
}

// TaskError reports that a task ended without success.
type TaskError struct{ Task *wire.Task }

// Error returns the id, name and state of the task and its error.
func (e *TaskError) Error() string {
	s := fmt.Sprintf("task %s (%s): %s", e.Task.ID, e.Task.Task, e.Task.State)
	if e.Task.Error != nil {
		s += ": " + e.Task.Error.Type
		if e.Task.Error.Message != "" {
			s += ": " + e.Task.Error.Message
		}
	}
	return s
}

// FailedWith reports whether err is a [TaskError] with the given error type,
// such as "timeout" or a type that the guest chose.
func FailedWith(err error, kind string) bool {
	var e *TaskError
	return errors.As(err, &e) && e.Task.Error != nil && e.Task.Error.Type == kind
}

// Run submits a call, waits for the task to end and decodes its result into a
// T. For a task without success it returns a *[TaskError].
func Run[T any](ctx context.Context, c *Client, call wire.Call, options ...SubmitOption) (T, error) {
	t, err := c.Tasks.SubmitWait(ctx, call, options...)
	if err != nil {
		var zero T
		return zero, err
	}
	return Result[T](t)
}

// Result decodes the result of a finished task into a T. For a task without
// success it returns a *[TaskError].
func Result[T any](t *wire.Task) (T, error) {
	var value T
	if t.State != wire.StateSuccess {
		return value, &TaskError{Task: t}
	}
	if len(t.Result) == 0 {
		return value, nil
	}
	if err := json.Unmarshal(t.Result, &value); err != nil {
		return value, fmt.Errorf("cannot decode the result of task %s as %T: %w", t.ID, value, err)
	}
	return value, nil
}

// Retry runs a failed task or a dead letter again as a new task; the original keeps its result.
// If the task is a step of a workflow run, the step is cleared instead.
// A durable function that has waited or committed needs how.Resume or how.FromStart.
func (s *TaskService) Retry(ctx context.Context, id string, how wire.RetryOne) (*wire.TaskRetry, error) {
	return exchange[wire.TaskRetry](ctx, s.client, http.MethodPost, "/tasks/"+escape(id)+"/retry", how)
}

// RetryMany retries the failed tasks that match, up to a limit. If More is set in the
// response, repeat the request.
func (s *TaskService) RetryMany(ctx context.Context, which wire.RetryMany) (*wire.RetriedMany, error) {
	return exchange[wire.RetriedMany](ctx, s.client, http.MethodPost, "/tasks/retry", which)
}

// Delete deletes a finished task with its input, result and log.
func (s *TaskService) Delete(ctx context.Context, id string) error {
	return s.client.remove(ctx, "/tasks/"+escape(id))
}

// DeleteAll deletes the finished tasks that match, and returns their
// number. With a limit it sends a single request, otherwise as many as needed.
func (s *TaskService) DeleteAll(ctx context.Context, which wire.DeleteTasks) (int, error) {
	return s.client.deleteAll(ctx, "/tasks/delete", which, which.Limit)
}
