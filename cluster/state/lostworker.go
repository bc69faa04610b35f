package state

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// lostWorker is a worker whose session ended because it sent no heartbeats. People can see it
// for a day, or until it returns.
type lostWorker struct {
	worker             string
	queues, namespaces []string
	labels             []string
	running            uint32
	opened, lost       int64
}

const (
	// lostFor is the time in nanoseconds for which readers see a lost worker.
	lostFor = int64(24 * 3600e9)
	// maxLost limits the lost workers. A new one replaces the oldest, so that nothing has to
	// delete them at a certain time.
	maxLost = 100
)

// loseWorker remembers the worker of a session that ends.
func (m *Machine) loseWorker(s *session) {
	if _, known := m.lost[s.worker]; !known && len(m.lost) >= maxLost {
		m.forgetLost(m.lostInOrder()[0].worker)
	}
	x := &lostWorker{worker: s.worker, queues: s.queues, namespaces: s.Namespaces, labels: s.labels, running: s.running, opened: s.opened, lost: m.now}
	m.lost[s.worker] = x
	w := command.NewWriter(nil)
	for _, list := range [...][]string{x.queues, x.namespaces, x.labels} {
		w.Strings(list)
	}
	w.Uint(uint64(x.running))
	w.Int(x.opened)
	w.Int(x.lost)
	m.sink.Put(namedKey(m.shard, kindLostWorker, x.worker), w.Done())
}

func (m *Machine) forgetLost(worker string) {
	if m.lost[worker] != nil {
		delete(m.lost, worker)
		m.sink.Delete(namedKey(m.shard, kindLostWorker, worker))
	}
}

func (m *Machine) loadLost(key, v []byte) error {
	names, _, ok := namesOf(key, 1)
	if !ok {
		return fmt.Errorf("%w: key of a lost worker", command.ErrDamaged)
	}
	r := command.NewReader(v)
	x := &lostWorker{worker: names[0], queues: r.Strings(), namespaces: r.Strings(), labels: r.Strings(), running: r.Uint32(), opened: r.Int(), lost: r.Int()}
	m.lost[x.worker] = x
	return r.Err("lost worker")
}

// lostInOrder returns the lost workers, the first lost one first.
func (m *Machine) lostInOrder() []*lostWorker {
	list := make([]*lostWorker, 0, len(m.lost))
	for _, x := range m.lost { // order: sorted below
		list = append(list, x)
	}
	slices.SortFunc(list, func(a, b *lostWorker) int {
		return cmp.Or(cmp.Compare(a.lost, b.lost), cmp.Compare(a.worker, b.worker))
	})
	return list
}

// LostWorkers returns the workers that were lost during the last day and have not returned.
func (m *Machine) LostWorkers() []queue.WorkerView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var out []queue.WorkerView
	for _, x := range m.lostInOrder() {
		if satAdd(x.lost, lostFor) > m.now {
			out = append(out, queue.WorkerView{Worker: x.worker, Queues: x.queues, Namespaces: x.namespaces, Labels: x.labels, RequestedSlots: x.running, OpenedAt: x.opened, LostAt: x.lost})
		}
	}
	return out
}
