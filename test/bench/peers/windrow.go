package main

import (
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"strings"
	"time"
)

const windrowURL = "http://127.0.0.1:8080"

// startWindrow starts a node with default options, and pushes modules.
func (t *trial) startWindrow(ctx context.Context, modules ...string) error {
	if err := t.start(command(nil, filepath.Join(*binFlag, "windrowd"), "--data-dir", filepath.Join(t.dir, "data"))); err != nil {
		return err
	}
	if err := await(ctx, func() error { return get(ctx, windrowURL+"/readyz", nil) }); err != nil {
		return err
	}
	for _, module := range modules {
		if err := run(command([]string{"WINDROW_SERVER=" + windrowURL}, filepath.Join(*binFlag, "windrow"), "push", module)); err != nil {
			return err
		}
	}
	return nil
}

func measureWindrow(ctx context.Context, t *trial) error {
	if err := t.startWindrow(ctx, filepath.Join(*binFlag, "wasm/hello.wasm"), "apps/jobs.js", "apps/flows.py"); err != nil {
		return err
	}
	if err := post(ctx, windrowURL+"/v1/queues/parked/pause", "{}", nil); err != nil {
		return err
	}
	const greet = `{"task": "hello.greet", "input": {"name": "Ada"}}`
	err := t.measure(ctx,
		entry{runTask, "Windrow, Go", windrowCall("/v1/tasks", greet, "Hello, Ada!")},
		entry{runTask, "Windrow, JavaScript", windrowCall("/v1/tasks", `{"task": "jobs.add", "args": [0]}`, 1)},
		entry{function, "Windrow, child tasks", windrowCall("/v1/tasks", `{"task": "jobs.children", "args": [0]}`, steps)},
		entry{workflow, "Windrow, JavaScript", windrowCall("/v1/workflows/javascript/runs", "{}", steps)},
		entry{workflow, "Windrow, Python", windrowCall("/v1/workflows/python/runs", "{}", steps)},
		entry{enqueue, "Windrow", func(ctx context.Context) error {
			return post(ctx, windrowURL+"/v1/tasks", `{"task": "hello.greet", "input": {"name": "Ada"}, "queue": "parked"}`, nil)
		}},
	)
	if err != nil {
		return err
	}
	var last struct{ IDs []string }
	submit := func() error {
		return send(ctx, http.MethodPost, windrowURL+"/v1/tasks/batch", "application/x-ndjson", strings.Repeat(greet+"\n", batchSize), &last)
	}
	return t.measureBatches("Windrow, Go", submit, func() error {
		var task struct{ Result string }
		if err := get(ctx, windrowURL+"/v1/tasks/"+last.IDs[batchSize-1]+"?wait=1m", &task); err != nil {
			return err
		}
		return errors.Join(expect(task.Result, "Hello, Ada!"), awaitEmptyQueue(ctx))
	})
}

// windrowCall returns a request that starts a task or a run, and waits for its result.
func windrowCall[T comparable](path, body string, want T) func(context.Context) error {
	return func(ctx context.Context) error {
		var answer struct{ Result T }
		if err := post(ctx, windrowURL+path+"?wait=1m", body, &answer); err != nil {
			return err
		}
		return expect(answer.Result, want)
	}
}

// awaitEmptyQueue waits until all tasks of the default queue have ended, and checks that none has failed.
func awaitEmptyQueue(ctx context.Context) error {
	for range time.Tick(10 * time.Millisecond) {
		var queue struct{ Pending, Running int }
		if err := get(ctx, windrowURL+"/v1/queues/default", &queue); err != nil {
			return err
		}
		if queue.Pending+queue.Running == 0 {
			break
		}
	}
	var failed struct{ Items []any }
	if err := get(ctx, windrowURL+"/v1/tasks?state=failure&limit=1", &failed); err != nil {
		return err
	}
	return expect(len(failed.Items), 0)
}
