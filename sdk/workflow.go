package windrow

import (
	"context"
	"iter"
	"maps"
	"net/http"
	"net/url"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// WorkflowService manages workflows, which are versioned graphs of tasks, and starts their runs.
// A run keeps the version that it started with.
type WorkflowService struct{ client *Client }

// List iterates over the newest version of each workflow, sorted by name and
// without definitions. With tags, it lists only workflows that have all of
// them.
func (s *WorkflowService) List(ctx context.Context, tags ...string) iter.Seq2[wire.Workflow, error] {
	return list[wire.Workflow](ctx, s.client, "/workflows", url.Values{"tag": tags})
}

// Get returns one version of a workflow; 0 means the newest.
func (s *WorkflowService) Get(ctx context.Context, name string, version int) (*wire.Workflow, error) {
	return ask[wire.Workflow](ctx, s.client, &request{method: http.MethodGet, path: "/workflows/" + escape(name), query: numbers("version", version)})
}

// Put creates a workflow or a new version of it. An unchanged
// definition has no effect.
func (s *WorkflowService) Put(ctx context.Context, name string, d wire.WorkflowDefinition, options ...WriteOption) (*wire.Workflow, error) {
	return exchange[wire.Workflow](ctx, s.client, http.MethodPut, "/workflows/"+escape(name), d, options...)
}

// Check validates a definition without storing it.
func (s *WorkflowService) Check(ctx context.Context, name string, d wire.WorkflowDefinition) (*wire.Workflow, error) {
	r := &request{method: http.MethodPut, path: "/workflows/" + escape(name), query: url.Values{"dry_run": {"true"}}, body: jsonBody(d)}
	return ask[wire.Workflow](ctx, s.client, r)
}

// PutText works like [WorkflowService.Put] for a definition in text
// form, which is JSON, or YAML if yaml is set. With dry, it only validates the
// definition.
func (s *WorkflowService) PutText(ctx context.Context, name string, text []byte, yaml, dry bool, options ...WriteOption) (*wire.Workflow, error) {
	r := &request{method: http.MethodPut, path: "/workflows/" + escape(name), body: bytesBody(wire.TypeJSON, text)}
	if yaml {
		r.body.contentType = wire.TypeYAML
	}
	if dry {
		r.query = url.Values{"dry_run": {"true"}}
	}
	return ask[wire.Workflow](ctx, s.client, r.with(options))
}

// Delete deletes a workflow and its schedule. Finished runs remain.
func (s *WorkflowService) Delete(ctx context.Context, name string) error {
	return s.client.remove(ctx, "/workflows/"+escape(name))
}

// Diff compares two versions of a workflow. If to is 0, it is the
// newest version; if from is 0, it is the version before to.
func (s *WorkflowService) Diff(ctx context.Context, name string, from, to int) (*wire.WorkflowDiff, error) {
	q := numbers("from", from)
	maps.Copy(q, numbers("to", to))
	return ask[wire.WorkflowDiff](ctx, s.client, &request{method: http.MethodGet, path: "/workflows/" + escape(name) + "/diff", query: q})
}

// Pause keeps a workflow from starting new runs. Those that are already running continue.
func (s *WorkflowService) Pause(ctx context.Context, name string) (*wire.Workflow, error) {
	return exchange[wire.Workflow](ctx, s.client, http.MethodPost, "/workflows/"+escape(name)+"/pause", nil)
}

// Resume undoes [WorkflowService.Pause].
func (s *WorkflowService) Resume(ctx context.Context, name string) (*wire.Workflow, error) {
	return exchange[wire.Workflow](ctx, s.client, http.MethodPost, "/workflows/"+escape(name)+"/resume", nil)
}

// Start starts a run of a workflow. It returns once the run is stored
// durably. Use [RunService.Wait] to wait for its end.
func (s *WorkflowService) Start(ctx context.Context, name string, start wire.WorkflowStart, options ...SubmitOption) (*wire.Started, error) {
	r := &request{method: http.MethodPost, path: "/workflows/" + escape(name) + "/runs", key: start.IdempotencyKey}
	for _, o := range options {
		o(r)
	}
	r.body = jsonBody(start)
	return ask[wire.Started](ctx, s.client, r)
}
