package node

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/node/metrics"
	"github.com/windrow-dev/windrow/queue"
)

// count counts the transitions and repeats of a log entry.
func (n *Node) count(e *state.Effects) {
	for _, cause := range e.Repeats {
		n.metrics.Repeated(cause)
	}
	moves := e.Transitions
	for i := range moves {
		if !moves[i].Run && moves[i].Schedule == 0 {
			n.metrics.Moved(moves[i].To, moves[i].Error)
		}
	}
}

// metricSource implements metrics.Source.
type metricSource struct{ n *Node }

// QueueSizes implements metrics.Source.
func (s metricSource) QueueSizes() []queue.QueueView { return s.n.replica.Machine().AllQueues() }

// Webhooks implements metrics.Source.
func (s metricSource) Webhooks() []metrics.Webhook {
	all := s.n.replica.Machine().Outboxes()
	list := make([]metrics.Webhook, len(all))
	for i := range all {
		list[i] = metrics.Webhook{Namespace: all[i].Namespace, Name: all[i].Name, Pending: all[i].Pending}
	}
	slices.SortFunc(list, func(a, b metrics.Webhook) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return list
}

// Quotas implements metrics.Source.
func (s metricSource) Quotas() (list []metrics.Quota) {
	for _, v := range s.n.replica.Machine().Namespaces() {
		for q := range command.Quotas {
			if q != command.QuotaDescendants { // this limit applies to each task and run
				list = append(list, metrics.Quota{Namespace: v.Name, Name: q.String(), Used: v.Used[q], Limit: v.Limits.Of(q)})
			}
		}
	}
	return list
}

// Workers implements metrics.Source.
func (s metricSource) Workers() []queue.WorkerView { return s.n.server.Workers() }

// Now implements metrics.Source.
func (s metricSource) Now() int64 { return s.n.cluster.Clock().Now() }

// Figures implements metrics.Source.
func (s metricSource) Figures() metrics.Figures {
	l, _ := s.n.cluster.Leadership()
	st := s.n.cluster.Stats()
	f := metrics.Figures{Leader: l.Self, Term: st.Term, Committed: st.Committed, Applied: st.Applied, Durable: st.Durable, ProposalsQueued: st.Queued}
	f.Differences = s.n.cluster.Differences()
	f.Isolated = len(s.n.replica.Machine().Isolated())
	heap := s.n.server.Memory.Heap()
	f.HeapBytes, f.HeapLimit = heap.Live, heap.Limit
	f.MissingKeys = s.n.keys.MissingKeys()
	f.BackupsFail = s.n.backups.Failing()
	return f
}

// figures returns the metrics that servers and worker nodes have in common.
func (n *Node) figures() metrics.NodeFigures {
	space := n.disk.Space()
	return metrics.NodeFigures{FreeBytes: space.Free, NeededBytes: space.Limit, MissingLayers: len(n.missing), CertificateExpiry: n.net.CertificateExpiry()}
}
