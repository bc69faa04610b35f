package submit

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/canvas"
)

// MapRun is the run of a workflow's map node: one task for each item.
type MapRun struct {
	ID   queue.ID
	Call json.RawMessage // as for POST /v1/tasks, but without arguments
	// Items are the arguments of each task: {"args": …, "kwargs": …, "input": …}.
	Items       []json.RawMessage
	MaxParallel uint32 // 0 is no limit
	Countdown   time.Duration
	Versions    command.Versions // of the node's run
}

// MapRun checks the run of a node and returns its parts. Its tasks inherit the labels of the
// node. If fits is set, there is one part, and one command can create the run. failed says
// what is wrong with the call or an item; after any other error, try again.
func (s *Submitter) MapRun(ctx context.Context, node *queue.View, labels []byte,
	m *MapRun) (parts []command.NewRun, fits bool, failed *queue.Error, err error) {
	r, err := s.mapRun(ctx, node, labels, m)
	if err != nil {
		failed, err = taskError(ErrInvalidCanvas, err)
		return nil, false, failed, err
	}
	for n := range r.parts.list {
		run, err := r.part(n)
		if err != nil {
			return nil, false, nil, err
		}
		if run.Kind != "" {
			run.Kind = command.KindItems
		}
		parts = append(parts, run)
	}
	return parts, r.parts.small(), nil, nil
}

func (s *Submitter) mapRun(ctx context.Context, node *queue.View, labels []byte, m *MapRun) (*Run, error) {
	var call wire.Call
	if err := wire.DecodeNoCopy(m.Call, &call); err != nil {
		return nil, err
	}
	if Linked(&call) {
		return nil, fieldError("link", "link and link_error work only in canvases: add a downstream step instead")
	}
	if m.MaxParallel > 0 {
		if call.ConcurrencyKey != nil {
			return nil, fieldError("concurrency_key", "cannot be used together with max_parallel")
		}
		call.ConcurrencyKey = &wire.ConcurrencyKey{Key: "map of task " + node.ID.String(), Limit: int(m.MaxParallel)}
	}
	if m.Countdown > 0 {
		call.Countdown = new(wire.Duration(m.Countdown))
	}
	if err := inheritLabels(&wire.Canvas{Call: &call}, labels); err != nil {
		return nil, err
	}
	r := s.newRun(scope{namespace: node.Spec.Namespace, versions: m.Versions})
	r.ID = m.ID
	r.kind = canvas.Map
	r.meta.Labels = call.Labels
	r.meta.Trace = tracing.Of(ctx).Headers()
	leaf, err := r.addLeaf(ctx, &call, false, call.Labels, argsFromResult, m.Items)
	if err != nil {
		return nil, err
	}
	if err := r.checkMapItems(ctx, m.Items); err != nil {
		return nil, err
	}
	r.leaves[leaf].call.Blobs, err = r.files.claimItems(ctx, m.Items) // the call itself has no arguments
	if err != nil {
		return nil, err
	}
	return r, r.emit(leaf, &workflow.Node{Name: "map", Kind: workflow.Map, From: workflow.NoNode, InputMode: workflow.InputCall, Size: uint32(len(m.Items))})
}

// checkMapItems checks the arguments of each task against the schema of the last call's task.
func (r *Run) checkMapItems(ctx context.Context, items []json.RawMessage) error {
	if r.defaults == nil || r.defaults.params == nil {
		return nil
	}
	for i, item := range items {
		var given struct{ Args, Kwargs, Input json.RawMessage }
		if err := json.Unmarshal(item, &given); err != nil {
			return err
		}
		if err := r.submitter.checkArguments(ctx, r.defaults, &wire.Call{Task: r.task, Args: given.Args, Kwargs: given.Kwargs, Input: given.Input}); err != nil {
			return wire.InField("["+strconv.Itoa(i)+"]", err)
		}
	}
	return nil
}
