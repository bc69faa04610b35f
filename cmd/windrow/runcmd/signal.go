package runcmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// SignalCommand returns the command "signal".
func (g *Group) SignalCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "signal ID NAME [JSON]",
		Short: "Send a signal to a durable function or a workflow run",
		Long: `Send a signal to the task or workflow run with this ID. The function or step that waits for
NAME receives JSON, or null if you leave it out. A signal that arrives early is stored
until it is needed.`,
		Example: `  windrow signal order-4711 paid '{"amount": 25}'
  windrow signal 9c41e07b uploaded`,
		Args:              cli.ArgCount(2, 3),
		ValidArgsFunction: g.app.CompleteFirst(cli.TaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			ctx, id, name := cmd.Context(), args[0], args[1]
			value, err := cli.SentValue(args)
			if err != nil {
				return err
			}
			run, err := runToSignal(ctx, c, id)
			if err != nil {
				return err
			}
			if run != "" {
				s, err := c.Runs.Signal(ctx, run, name, value)
				if err != nil {
					return err
				}
				return g.app.Say(s, "sent %s to run %s", name, s.ID)
			}
			s, err := c.Tasks.Signal(ctx, id, name, value)
			if err != nil {
				return err
			}
			return g.app.Say(s, "sent %s to task %s", name, s.ID)
		}),
	}
}

// runToSignal returns the run that receives the signals sent to id, or "" if a task receives them.
// Built-in steps have no code that could read a signal, so their run receives it.
func runToSignal(ctx context.Context, c *windrow.Client, id string) (string, error) {
	t, err := c.Tasks.Get(ctx, id)
	switch {
	case err == nil && strings.HasPrefix(t.Task, "windrow."):
		return t.RunID, nil
	case !windrow.IsNotFound(err):
		return "", err
	}
	r, runErr := c.Runs.Get(ctx, id)
	if runErr == nil {
		return r.ID, nil
	}
	if windrow.IsUnreachable(runErr) {
		return "", runErr
	}
	return "", cli.WithHint(err, "There is no run with this ID either. `windrow task list` and `windrow run list` show the IDs.")
}
