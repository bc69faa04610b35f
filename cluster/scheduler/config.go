// Package scheduler starts runs when they are due: at the ticks of schedules, after
// events of assets, and for the past ticks of backfills. Only the leader runs it. The
// state machine makes sure that each tick starts one run.
//
// It does not choose workers for tasks. Package queue/match does.
package scheduler

import (
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/workflow"
)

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
