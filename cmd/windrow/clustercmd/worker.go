package clustercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) workerCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "worker",
		Short:   "Show, drain and limit workers",
		Example: "  windrow cluster worker list\n  windrow cluster worker drain node-2",
	})
	cmd.AddCommand(g.workerList(), g.workerSet(),
		g.workerVerb("drain", "Drain a worker: finish running attempts, return the rest to their queues", (*windrow.WorkerService).Drain),
		g.workerVerb("resume", "Resume a drained worker", (*windrow.WorkerService).Resume))
	return cmd
}

func (g *Group) workerVerb(verb, about string, do func(*windrow.WorkerService, context.Context, string) (*wire.Worker, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " NODE",
		Short:             about,
		Example:           "  windrow cluster worker " + verb + " node-2",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkerNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := do(c.Workers, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Say(w, "worker %s is %s: %d busy", w.ID, w.State, w.Outstanding)
		}),
	}
}

func (g *Group) workerSet() *cobra.Command {
	var n uint32
	cmd := &cobra.Command{
		Use:   "set NODE --concurrency N",
		Short: "Change a worker's concurrency",
		Long: "Set how many attempts a worker runs at the same time, up to its --max-concurrency and\nwhat its --memory allows. " +
			"The setting survives restarts, until you set 0.",
		Example:           "  windrow cluster worker set node-2 --concurrency 4",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkerNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if !cmd.Flags().Changed("concurrency") {
				return cli.Usagef("nothing to set: use --concurrency N")
			}
			w, err := c.Workers.SetConcurrency(cmd.Context(), args[0], n)
			if err != nil {
				return err
			}
			if w.MaxConcurrency > 0 && n > w.MaxConcurrency {
				return g.app.Say(w, "worker %s: concurrency is %d, not %d (its limit is %d; see --max-concurrency and --memory)", w.ID, w.Concurrency, n, w.MaxConcurrency)
			}
			return g.app.Say(w, "worker %s: concurrency is %d, %d busy", w.ID, w.Concurrency, w.Outstanding)
		}),
	}
	cmd.Flags().Uint32Var(&n, "concurrency", 0, "run up to `N` attempts at a time; 0 restores the value that the worker was started with")
	return cmd
}
