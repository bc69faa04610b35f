package main

import (
	"context"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func taskDelete(a *app) *cobra.Command {
	var which wire.DeleteTasks
	var until string
	cmd := &cobra.Command{
		Use:   "delete (ID… | --label NAME=VALUE… | --queue QUEUE | --task TASK | --until TIME)",
		Short: "Delete finished tasks",
		Example: `  windrow task delete 01890a5d-ac96-774b-bcce-b302099a8057
  windrow task delete --queue mail --state success
  windrow task delete --until 12h`,
		Args:              want(0, -1),
		ValidArgsFunction: a.ask(taskIDs),
		RunE: func(cmd *cobra.Command, args []string) error {
			many := len(which.Labels) > 0 || which.Queue != "" || which.Task != "" || until != ""
			if many == (len(args) > 0) || !many && len(which.States) > 0 {
				return usagef("use either task ids, or --label, --queue, --task or --until")
			}
			p := &flagParser{}
			if which.States = p.states(which.States, taskStates); p.err != nil {
				return p.err
			}
			return a.deleteFinished(cmd.Context(), "task", args, until, &which.Until,
				func(ctx context.Context, c *windrow.Client, id string) error { return c.Tasks.Delete(ctx, id) },
				func(ctx context.Context, c *windrow.Client) (int, error) {
					noteUnknown(ctx, a, c, "task", which.Task, callNames)
					return c.Tasks.DeleteAll(ctx, which)
				})
		},
	}
	f := cmd.Flags()
	f.StringToStringVar(&which.Labels, "label", nil, "tasks with this label, `NAME=VALUE`; repeatable")
	f.Lookup("label").DefValue = ""
	f.StringVar(&which.Queue, "queue", "", "tasks of this `QUEUE`")
	f.StringVar(&which.Task, "task", "", "calls of this `TASK`, or MODULE for all of a module's tasks")
	f.StringSliceVar(&which.States, "state", nil, "only tasks in these `STATES`")
	f.StringVar(&until, "until", "", "tasks that were created before a `TIME`, or an age ago")
	a.completeFlag(cmd, "queue", queueNames)
	a.completeFlag(cmd, "task", callNames)
	return cmd
}

func runDelete(a *app) *cobra.Command {
	var which wire.DeleteRuns
	var until string
	cmd := &cobra.Command{
		Use:   "delete (ID… | --workflow WORKFLOW | --until TIME)",
		Short: "Delete finished runs and their tasks",
		Example: `  windrow run delete 01890a5d-ac96-774b-bcce-b30200000000
  windrow run delete --workflow nightly --until 30d`,
		Args:              want(0, -1),
		ValidArgsFunction: a.ask(runIDs),
		RunE: func(cmd *cobra.Command, args []string) error {
			many := which.Workflow != "" || until != ""
			if many == (len(args) > 0) || !many && len(which.States) > 0 {
				return usagef("use either run ids, or --workflow or --until")
			}
			p := &flagParser{}
			if which.States = p.states(which.States, runStates); p.err != nil {
				return p.err
			}
			return a.deleteFinished(cmd.Context(), "run", args, until, &which.Until,
				func(ctx context.Context, c *windrow.Client, id string) error { return c.Runs.Delete(ctx, id) },
				func(ctx context.Context, c *windrow.Client) (int, error) {
					noteUnknown(ctx, a, c, "workflow", which.Workflow, workflowNames)
					return c.Runs.DeleteAll(ctx, which)
				})
		},
	}
	f := cmd.Flags()
	f.StringVar(&which.Workflow, "workflow", "", "runs of this `WORKFLOW`")
	f.StringSliceVar(&which.States, "state", nil, "only runs in these `STATES`")
	f.StringVar(&until, "until", "", "runs that were created before a `TIME`, or an age ago")
	a.completeFlag(cmd, "workflow", workflowNames)
	return cmd
}

// deleteFinished deletes the given tasks or runs, or all that match if none are
// given.
func (a *app) deleteFinished(ctx context.Context, what string, ids []string, until string, before *wire.Time,
	one func(context.Context, *windrow.Client, string) error, all func(context.Context, *windrow.Client) (int, error),
) error {
	at, err := parseMoment("until", until, a.now())
	if err != nil {
		return err
	}
	before.Time = at
	c, err := a.connect()
	if err != nil {
		return err
	}
	if len(ids) == 0 {
		n, err := all(ctx, c)
		if err != nil {
			return err
		}
		return a.say(wire.Deleted{Deleted: n}, "deleted %d %ss", n, what)
	}
	return a.each(ctx, ids, func(ctx context.Context, id string) error {
		if err := one(ctx, c, id); err != nil {
			return err
		}
		return a.say(map[string]any{"id": id, "deleted": true}, "deleted %s %s", what, id)
	})
}
