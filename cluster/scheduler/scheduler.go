// Package scheduler starts runs when they are due: at the ticks of schedules, after
// events of assets, and for the past ticks of backfills. Only the leader runs it. The
// state machine makes sure that each tick starts one run.
//
// It does not choose workers for tasks. Package queue/match does.
package scheduler

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/workflow"
)

// maxNodes limits the nodes of all runs that one log entry starts.
const maxNodes = command.MaxSubmit

// Scheduler proposes the runs of schedules when they are due. It sleeps until then, and
// has at most one proposal in flight. If it proposes a tick twice, the state machine
// refuses the second one.
type Scheduler struct {
	cfg  *Config
	log  *slog.Logger
	wake chan struct{}

	mu      sync.Mutex
	changed map[workflow.ScheduleName]bool // not read since
	assets  map[workflow.AssetName]bool    // with events that no schedule has looked at

	// The fields below belong to Run's goroutine.
	schedules map[workflow.ScheduleName]*schedule
	pause     time.Duration // after a failed proposal
}

// New creates the scheduler of a new leader.
func New(cfg *Config, log *slog.Logger) *Scheduler {
	return &Scheduler{cfg: cfg, log: log, wake: make(chan struct{}, 1), changed: map[workflow.ScheduleName]bool{},
		assets: map[workflow.AssetName]bool{}, schedules: map[workflow.ScheduleName]*schedule{}}
}

// Applied receives the effects of each log entry. It does not block.
func (s *Scheduler) Applied(e *state.Effects) { s.markChanged(e.Schedules, e.Assets) }

func (s *Scheduler) markChanged(schedules []workflow.ScheduleName, assets []workflow.AssetName) {
	if len(schedules)+len(assets) == 0 {
		return
	}
	s.mu.Lock()
	for _, n := range schedules {
		s.changed[n] = true
	}
	for _, n := range assets {
		s.assets[n] = true
	}
	s.mu.Unlock()
	s.WakeUp()
}

// WakeUp makes the scheduler check what is due.
func (s *Scheduler) WakeUp() { wakeUp(s.wake) }

func wakeUp(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Run starts runs until ctx ends.
func (s *Scheduler) Run(ctx context.Context) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	s.readAll()
	for ctx.Err() == nil {
		s.readChanged()
		cmds, due := s.collectDue(s.cfg.Now())
		if len(cmds) > 0 {
			s.propose(ctx, cmds)
			continue
		}
		var expired <-chan time.Time
		if due != math.MaxInt64 {
			timer.Reset(min(max(time.Duration(due-s.cfg.Now()), shortestSleep), longestSleep))
			expired = timer.C
		}
		select {
		case <-s.wake:
		case <-expired:
		case <-ctx.Done():
		}
	}
}

// readAll reads all schedules, for a new leader.
func (s *Scheduler) readAll() {
	for _, v := range s.cfg.Machine.Schedules("") {
		s.read(v)
	}
}

// readChanged reads the schedules that changed since the last call, and checks those
// whose assets had events.
func (s *Scheduler) readChanged() {
	s.mu.Lock()
	names, assets := s.changed, s.assets
	s.changed, s.assets = map[workflow.ScheduleName]bool{}, map[workflow.AssetName]bool{}
	s.mu.Unlock()
	for n := range names {
		if v, ok := s.cfg.Machine.Schedule(n); ok {
			s.read(v)
		} else {
			delete(s.schedules, n)
		}
	}
	if len(assets) == 0 {
		return
	}
	for _, c := range s.schedules {
		if c.assets != nil && slices.ContainsFunc(c.assets.names, func(n workflow.AssetName) bool { return assets[n] }) {
			c.assets.check(&c.view, s.cfg.Machine)
		}
	}
}

func (s *Scheduler) read(v workflow.ScheduleView) {
	c := s.schedules[v.ScheduleName]
	if c == nil || c.view.Version != v.Version {
		c = newSchedule(&v)
		if c.fault != nil {
			s.log.Error("schedule is not valid and starts no runs", "namespace", v.Namespace, "schedule", v.Name, "error", c.fault)
		}
		s.schedules[v.ScheduleName] = c
	}
	c.view = v
	if c.assets != nil {
		c.assets.check(&c.view, s.cfg.Machine)
	}
}

// collectDue returns the commands that are due, as many as fit into one log entry.
// If there are none, due is the time of the next one.
func (s *Scheduler) collectDue(now int64) (cmds []command.Command, due int64) {
	due = math.MaxInt64
	remaining := maxNodes
	for _, c := range s.schedules {
		at := c.due(now)
		if at > now {
			due = min(due, at)
			continue
		}
		more := s.commands(c, now, min(command.MaxFires-len(cmds), remaining/c.nodes))
		cmds = append(cmds, more...)
		remaining -= len(more) * c.nodes
		if len(cmds) >= command.MaxFires || remaining < c.nodes {
			if len(cmds) > 0 {
				return cmds, now
			}
		}
	}
	return cmds, due
}

// commands returns at most limit commands of one schedule.
func (s *Scheduler) commands(c *schedule, now int64, limit int) []command.Command {
	if limit <= 0 || c.dueAssets() > now {
		return c.tickCommands(now, limit, s.cfg.Runs)
	}
	f, err := c.fireForAssets(now, s.cfg.Runs)
	if err != nil {
		s.log.Warn("failed to read asset events, retrying", "namespace", c.view.Namespace, "schedule", c.view.Name, "error", err)
		return c.tickCommands(now, limit, s.cfg.Runs)
	}
	return append([]command.Command{f}, c.tickCommands(now, limit-1, s.cfg.Runs)...)
}

// propose proposes commands and marks their schedules as changed, so that they are read
// again even if the outcome is unknown.
func (s *Scheduler) propose(ctx context.Context, cmds []command.Command) {
	defer traceRuns(s.cfg.Tracer, cmds)()
	results, err := submit.ProposeAll(ctx, s.cfg.Proposer, cmds)
	names := make([]workflow.ScheduleName, len(cmds))
	accepted := false
	for i, c := range cmds {
		names[i] = scheduleOf(c)
		if i < len(results) && results[i].Code != command.OK {
			s.log.Debug("tick refused", "namespace", names[i].Namespace, "schedule", names[i].Name, "code", string(results[i].Code), "detail", results[i].Detail)
		} else {
			accepted = true
		}
	}
	s.markChanged(names, nil)
	if err == nil && accepted {
		s.pause = 0
		return
	}
	const first, longest = 10 * time.Millisecond, time.Second
	s.pause = min(max(2*s.pause, first), longest)
	if s.pause == longest && !errors.Is(err, submit.ErrNoRoom) { // the node logs that itself
		s.log.Warn("failed to start the runs of schedules, retrying", "error", err)
	}
	select {
	case <-time.After(s.pause):
	case <-ctx.Done():
	}
}

// scheduleOf returns the schedule that a command is for.
func scheduleOf(c command.Command) workflow.ScheduleName {
	switch c := c.(type) {
	case *command.Fire:
		return workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}
	case *command.RequestNextTick:
		return workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}
	case *command.SetNextTick:
		return workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}
	}
	return workflow.ScheduleName{}
}

// Config holds what schedulers and backfillers work with.
type Config struct {
	Machine  Machine
	Runs     Runs
	Proposer submit.Proposer
	Now      func() int64    // the cluster's time, in Unix nanoseconds
	Tracer   *tracing.Tracer // nil without traces
}

// Machine reads the current state of schedules, assets and backfills.
type Machine interface {
	// Schedules lists the schedules of a namespace, or all with "".
	Schedules(namespace string) []workflow.ScheduleView
	Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool)
	// Asset reports false if the asset never had an event.
	Asset(name workflow.AssetName) (workflow.AssetView, bool)
	// Document reads a version of a document, 0 for the newest.
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	// Documents lists the newest versions of the documents after a name, in order.
	Documents(kind, namespace, after string, limit int) []command.Document
}

// Runs reads runs and asset events from the store.
type Runs interface {
	Run(namespace string, id queue.ID) (workflow.View, bool, error)
	// RunResult reads the result of a successful run.
	RunResult(namespace string, id queue.ID) (workflow.Result, error)
	// AssetEvents reads the newest events of an asset, the last one first.
	AssetEvents(name workflow.AssetName, limit int) ([]workflow.AssetEvent, error)
	// RunStates reads the states of a workflow's newest runs by logical date.
	RunStates(namespace, workflow string) (map[int64]workflow.RunState, error)
	// BackfillDates reads the logical dates for which a backfill has started runs.
	BackfillDates(namespace, workflow, backfill string) (map[int64]bool, error)
}

const (
	// longestSleep limits each sleep until a tick: the cluster's time continues while
	// the computer is suspended, but Go's timers do not.
	longestSleep = time.Second
	// shortestSleep limits the number of sleeps while the cluster's time is slower
	// than the timer. Ahead of the wall clock it runs at half speed.
	shortestSleep = time.Millisecond
)

// traceRuns starts a trace for each run that the commands start, and adds it to the run. Call end
// after the proposal.
func traceRuns(t *tracing.Tracer, cmds []command.Command) (end func()) {
	if t == nil {
		return func() {}
	}
	var spans []*tracing.Span
	start := func(meta []byte, namespace, name, value string) []byte {
		ctx, span := t.StartTrace(context.Background(), tracing.Producer, "start run", tracing.String(tracing.Namespace, namespace), tracing.String(name, value))
		spans = append(spans, span)
		return submit.TraceRun(meta, tracing.Of(ctx))
	}
	for _, c := range cmds {
		switch c := c.(type) {
		case *command.Fire:
			if c.Tick != 0 { // otherwise it only counts missed ticks
				c.Meta = start(c.Meta, c.Namespace, tracing.Schedule, c.Name)
			}
		case *command.RequestNextTick:
			c.Meta = start(c.Meta, c.Namespace, tracing.Schedule, c.Name)
		case *command.StartRun:
			c.Meta = start(c.Meta, c.Namespace, tracing.Workflow, c.Workflow)
		}
	}
	return func() {
		for _, s := range spans {
			s.End()
		}
	}
}
