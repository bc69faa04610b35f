package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

var (
	runStates = []string{wire.RunQueued, wire.RunRunning, wire.RunSuccess, wire.RunFailed, wire.RunCancelled}
	runKinds  = []string{"workflow", "task", "chain", "group", "chord", "map", "starmap", "chunks", "items"}
)

func runList(a *app) *cobra.Command {
	filter := windrow.RunFilter{Modules: true}
	var since, until string
	var limit int
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List runs, newest first",
		Example: "  windrow run list --state failed --since 1h\n  windrow run list --workflow etl\n  windrow run list --kind chord --limit 0 -o json",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			p := &flagParser{}
			filter.Since = p.moment("since", since, a.now())
			filter.Until = p.moment("until", until, a.now())
			filter.States = p.states(filter.States, runStates)
			if filter.Kind != "" {
				p.oneOf("kind", filter.Kind, runKinds)
			}
			filter.PageSize = p.pageSize(limit)
			if err := p.err; err != nil {
				return err
			}
			noteUnknown(cmd.Context(), a, c, "workflow", filter.Workflow, workflowNames)
			t := newTable("NAME", "STATE", "LOGICAL DATE", "?CREATED", "?>TOOK", "?>STEPS", "?KIND", "?CODE", "ID", "REASON")
			t.optional[slices.Index(t.heads, "CODE")] = len(filter.States) == 0 // needed after a rollback
			return showList(a, c.Runs.List(cmd.Context(), filter), limit, t, a.runRow)
		}),
	}
	f := cmd.Flags()
	f.StringSliceVar(&filter.States, "state", nil, "only these `STATES`; separate several with commas")
	f.StringVar(&filter.Workflow, "workflow", "", "only runs of this `WORKFLOW`")
	f.StringVar(&filter.Kind, "kind", "", "only this `KIND`: "+strings.Join(runKinds, ", "))
	f.StringVar(&since, "since", "", "created after a `TIME`, or within an age such as 1h")
	f.StringVar(&until, "until", "", "created before a `TIME`, or an age ago")
	f.IntVar(&limit, "limit", 50, "list at most `N`, 0 for all")
	complete(cmd, "state", runStates...)
	complete(cmd, "kind", runKinds...)
	a.completeFlag(cmd, "workflow", workflowNames)
	return cmd
}

func (a *app) runRow(r wire.Run) []string {
	state := r.State
	if r.Paused && !wire.RunFinal(state) {
		state = "paused"
	}
	return []string{runs(&r), state, logicalDate(r.LogicalDate, r.Timezone), ago(a.now(), r.CreatedAt.Time), runTook(&r), fmt.Sprint(r.TaskCount), r.Kind,
		strings.Join(r.Modules, ","), a.id(r.ID), runReason(&r)}
}

// logicalDate formats the date that a run stands for, in the time zone of its schedule and as short as possible.
func logicalDate(t wire.Time, timezone string) string {
	zone, unknown := time.LoadLocation(timezone)
	switch u := t.UTC(); {
	case t.IsZero():
		return ""
	case unknown == nil && zone != time.UTC:
		return t.In(zone).Format("2006-01-02 15:04 MST")
	case u.Equal(u.Truncate(24 * time.Hour)):
		return u.Format(time.DateOnly)
	default:
		return u.Format("2006-01-02 15:04Z")
	}
}

// runs returns a short description of what a run runs.
func runs(r *wire.Run) string {
	if r.Workflow != "" {
		return r.Workflow
	}
	return strings.Join(r.Calls, ", ")
}

func runState(r *wire.Run) string {
	if r.Paused && !wire.RunFinal(r.State) {
		return r.State + ", paused"
	}
	return r.State
}

// runTook returns the duration of a run, as the web UI does.
func runTook(r *wire.Run) string { return between(wire.Time{Time: beginOf(r)}, r.FinishedAt) }
