package runcmd

import (
	"cmp"
	"context"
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

func (g *Group) runLogsCommand() *cobra.Command {
	return &cobra.Command{
		Use:               "logs ID [STEP]",
		Short:             "Print the logs and errors of a run, with the items of its maps",
		Example:           "  windrow run logs 9c41e07b\n  windrow run logs 9c41e07b collect",
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteNode(),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			return runLogs{g.app, c}.show(cmd.Context(), args[0], strings.Join(args[1:], ""), "")
		}),
	}
}

// runLogs prints the logs of runs.
type runLogs struct {
	app    *cli.App
	client *windrow.Client
}

// show prints the logs of all steps of a run in the order of their start, or those of one. parent is the step that has
// started the run.
func (l runLogs) show(ctx context.Context, run, step, parent string) error {
	r, err := l.client.Runs.Get(ctx, run)
	if err != nil {
		return err
	}
	steps, err := windrow.Collect(l.client.Runs.Tasks(ctx, run), 0)
	if err != nil {
		return err
	}
	steps = slices.DeleteFunc(steps, func(s wire.RunTask) bool { return step != "" && s.Node != step })
	if len(steps) == 0 && step != "" {
		return cli.Usagef("run %s has no step %q: windrow run show %s lists them", run, step, run)
	}
	slices.SortStableFunc(steps, func(a, b wire.RunTask) int { return a.StartedAt.Compare(b.StartedAt.Time) })
	for _, s := range steps {
		if err := l.printStep(ctx, r, cmp.Or(parent, s.Node), &s); err != nil {
			return err
		}
	}
	return nil
}

// printStep prints the logs of a step's tasks, including those that a retry has replaced, and then those of their runs.
func (l runLogs) printStep(ctx context.Context, r *wire.Run, name string, s *wire.RunTask) error {
	tasks := []wire.Task{{ID: s.TaskID, Attempt: s.Attempt}}
	if r.Cleared && !s.Callback {
		step, err := l.client.Steps.Get(ctx, r.ID, s.Node)
		if err != nil {
			return err
		}
		tasks = append(tasks, step.Earlier...)
	}
	for _, t := range slices.Backward(tasks) {
		if t.Attempt > 0 {
			if err := l.printTask(ctx, name, t.ID); err != nil {
				return err
			}
		}
	}
	children := s.Runs
	if s.Task == "windrow.loop" || len(tasks) > 1 && (s.Task == "windrow.map" || s.Task == "windrow.workflow") { // Runs lacks the earlier ones
		during := windrow.RunFilter{Since: r.CreatedAt.Time, PageSize: 1000}
		if !s.FinishedAt.IsZero() {
			during.Until = s.FinishedAt.Add(time.Second)
		}
		for _, during.Kind = range []string{"items", "workflow"} {
			for child, err := range l.client.Runs.List(ctx, during) {
				if err != nil {
					return err
				}
				if slices.ContainsFunc(tasks, func(t wire.Task) bool { return t.ID == child.Parent }) {
					children = append(children, child.ID)
				}
			}
		}
	}
	for _, child := range slices.Compact(slices.Sorted(slices.Values(children))) { // ids grow with time
		if err := l.show(ctx, child, "", name); err != nil {
			return err
		}
	}
	return nil
}

func (l runLogs) printTask(ctx context.Context, step, id string) error {
	t, err := l.client.Tasks.Get(ctx, id)
	if err != nil {
		return err
	}
	heading := fmt.Sprintf("==> %s: %s, %s", step, cli.CallText(t, terminal.Screen{}), terminal.StateName(t.State))
	fmt.Fprintln(l.app.Out, l.app.Screen.Paint(terminal.Bold, terminal.Clean(heading)))
	log, err := l.client.Tasks.Logs(ctx, id, windrow.LogOptions{})
	if err != nil {
		return err
	}
	defer log.Close()
	var logged strings.Builder
	if err := cli.CopyText(l.app.Out, io.TeeReader(log, &logged), l.app.Screen.Terminal); err != nil {
		return err
	}
	if t.Error != nil && (t.Error.Trace == "" || !strings.Contains(logged.String(), strings.TrimSpace(t.Error.Trace))) {
		fmt.Fprintln(l.app.Out, terminal.CleanLines(cli.ErrorText(t.Error)))
	}
	_, err = fmt.Fprintln(l.app.Out)
	return err
}
