package suite

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
)

// runGo runs the cases with the client for Go.
func runGo(t *testing.T, namespace string, cases []clientCase) []outcome {
	t.Helper()
	found := make([]outcome, len(cases))
	for i, each := range cases {
		config := windrow.Config{Servers: each.Servers, Namespace: namespace}
		if each.RetryFor != nil {
			config.RetryFor = time.Duration(*each.RetryFor * float64(time.Second))
			if config.RetryFor == 0 {
				config.RetryFor = -1
			}
		}
		c := must[*windrow.Client](t)(windrow.New(config))
		g := &goClient{ctx: bounded(t), c: c}
		var value any
		var err error
		for _, step := range each.Steps {
			if value, err = g.step(step); err != nil {
				break
			}
		}
		c.Close()
		if err != nil {
			found[i].Error = windrow.JSON(describe(err))
		} else {
			found[i].Value = windrow.JSON(value)
		}
	}
	return found
}

// goClient runs the steps of a case.
type goClient struct {
	ctx      context.Context
	c        *windrow.Client
	previous json.RawMessage
	id       string
}

func (g *goClient) step(s clientStep) (any, error) {
	for i, arg := range s.Args {
		switch string(arg) {
		case `"$"`:
			s.Args[i] = g.previous
		case `"$id"`:
			s.Args[i] = windrow.JSON(g.id)
		}
	}
	s.Options = bytes.ReplaceAll(s.Options, []byte(`"$id"`), windrow.JSON(g.id))
	call, ok := goCalls[s.Call]
	if !ok {
		return nil, fmt.Errorf("the Go client has no %s", s.Call)
	}
	value, err := call(g.ctx, g.c, s)
	if err != nil {
		return nil, err
	}
	g.previous = windrow.JSON(value)
	var named struct{ ID string }
	if json.Unmarshal(g.previous, &named) == nil && named.ID != "" {
		g.id = named.ID
	}
	return value, nil
}

// goCall calls a method of the Go client with the arguments of a step.
type goCall func(context.Context, *windrow.Client, clientStep) (any, error)

// goCalls contains the methods by their names in the table.
var goCalls = map[string]goCall{
	"run": submission(func(c *windrow.Client, ctx context.Context, call windrow.Call, o ...windrow.SubmitOption) (any, error) {
		return windrow.Run[any](ctx, c, call, o...)
	}),
	"submit":         submission((*windrow.Client).Submit),
	"submit_wait":    submission((*windrow.Client).SubmitWait),
	"submit_batch":   submission((*windrow.Client).SubmitBatch),
	"canvas":         submission((*windrow.Client).Canvas),
	"canvas_wait":    submission((*windrow.Client).CanvasWait),
	"task":           method((*windrow.Client).Task),
	"wait":           method((*windrow.Client).Wait),
	"get_run":        method((*windrow.Client).GetRun),
	"wait_run":       method((*windrow.Client).WaitRun),
	"cancel_run":     method((*windrow.Client).CancelRun),
	"revoke_all":     method((*windrow.Client).RevokeAll),
	"retry_tasks":    method((*windrow.Client).RetryTasks),
	"start_workflow": startWorkflow,
	"retry_task": func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		return c.RetryTask(ctx, argument[string](s, 0), option[uint32](s, "version"))
	},
	"signal_run": func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		return c.SignalRun(ctx, argument[string](s, 0), argument[string](s, 1), s.Args[2])
	},
	"signal_task": func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		return c.SignalTask(ctx, argument[string](s, 0), argument[string](s, 1), s.Args[2])
	},
	"revoke": func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		return c.Revoke(ctx, argument[string](s, 0), option[bool](s, "terminate"))
	},
	"logs": func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		text, err := c.Logs(ctx, argument[string](s, 0), windrow.LogOptions{})
		if err != nil {
			return nil, err
		}
		defer text.Close()
		all, err := io.ReadAll(text)
		return string(all), err
	},
	"follow": func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		var all []map[string]any
		for u, err := range c.Follow(ctx, argument[string](s, 0), windrow.LogOptions{}) {
			if err != nil {
				return nil, err
			}
			all = append(all, map[string]any{"type": u.Type, "text": u.Text, "state": u.State})
		}
		return all, nil
	},
	"tasks": func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		return windrow.Collect(c.Tasks(ctx, windrow.TaskFilter{Queue: option[string](s, "queue")}), 0)
	},
	"results": func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		return windrow.Collect(c.Results(ctx, argument[[]string](s, 0)), 0)
	},
	"events": func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		filter := windrow.EventFilter{Queue: option[string](s, "queue"), Run: option[string](s, "run"), Types: option[[]string](s, "types"),
			After: option[string](s, "after")}
		return windrow.Collect(c.Events(ctx, filter), s.Take)
	},
}

func startWorkflow(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
	return c.StartWorkflow(ctx, argument[string](s, 0), argument[windrow.WorkflowStart](s, 1))
}

// method calls a method with one argument.
func method[A, R any](f func(*windrow.Client, context.Context, A) (R, error)) goCall {
	return func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		return f(c, ctx, argument[A](s, 0))
	}
}

// submission calls a method that accepts an idempotency key.
func submission[A, R any](f func(*windrow.Client, context.Context, A, ...windrow.SubmitOption) (R, error)) goCall {
	return func(ctx context.Context, c *windrow.Client, s clientStep) (any, error) {
		if key := option[string](s, "idempotency_key"); key != "" {
			return f(c, ctx, argument[A](s, 0), windrow.IdempotencyKey(key))
		}
		return f(c, ctx, argument[A](s, 0))
	}
}

// argument decodes an argument of a step. It panics if the table has another type.
func argument[T any](s clientStep, i int) T {
	var v T
	if err := json.Unmarshal(s.Args[i], &v); err != nil {
		panic(fmt.Sprintf("%s: argument %d: %v", s.Call, i, err))
	}
	return v
}

// option decodes an option of a step, if it has one.
func option[T any](s clientStep, name string) T {
	var all map[string]json.RawMessage
	var v T
	if s.Options != nil {
		if err := json.Unmarshal(s.Options, &all); err != nil {
			panic(fmt.Sprintf("%s: options: %v", s.Call, err))
		}
	}
	if text := all[name]; text != nil {
		if err := json.Unmarshal(text, &v); err != nil {
			panic(fmt.Sprintf("%s: option %s: %v", s.Call, name, err))
		}
	}
	return v
}

// describe returns an error in the form of the table.
func describe(err error) map[string]any {
	var refused *windrow.APIError
	var unreachable *windrow.UnreachableError
	var failed *windrow.TaskError
	switch {
	case errors.As(err, &unreachable):
		return map[string]any{"kind": "unreachable", "unknown": unreachable.Unknown}
	case errors.As(err, &refused):
		return map[string]any{"kind": "refused", "status": refused.Status, "code": refused.Code, "field": refused.Field, "line": refused.Line, "id": refused.ID}
	case errors.As(err, &failed):
		return map[string]any{"kind": "failed", "type": failed.Task.Error.Type}
	}
	return map[string]any{"kind": "other", "message": err.Error()}
}
