package windrow

import (
	"context"
	"io"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"strconv"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// Workflow is one version of a workflow.
	Workflow = wire.Workflow
	// WorkflowDefinition defines the nodes and settings of a workflow.
	WorkflowDefinition = wire.WorkflowDefinition
	// WorkflowStart contains the parameters and options of a new run.
	WorkflowStart = wire.WorkflowStart
	// WorkflowDiff lists the differences between two versions of a workflow.
	WorkflowDiff = wire.WorkflowDiff
	// RunNode is a node of a workflow run.
	RunNode = wire.RunNode
	// RunFiles lists the files that the nodes of a workflow run share.
	RunFiles = wire.RunFiles
	// RunStates contains the state of every node of a workflow run.
	RunStates = wire.RunStates
	// Clear selects the nodes of a run to clear, so that they run again.
	Clear = wire.Clear
	// Cleared lists the nodes that were cleared.
	Cleared = wire.Cleared
)

// Workflows lists the newest version of each workflow, sorted by name and
// without definitions. With tags, it lists only workflows that have all of
// them.
func (c *Client) Workflows(ctx context.Context, tags ...string) iter.Seq2[Workflow, error] {
	return list[Workflow](ctx, c, "/workflows", url.Values{"tag": tags})
}

// Workflow returns one version of a workflow; 0 means the newest.
func (c *Client) Workflow(ctx context.Context, name string, version int) (*Workflow, error) {
	return ask[Workflow](ctx, c, &request{method: http.MethodGet, path: "/workflows/" + escape(name), query: numbers("version", version)})
}

// RunWorkflow returns the version of a workflow that a run uses, with its definition. It returns
// the error not_found if the version was deleted in the meantime.
func (c *Client) RunWorkflow(ctx context.Context, run string) (*Workflow, error) {
	return exchange[Workflow](ctx, c, http.MethodGet, "/runs/"+escape(run)+"/workflow", nil)
}

// PutWorkflow creates a workflow or a new version of it. An unchanged
// definition has no effect.
func (c *Client) PutWorkflow(ctx context.Context, name string, d WorkflowDefinition) (*Workflow, error) {
	return c.putWorkflow(ctx, name, d, nil)
}

// CheckWorkflow validates a definition without storing it.
func (c *Client) CheckWorkflow(ctx context.Context, name string, d WorkflowDefinition) (*Workflow, error) {
	return c.putWorkflow(ctx, name, d, url.Values{"dry_run": {"true"}})
}

func (c *Client) putWorkflow(ctx context.Context, name string, d WorkflowDefinition, query url.Values) (*Workflow, error) {
	return ask[Workflow](ctx, c, &request{method: http.MethodPut, path: "/workflows/" + escape(name), query: query, body: jsonBody(d)})
}

// PutWorkflowText works like [Client.PutWorkflow] for a definition in text
// form, which is JSON, or YAML if yaml is set. With dry, it only validates the
// definition.
func (c *Client) PutWorkflowText(ctx context.Context, name string, text []byte, yaml, dry bool) (*Workflow, error) {
	r := &request{method: http.MethodPut, path: "/workflows/" + escape(name), body: bytesBody(wire.TypeJSON, text)}
	if yaml {
		r.body.contentType = wire.TypeYAML
	}
	if dry {
		r.query = url.Values{"dry_run": {"true"}}
	}
	return ask[Workflow](ctx, c, r)
}

// RemoveWorkflow deletes a workflow and its schedule. Finished runs remain.
func (c *Client) RemoveWorkflow(ctx context.Context, name string) error {
	return c.remove(ctx, "/workflows/"+escape(name))
}

// DiffWorkflow compares two versions of a workflow. If to is 0, it is the
// newest version; if from is 0, it is the version before to.
func (c *Client) DiffWorkflow(ctx context.Context, name string, from, to int) (*WorkflowDiff, error) {
	q := numbers("from", from)
	maps.Copy(q, numbers("to", to))
	return ask[WorkflowDiff](ctx, c, &request{method: http.MethodGet, path: "/workflows/" + escape(name) + "/diff", query: q})
}

// PauseWorkflow starts no more runs of a workflow. Running ones continue.
func (c *Client) PauseWorkflow(ctx context.Context, name string) (*Workflow, error) {
	return exchange[Workflow](ctx, c, http.MethodPost, "/workflows/"+escape(name)+"/pause", nil)
}

// ResumeWorkflow undoes PauseWorkflow.
func (c *Client) ResumeWorkflow(ctx context.Context, name string) (*Workflow, error) {
	return exchange[Workflow](ctx, c, http.MethodPost, "/workflows/"+escape(name)+"/resume", nil)
}

// StartWorkflow starts a run of a workflow. It returns once the run is stored
// durably. Use [Client.WaitRun] to wait for its end.
func (c *Client) StartWorkflow(ctx context.Context, name string, start WorkflowStart, options ...SubmitOption) (*Started, error) {
	r := &request{method: http.MethodPost, path: "/workflows/" + escape(name) + "/runs", key: start.IdempotencyKey}
	for _, o := range options {
		o(r)
	}
	r.body = jsonBody(start)
	return ask[Started](ctx, c, r)
}

// RunFiles lists the files that the nodes of a workflow run share.
func (c *Client) RunFiles(ctx context.Context, run string) (*RunFiles, error) {
	return exchange[RunFiles](ctx, c, http.MethodGet, "/runs/"+escape(run)+"/files", nil)
}

// DownloadRunFile writes the content of a file that RunFiles lists.
func (c *Client) DownloadRunFile(ctx context.Context, run, path string, w io.Writer) error {
	a, err := c.send(ctx, &request{
		method: http.MethodGet, path: "/runs/" + escape(run) + "/file", query: url.Values{"path": {path}}, accept: wire.TypeBinary, stream: true,
	})
	if err != nil {
		return err
	}
	defer a.stream.Close()
	_, err = io.Copy(w, a.stream)
	return err
}

// RunStates returns the state of every node of a workflow run, without a limit
// on their number.
func (c *Client) RunStates(ctx context.Context, run string) (*RunStates, error) {
	return exchange[RunStates](ctx, c, http.MethodGet, "/runs/"+escape(run)+"/states", nil)
}

// RunNode returns a node of a workflow run, including its results from before
// it was cleared.
func (c *Client) RunNode(ctx context.Context, run, node string) (*RunNode, error) {
	return exchange[RunNode](ctx, c, http.MethodGet, nodePath(run, node), nil)
}

func nodePath(run, node string) string { return "/runs/" + escape(run) + "/tasks/" + escape(node) }

// ClearNode clears a node of a run and everything downstream, so that they run
// again.
func (c *Client) ClearNode(ctx context.Context, run, node string, which Clear) (*Cleared, error) {
	return exchange[Cleared](ctx, c, http.MethodPost, nodePath(run, node)+"/clear", which)
}

// ClearRun clears all nodes of a run, or only the failed ones, so that they run
// again.
func (c *Client) ClearRun(ctx context.Context, run string, which Clear) (*Cleared, error) {
	return exchange[Cleared](ctx, c, http.MethodPost, "/runs/"+escape(run)+"/clear", which)
}

// MarkNode overrides the state of a node with "success", "failure" or
// "skipped".
func (c *Client) MarkNode(ctx context.Context, run, node, state string) (*Cleared, error) {
	return exchange[Cleared](ctx, c, http.MethodPost, nodePath(run, node)+"/mark", wire.Mark{State: state})
}

// NoteRun replaces the note of a workflow run.
func (c *Client) NoteRun(ctx context.Context, run, note string) error {
	_, err := c.do(ctx, &request{method: http.MethodPut, path: "/runs/" + escape(run) + "/note", body: jsonBody(wire.RunNote{Note: note})}, nil)
	return err
}

// AnswerNode answers the approval that a node waits for, with any JSON value.
// If the approval has assignees, who must be one of them.
func (c *Client) AnswerNode(ctx context.Context, run, node, who string, answer any) (*Started, error) {
	return ask[Started](ctx, c, &request{method: http.MethodPost, path: nodePath(run, node) + "/answer", body: jsonBody(answer), user: who})
}

// ApproveNode approves an approval. fields has the other fields of its form, and can be nil. who is described at AnswerNode.
func (c *Client) ApproveNode(ctx context.Context, run, node, who string, fields any) (*Started, error) {
	return decideApproval(ctx, c, run, node, who, true, fields)
}

// RejectNode rejects an approval, like ApproveNode. If its form has no field "approved", this skips the node.
func (c *Client) RejectNode(ctx context.Context, run, node, who string, fields any) (*Started, error) {
	return decideApproval(ctx, c, run, node, who, false, fields)
}

func decideApproval(ctx context.Context, c *Client, run, node, who string, approved bool, fields any) (*Started, error) {
	q := url.Values{"approved": {strconv.FormatBool(approved)}}
	return ask[Started](ctx, c, &request{method: http.MethodPost, path: nodePath(run, node) + "/answer", query: q, body: jsonBody(fields), user: who})
}

// SignalRun sends a signal with any JSON value to a run.
func (c *Client) SignalRun(ctx context.Context, run, name string, value any) (*Started, error) {
	return exchange[Started](ctx, c, http.MethodPost, "/runs/"+escape(run)+"/signals/"+escape(name), value)
}

// numbers returns a query with one numeric parameter, or an empty one if n is
// 0.
func numbers(name string, n int) url.Values {
	q := url.Values{}
	if n != 0 {
		q.Set(name, strconv.Itoa(n))
	}
	return q
}
