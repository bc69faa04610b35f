package lead

import (
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// maxListed limits the entries that count in each list of warm code or cold assignments, because a tenant can control a worker.
const maxListed = 1024

// warmth knows from heartbeats which code each worker has prepared, and which assignments wait for that.
// These are only hints: a wrong one delays a task, but cannot lose or repeat it. It is safe for concurrent use.
type warmth struct {
	mu      sync.Mutex
	workers map[queue.Fence]*workerWarmth // by session, from its first heartbeat in this term
	cold    map[queue.AssignmentRef]bool  // with the id, because other tenants can guess a fence
}

type workerWarmth struct {
	list []workerproto.Code
	has  map[workerproto.Code]bool // the same as a set
	cold []workerproto.ColdAssignment
}

func newWarmth() *warmth {
	return &warmth{workers: map[queue.Fence]*workerWarmth{}, cold: map[queue.AssignmentRef]bool{}}
}

// degree says how much of some code a worker has prepared. Tasks only move to a higher degree,
// so they do not bounce between cold workers.
type degree int

const (
	hasNothing degree = iota
	hasModule         // but must fetch the images of a durable function, which is much quicker than compiling
	hasAll
)

func (w *workerWarmth) degreeFor(code workerproto.Code) degree {
	module := code
	module.Saved = ""
	switch {
	case w == nil:
		return hasNothing
	case w.has[code]:
		return hasAll
	case w.has[module]:
		return hasModule
	}
	return hasNothing
}

// record stores what a heartbeat of a session says.
func (w *warmth) record(session queue.Fence, b *workerproto.Heartbeat) {
	w.mu.Lock()
	defer w.mu.Unlock()
	worker := w.workers[session]
	if worker == nil {
		worker = &workerWarmth{}
		w.workers[session] = worker
	}
	w.replaceCold(worker, bounded(b.Cold))
	if b.Warm == nil {
		return
	}
	worker.list, worker.has = bounded(b.Warm.List), map[workerproto.Code]bool{}
	for _, code := range worker.list {
		worker.has[code] = true
	}
}

func bounded[T any](list []T) []T { return list[:min(len(list), maxListed)] }

// replaceCold sets the cold assignments of a worker. The caller holds the lock.
func (w *warmth) replaceCold(worker *workerWarmth, cold []workerproto.ColdAssignment) {
	for _, a := range worker.cold {
		delete(w.cold, a.Assignment)
	}
	worker.cold = cold
	for _, a := range cold {
		w.cold[a.Assignment] = true
	}
}

// forget removes a session that has ended.
func (w *warmth) forget(session queue.Fence) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if worker := w.workers[session]; worker != nil {
		w.replaceCold(worker, nil)
		delete(w.workers, session)
	}
}

func (w *warmth) isCold(assignment queue.AssignmentRef) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.cold[assignment]
}

// move is a group of assignments with the same code, and the sessions that are warmer for it.
type move struct {
	assignments []queue.AssignmentRef
	to          []queue.Fence
}

// moves groups the cold assignments of a session by their code.
func (w *warmth) moves(from queue.Fence, cold []workerproto.ColdAssignment) []move {
	var moves []move
	places := map[workerproto.Code]int{}
	for _, a := range bounded(cold) {
		at, known := places[a.Code]
		if !known {
			at = len(moves)
			places[a.Code] = at
			moves = append(moves, move{to: w.warmerThan(from, a.Code)})
		}
		moves[at].assignments = append(moves[at].assignments, a.Assignment)
	}
	return moves
}

// warmerThan returns the sessions that have prepared more of some code than the given one, oldest first.
func (w *warmth) warmerThan(session queue.Fence, code workerproto.Code) []queue.Fence {
	w.mu.Lock()
	defer w.mu.Unlock()
	own := w.workers[session].degreeFor(code)
	var warmer []queue.Fence
	for id, worker := range w.workers {
		if worker.degreeFor(code) > own {
			warmer = append(warmer, id)
		}
	}
	slices.SortFunc(warmer, queue.Fence.Compare)
	return warmer
}

// modulesOfPeers returns the modules in a session's namespaces for which the workers that share a queue with it are warm.
// all lists the open sessions. ok is false while a new leader has yet to hear from one of those workers.
func (w *warmth) modulesOfPeers(session queue.Fence, all []queue.WorkerView) (modules []workerproto.Code, ok bool) {
	at := slices.IndexFunc(all, func(v queue.WorkerView) bool { return v.Session == session })
	if at < 0 {
		return nil, false
	}
	own := &all[at]
	seen := map[workerproto.Code]bool{}
	for i := range all {
		peer := &all[i]
		if peer == own || !overlap(own.Queues, peer.Queues) || !overlap(own.Namespaces, peer.Namespaces) {
			continue
		}
		list, heard := w.listOf(peer.Session)
		if !heard && !peer.Silent {
			return nil, false
		}
		for _, code := range list {
			if code.Saved == "" && !seen[code] && serves(own.Namespaces, code.Namespace) && serves(peer.Namespaces, code.Namespace) {
				seen[code] = true
				modules = append(modules, code)
			}
		}
	}
	return modules, true
}

func (w *warmth) listOf(session queue.Fence) (list []workerproto.Code, heard bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if worker := w.workers[session]; worker != nil {
		return worker.list, true
	}
	return nil, false
}

// serves reports whether a worker's list of queues or namespaces includes a name. An empty list stands for all.
func serves(list []string, name string) bool { return len(list) == 0 || slices.Contains(list, name) }

// overlap reports whether two such lists have a name in common.
func overlap(a, b []string) bool {
	return len(a) == 0 || slices.ContainsFunc(a, func(name string) bool { return serves(b, name) })
}
