package windrow

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// RunService submits canvases and controls runs. A run is one execution of a canvas or a workflow.
// Build a canvas with package canvas, and start a workflow with [WorkflowService.Start].
type RunService struct{ client *Client }

// RunError reports that a run ended without success.
type RunError struct{ Run *wire.Run }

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

// Submit starts a run of a canvas. It returns once a majority of the servers has the run on disk,
// without waiting for its tasks:
//
//	run, err := client.Runs.Submit(ctx, canvas.Chain(canvas.S("etl.load", 1), canvas.S("etl.report")))
func (s *RunService) Submit(ctx context.Context, canvas wire.Canvas, options ...SubmitOption) (*wire.Started, error) {
	var started wire.Started
	if err := s.submit(ctx, canvas, 0, &started, options); err != nil {
		return nil, err
	}
	return &started, nil
}

// SubmitWait submits a canvas and waits for its run to end, with success or
// not. Use [RunResult] to read the result. If ctx ends first, the run
// continues.
func (s *RunService) SubmitWait(ctx context.Context, canvas wire.Canvas, options ...SubmitOption) (*wire.Run, error) {
	var r wire.Run
	if err := s.submit(ctx, canvas, waitStep, &r, options); err != nil {
		return nil, err
	}
	if wire.RunFinal(r.State) {
		return &r, nil
	}
	return s.Wait(ctx, r.ID)
}

func (s *RunService) submit(ctx context.Context, canvas wire.Canvas, wait time.Duration, out any, options []SubmitOption) error {
	r := &request{method: http.MethodPost, path: "/canvas", wait: wait}
	if canvas.Call != nil {
		r.key = canvas.Call.IdempotencyKey
	}
	for _, o := range options {
		o(r)
	}
	r.body = jsonBody(canvas)
	r.slow = r.body.size > expectContinue
	_, err := s.client.do(ctx, r, out)
	return err
}

// RunResult decodes the result of a finished run into a T. For a run without
// success it returns a *[RunError].
func RunResult[T any](r *wire.Run) (T, error) {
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

// Get returns the current state of a run.
func (s *RunService) Get(ctx context.Context, id string) (*wire.Run, error) {
	return s.get(ctx, id, 0)
}

// WaitUpTo waits for a run to finish, but no longer than wait. Running out of time is not
// an error: the run is returned in its current state, which you can test with [wire.RunFinal].
func (s *RunService) WaitUpTo(ctx context.Context, id string, wait time.Duration) (*wire.Run, error) {
	end := time.Now().Add(wait)
	for {
		step := min(waitStep, max(time.Until(end), 0))
		r, err := s.get(ctx, id, step)
		if err != nil || wire.RunFinal(r.State) || !time.Now().Before(end) {
			return r, err
		}
	}
}

// Wait waits for a run to end, without a time limit. It survives a change of
// leader and the restart of a node.
func (s *RunService) Wait(ctx context.Context, id string) (*wire.Run, error) {
	return s.WaitUpTo(ctx, id, forever)
}

func (s *RunService) get(ctx context.Context, id string, wait time.Duration) (*wire.Run, error) {
	return ask[wire.Run](ctx, s.client, &request{method: http.MethodGet, path: "/runs/" + escape(id), wait: wait})
}

// RunFilter selects runs for [RunService.List]. Zero fields match every run.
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

// List iterates over runs, newest first. It fetches pages as needed and stops after the
// first error.
func (s *RunService) List(ctx context.Context, filter RunFilter) iter.Seq2[wire.Run, error] {
	return list[wire.Run](ctx, s.client, "/runs", filter.query())
}

// Tasks lists the tasks of a run in the order of its canvas. Each item of a
// map is a task of its own.
func (s *RunService) Tasks(ctx context.Context, id string) iter.Seq2[wire.RunTask, error] {
	return list[wire.RunTask](ctx, s.client, "/runs/"+escape(id)+"/tasks", nil)
}

// Cancel cancels a run: waiting tasks are revoked, running ones are stopped.
func (s *RunService) Cancel(ctx context.Context, id string) (*wire.Started, error) {
	return s.control(ctx, id, "cancel")
}

// Pause keeps a run from starting new tasks. Those that are already running continue.
func (s *RunService) Pause(ctx context.Context, id string) (*wire.Started, error) {
	return s.control(ctx, id, "pause")
}

// Resume undoes [RunService.Pause].
func (s *RunService) Resume(ctx context.Context, id string) (*wire.Started, error) {
	return s.control(ctx, id, "resume")
}

func (s *RunService) control(ctx context.Context, id, verb string) (*wire.Started, error) {
	return exchange[wire.Started](ctx, s.client, http.MethodPost, "/runs/"+escape(id)+"/"+verb, nil)
}

// Workflow returns the version of a workflow that a run uses, with its definition. It returns
// the error not_found if the version was deleted in the meantime.
func (s *RunService) Workflow(ctx context.Context, run string) (*wire.Workflow, error) {
	return exchange[wire.Workflow](ctx, s.client, http.MethodGet, "/runs/"+escape(run)+"/workflow", nil)
}

// Files lists the files with which a workflow run was started, and those that its steps share.
func (s *RunService) Files(ctx context.Context, run string) (*wire.RunFiles, error) {
	return exchange[wire.RunFiles](ctx, s.client, http.MethodGet, "/runs/"+escape(run)+"/files", nil)
}

// DownloadFile writes the content of a file that [RunService.Files] lists.
func (s *RunService) DownloadFile(ctx context.Context, run, path string, w io.Writer) error {
	return s.client.download(ctx, "/runs/"+escape(run)+"/file", url.Values{"path": {path}}, w)
}

// States returns the state of every node of a workflow run, without a limit
// on their number.
func (s *RunService) States(ctx context.Context, run string) (*wire.RunStates, error) {
	return exchange[wire.RunStates](ctx, s.client, http.MethodGet, "/runs/"+escape(run)+"/states", nil)
}

// Clear clears all nodes of a run, or only the failed ones, so that they run
// again.
func (s *RunService) Clear(ctx context.Context, run string, which wire.Clear) (*wire.Cleared, error) {
	return exchange[wire.Cleared](ctx, s.client, http.MethodPost, "/runs/"+escape(run)+"/clear", which)
}

// SetNote replaces the note of a workflow run. To edit a note that you have read, pass [IfVersion] with the run's NoteVersion.
func (s *RunService) SetNote(ctx context.Context, run, note string, options ...WriteOption) error {
	r := &request{method: http.MethodPut, path: "/runs/" + escape(run) + "/note", body: jsonBody(wire.RunNote{Note: note})}
	_, err := s.client.do(ctx, r.with(options), nil)
	return err
}

// Signal sends a signal with any JSON value to a run.
func (s *RunService) Signal(ctx context.Context, run, name string, value any) (*wire.Started, error) {
	return exchange[wire.Started](ctx, s.client, http.MethodPost, "/runs/"+escape(run)+"/signals/"+escape(name), value)
}

// Delete deletes a finished run with its tasks.
func (s *RunService) Delete(ctx context.Context, id string) error {
	return s.client.remove(ctx, "/runs/"+escape(id))
}

// DeleteAll deletes the finished runs that match, and returns their number.
// The limit works as in [TaskService.DeleteAll].
func (s *RunService) DeleteAll(ctx context.Context, which wire.DeleteRuns) (int, error) {
	return s.client.deleteAll(ctx, "/runs/delete", which, which.Limit)
}
