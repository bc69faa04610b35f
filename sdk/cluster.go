package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// Cluster lists the members of the cluster and names the leader.
	Cluster = wire.Cluster
	// Node is a member of the cluster.
	Node = wire.Node
	// IsolatedEntry describes a log entry that made the state machine panic and
	// whose remaining effects were skipped.
	IsolatedEntry = wire.IsolatedEntry
	// Diagnosis lists what is wrong with the nodes of a cluster.
	Diagnosis = wire.Diagnosis
	// Finding is a problem of a node or of the whole cluster.
	Finding = wire.Finding
	// Join identifies a node that joins the cluster.
	Join = wire.Join
	// Worker is a worker with its capacity and load.
	Worker = wire.Worker
)

// Cluster returns the members, the leader and the current term.
func (c *Client) Cluster(ctx context.Context) (*Cluster, error) {
	return exchange[Cluster](ctx, c, http.MethodGet, "/cluster", nil)
}

// Diagnose examines all nodes, and returns what is wrong.
func (c *Client) Diagnose(ctx context.Context) (*Diagnosis, error) {
	return exchange[Diagnosis](ctx, c, http.MethodGet, "/cluster/diagnosis", nil)
}

// Workers lists the workers with their current load.
func (c *Client) Workers(ctx context.Context) iter.Seq2[Worker, error] {
	return list[Worker](ctx, c, "/workers", nil)
}

// WorkerOf returns the worker on the node with the given id.
func (c *Client) WorkerOf(ctx context.Context, node string) (*Worker, error) {
	return exchange[Worker](ctx, c, http.MethodGet, "/workers/"+escape(node), nil)
}

// DrainWorker assigns no new tasks to a worker until it is resumed. Running
// attempts continue.
func (c *Client) DrainWorker(ctx context.Context, node string) (*Worker, error) {
	return exchange[Worker](ctx, c, http.MethodPost, "/workers/"+escape(node)+"/drain", nil)
}

// ResumeWorker undoes DrainWorker.
func (c *Client) ResumeWorker(ctx context.Context, node string) (*Worker, error) {
	return exchange[Worker](ctx, c, http.MethodPost, "/workers/"+escape(node)+"/resume", nil)
}

// SetWorkerConcurrency sets the number of attempts that a worker runs
// concurrently; 0 restores the value it was started with. The worker's own
// maximum still applies: see MaxConcurrency in the result.
func (c *Client) SetWorkerConcurrency(ctx context.Context, node string, limit uint32) (*Worker, error) {
	return exchange[Worker](ctx, c, http.MethodPost, "/workers/"+escape(node)+"/concurrency", wire.WorkerLimit{Limit: &limit})
}

// JoinNode adds a node to the cluster. A node that is started with --join does
// this itself.
func (c *Client) JoinNode(ctx context.Context, node Join) (*Cluster, error) {
	return exchange[Cluster](ctx, c, http.MethodPost, "/cluster/join", node)
}

// RemoveNode removes a node from the cluster permanently.
func (c *Client) RemoveNode(ctx context.Context, id string) error {
	return c.remove(ctx, "/cluster/nodes/"+escape(id))
}

// TransferLeader makes another node the leader. If to is empty, the current
// leader selects one.
func (c *Client) TransferLeader(ctx context.Context, to string) error {
	_, err := c.do(ctx, &request{method: http.MethodPost, path: "/cluster/transfer", body: jsonBody(wire.Transfer{To: to})}, nil)
	return err
}
