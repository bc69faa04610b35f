package main

import (
	"context"
	"log/slog"
	"path/filepath"
	"time"

	"go.temporal.io/sdk/client"
	"go.temporal.io/sdk/worker"
	temporal "go.temporal.io/sdk/workflow"
)

const taskQueue = "jobs"

func addActivity(_ context.Context, n int) (int, error) { return n + 1, nil }

func stepsWorkflow(ctx temporal.Context, local bool) (n int, err error) {
	ctx = temporal.WithActivityOptions(ctx, temporal.ActivityOptions{StartToCloseTimeout: time.Minute})
	ctx = temporal.WithLocalActivityOptions(ctx, temporal.LocalActivityOptions{StartToCloseTimeout: time.Minute})
	execute := temporal.ExecuteActivity
	if local {
		execute = temporal.ExecuteLocalActivity
	}
	for range steps {
		if err := execute(ctx, addActivity, n).Get(ctx, &n); err != nil {
			return 0, err
		}
	}
	return n, nil
}

// measureTemporal measures the development server, with a SQLite file that syncs each commit. As Temporal's docs advise
// for latency and throughput, workflows and activities start eagerly, and the pollers scale by themselves.
func measureTemporal(ctx context.Context, t *trial) error {
	err := t.start(command(nil, installed("temporal/bin/temporal"), "server", "start-dev", "--headless", "--ip", "127.0.0.1",
		"--db-filename", filepath.Join(t.dir, "temporal.db"),
		"--sqlite-pragma", "journal_mode=WAL",
		"--sqlite-pragma", "synchronous=FULL",
		"--dynamic-config-value", "system.enableEagerWorkflowStart=true",
		"--dynamic-config-value", "system.enableActivityEagerExecution=true"))
	if err != nil {
		return err
	}
	var c client.Client
	err = await(ctx, func() (err error) {
		c, err = client.DialContext(ctx, client.Options{HostPort: "127.0.0.1:7233", Logger: slog.New(slog.DiscardHandler)})
		return err
	})
	if err != nil {
		return err
	}
	defer c.Close()

	pollers := worker.NewPollerBehaviorAutoscaling(worker.PollerBehaviorAutoscalingOptions{})
	w := worker.New(c, taskQueue, worker.Options{WorkflowTaskPollerBehavior: pollers, ActivityTaskPollerBehavior: pollers})
	w.RegisterWorkflow(stepsWorkflow)
	w.RegisterActivity(addActivity)
	if err := w.Start(); err != nil {
		return err
	}
	defer w.Stop()
	return t.measure(ctx,
		entry{function, "Temporal (dev), activities", temporalCall(c, false)},
		entry{function, "Temporal (dev), local activities", temporalCall(c, true)},
	)
}

func temporalCall(c client.Client, local bool) func(context.Context) error {
	return func(ctx context.Context) error {
		run, err := c.ExecuteWorkflow(ctx, client.StartWorkflowOptions{TaskQueue: taskQueue, EnableEagerStart: true}, stepsWorkflow, local)
		if err != nil {
			return err
		}
		var got int
		if err := run.Get(ctx, &got); err != nil {
			return err
		}
		return expect(got, steps)
	}
}
