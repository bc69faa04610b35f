package main

import (
	"context"
	"fmt"
	"iter"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func workerCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "worker",
		Short:   "Show, drain and limit workers",
		Example: "  windrow cluster worker list\n  windrow cluster worker drain node-2",
	})
	cmd.AddCommand(workerList(a), workerShow(a), workerConcurrency(a),
		workerVerb(a, "drain", "Drain a worker: finish running attempts, return the rest to their queues", (*windrow.WorkerService).Drain),
		workerVerb(a, "resume", "Resume a drained worker", (*windrow.WorkerService).Resume))
	return cmd
}

func workerNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for w, err := range c.Workers.List(ctx) {
			if !yield(w.ID, err) {
				return
			}
		}
	}
}

func workerFields(a *app, f *fields, w *wire.Worker) {
	f.add("Node", w.ID)
	f.add("State", workerState(w, a.now()))
	f.add("Busy", fmt.Sprint(w.Outstanding))
	f.add("Concurrency", fmt.Sprint(w.Concurrency))
	if w.MaxConcurrency > 0 {
		f.add("At most", fmt.Sprint(w.MaxConcurrency))
	}
	if w.Limit > 0 {
		f.add("Limited to", fmt.Sprint(w.Limit))
	}
	f.add("Prefetch", fmt.Sprint(w.Prefetch))
	f.add("Queues", servedQueues(w))
	f.add("Namespaces", strings.Join(w.Namespaces, ","))
	f.add("Labels", strings.Join(w.Labels, ","))
	f.add("Missing sandbox layers", strings.Join(w.MissingLayers, ", "))
	f.add("CPU", cpuUse(&w.MachineUsage))
	f.add("Memory used", memoryUse(&w.MachineUsage))
	f.add("Disk free", diskFree(&w.MachineUsage))
	f.add("Session", w.Session)
	f.add("Connected", a.moment(w.ConnectedAt))
}

func workerShow(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "show NODE",
		Short:             "Show a worker",
		Long:              "Show a worker. To list its tasks, use `windrow task list --worker NODE --state received,started`.",
		Example:           "  windrow cluster worker show node-2",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(workerNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := c.Workers.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.show(w, func(f *fields) { workerFields(a, f, w) })
		}),
	}
}

func workerVerb(a *app, verb, about string, do func(*windrow.WorkerService, context.Context, string) (*wire.Worker, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " NODE",
		Short:             about,
		Example:           "  windrow cluster worker " + verb + " node-2",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(workerNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := do(c.Workers, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.say(w, "worker %s is %s: %d busy", w.ID, w.State, w.Outstanding)
		}),
	}
}

func workerConcurrency(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "concurrency NODE N",
		Short: "Set a worker's concurrency (0 restores its --concurrency)",
		Long: "Set how many attempts a worker runs at the same time, up to its --max-concurrency and\nwhat its --memory allows. " +
			"The setting survives restarts, until you set 0.",
		Example:           "  windrow cluster worker concurrency node-2 4",
		Args:              want(2, 2),
		ValidArgsFunction: a.completeFirst(workerNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			n, err := strconv.ParseUint(args[1], 10, 32)
			if err != nil {
				return usagef("%s is not a number of attempts", quote(args[1]))
			}
			w, err := c.Workers.SetConcurrency(cmd.Context(), args[0], uint32(n))
			if err != nil {
				return err
			}
			if w.MaxConcurrency > 0 && uint32(n) > w.MaxConcurrency {
				return a.say(w, "worker %s: concurrency is %d, not %d (its limit is %d; see --max-concurrency and --memory)", w.ID, w.Concurrency, n, w.MaxConcurrency)
			}
			return a.say(w, "worker %s: concurrency is %d, %d busy", w.ID, w.Concurrency, w.Outstanding)
		}),
	}
}
