package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
)

func runLogsCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "logs ID [STEP]",
		Short:             "Print the logs and errors of a run, with the items of its maps",
		Example:           "  windrow run logs 9c41e07b\n  windrow run logs 9c41e07b collect",
		Args:              want(1, 2),
		ValidArgsFunction: a.completeNode(),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			return runLogs{a, c}.show(cmd.Context(), args[0], strings.Join(args[1:], ""), "")
		}),
	}
}

// runLogs prints the logs of runs.
type runLogs struct {
	*app
	client *windrow.Client
}

// show prints the logs of all steps of a run in the order of their start, or those of one. parent is the step that has
// started the run.
func (l runLogs) show(ctx context.Context, run, step, parent string) error {
	steps, err := windrow.Collect(l.client.RunTasks(ctx, run), 0)
	if err != nil {
		return err
	}
	if steps = slices.DeleteFunc(steps, func(s windrow.RunTask) bool { return step != "" && s.Node != step }); len(steps) == 0 && step != "" {
		return usagef("run %s has no step %q: windrow run show %s lists them", run, step, run)
	}
	slices.SortStableFunc(steps, func(a, b windrow.RunTask) int { return a.StartedAt.Compare(b.StartedAt.Time) })
	for _, s := range steps {
		name := s.Node
		if parent != "" {
			name = parent
		}
		if s.Attempt > 0 {
			err = l.printTask(ctx, name, s.TaskID)
		}
		for _, child := range slices.Backward(s.Runs) { // the runs from before a repair are the last ones
			if err == nil {
				err = l.show(ctx, child, "", name)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l runLogs) printTask(ctx context.Context, step, id string) error {
	t, err := l.client.Task(ctx, id)
	if err != nil {
		return err
	}
	fmt.Fprintln(l.out, l.screen.paint(bold, clean(fmt.Sprintf("==> %s: %s, %s", step, callText(t), stateName(t.State)))))
	log, err := l.client.Logs(ctx, id, windrow.LogOptions{})
	if err != nil {
		return err
	}
	defer log.Close()
	var logged strings.Builder
	if err := copyText(l.out, io.TeeReader(log, &logged), l.screen.terminal); err != nil {
		return err
	}
	if t.Error != nil && (t.Error.Trace == "" || !strings.Contains(logged.String(), strings.TrimSpace(t.Error.Trace))) {
		fmt.Fprintln(l.out, cleanLines(errorText(t.Error)))
	}
	_, err = fmt.Fprintln(l.out)
	return err
}
