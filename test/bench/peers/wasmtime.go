package main

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"strings"
)

// programs are the commands of runtime/sandbox/testdata/work. Each runs for some tenths of a second.
var programs = []struct {
	language, name string
	repeats        string
}{
	{"Go", "sha256", "40"}, {"Go", "json", "6"}, {"Go", "sort", "15"},
	{"C", "sha256", "100"}, {"C", "json", "60"}, {"C", "sort", "8"}, {"C", "matrix", "20"},
	{"Rust", "sort", "60"}, {"Rust", "map", "30"}, {"Rust", "words", "30"},
}

// computed is a part of Windrow's task object. apps/compute.py prints the same.
type computed struct {
	Result json.Number
	Usage  struct {
		Milliseconds float64 `json:"cpu_ms"`
	}
}

// rate returns the runs in a second of CPU time.
func (c computed) rate() float64 { return 1000 / c.Usage.Milliseconds }

// measureComputing runs each program on a node and on wasmtime, in turns. Compiling does not count on either side.
func measureComputing(ctx context.Context, t *trial) error {
	if err := t.startWindrow(ctx, installed("go.wasm"), installed("c.wasm"), installed("rust.wasm")); err != nil {
		return err
	}
	ourMean, theirMean := 1.0, 1.0
	for _, p := range programs {
		var ours, theirs computed
		module := strings.ToLower(p.language)
		call := fmt.Sprintf(`{"task": %q, "argv": [%q, %q]}`, module, p.name, p.repeats)
		if err := post(ctx, windrowURL+"/v1/tasks?wait=1m", call, &ours); err != nil {
			return err
		}
		cmd := command([]string{"PYTHONPATH=" + installed("wasmtime")}, "python3", "apps/compute.py", installed(module+".wasm"), p.name, p.repeats)
		cmd.Stderr = os.Stderr
		out, err := cmd.Output()
		if err != nil {
			return err
		}
		if err := json.Unmarshal(out, &theirs); err != nil {
			return err
		}
		if err := expect(ours.Result, theirs.Result); err != nil {
			return fmt.Errorf("%s: %w", call, err)
		}
		title := fmt.Sprintf("Compute in %s: %s", p.language, p.name)
		t.figures.add(title, "Windrow", ours.rate())
		t.figures.add(title, "wasmtime", theirs.rate())
		ourMean *= math.Pow(ours.rate(), 1/float64(len(programs)))
		theirMean *= math.Pow(theirs.rate(), 1/float64(len(programs)))
	}
	const title = "Compute: geometric mean"
	t.figures.add(title, "Windrow", ourMean)
	t.figures.add(title, "wasmtime", theirMean)
	return nil
}
