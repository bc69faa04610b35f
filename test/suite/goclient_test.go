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
	"github.com/windrow-dev/windrow/sdk/wire"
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
	call, ok := goCalls(g.c)[s.Call]
	if !ok {
		return nil, fmt.Errorf("the Go client has no %s", s.Call)
	}
	value, err := call(g.ctx, s)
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
type goCall func(context.Context, clientStep) (any, error)

// goCalls returns the methods by their names in the table.
func goCalls(c *windrow.Client) map[string]goCall {
	return map[string]goCall{
		"run": submission(func(ctx context.Context, call wire.Call, o ...windrow.SubmitOption) (any, error) {
			return windrow.Run[any](ctx, c, call, o...)
		}),
		"submit":       submission(c.Tasks.Submit),
		"submit_wait":  submission(c.Tasks.SubmitWait),
		"submit_batch": submission(c.Tasks.SubmitBatch),
		"canvas":       submission(c.Runs.Submit),
		"canvas_wait":  submission(c.Runs.SubmitWait),
		"task":         method(c.Tasks.Get),
		"wait":         method(c.Tasks.Wait),
		"get_run":      method(c.Runs.Get),
		"wait_run":     method(c.Runs.Wait),
		"cancel_run":   method(c.Runs.Cancel),
		"revoke_all":   method(c.Tasks.RevokeAll),
		"retry_tasks":  method(c.Tasks.RetryMany),
		"start_workflow": func(ctx context.Context, s clientStep) (any, error) {
			return c.Workflows.Start(ctx, argument[string](s, 0), argument[wire.WorkflowStart](s, 1))
		},
		"retry_task": func(ctx context.Context, s clientStep) (any, error) {
			return c.Tasks.Retry(ctx, argument[string](s, 0), wire.RetryOne{Version: option[uint32](s, "version")})
		},
		"signal_run": func(ctx context.Context, s clientStep) (any, error) {
			return c.Runs.Signal(ctx, argument[string](s, 0), argument[string](s, 1), s.Args[2])
		},
		"signal_task": func(ctx context.Context, s clientStep) (any, error) {
			return c.Tasks.Signal(ctx, argument[string](s, 0), argument[string](s, 1), s.Args[2])
		},
		"revoke": func(ctx context.Context, s clientStep) (any, error) {
			return c.Tasks.Revoke(ctx, argument[string](s, 0), option[bool](s, "terminate"))
		},
		"logs": func(ctx context.Context, s clientStep) (any, error) {
			text, err := c.Tasks.Logs(ctx, argument[string](s, 0), windrow.LogOptions{})
			if err != nil {
				return nil, err
			}
			defer text.Close()
			all, err := io.ReadAll(text)
			return string(all), err
		},
		"follow": func(ctx context.Context, s clientStep) (any, error) {
			var all []map[string]any
			for u, err := range c.Tasks.Follow(ctx, argument[string](s, 0), windrow.LogOptions{}) {
				if err != nil {
					return nil, err
				}
				all = append(all, map[string]any{"type": u.Type, "text": u.Text, "state": u.State})
			}
			return all, nil
		},
		"tasks": func(ctx context.Context, s clientStep) (any, error) {
			return windrow.Collect(c.Tasks.List(ctx, windrow.TaskFilter{Queue: option[string](s, "queue")}), 0)
		},
		"results": func(ctx context.Context, s clientStep) (any, error) {
			return windrow.Collect(c.Tasks.Results(ctx, argument[[]string](s, 0)), 0)
		},
		"events": func(ctx context.Context, s clientStep) (any, error) {
			filter := windrow.EventFilter{Queue: option[string](s, "queue"), Run: option[string](s, "run"), Types: option[[]string](s, "types"),
				After: option[string](s, "after")}
			return windrow.Collect(c.Events(ctx, filter), s.Take)
		},
	}
}

// method calls a method with one argument.
func method[A, R any](f func(context.Context, A) (R, error)) goCall {
	return func(ctx context.Context, s clientStep) (any, error) {
		return f(ctx, argument[A](s, 0))
	}
}

// submission calls a method that accepts an idempotency key.
func submission[A, R any](f func(context.Context, A, ...windrow.SubmitOption) (R, error)) goCall {
	return func(ctx context.Context, s clientStep) (any, error) {
		if key := option[string](s, "idempotency_key"); key != "" {
			return f(ctx, argument[A](s, 0), windrow.IdempotencyKey(key))
		}
		return f(ctx, argument[A](s, 0))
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
