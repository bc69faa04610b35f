package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func runShow(a *app) *cobra.Command {
	var wait string
	var timeline bool
	cmd := &cobra.Command{
		Use:   "show ID",
		Short: "Show a run with its state, tasks and result",
		Example: `  windrow run show 00000000
  windrow run show 00000000 --timeline
  windrow run show 01890a5d-ac96-774b-bcce-b30200000000 --wait 1m -o json`,
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(runIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			hold, err := wire.ParseDuration(cmp.Or(wait, "0s"))
			if err != nil {
				return usagef("--wait: %w", err)
			}
			r, err := c.Runs.WaitUpTo(cmd.Context(), args[0], hold.Std())
			if err != nil {
				return err
			}
			if err := a.show(r, func(f *fields) { a.runFields(f, r) }); err != nil || a.json() || r.TaskCount == 0 {
				return err
			}
			fmt.Fprintln(a.out)
			if timeline {
				return a.timeline(cmd.Context(), c, r)
			}
			return a.runTable(cmd.Context(), c, r)
		}),
	}
	cmd.Flags().StringVar(&wait, "wait", "", "wait up to this `DURATION` for the run to finish, such as 30s")
	cmd.Flags().BoolVar(&timeline, "timeline", false, "show when each step waited and ran, instead of its result")
	return cmd
}

func (a *app) runFields(f *fields, r *wire.Run) {
	f.add("ID", r.ID)
	f.add("Kind", r.Kind)
	if r.Workflow != "" {
		f.add("Workflow", fmt.Sprintf("%s, version %d of its definition", r.Workflow, r.Version))
	}
	f.add("Code", strings.Join(r.Modules, ", "))
	if r.Workflow != "" && wire.RunFinal(r.State) && r.TaskCount > wire.MaxRunTasks {
		f.add("Code", "version of each task: windrow task list")
	}
	f.add("State", runState(r))
	f.add("Rejected in", strings.Join(r.Rejected, ", "))
	node, e := failedNode(r)
	f.add("Failed step", node)
	f.add("Error", byNodeName(r, errorText(e)))
	f.add("Params", long(string(r.Params)))
	f.add("Logical date", a.moment(r.LogicalDate))
	if r.Timezone != "" {
		f.add("Local date", logicalDate(r.LogicalDate, r.Timezone))
	}
	f.add("Started by", r.StartedBy)
	f.add("Note", r.Note)
	f.add("Note by", r.NoteBy)
	f.add("Steps", fmt.Sprint(r.TaskCount))
	if r.UnfinishedNodes > 0 {
		f.add("Unfinished steps", fmt.Sprint(r.UnfinishedNodes))
	}
	f.add("Created", a.moment(r.CreatedAt))
	if r.StartedAt.After(r.CreatedAt.Time) { // it was queued or retried
		f.add("Last started", a.moment(r.StartedAt))
	}
	f.add("Finished", a.moment(r.FinishedAt))
	f.add("Took", runTook(r))
	f.add("Labels", labels(r.Labels))
	f.add("Trace ID", r.TraceID)
	f.add("Result", long(string(r.Result)))
	if node == "" {
		f.add("Cause", r.Cause)
	}
}

// shownTasks is the maximum number of tasks that run show lists.
const shownTasks = 100

// runTable lists the tasks of a run.
func (a *app) runTable(ctx context.Context, c *windrow.Client, r *wire.Run) error {
	t := newTable("STEP", "STATE", "?>ATTEMPT", "?>ELAPSED", "?TASK", "ID", "RESULT")
	tasks, more, err := firstTasks(ctx, c, r)
	if err != nil {
		return err
	}
	for _, n := range tasks {
		t.row(n.Node, stateName(n.State), fmt.Sprint(n.Attempt), nodeTook(&n), n.Task, a.id(n.TaskID), nodeReason(r, &n))
	}
	if err := t.write(a.out, a.screen); err != nil {
		return err
	}
	a.noteMoreTasks(more)
	return nil
}

// firstTasks returns the first tasks of a run, in the order of its graph.
func firstTasks(ctx context.Context, c *windrow.Client, r *wire.Run) (tasks []wire.RunTask, more bool, err error) {
	tasks, err = windrow.Collect(c.Runs.Tasks(ctx, r.ID), shownTasks+1)
	if len(tasks) > shownTasks {
		return tasks[:shownTasks], true, err
	}
	return tasks, false, err
}

func (a *app) noteMoreTasks(more bool) {
	if more {
		a.remark("More than %d; -o json shows up to %d.", shownTasks, wire.MaxRunTasks)
	}
}

func nodeTook(n *wire.RunTask) string { return between(n.StartedAt, n.FinishedAt) }
