package windrow

import (
	"context"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// ClusterService inspects the cluster and changes its membership.
type ClusterService struct{ client *Client }

// Get returns the members, the leader and the current term.
func (s *ClusterService) Get(ctx context.Context) (*wire.Cluster, error) {
	return exchange[wire.Cluster](ctx, s.client, http.MethodGet, "/cluster", nil)
}

// Diagnose examines all nodes, and returns what is wrong. Databases are tested from a worker of a queue, as in ConnectionService.Test.
func (s *ClusterService) Diagnose(ctx context.Context, queue string) (*wire.Diagnosis, error) {
	return ask[wire.Diagnosis](ctx, s.client, &request{method: http.MethodGet, path: "/cluster/diagnosis", query: queueQuery(queue)})
}

// JoinNode adds a node to the cluster. A node that is started with --join does
// this itself.
func (s *ClusterService) JoinNode(ctx context.Context, node wire.Join) (*wire.Cluster, error) {
	return exchange[wire.Cluster](ctx, s.client, http.MethodPost, "/cluster/join", node)
}

// RemoveNode removes a node from the cluster permanently.
func (s *ClusterService) RemoveNode(ctx context.Context, id string) error {
	return s.client.remove(ctx, "/cluster/nodes/"+escape(id))
}

// Resume lets a restored cluster run its tasks, schedules, webhooks and scheduled backups. Whatever was
// stopped or paused by itself stays so. It does nothing to a cluster that is not paused.
func (s *ClusterService) Resume(ctx context.Context) error {
	_, err := s.client.do(ctx, &request{method: http.MethodPost, path: "/cluster/resume"}, nil)
	return err
}

// TransferLeader makes another node the leader. If to is empty, the current
// leader selects one.
func (s *ClusterService) TransferLeader(ctx context.Context, to string) error {
	_, err := s.client.do(ctx, &request{method: http.MethodPost, path: "/cluster/transfer", body: jsonBody(wire.Transfer{To: to})}, nil)
	return err
}
