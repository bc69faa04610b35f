package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// canvas creates a course from a syllabus with a chain. Each step runs in its
// own sandbox and receives the result of the previous one.
func (d *demo) canvas(ctx context.Context) error {
	d.say("\n6. A canvas: syllabus → lessons → order → sessions → text, one chain of four tasks")
	if err := d.pushOne(ctx, "course-structure"); err != nil {
		return err
	}
	read := func(name string) (json.RawMessage, error) {
		return os.ReadFile(filepath.Join(d.examples, "course-structure", name))
	}
	syllabus, err := read("data/syllabus.json")
	if err != nil {
		return err
	}
	plan, err := read("data/plan.json")
	if err != nil {
		return err
	}
	var run *wire.Run
	if err := d.step("ran the chain", func() (err error) {
		run, err = d.client.Runs.SubmitWait(ctx, canvas.Chain(
			canvas.Sig(wire.Call{Task: "course-structure.outline", Args: windrow.JSON([]any{syllabus}), Kwargs: windrow.JSON(map[string]int{"longest_lesson": 60})}),
			canvas.S("course-structure.order"),
			canvas.Sig(wire.Call{Task: "course-structure.schedule", Args: windrow.JSON([]any{}), Kwargs: plan}),
			canvas.S("course-structure.markdown"),
		))
		return err
	}); err != nil {
		return err
	}
	for n := range 4 {
		t := run.Tasks[fmt.Sprintf("chain-%d", n)]
		d.say("     chain-%d  %-28s %-8s %21.1f ms", n, t.Task, t.State, float64(t.FinishedAt.Sub(t.StartedAt.Time).Microseconds())/1000)
	}
	text, err := windrow.RunResult[string](run)
	if err != nil {
		return err
	}
	want, err := read("expected.md")
	if err != nil {
		return err
	}
	if text != string(want) {
		return errors.New("the course differs from the expected one")
	}
	d.say("  → a course of %d lines, exactly as expected", lines(want))
	return nil
}

func lines(b []byte) int {
	return bytes.Count(b, []byte("\n"))
}

// fires is the number of runs that the demo waits for.
const fires = 3

// schedule runs a task periodically.
func (d *demo) schedule(ctx context.Context) error {
	d.say("\n8. A schedule: the cluster runs the ETL twice a second, with no separate scheduler")
	every := wire.Duration(500 * time.Millisecond)
	call := wire.Call{Task: "log-etl.main", Stdin: "raw", Input: windrow.JSON(
		`10.0.0.1 - - [25/Nov/2026:09:30:00 +0000] "GET / HTTP/1.1" 200 12 "-" "-" 0.004` + "\n")}
	if err := d.step("created the schedule", func() error {
		_, err := d.client.Schedules.Put(ctx, "every-half-second", wire.ScheduleDefinition{Every: &every, Call: &call})
		return err
	}); err != nil {
		return err
	}
	var s *wire.Schedule
	if err := d.step(fmt.Sprintf("waited for %d runs, one for each tick", fires), func() (err error) {
		for {
			if s, err = d.client.Schedules.Get(ctx, "every-half-second"); err != nil || s.Fired >= fires {
				return err
			}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(50 * time.Millisecond):
			}
		}
	}); err != nil {
		return err
	}
	for run, err := range d.client.Runs.List(ctx, windrow.RunFilter{Kind: "task"}) {
		if err != nil {
			return err
		}
		d.say("     %s  %-8s  %s", run.CreatedAt.UTC().Format("15:04:05.000"), run.State, run.ID)
	}
	_, err := d.client.Schedules.Pause(ctx, "every-half-second")
	return err
}
