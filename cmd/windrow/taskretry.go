package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func taskRetry(a *app) *cobra.Command {
	var which wire.RetryMany
	var since, until string
	cmd := &cobra.Command{
		Use:   "retry (ID… | FILTERS)",
		Short: "Run failed tasks and dead letters again",
		Long: `Run failed tasks and dead letters again. Each one becomes a new task with the same call.
For a task of a workflow run, its step and everything downstream run again instead.

Without IDs, the filters select the tasks, newest first. Tasks that were already retried
are left out.

A retry runs the current version of the code, unless you name another with --version.`,
		Example: `  windrow task retry 2f1c9a04
  windrow task retry --task crm.sync_contact --since 1h --dry-run
  windrow task retry --cause 5d1f0c9a2b7e4438`,
		Args:              want(0, -1),
		ValidArgsFunction: a.ask(failedTaskIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			p := &flagParser{}
			which.Since = optional(p, "since", since, wire.ParseExpires)
			which.Until = optional(p, "until", until, wire.ParseExpires)
			if which.Limit < 0 {
				p.fail(fmt.Sprintf("limit %d", which.Limit), fmt.Errorf("use a positive number"))
			}
			many := which.Cause+which.Task+which.Queue+which.ErrorType+which.Error+since+until != "" || len(which.Labels) > 0
			if many == (len(args) > 0) || !many && which.Limit > 0 {
				p.add(usagef("use either task ids, or filters such as --task, --cause or --since"))
			}
			if p.err != nil {
				return p.err
			}
			which.Task = fullTaskName(cmd.Context(), c, which.Task)
			noteUnknown(cmd.Context(), a, c, "task", which.Task, callNames)
			if many || which.DryRun {
				var err error
				if which.IDs, err = fullTaskIDs(cmd.Context(), c, args); err != nil {
					return err
				}
				return a.retryMany(cmd.Context(), c, which)
			}
			return a.each(cmd.Context(), args, func(ctx context.Context, id string) error {
				t, err := c.Tasks.Retry(ctx, id, which.Version)
				if err != nil {
					return err
				}
				if t.RunID != "" {
					noteOldSteps(ctx, a, c, t.RunID)
					if item, err := c.Tasks.Get(ctx, id); err == nil && item.RunID != t.RunID {
						a.note("all failed items of its map run again. To retry only one: windrow run retry " + a.id(t.RunID) + " STEP --item N")
					}
					return a.say(t, "task %s: run %s continues with %s%s", id, a.id(t.RunID), strings.Join(t.Nodes, ", "), inVersion(t.Module, t.Version))
				}
				return a.say(t, "task %s: retried as %s%s", id, a.id(t.ID), inVersion(t.Module, t.Version))
			})
		}),
	}
	f := cmd.Flags()
	f.StringVar(&which.Cause, "cause", "", "tasks that failed for this `CAUSE`, which `windrow status` shows")
	f.StringVar(&which.Task, "task", "", "calls of this `TASK`, or MODULE for all of a module's tasks")
	f.StringVar(&which.Queue, "queue", "", "tasks of this `QUEUE`")
	f.StringToStringVar(&which.Labels, "label", nil, "tasks with this label, `NAME=VALUE`; repeatable")
	f.Lookup("label").DefValue = ""
	f.StringVar(&which.ErrorType, "error-type", "", "tasks that failed with this error `TYPE`")
	f.StringVar(&which.Error, "error", "", "tasks whose error message contains this `TEXT`")
	f.StringVar(&since, "since", "", "tasks that failed after a `TIME`, or within an age such as 1h")
	f.StringVar(&until, "until", "", "tasks that failed before a `TIME`, or an age ago")
	f.IntVar(&which.Limit, "limit", 0, "retry at most `N`")
	f.Uint32Var(&which.Version, "version", 0, "run version `N` of the module (default the current one)")
	f.BoolVar(&which.DryRun, "dry-run", false, "only list the tasks")
	a.completeFlag(cmd, "queue", queueNames)
	a.completeFlag(cmd, "task", callNames)
	a.completeFlag(cmd, "cause", causes)
	return cmd
}

// noteOldSteps warns if a repaired run has other steps than the current version of its workflow.
func noteOldSteps(ctx context.Context, a *app, c *windrow.Client, run string) {
	kept, err := c.Runs.Workflow(ctx, run)
	if err != nil {
		return // the repair has succeeded anyway
	}
	if now, err := c.Workflows.Get(ctx, kept.Name, 0); err == nil && stepsOf(now) != stepsOf(kept) {
		a.note(fmt.Sprintf("the run keeps its steps with their arguments and options, although the workflow has changed. "+
			"To use the new ones: windrow workflow run %s --copy %s", kept.Name, run))
	}
}

// stepsOf returns the definition of a workflow without its schedule.
func stepsOf(w *wire.Workflow) string {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(w.Definition, &fields) // the node has checked it
	delete(fields, "schedule")
	return string(windrow.JSON(fields))
}

// inVersion ends a sentence with the code that runs, if there is any.
func inVersion(module string, version uint32) string {
	if module == "" {
		return ""
	}
	return fmt.Sprintf(", in version %d of %s", version, module)
}

// retryMany retries all tasks that match, with as many requests as needed.
func (a *app) retryMany(ctx context.Context, c *windrow.Client, which wire.RetryMany) error {
	sum := &wire.RetriedMany{IDs: []string{}, NewIDs: []string{}, Runs: []string{}}
	for {
		part, err := c.Tasks.RetryMany(ctx, which)
		if e, ok := errors.AsType[*windrow.APIError](err); ok && e.Code == wire.CodeConflict && sum.Retried > 0 {
			sum.More = false // only tasks of child runs are left
			break
		}
		if err != nil {
			return err
		}
		sum.Retried, sum.Items, sum.Running = sum.Retried+part.Retried, sum.Items+part.Items, part.Running
		sum.IDs = append(sum.IDs, part.IDs...)
		sum.NewIDs = append(sum.NewIDs, part.NewIDs...)
		sum.Runs = append(sum.Runs, part.Runs...)
		sum.More = part.More
		if !part.More || part.Retried == 0 || which.Limit > 0 || which.DryRun {
			break
		}
	}
	if a.json() {
		return a.printJSON(sum)
	}
	if sum.Running > 0 {
		a.note("left out the tasks of " + counted(sum.Running, "running step") + ": retry them after their step has ended")
	}
	withOthers := ", with their downstream steps."
	if sum.Items > 0 {
		withOthers += " Maps repeat all their failed items, selected or not: " + counted(sum.Items, "item") + " in all."
	}
	if which.DryRun {
		for _, id := range sum.IDs {
			fmt.Fprintln(a.out, a.id(id))
		}
		a.remark("%s would be retried.", atLeast(sum))
		if len(sum.Runs) > 0 {
			a.remark("Their steps would run again in %s%s", counted(len(sum.Runs), "workflow run"), withOthers)
		}
		return nil
	}
	code := "the current version"
	if which.Version != 0 {
		code = fmt.Sprint("version ", which.Version)
	}
	fmt.Fprintln(a.out, "retried "+counted(sum.Retried, "task")+" with "+code)
	if len(sum.Runs) > 0 {
		fmt.Fprintln(a.out, "failed steps run again in "+counted(len(sum.Runs), "workflow run")+withOthers)
	}
	if sum.More {
		a.remark("There are more: repeat the command to retry them.")
	}
	return nil
}

func atLeast(r *wire.RetriedMany) string {
	if r.More {
		return "More than " + counted(len(r.IDs), "task")
	}
	return counted(len(r.IDs), "task")
}
