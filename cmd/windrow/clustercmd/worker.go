package clustercmd

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) workerCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "worker",
		Short:   "Show, drain and limit workers",
		Example: "  windrow cluster worker list\n  windrow cluster worker drain node-2",
	})
	cmd.AddCommand(g.workerList(), g.workerShow(), g.workerConcurrency(),
		g.workerVerb("drain", "Drain a worker: finish running attempts, return the rest to their queues", (*windrow.WorkerService).Drain),
		g.workerVerb("resume", "Resume a drained worker", (*windrow.WorkerService).Resume))
	return cmd
}

func (g *Group) workerFields(f *terminal.Fields, w *wire.Worker) {
	f.Add("Node", w.ID)
	f.Add("State", cli.WorkerState(w, g.app.Now()))
	f.Add("Busy", fmt.Sprint(w.Outstanding))
	f.Add("Concurrency", fmt.Sprint(w.Concurrency))
	if w.MaxConcurrency > 0 {
		f.Add("At most", fmt.Sprint(w.MaxConcurrency))
	}
	if w.Limit > 0 {
		f.Add("Limited to", fmt.Sprint(w.Limit))
	}
	f.Add("Prefetch", fmt.Sprint(w.Prefetch))
	f.Add("Queues", cli.ServedQueues(w))
	f.Add("Namespaces", strings.Join(w.Namespaces, ","))
	f.Add("Labels", strings.Join(w.Labels, ","))
	f.Add("Missing sandbox layers", strings.Join(w.MissingLayers, ", "))
	f.Add("CPU", cli.CPUUse(&w.MachineUsage))
	f.Add("Memory used", cli.MemoryUse(&w.MachineUsage))
	f.Add("Disk free", cli.DiskFree(&w.MachineUsage))
	f.Add("Session", w.Session)
	f.Add("Connected", g.app.Moment(w.ConnectedAt))
}

func (g *Group) workerShow() *cobra.Command {
	return &cobra.Command{
		Use:               "show NODE",
		Short:             "Show a worker",
		Long:              "Show a worker. To list its tasks, use `windrow task list --worker NODE --state received,started`.",
		Example:           "  windrow cluster worker show node-2",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkerNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := c.Workers.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Show(w, func(f *terminal.Fields) { g.workerFields(f, w) })
		}),
	}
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

func (g *Group) workerConcurrency() *cobra.Command {
	return &cobra.Command{
		Use:   "concurrency NODE N",
		Short: "Set a worker's concurrency (0 restores its --concurrency)",
		Long: "Set how many attempts a worker runs at the same time, up to its --max-concurrency and\nwhat its --memory allows. " +
			"The setting survives restarts, until you set 0.",
		Example:           "  windrow cluster worker concurrency node-2 4",
		Args:              cli.ArgCount(2, 2),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkerNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			n, err := strconv.ParseUint(args[1], 10, 32)
			if err != nil {
				return cli.Usagef("%s is not a number of attempts", terminal.Quote(args[1]))
			}
			w, err := c.Workers.SetConcurrency(cmd.Context(), args[0], uint32(n))
			if err != nil {
				return err
			}
			if w.MaxConcurrency > 0 && uint32(n) > w.MaxConcurrency {
				return g.app.Say(w, "worker %s: concurrency is %d, not %d (its limit is %d; see --max-concurrency and --memory)", w.ID, w.Concurrency, n, w.MaxConcurrency)
			}
			return g.app.Say(w, "worker %s: concurrency is %d, %d busy", w.ID, w.Concurrency, w.Outstanding)
		}),
	}
}
