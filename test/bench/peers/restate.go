package main

import (
	"context"
	"time"
)

// measureRestate measures one server with its defaults, which sync its log, and a service in Node.js.
func measureRestate(ctx context.Context, t *trial) error {
	err := t.start(
		command([]string{"RESTATE_DISABLE_TELEMETRY=true"}, installed("restate-server"), "--base-dir", t.dir, "--log-filter", "warn"),
		command([]string{"NODE_ENV=production", "RESTATE_LOGGING=WARN"}, installed("node/bin/node"), "apps/restate/service.js"),
	)
	if err != nil {
		return err
	}
	add := restateCall("add", 1)
	err = await(ctx, func() error {
		if err := post(ctx, "http://127.0.0.1:9070/deployments", `{"uri": "http://127.0.0.1:9080"}`, nil); err != nil {
			return err
		}
		// This waits for all partitions, and gives V8 the time to optimize.
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		_, err := entry{request: add}.rate(ctx, manyClients, *timeFlag)
		return err
	})
	if err != nil {
		return err
	}
	return t.measure(ctx,
		entry{runTask, "Restate, Node.js", add},
		entry{function, "Restate, calls", restateCall("calls", steps)},
		entry{function, "Restate, inline steps", restateCall("inline", steps)},
	)
}

func restateCall(handler string, want int) func(context.Context) error {
	return func(ctx context.Context) error {
		var got int
		if err := post(ctx, "http://127.0.0.1:8080/jobs/"+handler, "0", &got); err != nil {
			return err
		}
		return expect(got, want)
	}
}
