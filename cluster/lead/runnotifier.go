package lead

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// runNotifier ends sensors that wait for runs of other workflows as soon as these reach
// the wanted state. It only knows the sensors that this leader has suspended. The others
// poll, and are known from then on.
type runNotifier struct {
	cfg  *Config
	log  *slog.Logger
	wake chan struct{}

	mu      sync.Mutex
	waiting waitingSensors[workflowName, runSensor]
	changed map[queue.ID]string // namespaces by run
}

type workflowName struct{ namespace, workflow string }

// runSensor waits until the run for a logical date, or one of its nodes, has one of some
// states.
type runSensor struct {
	logical int64
	node    string
	wanted  []string
}

// notifyPause is the time for which changes are collected, to limit the reads of a busy
// cluster.
const notifyPause = 100 * time.Millisecond

func newRunNotifier(cfg *Config, log *slog.Logger) *runNotifier {
	return &runNotifier{cfg: cfg, log: log, wake: make(chan struct{}, 1), changed: map[queue.ID]string{}}
}

// watch registers a task that will wait for a run. Call it before reading the state of
// the run.
func (n *runNotifier) watch(of workflowName, task queue.ID, s runSensor) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.waiting.add(of, task, s, func(id queue.ID) bool { _, ok := n.cfg.Machine.Task(id); return ok })
}

// applied receives transitions. It does not block.
func (n *runNotifier) applied(moves []entry.Transition) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.waiting.size == 0 {
		return
	}
	for i := range moves {
		if mv := &moves[i]; mv.Run && mv.Task == command.KindWorkflow || mv.InRun && mv.To.Final() {
			n.changed[mv.ID.Run()] = mv.Namespace
		}
	}
	if len(n.changed) > 0 {
		poke(n.wake)
	}
}

func (n *runNotifier) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.wake:
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(notifyPause):
		}
		n.mu.Lock()
		changed := n.changed
		n.changed = map[queue.ID]string{}
		n.mu.Unlock()
		if err := n.notify(ctx, changed); err != nil && ctx.Err() == nil {
			n.log.Warn("failed to notify sensors of a run; they check it themselves", "error", err)
		}
	}
}

// notify ends the sensors that wait for changed runs.
func (n *runNotifier) notify(ctx context.Context, changed map[queue.ID]string) error {
	var cmds []command.Command
	for id, namespace := range changed {
		v, ok, err := n.cfg.Runs.Run(namespace, id)
		if err != nil {
			return err
		}
		if !ok || v.Workflow == "" {
			continue
		}
		of := workflowName{namespace, v.Workflow}
		for task, s := range n.sensors(of, v.LogicalDate) {
			other, ok, err := otherRun(n.cfg, namespace, v.Workflow, s.logical, s.node)
			if err != nil {
				return err
			}
			if !ok || !slices.Contains(s.wanted, other.State) {
				continue
			}
			result, _ := json.Marshal(other.State) // a string can always be encoded
			cmds = append(cmds, &command.Answer{Namespace: namespace, Run: task.Run(), Signal: decide.RunSignal(task), Result: result})
			n.mu.Lock()
			n.waiting.drop(of, task)
			n.mu.Unlock()
		}
	}
	for some := range slices.Chunk(cmds, decisions) {
		if _, err := n.cfg.Proposer.Propose(ctx, some...); err != nil {
			return err
		}
	}
	return nil
}

// sensors returns the active sensors that wait for a workflow and date.
func (n *runNotifier) sensors(of workflowName, logical int64) map[queue.ID]runSensor {
	n.mu.Lock()
	defer n.mu.Unlock()
	found := maps.Clone(n.waiting.of[of])
	maps.DeleteFunc(found, func(task queue.ID, s runSensor) bool {
		_, alive := n.cfg.Machine.Task(task)
		return !alive || s.logical != logical
	})
	return found
}
