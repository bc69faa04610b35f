package workerscope

import (
	"context"
	"slices"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// Limit returns the leader for a worker with a scope, which may be nil.
func (g *Guard) Limit(leader workerproto.Connector, scope *peer.Scope) workerproto.Connector {
	if scope == nil {
		return leader
	}
	return connector{leader, g, scope}
}

type connector struct {
	leader workerproto.Connector
	guard  *Guard
	scope  *peer.Scope
}

// Connect implements workerproto.Connector.
func (c connector) Connect(ctx context.Context, h *workerproto.Hello) (workerproto.Conn, error) {
	if err := c.scope.Check(h.Worker, h.Namespaces); err != nil {
		return nil, err
	}
	checked := *h
	checked.Labels = append([]string{server.FromLabel + c.scope.From.String()}, h.Labels...) // the first with a name counts
	inner, err := c.leader.Connect(ctx, &checked)
	if err != nil {
		return nil, err
	}
	return &conn{inner, c.guard, c.scope}, nil
}

// conn is the connection of a worker with a scope.
type conn struct {
	workerproto.Conn
	guard *Guard
	scope *peer.Scope
}

// Recv implements workerproto.Conn. It lets the worker load the values of its assignments. Nothing
// references those that the leader has put together from several results.
func (c *conn) Recv(ctx context.Context) (workerproto.Push, error) {
	push, err := c.Conn.Recv(ctx)
	for i := range push.Assignments {
		p, _ := queue.DecodePayload(push.Assignments[i].Payload) // the worker reports a damaged one
		for _, digest := range [...]string{p.Blob, p.ResumeBlob} {
			if digest != "" {
				c.guard.uploadsOf(c.scope).Add(digest, 0)
			}
		}
	}
	return push, err
}

// Report implements workerproto.Conn. It ignores the tasks of other namespaces, and fails an attempt
// that names a blob of others: its namespace could then read that.
func (c *conn) Report(ctx context.Context, r *workerproto.Report) (workerproto.ReportReply, error) {
	checked := workerproto.Report{Limit: r.Limit}
	for _, back := range r.HandBacks {
		if !c.isForeign(back.ID) {
			checked.HandBacks = append(checked.HandBacks, back)
		}
	}
	for _, back := range r.ColdHandBacks {
		if !c.isForeign(back.Assignment.ID) {
			checked.ColdHandBacks = append(checked.ColdHandBacks, back)
		}
	}
	for i := range r.Results {
		result := r.Results[i]
		if c.isForeign(result.ID) {
			continue
		}
		if o := &result.Outcome; !o.OK && !c.canReference(ctx, o.Record.Blobs()) {
			o.Record = nil // the error matters more
		}
		o := &result.Outcome
		if !c.canReference(ctx, slices.Concat([]string{o.Blob, o.LogBlob, o.Layer, o.ChildrenBlob}, result.Blobs, o.Record.Blobs(), o.Artifacts.Blobs())) {
			if ctx.Err() != nil {
				return workerproto.ReportReply{}, ctx.Err()
			}
			result.Blobs = nil
			*o = queue.Outcome{Started: o.Started, Finished: o.Finished, Error: &queue.Error{Type: queue.ErrInvalidOutput,
				Message: "worker " + c.scope.Node + " has reported a large value that it has not stored, or that the servers have forgotten in a restart"}}
		}
		checked.Results = append(checked.Results, result)
	}
	return c.Conn.Report(ctx, &checked)
}

func (c *conn) isForeign(task queue.ID) bool {
	v, ok := c.guard.server.Machine().Task(task)
	return ok && !c.scope.Allows(v.Spec.Namespace)
}

func (c *conn) canReference(ctx context.Context, digests []string) bool {
	return !slices.ContainsFunc(digests, func(d string) bool { return d != "" && !c.guard.canReference(ctx, c.scope, d) })
}
