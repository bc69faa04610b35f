package windrow

import (
	"context"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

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

// Submit submits a call. It returns once the task is stored durably, without
// waiting for it to run.
func (c *Client) Submit(ctx context.Context, call Call, options ...SubmitOption) (*Submitted, error) {
	var s Submitted
	if err := c.submit(ctx, call, 0, &s, options); err != nil {
		return nil, err
	}
	return &s, nil
}

// SubmitWait submits a call and waits for the task to end, with success or not;
// see State and Error of the result. If ctx ends first, the task continues.
func (c *Client) SubmitWait(ctx context.Context, call Call, options ...SubmitOption) (*Task, error) {
	var t Task
	if err := c.submit(ctx, call, waitStep, &t, options); err != nil {
		return nil, err
	}
	if wire.Final(t.State) {
		return &t, nil
	}
	return c.Wait(ctx, t.ID)
}

func (c *Client) submit(ctx context.Context, call Call, wait time.Duration, out any, options []SubmitOption) error {
	// The header takes precedence over the field. Copy the field into the
	// header, or the client would send a generated key there.
	r := &request{method: http.MethodPost, path: "/tasks", wait: wait, key: call.IdempotencyKey}
	for _, o := range options {
		o(r)
	}
	r.body = jsonBody(call)
	_, err := c.do(ctx, r, out)
	return err
}

// Task returns the current state of a task.
func (c *Client) Task(ctx context.Context, id string) (*Task, error) {
	return c.task(ctx, id, 0)
}

// TaskWithin waits up to the given time for a task to end, and returns its last
// state.
func (c *Client) TaskWithin(ctx context.Context, id string, wait time.Duration) (*Task, error) {
	end := time.Now().Add(wait)
	for {
		step := min(waitStep, max(time.Until(end), 0))
		t, err := c.task(ctx, id, step)
		if err != nil || wire.Final(t.State) || !time.Now().Before(end) {
			return t, err
		}
	}
}

// Wait waits for a task to end, without a time limit. It survives a change of
// leader and the restart of a node.
func (c *Client) Wait(ctx context.Context, id string) (*Task, error) {
	return c.TaskWithin(ctx, id, forever)
}

func (c *Client) task(ctx context.Context, id string, wait time.Duration) (*Task, error) {
	return ask[Task](ctx, c, &request{method: http.MethodGet, path: "/tasks/" + escape(id), wait: wait})
}

// TaskFilter selects tasks for [Client.Tasks]. Zero fields match every task.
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
		q.Set("since", Time{Time: f.Since}.String())
	}
	if !f.Until.IsZero() {
		q.Set("until", Time{Time: f.Until}.String())
	}
	if f.PageSize > 0 {
		q.Set("limit", strconv.Itoa(f.PageSize))
	}
	return q
}

// Tasks lists tasks, newest first, but steps with their run. It fetches pages as needed and stops after
// the first error.
func (c *Client) Tasks(ctx context.Context, filter TaskFilter) iter.Seq2[Task, error] {
	return list[Task](ctx, c, "/tasks", filter.query())
}

// Revoke revokes a waiting task. With terminate, it also stops a running one,
// which can take a moment.
func (c *Client) Revoke(ctx context.Context, id string, terminate bool) (*Submitted, error) {
	return exchange[Submitted](ctx, c, http.MethodPost, "/tasks/"+escape(id)+"/revoke", wire.Revoke{Terminate: terminate})
}

// SignalTask sends a signal with any JSON value to a task. Its function receives it when it waits for this name.
func (c *Client) SignalTask(ctx context.Context, id, name string, value any) (*Submitted, error) {
	return exchange[Submitted](ctx, c, http.MethodPost, "/tasks/"+escape(id)+"/signals/"+escape(name), value)
}

// RestartTask lets a waiting task start at its first line, with the newest version of its module.
func (c *Client) RestartTask(ctx context.Context, id string) (*Submitted, error) {
	return exchange[Submitted](ctx, c, http.MethodPost, "/tasks/"+escape(id)+"/restart", nil)
}

// RevokeMany selects the tasks to revoke.
type RevokeMany = wire.RevokeMany

// RevokeAll revokes all tasks that match, and returns their number. With a
// limit it sends a single request, otherwise as many as needed.
func (c *Client) RevokeAll(ctx context.Context, which RevokeMany) (int, error) {
	sum := 0
	for {
		part, err := exchange[wire.RevokedMany](ctx, c, http.MethodPost, "/tasks/revoke", which)
		if err != nil {
			return sum, err
		}
		sum += part.Revoked
		if !part.More || which.Limit > 0 || part.Revoked == 0 {
			return sum, nil
		}
	}
}

// LogOptions selects a part of a task's log.
type LogOptions struct {
	Follow  bool   // continue until the task has ended
	Attempt uint32 // number of the attempt; 0 means all, in order
}

// Logs returns the log of a task as text. The caller must close it. With
// Follow, the stream survives the loss of a server; see [Client.Follow].
func (c *Client) Logs(ctx context.Context, id string, options LogOptions) (io.ReadCloser, error) {
	if options.Follow {
		return c.followText(ctx, id, options)
	}
	a, err := c.send(ctx, logRequest(id, options))
	if err != nil {
		return nil, err
	}
	return a.stream, nil
}

func logRequest(id string, options LogOptions) *request {
	r := &request{method: http.MethodGet, path: "/tasks/" + escape(id) + "/logs", query: url.Values{}, stream: true}
	if options.Follow {
		r.query.Set("follow", "true")
		r.accept = "text/event-stream"
	}
	if options.Attempt > 0 {
		r.query.Set("attempt", strconv.FormatUint(uint64(options.Attempt), 10))
	}
	return r
}

// TaskStack returns the lines and the variables of a waiting function.
func (c *Client) TaskStack(ctx context.Context, id string) (*wire.Stack, error) {
	return exchange[wire.Stack](ctx, c, http.MethodGet, "/tasks/"+escape(id)+"/stack", nil)
}

// TaskRecord returns the record of a task's last failed attempt.
func (c *Client) TaskRecord(ctx context.Context, id string) (*wire.TaskRecord, error) {
	return exchange[wire.TaskRecord](ctx, c, http.MethodGet, "/tasks/"+escape(id)+"/record", nil)
}

// TaskRecordCode returns a decrypted piece of the code that TaskRecord names.
func (c *Client) TaskRecordCode(ctx context.Context, id, digest string) ([]byte, error) {
	a, err := c.send(ctx, &request{method: http.MethodGet, path: "/tasks/" + escape(id) + "/record/" + digest, accept: wire.TypeBinary, stream: true})
	if err != nil {
		return nil, err
	}
	defer a.stream.Close()
	return io.ReadAll(a.stream)
}
