package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// workflow runs a workflow that is part of a module. It reads two files
// concurrently, chooses a branch by their content, runs a task for each table,
// and waits for a person.
func (d *demo) workflow(ctx context.Context) error {
	d.say("\n7. A workflow with a branch, a map and an approval")
	if err := d.pushOne(ctx, "sales-etl"); err != nil {
		return err
	}
	params := map[string]string{}
	for _, name := range []string{"orders", "customers"} {
		text, err := os.ReadFile(filepath.Join(d.examples, "sales-etl", "data", name+".csv"))
		if err != nil {
			return err
		}
		params[name] = string(text)
	}
	var run string
	if err := d.step("ran it up to the approval", func() error {
		s, err := d.client.Workflows.Start(ctx, "sales", wire.WorkflowStart{Params: windrow.JSON(params)})
		if err != nil {
			return err
		}
		run = s.ID
		return d.asked(ctx, run, "release")
	}); err != nil {
		return err
	}
	if err := d.question(ctx, run, "release"); err != nil {
		return err
	}
	var r *wire.Run
	if err := d.step(`approved it, and ran the remaining steps`, func() error {
		if _, err := d.client.Steps.Answer(ctx, run, "release", "", map[string]bool{"yes": true}); err != nil {
			return err
		}
		var err error
		r, err = d.client.Runs.Wait(ctx, run)
		return err
	}); err != nil {
		return err
	}
	if err := d.nodes(ctx, r); err != nil {
		return err
	}
	return d.report(r)
}

// asked waits until a node asks a person.
func (d *demo) asked(ctx context.Context, run, node string) error {
	for {
		r, err := d.client.Runs.WaitUpTo(ctx, run, 10*time.Millisecond)
		switch {
		case err != nil:
			return err
		case r.Tasks[node].WaitsFor == "answer":
			return nil
		case r.State != "running" && r.State != "queued":
			return fmt.Errorf("run %s is %s, and has asked nobody: %+v", run, r.State, r.Error)
		}
	}
}

// question prints the approval request of a node.
func (d *demo) question(ctx context.Context, run, node string) error {
	n, err := d.client.Steps.Get(ctx, run, node)
	if err != nil {
		return err
	}
	var asks struct{ Subject string }
	if err := json.Unmarshal(n.Approval, &asks); err != nil {
		return err
	}
	d.say("  → %s asks: %s", node, asks.Subject)
	return nil
}

// nodes prints the outcome and the duration of each step. For a step without a
// sandbox, the duration counts from the end of the previous step.
func (d *demo) nodes(ctx context.Context, r *wire.Run) error {
	var all []wire.RunTask
	for t, err := range d.client.Runs.Tasks(ctx, r.ID) {
		if err != nil {
			return err
		}
		all = append(all, t)
	}
	for _, t := range all {
		begun := t.StartedAt.Time
		if begun.IsZero() {
			begun = r.CreatedAt.Time
			for _, o := range all {
				if o.FinishedAt.Before(t.FinishedAt.Time) && o.FinishedAt.After(begun) {
					begun = o.FinishedAt.Time
				}
			}
		}
		d.say("     %-14s  %-24s %-8s %18.1f ms", t.Node, t.Task, t.State, float64(t.FinishedAt.Sub(begun).Microseconds())/1000)
	}
	return nil
}

// report compares the result with the expected one.
func (d *demo) report(r *wire.Run) error {
	text, err := windrow.RunResult[string](r)
	if err != nil {
		return err
	}
	want, err := os.ReadFile(filepath.Join(d.examples, "sales-etl", "expected.md"))
	if err != nil {
		return err
	}
	if text != string(want) {
		return errors.New("the report differs from the expected one")
	}
	d.say("  → a report of %d lines, exactly as expected", lines(want))
	return nil
}
