//go:build linux

// Package endtoend measures the whole path of a task with real processes: HTTP,
// log, state machine, sandbox and back. It prints a table of medians and
// ranges.
//
//	make bench-endtoend                 all except those that must be named
//	make bench-endtoend BENCHFLAGS='-only idle,fsync -rounds 9'
//	make bench-endtoend BENCHFLAGS='-only million'
//	make bench-endtoend BENCHFLAGS='-only finished'
//	make bench-endtoend BENCHFLAGS='-only later,fair,rates,keys'
//	make bench-endtoend BENCHFLAGS='-only traces'
//	make bench-endtoend BENCHFLAGS='-only join,rollout'
//	make bench-endtoend BENCHFLAGS='-only push,sandboxes,waiting'    needs pip, and root for the memory
//	make bench-endtoend BENCHFLAGS='-only python,compile,go' PRECOMPILE=1    builds windrowd like a release
//	make bench-compare BASE=COMMIT      alternates with another build of windrowd
package endtoend

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
)

// measure is a measurement, which adds one or more rows to the table.
type measure struct {
	name string
	aim  string
	// run runs one round.
	run func(ctx context.Context, b *bench) error
	// seldom measurements only run if -only names them.
	seldom bool
}

// taken reports whether to run this measurement, depending on -only.
func (m measure) taken(only string) bool {
	if only == "" {
		return !m.seldom
	}
	return slices.Contains(strings.Split(only, ","), m.name)
}

var measures = []measure{
	{name: "fsync", aim: "the floor", run: fsync},
	{name: "start", aim: "≤ 60 ms", run: startToFirst},
	{name: "idle", aim: "p50 ≤ 0.6 ms", run: idle},
	{name: "single", aim: "≥ 15,000/s", run: single},
	{name: "batch", aim: "≥ 100,000/s", run: batches},
	{name: "drain", aim: "≥ 40,000/s", run: drain},
	{name: "canvas", aim: "–", run: canvases},
	{name: "idle3", aim: "–", run: idle3},
	{name: "drain3", aim: "≥ 20,000/s", run: drain3},
	{name: "failover", aim: "≤ 2 s", run: failover},
	{name: "join", aim: "≤ 1,500 ms", run: join, seldom: true},
	{name: "rollout", aim: "≤ 1,500 ms", run: rollout, seldom: true},
	{name: "push", aim: "–", run: firstPush, seldom: true},
	{name: "python", aim: "–", run: firstPython, seldom: true},
	{name: "compile", aim: "–", run: compileGo, seldom: true},
	{name: "go", aim: "–", run: goCommands, seldom: true},
	{name: "javascript", aim: "–", run: javascript, seldom: true},
	{name: "sandboxes", aim: "≤ 8 MiB", run: sandboxes, seldom: true},
	{name: "waiting", aim: "–", run: waiting, seldom: true},
	{name: "million", aim: "–", run: million, seldom: true},
	{name: "finished", aim: "–", run: finished, seldom: true},
	{name: "later", aim: "–", run: laterOf, seldom: true},
	{name: "fair", aim: "a handful", run: fair, seldom: true},
	{name: "rates", aim: "> 99 %", run: rates, seldom: true},
	{name: "keys", aim: "> 99 %", run: keys, seldom: true},
	{name: "traces", aim: "–", run: traces, seldom: true},
}

var (
	binFlag    = flag.String("bin", "", "absolute path of the windrowd to measure; without it, nothing is measured")
	roundsFlag = flag.Int("rounds", 5, "rounds of each measure")
	onlyFlag   = flag.String("only", "", "measures to take, comma-separated; empty is all but the seldom ones")
	tasksFlag  = flag.Int("tasks", 1_000_000, "tasks of the measure finished, in steps of 10,000")
	baseFlag   = flag.String("base", "", "another windrowd to compare with, in turns")
)

func TestEndToEnd(t *testing.T) {
	if *binFlag == "" {
		t.Skip("run make bench-endtoend")
	}
	b := &bench{t: t, bin: *binFlag, tasks: *tasksFlag, figures: map[string]*figure{}}
	var err error
	if *baseFlag != "" {
		err = b.compare(t.Context(), *roundsFlag, *onlyFlag, *baseFlag)
	} else {
		err = b.all(t.Context(), *roundsFlag, *onlyFlag)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// bench collects the values and owns the processes.
type bench struct {
	t       *testing.T
	bin     string
	tasks   int
	aim     string
	order   []string
	figures map[string]*figure
	nodes   []*node
	python  *node // has a Python application, and outlives the rounds; nil before the first one that needs it
}

// figure contains the values of all rounds.
type figure struct {
	unit, aim string
	values    []float64
}

func (b *bench) all(ctx context.Context, rounds int, only string) error {
	for _, m := range measures {
		if !m.taken(only) {
			continue
		}
		b.aim = m.aim
		for round := range rounds {
			fmt.Fprintf(os.Stderr, "%s %d/%d\n", m.name, round+1, rounds)
			if err := m.run(ctx, b); err != nil {
				return fmt.Errorf("%s: %w", m.name, err)
			}
			b.close()
			if m.seldom {
				break
			}
		}
	}
	b.table()
	return nil
}

// note records the value of a round.
func (b *bench) note(name string, value float64, unit string) {
	f := b.figures[name]
	if f == nil {
		f = &figure{unit: unit, aim: b.aim}
		b.figures[name] = f
		b.order = append(b.order, name)
	}
	f.values = append(f.values, value)
}

func (b *bench) noteTime(name string, d time.Duration) {
	b.note(name, float64(d.Microseconds())/1000, "ms")
}

func (b *bench) table() {
	fmt.Printf("\n%-52s %12s %12s %12s  %-6s %s\n", "measure", "median", "least", "most", "unit", "aim")
	for _, name := range b.order {
		f := b.figures[name]
		slices.Sort(f.values)
		show := func(v float64) string {
			if v >= 1000 {
				return fmt.Sprintf("%.0f", v)
			}
			return fmt.Sprintf("%.3g", v)
		}
		fmt.Printf("%-52s %12s %12s %12s  %-6s %s\n", name, show(f.values[len(f.values)/2]), show(f.values[0]), show(f.values[len(f.values)-1]), f.unit, f.aim)
	}
}

// close frees the memory and disk space of a round, and shows the warnings of its nodes.
func (b *bench) close() {
	for _, n := range b.nodes {
		if n.Running() {
			n.Kill()
		}
		fmt.Fprint(os.Stderr, n.Log())
		_ = os.RemoveAll(n.Dir)
	}
	b.nodes = nil
}
