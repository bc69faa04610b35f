//go:build linux

// Command workflow measures workflows on one real node. It measures the delay
// between two steps, on an idle node and during a thousand other runs. It also
// measures wide maps, large graphs, and the memory and disk space per run.
//
//	go run ./bench/workflow            all except the history
//	go run ./bench/workflow -history   lists with 100,000 finished runs
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/bench/onenode"
)

func main() {
	bin := flag.String("bin", "bin/windrowd", "the node to measure")
	rounds := flag.Int("rounds", 20, "runs of each workflow")
	history := flag.Bool("history", false, "measure lists of 100,000 runs")
	flag.Parse()
	onenode.Main("workflow", func(ctx context.Context) error { return measure(ctx, *bin, *rounds, *history) })
}

func measure(ctx context.Context, bin string, rounds int, history bool) error {
	n, err := onenode.Start(ctx, bin)
	if err != nil {
		return err
	}
	defer n.Remove()
	b := &bench{node: n, ctx: ctx}
	steps := []func(int) error{b.sequences, b.steps, b.besideOthers, b.wide, b.costs}
	if history {
		steps = []func(int) error{b.history}
	}
	for _, step := range steps {
		if err := step(rounds); err != nil {
			return err
		}
	}
	load, err := os.ReadFile("/proc/loadavg")
	fmt.Println("load:", strings.TrimSpace(string(load)))
	return err
}

// bench contains the node and the measurements.
type bench struct {
	node *onenode.Node
	ctx  context.Context
}

// run contains the fields of a run that the benchmark uses.
type run struct {
	ID    string `json:"id"`
	State string `json:"state"`
	Tasks map[string]struct {
		Started  time.Time `json:"started_at"`
		Finished time.Time `json:"finished_at"`
	} `json:"tasks"`
}

func (b *bench) ask(method, path string, body, out any) error {
	raw, err := json.Marshal(body)
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(b.ctx, method, b.node.URL+path, bytes.NewReader(raw))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil || answer.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("%s %s: %s: %s: %w", method, path, answer.Status, text, err)
	}
	if out == nil {
		return nil
	}
	return json.Unmarshal(text, out)
}

type node map[string]any

// chain returns a workflow with the given number of steps in a row.
func chain(steps int) map[string]node {
	tasks := map[string]node{}
	for i := range steps {
		tasks[fmt.Sprint("s", i)] = node{"task": "noop.main"}
		if i > 0 {
			tasks[fmt.Sprint("s", i)]["after"] = []string{fmt.Sprint("s", i-1)}
		}
	}
	return tasks
}

func (b *bench) put(name string, tasks map[string]node, more ...any) error {
	d := map[string]any{"tasks": tasks}
	for i := 0; i+1 < len(more); i += 2 {
		d[fmt.Sprint(more[i])] = more[i+1]
	}
	return b.ask(http.MethodPut, "/v1/workflows/"+name, d, nil)
}

// wait runs a workflow to its end and returns the duration.
func (b *bench) wait(name string) (r run, took time.Duration, err error) {
	begun := time.Now()
	err = b.ask(http.MethodPost, "/v1/workflows/"+name+"/runs?wait=60s", struct{}{}, &r)
	if err == nil && r.State != "success" {
		err = fmt.Errorf("run %s of %s is %s", r.ID, name, r.State)
	}
	return r, time.Since(begun), err
}

func (b *bench) sequences(rounds int) error {
	for _, steps := range []int{5, 40} {
		name := fmt.Sprint("chain-", steps)
		if err := b.put(name, chain(steps)); err != nil {
			return err
		}
		if err := b.times(fmt.Sprintf("%d steps in a row, submission to result", steps), name, rounds); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) times(what, name string, rounds int) error {
	var took []time.Duration
	for range rounds {
		_, t, err := b.wait(name)
		if err != nil {
			return err
		}
		took = append(took, t)
	}
	report(what, took)
	return nil
}

func report(what string, d []time.Duration) {
	slices.Sort(d)
	ms := func(percent int) float64 { return float64(d[len(d)*percent/100].Microseconds()) / 1000 }
	fmt.Printf("%-56s p50 %8.2f ms   p99 %8.2f ms\n", what, ms(50), ms(99))
}

// steps measures the time from the end of a task to the start of the next one.
func (b *bench) steps(rounds int) error {
	return b.gaps("a task's end to the next one's start, idle", rounds)
}

func (b *bench) gaps(what string, rounds int) error {
	var gaps []time.Duration
	for range rounds {
		r, _, err := b.wait("chain-40")
		if err != nil {
			return err
		}
		for i := 1; i < 40; i++ {
			gaps = append(gaps, r.Tasks[fmt.Sprint("s", i)].Started.Sub(r.Tasks[fmt.Sprint("s", i-1)].Finished))
		}
	}
	report(what, gaps)
	return nil
}

// besideOthers measures the same while a thousand runs wait for a signal and
// other runs start and end.
func (b *bench) besideOthers(rounds int) error {
	held := map[string]node{"first": {"task": "noop.main"}, "hold": {"signal": map[string]any{"name": "go"}, "after": []string{"first"}}}
	if err := b.put("held", held, "max_active_runs", 1000); err != nil {
		return err
	}
	before := b.node.Memory()
	for range 1000 {
		if err := b.ask(http.MethodPost, "/v1/workflows/held/runs", struct{}{}, nil); err != nil {
			return err
		}
	}
	fmt.Printf("%-56s %8.1f KiB each\n", "memory of 1,000 runs under way", (b.node.Memory()-before)/1000/1024)
	return b.gaps("the same beside 1,000 runs under way", rounds)
}

func (b *bench) wide(rounds int) error {
	items := make([]int, 10_000)
	wide := map[string]node{"all": {"map": map[string]any{"over": items, "do": map[string]any{"task": "noop.main"}}}}
	if err := b.put("wide", wide); err != nil {
		return err
	}
	if err := b.times("a map of 10,000", "wide", max(rounds/4, 1)); err != nil {
		return err
	}
	tree := map[string]node{}
	for i := range 10_000 {
		tree[fmt.Sprint("n", i)] = node{"task": "noop.main"}
		if i > 0 {
			tree[fmt.Sprint("n", i)]["after"] = []string{fmt.Sprint("n", (i-1)/2)}
		}
	}
	begun := time.Now()
	if err := b.put("tree", tree); err != nil {
		return err
	}
	fmt.Printf("%-56s     %8.2f ms\n", "a graph of 10,000 nodes is accepted", float64(time.Since(begun).Microseconds())/1000)
	return b.times("... and run", "tree", max(rounds/4, 1))
}

// costs measures the memory and disk space of runs with five steps.
func (b *bench) costs(int) error {
	const runs = 2000
	memory, written := b.node.Memory(), b.node.Written()
	for range runs {
		if _, _, err := b.wait("chain-5"); err != nil {
			return err
		}
	}
	fmt.Printf("%-56s %8.1f KiB written, %.1f KiB of memory\n", "a run of 5 steps, one after another",
		(b.node.Written()-written)/runs/1024, (b.node.Memory()-memory)/runs/1024)
	return nil
}

// history measures lists with 100,000 finished runs.
func (b *bench) history(rounds int) error {
	if err := b.put("one", chain(1), "max_active_runs", 1000); err != nil {
		return err
	}
	const runs, clients = 100_000, 32
	failed := make(chan error, clients)
	begun := time.Now()
	for range clients {
		go func() {
			for range runs / clients {
				if err := b.ask(http.MethodPost, "/v1/workflows/one/runs", struct{}{}, nil); err != nil {
					failed <- err
					return
				}
			}
			failed <- nil
		}()
	}
	for range clients {
		if err := <-failed; err != nil {
			return err
		}
	}
	fmt.Printf("%-56s %8.1f s\n", "100,000 runs accepted, by 32 clients", time.Since(begun).Seconds())
	for _, path := range []string{"/v1/runs?limit=50", "/v1/runs?workflow=one&limit=50", "/v1/runs?workflow=one&state=failed&limit=50"} {
		var took []time.Duration
		for range rounds {
			at := time.Now()
			if err := b.ask(http.MethodGet, path, nil, nil); err != nil {
				return err
			}
			took = append(took, time.Since(at))
		}
		report("GET "+path, took)
	}
	fmt.Printf("%-56s %8.0f MiB\n", "memory", b.node.Memory()/(1<<20))
	return nil
}
