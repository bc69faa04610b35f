// Command demo demonstrates the main features of Windrow. It starts a node in a
// temporary folder, uploads the example modules and runs their tasks. It kills
// the node while tasks are running and shows that nothing was lost. Then it
// runs a canvas, a workflow and a schedule. Start it with `make demo`.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/examples/wasm/grade-updates/grades"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// patience limits each part of the demo. A node compiles for as long on a busy machine.
const patience = 10 * time.Minute

func main() {
	bin := flag.String("bin", "bin", "folder with windrowd and wasm/")
	examples := flag.String("examples", "examples/wasm", "folder with the examples' data")
	flag.Parse()
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer cancel()
	d := &demo{out: os.Stdout, bin: *bin, examples: *examples}
	err := d.run(ctx)
	d.stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}

// demo contains the node, the client and the output.
type demo struct {
	out           io.Writer
	bin, examples string
	dir           string
	node          *process
	client        *windrow.Client
}

func (d *demo) run(ctx context.Context) error {
	acts := []func(context.Context) error{d.start, d.python, d.push, d.logETL, d.grades, d.canvas, d.workflow, d.schedule, d.saga, d.hostile, d.farewell}
	for _, act := range acts {
		limited, cancel := context.WithTimeout(ctx, patience)
		err := act(limited)
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *demo) stop() {
	if d.node != nil {
		d.node.kill()
	}
	if d.dir != "" {
		_ = os.RemoveAll(d.dir)
	}
}

// say prints one line.
func (d *demo) say(format string, args ...any) { fmt.Fprintf(d.out, format+"\n", args...) }

// step runs a function and prints its duration.
func (d *demo) step(what string, do func() error) error {
	begun := time.Now()
	if err := do(); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	d.say("  %-62s %8.1f ms", what, float64(time.Since(begun).Microseconds())/1000)
	return nil
}

func (d *demo) start(ctx context.Context) (err error) {
	d.say("1. One node, with its data in a temporary folder")
	if d.dir, err = os.MkdirTemp("", "windrow-demo-"); err != nil {
		return err
	}
	if d.node, err = newProcess(filepath.Join(d.bin, "windrowd"), d.dir); err != nil {
		return err
	}
	if d.client, err = windrow.New(windrow.Config{Servers: []string{d.node.url()}}); err != nil {
		return err
	}
	return d.step("started it at "+d.node.url(), func() error { return d.node.start(ctx) })
}

func (d *demo) push(ctx context.Context) error {
	d.say("\n3. Two modules in Go: plain programs, built for WebAssembly")
	for _, name := range []string{"log-etl", "grade-updates"} {
		if err := d.pushOne(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

func (d *demo) pushOne(ctx context.Context, name string) error {
	return d.step("uploaded and compiled "+name+".wasm", func() error {
		_, _, err := d.client.Modules.PushFile(ctx, name, filepath.Join(d.bin, "wasm", name+".wasm"))
		return err
	})
}

// logReport contains the parts of the ETL's result that the demo shows.
type logReport struct {
	Lines, Requests int
	ByStatus        map[string]int `json:"by_status"`
	Latency         struct {
		P50 float64 `json:"p50_ms"`
		P99 float64 `json:"p99_ms"`
	}
}

func (d *demo) logETL(ctx context.Context) error {
	d.say("\n4. An ETL task: parse, clean and aggregate 4,000 lines of an access log")
	log, err := os.ReadFile(filepath.Join(d.examples, "log-etl", "data", "access.log"))
	if err != nil {
		return err
	}
	input, err := json.Marshal(string(log))
	if err != nil {
		return err
	}
	var report logReport
	if err := d.step("ran the task in a sandbox", func() error {
		report, err = windrow.Run[logReport](ctx, d.client, wire.Call{Task: "log-etl.main", Input: input, Stdin: "raw"})
		return err
	}); err != nil {
		return err
	}
	d.say("  → %d of %d lines are requests: %d succeeded, %d failed with 5xx; latency p50 %.0f ms, p99 %.0f ms",
		report.Requests, report.Lines, report.ByStatus["2xx"], report.ByStatus["5xx"], report.Latency.P50, report.Latency.P99)
	return nil
}

// grades kills the node while the tasks are running.
func (d *demo) grades(ctx context.Context) error {
	d.say("\n5. A crash: the node dies while 50 tasks update the grades of 5,000 students")
	calls, err := d.chunkCalls()
	if err != nil {
		return err
	}
	var ids []string
	if err := d.step(fmt.Sprintf("submitted %d tasks in one batch", len(calls)), func() error {
		ids, err = d.client.Tasks.SubmitBatch(ctx, calls)
		return err
	}); err != nil {
		return err
	}
	if err := d.step("killed the node with kill -9", func() error { d.node.kill(); return nil }); err != nil {
		return err
	}
	if err := d.step("restarted it with the same data directory", func() error { return d.node.start(ctx) }); err != nil {
		return err
	}
	var results []json.RawMessage
	if err := d.step("waited until all tasks had succeeded", func() error {
		results, err = d.collect(ctx, ids)
		return err
	}); err != nil {
		return err
	}
	return d.merge(ctx, results)
}

// chunkCalls splits the students into chunks of 100 rows.
func (d *demo) chunkCalls() ([]wire.Call, error) {
	read := func(name string) ([]byte, error) {
		return os.ReadFile(filepath.Join(d.examples, "grade-updates", "data", name))
	}
	text, err := read("policy.json")
	if err != nil {
		return nil, err
	}
	var policy grades.Policy
	if err := json.Unmarshal(text, &policy); err != nil {
		return nil, err
	}
	students, err := read("students.csv")
	if err != nil {
		return nil, err
	}
	updates, err := read("updates.csv")
	if err != nil {
		return nil, err
	}
	chunks, err := grades.Split(policy, string(students), string(updates), 100)
	if err != nil {
		return nil, err
	}
	var calls []wire.Call
	for _, c := range chunks {
		calls = append(calls, wire.Call{Task: "grade-updates.main", Input: windrow.JSON(c)})
	}
	return calls, nil
}

func (d *demo) collect(ctx context.Context, ids []string) ([]json.RawMessage, error) {
	var results []json.RawMessage
	for _, id := range ids {
		t, err := d.client.Tasks.Wait(ctx, id)
		if err != nil {
			return nil, err
		}
		if t.State != "success" {
			return nil, fmt.Errorf("task %s ended as %s: %+v", id, t.State, t.Error)
		}
		results = append(results, t.Result)
	}
	return results, nil
}

func (d *demo) merge(ctx context.Context, results []json.RawMessage) error {
	var merged map[string]json.RawMessage
	err := d.step("merged the 50 results in another task", func() (err error) {
		merged, err = windrow.Run[map[string]json.RawMessage](ctx, d.client,
			wire.Call{Task: "grade-updates.main", Input: windrow.JSON(results)})
		return err
	})
	if err != nil {
		return err
	}
	var csv string
	if err := json.Unmarshal(merged["grades_csv"], &csv); err != nil {
		return err
	}
	want, err := os.ReadFile(filepath.Join(d.examples, "grade-updates", "expected-grades.csv"))
	if err != nil {
		return err
	}
	if csv != string(want) {
		return errors.New("the grades differ from the expected ones: something was lost")
	}
	d.say("  → the grades of %d students, exactly as expected", bytes.Count(want, []byte("\n"))-1)
	return nil
}

// hostile uploads invalid and harmful modules.
func (d *demo) hostile(ctx context.Context) error {
	d.say("\n10. Errors say what to do")
	_, _, err := d.client.Modules.Push(ctx, "not-wasm", bytes.NewReader([]byte("#!/bin/sh\nrm -rf /\n")))
	var refused *windrow.APIError
	if !errors.As(err, &refused) {
		return fmt.Errorf("a shell script was accepted as a module: %w", err)
	}
	d.say("  → uploading a shell script: %d %s\n    %s", refused.Status, refused.Code, refused.Detail)
	return nil
}

func (d *demo) farewell(context.Context) error {
	d.say(`
That was Windrow. To continue:
  bin/windrowd                                        a node with its data in ./windrow-data
  bin/windrow push examples/python/spam
  bin/windrow task run spam.score --arg '[{"id": 1, "text": "Win $500 today!"}]'
  README.md, docs/                                    tutorials, guides and the reference`)
	return nil
}
