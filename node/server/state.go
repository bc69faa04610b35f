package server

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// State reads the replicated state. Its own methods read the current state machine, which
// nobody can keep, because a snapshot can replace it.
type State struct{ *replica.Replica }

// Queues implements queues.Backend.
func (s State) Queues(namespace string) []queue.QueueView {
	return s.Machine().Queues(namespace)
}

// Queue implements queues.Backend.
func (s State) Queue(namespace, name string) (queue.QueueView, bool) {
	return s.Machine().Queue(namespace, name)
}

// Namespaces implements namespaces.Backend.
func (s State) Namespaces() []command.NamespaceView { return s.Machine().Namespaces() }

// Namespace implements namespaces.Backend.
func (s State) Namespace(name string) command.NamespaceView {
	return s.Machine().Namespace(name)
}

// ModuleStopped implements namespaces.Backend.
func (s State) ModuleStopped(namespace, module string) bool {
	return s.Machine().ModuleStopped(namespace, module)
}

// Pools implements queues.Backend.
func (s State) Pools(namespace string) []queue.PoolView { return s.Machine().Pools(namespace) }

// Pool implements queues.Backend.
func (s State) Pool(namespace, name string) (queue.PoolView, bool) {
	for _, p := range s.Pools(namespace) {
		if p.Name == name {
			return p, true
		}
	}
	return queue.PoolView{}, false
}

// Workers implements nodes.Backend.
func (s State) Workers() []queue.WorkerView { return s.Machine().Workers() }

// LostWorkers implements nodes.Backend.
func (s State) LostWorkers() []queue.WorkerView { return s.Machine().LostWorkers() }

// Waits implements overview.StateReader.
func (s State) Waits(namespace string) []queue.WaitView { return s.Machine().Waits(namespace) }

// BlobReadable implements modules.Blobs.
func (s State) BlobReadable(namespace, digest string, unused bool) bool {
	return s.Machine().BlobReadable(namespace, digest, unused)
}

// SharedFiles implements runs.RunReader.
func (s State) SharedFiles(run queue.ID) *queue.SharedFiles { return s.Machine().SharedFiles(run) }

// BlobCounted implements modules.Blobs.
func (s State) BlobCounted(namespace, digest string) bool {
	return s.Machine().BlobCounted(namespace, digest)
}

// Document implements endpoint.Backend.
func (s State) Document(kind, namespace, name string, version uint32) (command.Document, bool) {
	return s.Machine().Document(kind, namespace, name, version)
}

// TaskModule implements submit.Cluster.
func (s State) TaskModule(namespace, fullName string) string {
	return s.Machine().TaskModule(namespace, fullName)
}

// Answered implements endpoint.Backend.
func (s State) Answered(namespace string, i *command.Idempotency) (command.Result, bool) {
	return s.Machine().Answered(namespace, i)
}

// Documents implements endpoint.Backend.
func (s State) Documents(kind, namespace, after string, limit int) []command.Document {
	return s.Machine().Documents(kind, namespace, after, limit)
}

// Versions implements endpoint.Backend.
func (s State) Versions(kind, namespace, name string) []command.Document {
	return s.Machine().Versions(kind, namespace, name)
}

// RunCounts implements workflows.Reader.
func (s State) RunCounts(namespace, name string) workflow.RunCounts {
	return s.Machine().RunCounts(namespace, name)
}

// Assets implements assets.Backend.
func (s State) Assets(namespace string) []workflow.AssetView {
	return s.Machine().Assets(namespace)
}

// Schedules implements schedules.Backend.
func (s State) Schedules(namespace string) []workflow.ScheduleView {
	return s.Machine().Schedules(namespace)
}

// Schedule implements schedules.Backend.
func (s State) Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool) {
	return s.Machine().Schedule(name)
}

// Outboxes implements webhooks.Backend.
func (s State) Outboxes(namespace string) []command.Outbox {
	list := slices.DeleteFunc(s.Machine().Outboxes(), func(o command.Outbox) bool { return o.Namespace != namespace })
	slices.SortFunc(list, func(a, b command.Outbox) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// Outbox implements webhooks.Backend.
func (s State) Outbox(namespace, name string) (command.Outbox, bool) {
	return s.Machine().Outbox(namespace, name)
}

// ItemTasks implements runs.GraphReader.
func (s State) ItemTasks(namespace string, node queue.ID) ([]queue.ID, error) {
	state, runs, err := s.DecisionState(node)
	if err != nil || len(runs) == 0 {
		return nil, err
	}
	if first, _, err := s.Run(namespace, runs[0]); err != nil || first.Kind != command.KindItems {
		return nil, err
	}
	return decide.ItemTasks(state, runs), nil
}

// Paused reports whether the cluster waits to be resumed after a restore.
func (s State) Paused() bool { return s.Machine().Paused() }
