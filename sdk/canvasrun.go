package windrow

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// CanvasRun is the state of a run, as a server reports it.
	CanvasRun = wire.Run
	// RunTask is a task of a run.
	RunTask = wire.RunTask
	// Started identifies a run that was accepted or controlled.
	Started = wire.Started
)

// RunError reports that a run ended without success.
type RunError struct{ Run *CanvasRun }

// Error returns the id, kind and state of the run and its first error.
func (e *RunError) Error() string {
	s := fmt.Sprintf("run %s (%s): %s", e.Run.ID, e.Run.Kind, e.Run.State)
	if e.Run.Error != nil {
		s += ": " + e.Run.Error.Type
		if e.Run.Error.Message != "" {
			s += ": " + e.Run.Error.Message
		}
	}
	return s
}

// Canvas submits a canvas. It returns once the canvas is stored durably,
// without waiting for its tasks.
func (c *Client) Canvas(ctx context.Context, canvas Canvas, options ...SubmitOption) (*Started, error) {
	var s Started
	if err := c.canvas(ctx, canvas, 0, &s, options); err != nil {
		return nil, err
	}
	return &s, nil
}

// CanvasWait submits a canvas and waits for its run to end, with success or
// not. Use [RunResult] to read the result. If ctx ends first, the run
// continues.
func (c *Client) CanvasWait(ctx context.Context, canvas Canvas, options ...SubmitOption) (*CanvasRun, error) {
	var r CanvasRun
	if err := c.canvas(ctx, canvas, waitStep, &r, options); err != nil {
		return nil, err
	}
	if wire.RunFinal(r.State) {
		return &r, nil
	}
	return c.WaitRun(ctx, r.ID)
}

func (c *Client) canvas(ctx context.Context, canvas Canvas, wait time.Duration, out any, options []SubmitOption) error {
	r := &request{method: http.MethodPost, path: "/canvas", wait: wait}
	if canvas.Call != nil {
		r.key = canvas.Call.IdempotencyKey
	}
	for _, o := range options {
		o(r)
	}
	r.body = jsonBody(canvas)
	r.slow = r.body.size > expectContinue
	_, err := c.do(ctx, r, out)
	return err
}

// RunResult decodes the result of a finished run into a T. For a run without
// success it returns a *[RunError].
func RunResult[T any](r *CanvasRun) (T, error) {
	var value T
	if r.State != wire.RunSuccess {
		return value, &RunError{Run: r}
	}
	if len(r.Result) == 0 {
		return value, nil
	}
	if err := json.Unmarshal(r.Result, &value); err != nil {
		return value, fmt.Errorf("cannot decode the result of run %s as %T: %w", r.ID, value, err)
	}
	return value, nil
}

// GetRun returns the current state of a run.
func (c *Client) GetRun(ctx context.Context, id string) (*CanvasRun, error) {
	return c.getRun(ctx, id, 0)
}

// RunWithin waits up to the given time for a run to end, and returns its last
// state.
func (c *Client) RunWithin(ctx context.Context, id string, wait time.Duration) (*CanvasRun, error) {
	end := time.Now().Add(wait)
	for {
		step := min(waitStep, max(time.Until(end), 0))
		r, err := c.getRun(ctx, id, step)
		if err != nil || wire.RunFinal(r.State) || !time.Now().Before(end) {
			return r, err
		}
	}
}

// WaitRun waits for a run to end, without a time limit. It survives a change of
// leader and the restart of a node.
func (c *Client) WaitRun(ctx context.Context, id string) (*CanvasRun, error) {
	return c.RunWithin(ctx, id, forever)
}

func (c *Client) getRun(ctx context.Context, id string, wait time.Duration) (*CanvasRun, error) {
	return ask[CanvasRun](ctx, c, &request{method: http.MethodGet, path: "/runs/" + escape(id), wait: wait})
}

// RunFilter selects runs for [Client.Runs]. Zero fields match every run.
type RunFilter struct {
	States       []string
	Workflow     string    // name of the workflow
	Kind         string    // "workflow", "task", "chain", "group", "chord", "map", "starmap" or "chunks"
	TopLevel     bool      // omit runs that a task has started, such as child workflows
	Modules      bool      // include the code of finished workflow runs
	Since, Until time.Time // range of submission times; Until is exclusive
	// PageSize is the number of runs that one request fetches; 0 uses the
	// server's default.
	PageSize int
}

func (f *RunFilter) query() url.Values {
	q := url.Values{}
	if len(f.States) > 0 {
		q.Set("state", strings.Join(f.States, ","))
	}
	if f.Kind != "" {
		q.Set("kind", f.Kind)
	}
	if f.Workflow != "" {
		q.Set("workflow", f.Workflow)
	}
	if f.Modules {
		q.Set("modules", "true")
	}
	if f.TopLevel {
		q.Set("top_level", "true")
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

// Runs lists runs, newest first. It fetches pages as needed and stops after the
// first error.
func (c *Client) Runs(ctx context.Context, filter RunFilter) iter.Seq2[CanvasRun, error] {
	return list[CanvasRun](ctx, c, "/runs", filter.query())
}

// RunTasks lists the tasks of a run in the order of its canvas. Each item of a
// map is a task of its own.
func (c *Client) RunTasks(ctx context.Context, id string) iter.Seq2[RunTask, error] {
	return list[RunTask](ctx, c, "/runs/"+escape(id)+"/tasks", nil)
}

// CancelRun cancels a run: waiting tasks are revoked, running ones are stopped.
func (c *Client) CancelRun(ctx context.Context, id string) (*Started, error) {
	return c.controlRun(ctx, id, "cancel")
}

// PauseRun starts no more tasks of a run. Running ones continue.
func (c *Client) PauseRun(ctx context.Context, id string) (*Started, error) {
	return c.controlRun(ctx, id, "pause")
}

// ResumeRun undoes PauseRun.
func (c *Client) ResumeRun(ctx context.Context, id string) (*Started, error) {
	return c.controlRun(ctx, id, "resume")
}

func (c *Client) controlRun(ctx context.Context, id, verb string) (*Started, error) {
	return exchange[Started](ctx, c, http.MethodPost, "/runs/"+escape(id)+"/"+verb, nil)
}
