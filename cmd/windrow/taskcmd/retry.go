package taskcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) taskRetry() *cobra.Command {
	var which wire.RetryMany
	var since, until string
	cmd := &cobra.Command{
		Use:   "retry (ID… | FILTERS)",
		Short: "Run failed tasks and dead letters again",
		Long: `Run failed tasks and dead letters again. Each one becomes a new task with the same call.
For a task of a workflow run, its step and everything downstream run again instead.

Without IDs, the filters select the tasks, newest first. Tasks that were already retried
are left out.

A retry runs the current version of the code, unless you name another with --version.

A durable function that has waited or committed needs --resume or --from-start. Without
either, the command shows where it would continue and what it has done since.`,
		Example: `  windrow task retry 2f1c9a04
  windrow task retry --task crm.sync_contact --since 1h --dry-run
  windrow task retry --cause 5d1f0c9a2b7e4438`,
		Args:              cli.ArgCount(0, -1),
		ValidArgsFunction: g.app.CompleteAll(cli.FailedTaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			p := &cli.FlagParser{}
			which.Since = cli.Optional(p, "since", since, wire.ParseExpires)
			which.Until = cli.Optional(p, "until", until, wire.ParseExpires)
			if which.Limit < 0 {
				p.Fail(fmt.Sprintf("limit %d", which.Limit), fmt.Errorf("use a positive number"))
			}
			many := which.Cause+which.Task+which.Queue+which.ErrorType+which.Error+since+until != "" || len(which.Labels) > 0
			if many == (len(args) > 0) || !many && which.Limit > 0 {
				p.Add(cli.Usagef("use either task ids, or filters such as --task, --cause or --since"))
			}
			if p.Err != nil {
				return p.Err
			}
			which.Task = cli.FullTaskName(cmd.Context(), c, which.Task)
			cli.NoteUnknown(cmd.Context(), g.app, c, "task", which.Task, cli.CallNames)
			if many || which.DryRun {
				var err error
				which.IDs, err = cli.FullTaskIDs(cmd.Context(), c, args)
				if err != nil {
					return err
				}
				return g.retryMany(cmd.Context(), c, which)
			}
			return g.app.Each(cmd.Context(), args, func(ctx context.Context, id string) error {
				t, err := c.Tasks.Retry(ctx, id, wire.RetryOne{Version: which.Version, Resume: which.Resume, FromStart: which.FromStart})
				if windrow.HasCode(err, wire.CodeChoiceRequired) && !g.app.JSON() {
					return g.explainChoice(ctx, c, id, err)
				}
				if err != nil {
					return err
				}
				if t.RunID != "" {
					NoteOldSteps(ctx, g.app, c, t.RunID)
					if item, err := c.Tasks.Get(ctx, id); err == nil && item.RunID != t.RunID {
						g.app.Note("all failed items of its map run again. To retry only one: windrow run retry " + g.app.ID(t.RunID) + " STEP --item N")
					}
					return g.app.Say(t, "task %s: run %s continues with %s%s", id, g.app.ID(t.RunID), strings.Join(t.Nodes, ", "), cli.InVersion(t.Module, t.Version))
				}
				return g.app.Say(t, "task %s: retried as %s%s", id, g.app.ID(t.ID), cli.InVersion(t.Module, t.Version))
			})
		}),
	}
	f := cmd.Flags()
	f.StringVar(&which.Cause, "cause", "", "tasks that failed for this `CAUSE`, which `windrow status` shows")
	f.StringVar(&which.Task, "task", "", "calls of this `TASK`, or MODULE for all of a module's tasks")
	f.StringVar(&which.Queue, "queue", "", "tasks of this `QUEUE`")
	cli.PairsVar(f, &which.Labels, "label", "tasks with this label, `NAME=VALUE`")
	f.StringVar(&which.ErrorType, "error-type", "", "tasks that failed with this error `TYPE`")
	f.StringVar(&which.Error, "error", "", "tasks whose error message contains this `TEXT`")
	f.StringVar(&since, "since", "", "tasks that failed after this `TIME`, or within a duration such as 1h")
	f.StringVar(&until, "until", "", "tasks that failed before this `TIME`, or more than a duration such as 7d ago")
	f.IntVar(&which.Limit, "limit", 0, "retry at most `N`")
	f.Uint32Var(&which.Version, "version", 0, "run version `N` of the module (default: the current one)")
	f.BoolVar(&which.Resume, "resume", false, "continue durable functions from their last wait or commit, with their old code")
	f.BoolVar(&which.FromStart, "from-start", false, "call durable functions again from their first line, which repeats their steps")
	f.BoolVar(&which.DryRun, "dry-run", false, "only list the tasks")
	g.app.CompleteFlag(cmd, "queue", cli.QueueNames)
	g.app.CompleteFlag(cmd, "task", cli.CallNames)
	g.app.CompleteFlag(cmd, "cause", cli.Causes)
	return cmd
}

// shownLogLines is the number of lines of a failed attempt's log that explainChoice shows.
const shownLogLines = 30

// explainChoice shows what a retry of a durable function would repeat, and returns an error that names the flags to choose from.
// It leaves out the line and the log if the user may not read them.
func (g *Group) explainChoice(ctx context.Context, c *windrow.Client, id string, refusal error) error {
	t, err := c.Tasks.Get(ctx, id)
	if err != nil || t.ResumePoint == nil { // the refusal names the function, which is a parent or a sibling of this task
		return refusal
	}
	point := t.ResumePoint
	if !point.Until.After(time.Now()) {
		return errors.New("the function has waited or committed, and cannot be resumed: add --from-start to repeat all of its steps")
	}
	var text strings.Builder
	if point.Committed {
		text.WriteString("The function would resume right after its last exactly_once commit.\n")
	} else {
		text.WriteString("The function would resume at its last wait, which returns the same answer as before.\n")
	}
	if stack, err := c.Tasks.Stack(ctx, id); err == nil {
		text.WriteString("Its last wait:\n")
		for _, f := range stack.Frames {
			line := fmt.Sprintf("  %s:%d in %s: %s", f.File, f.Line, f.Function, f.Code)
			fmt.Fprintln(&text, strings.TrimSuffix(line, ": ")) // only Python's frames have code
		}
	}
	text.WriteString("Its last attempt:\n")
	if point.StartedChildren {
		text.WriteString("  started other tasks. Those after the resume point would start again\n")
	}
	if log, err := c.Tasks.Logs(ctx, id, windrow.LogOptions{Attempt: t.Attempt}); err == nil {
		defer log.Close()
		all, _ := io.ReadAll(log) // a part of it helps too
		lines := slices.Collect(strings.Lines(string(all)))
		for _, line := range lines[max(0, len(lines)-shownLogLines):] {
			fmt.Fprintln(&text, "  |", strings.TrimSuffix(line, "\n"))
		}
	}
	failure, _, _ := strings.Cut(cli.ErrorText(t.Error), "\n")
	fmt.Fprintf(&text, "  failed with %s\nResuming does not undo what its error handlers and finally blocks have done.\n", failure)
	if err := cli.CopyText(g.app.Out, strings.NewReader(text.String()), g.app.Screen.Terminal); err != nil {
		return err
	}
	return errors.New("nothing was retried: add --resume to continue there with the old code, or --from-start to repeat all steps with the current code")
}

// NoteOldSteps warns if a repaired run has other steps than the current version of its workflow.
func NoteOldSteps(ctx context.Context, a *cli.App, c *windrow.Client, run string) {
	kept, err := c.Runs.Workflow(ctx, run)
	if err != nil {
		return // the repair has succeeded anyway
	}
	if now, err := c.Workflows.Get(ctx, kept.Name, 0); err == nil && stepsOf(now) != stepsOf(kept) {
		a.Note(fmt.Sprintf("the run keeps its steps with their arguments and options, even though the workflow has changed. "+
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

// retryMany retries all tasks that match, with as many requests as needed.
func (g *Group) retryMany(ctx context.Context, c *windrow.Client, which wire.RetryMany) error {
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
	if g.app.JSON() {
		return g.app.PrintJSON(sum)
	}
	if sum.Running > 0 {
		g.app.Note("skipped the tasks of " + terminal.Counted(sum.Running, "running step") + ": retry them after their step has ended")
	}
	withOthers := ", with their downstream steps."
	if sum.Items > 0 {
		withOthers += " Maps repeat all their failed items, selected or not: " + terminal.Counted(sum.Items, "item") + " in all."
	}
	if which.DryRun {
		for _, id := range sum.IDs {
			fmt.Fprintln(g.app.Out, g.app.ID(id))
		}
		g.app.Remark("%s would be retried.", atLeast(sum))
		if len(sum.Runs) > 0 {
			g.app.Remark("Their steps would run again in %s%s", terminal.Counted(len(sum.Runs), "workflow run"), withOthers)
		}
		return nil
	}
	code := "the current version"
	if which.Version != 0 {
		code = fmt.Sprint("version ", which.Version)
	}
	if which.Resume {
		code += ", except that resumed functions keep theirs"
	}
	fmt.Fprintln(g.app.Out, "retried "+terminal.Counted(sum.Retried, "task")+" with "+code)
	if len(sum.Runs) > 0 {
		fmt.Fprintln(g.app.Out, "failed steps run again in "+terminal.Counted(len(sum.Runs), "workflow run")+withOthers)
	}
	if sum.More {
		g.app.Remark("There are more: repeat the command to retry them.")
	}
	return nil
}

func atLeast(r *wire.RetriedMany) string {
	if r.More {
		return "More than " + terminal.Counted(len(r.IDs), "task")
	}
	return terminal.Counted(len(r.IDs), "task")
}

func (g *Group) taskDismiss() *cobra.Command {
	var which wire.Dismiss
	cmd := &cobra.Command{
		Use:               "dismiss (ID… | --cause CAUSE)",
		Short:             "Remove failures from the status, without retrying them",
		Example:           "  windrow task dismiss 2f1c9a04\n  windrow task dismiss --cause 5d1f0c9a2b7e4438",
		Args:              cli.ArgCount(0, -1),
		ValidArgsFunction: g.app.CompleteAll(cli.FailedTaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if (which.Cause == "") == (len(args) == 0) {
				return cli.Usagef("use either task ids or --cause")
			}
			which.IDs = args
			sum := wire.Dismissed{More: true}
			for sum.More {
				part, err := c.Tasks.Dismiss(cmd.Context(), which)
				if err != nil {
					return cli.HintIf(err, wire.CodeNotFound, "For a cause, use --cause CAUSE.")
				}
				sum.Dismissed, sum.More = sum.Dismissed+part.Dismissed, part.More
			}
			if sum.Dismissed == 0 {
				g.app.Note("no open failure matches: `windrow status` lists them with their causes")
			}
			return g.app.Say(&sum, "dismissed %s", terminal.Counted(sum.Dismissed, "failure"))
		}),
	}
	cmd.Flags().StringVar(&which.Cause, "cause", "", "all open failures with this `CAUSE`, which `windrow status` shows")
	g.app.CompleteFlag(cmd, "cause", cli.Causes)
	return cmd
}
