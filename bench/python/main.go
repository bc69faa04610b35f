//go:build linux

// Command python measures Python tasks on a real node: the time from a push to the
// first result, the latency on an idle node beside a task in C, and the throughput.
// If redis-server and the Python package celery are installed, it measures the same
// task in Celery alternately.
//
//	make programs && go run ./bench/python
//	go run ./bench/python -python VENV/bin/python3
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/bench/onenode"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// job is the module that is measured. %d makes each version different.
const job = `from windrow import task

VERSION = %d

@task
def add(x: int, y: int) -> int:
    return x + y
`

func main() {
	bin := flag.String("bin", "bin", "folder with windrowd and windrow")
	python := flag.String("python", "python3", "Python with the package celery")
	rounds := flag.Int("rounds", 5, "rounds of each measure")
	tasks := flag.Int("tasks", 30_000, "tasks of a throughput measure")
	flag.Parse()
	onenode.Main("python", func(ctx context.Context) error { return measure(ctx, *bin, *python, *rounds, *tasks) })
}

func measure(ctx context.Context, bin, python string, rounds, tasks int) error {
	n, err := onenode.Start(ctx, bin+"/windrowd")
	if err != nil {
		return err
	}
	defer n.Remove()
	m := &measurement{ctx: ctx, node: n, cli: bin + "/windrow"}
	if err := m.push(); err != nil { // prepares the runtime of Python
		return err
	}
	c, err := startCelery(ctx, python)
	if err != nil {
		fmt.Println("without Celery:", err)
	}
	defer c.stop()
	var rows []row
	for round := range rounds {
		fmt.Fprintf(os.Stderr, "round %d/%d\n", round+1, rounds)
		for _, f := range []func() ([]row, error){
			m.interpreter, m.firstResult, m.latency, c.latency,
			func() ([]row, error) { return m.throughput(tasks) }, c.throughput,
		} {
			found, err := f()
			if err != nil {
				return err
			}
			rows = append(rows, found...)
		}
	}
	show(rows)
	return nil
}

// row is one value of a measure.
type row struct {
	name, unit string
	value      float64
}

// show prints the median and the range of each measure.
func show(rows []row) {
	values := map[string][]float64{}
	var order []row
	for _, r := range rows {
		if values[r.name] == nil {
			order = append(order, r)
		}
		values[r.name] = append(values[r.name], r.value)
	}
	fmt.Printf("%-52s %10s %10s %10s\n", "", "median", "least", "most")
	for _, r := range order {
		v := values[r.name]
		slices.Sort(v)
		fmt.Printf("%-52s %10.4g %10.4g %10.4g %s\n", r.name, v[len(v)/2], v[0], v[len(v)-1], r.unit)
	}
}

// measurement measures one node.
type measurement struct {
	ctx    context.Context
	node   *onenode.Node
	cli    string
	pushed int
}

// push uploads a new version of the module, as a user would.
func (m *measurement) push() error {
	m.pushed++
	dir, err := os.MkdirTemp("", "windrow-bench-job-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := dir + "/job.py"
	if err := os.WriteFile(file, fmt.Appendf(nil, job, m.pushed), 0o600); err != nil {
		return err
	}
	out, err := exec.CommandContext(m.ctx, m.cli, "push", file, "--server", m.node.URL).CombinedOutput()
	if err != nil {
		return fmt.Errorf("push: %w: %s", err, out)
	}
	return nil
}

// interpreter measures an ordinary Python process that does nothing.
func (m *measurement) interpreter() ([]row, error) {
	out, _ := exec.CommandContext(m.ctx, "python3", "-c", "import sys; print(sys.executable)").Output() // python3 may be a wrapper
	python := strings.TrimSpace(string(out))
	if python == "" {
		return nil, nil // without Python, there is nothing to compare
	}
	begun := time.Now()
	if err := exec.CommandContext(m.ctx, python, "-c", "pass").Run(); err != nil {
		return nil, err
	}
	return []row{{"python3 -c pass", "ms", ms(time.Since(begun))}}, nil
}

func (m *measurement) firstResult() ([]row, error) {
	begun := time.Now()
	if err := m.push(); err != nil {
		return nil, err
	}
	if err := m.run("job.add", [2]int{1, 2}); err != nil {
		return nil, err
	}
	return []row{{"push of a small job.py → first result", "ms", ms(time.Since(begun))}}, nil
}

func (m *measurement) run(task string, args any) error {
	t, err := m.node.Client.SubmitWait(m.ctx, windrow.Call{Task: task, Args: windrow.JSON(args)})
	if err == nil && t.State != "success" {
		err = fmt.Errorf("%s ended as %s: %+v", task, t.State, t.Error)
	}
	return err
}

// latency alternates between Python and C, one task at a time.
func (m *measurement) latency() ([]row, error) {
	const count = 300
	var took [2][]time.Duration
	for range count {
		for i, task := range []string{"job.add", "noop.main"} {
			args := any([2]int{1, 2})
			if i == 1 {
				args = []int{}
			}
			begun := time.Now()
			if err := m.run(task, args); err != nil {
				return nil, err
			}
			took[i] = append(took[i], time.Since(begun))
		}
	}
	return append(quantiles("idle node: Python task, submit → result", took[0]), quantiles("idle node: C task, submit → result", took[1])...), nil
}

func quantiles(name string, took []time.Duration) []row {
	slices.Sort(took)
	return []row{{name + ", p50", "ms", ms(took[len(took)/2])}, {name + ", p99", "ms", ms(took[len(took)*99/100])}}
}

func ms(d time.Duration) float64 { return d.Seconds() * 1000 }

// throughput fills a paused queue with tasks, resumes it, and waits for the last one.
func (m *measurement) throughput(tasks int) ([]row, error) {
	c := m.node.Client
	if _, err := c.PauseQueue(m.ctx, "default"); err != nil {
		return nil, err
	}
	calls := slices.Repeat([]windrow.Call{{Task: "job.add", Args: windrow.JSON([2]int{1, 2})}}, 10_000)
	for left := tasks; left > 0; left -= len(calls) {
		if _, err := c.SubmitBatch(m.ctx, calls[:min(left, len(calls))]); err != nil {
			return nil, err
		}
	}
	begun := time.Now()
	if _, err := c.ResumeQueue(m.ctx, "default"); err != nil {
		return nil, err
	}
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		q, err := c.Queue(m.ctx, "default")
		if err != nil {
			return nil, err
		}
		if q.Pending+q.Running == 0 {
			return []row{{"Python tasks through the platform, durable", "/s", float64(tasks) / time.Since(begun).Seconds()}}, nil
		}
		<-tick.C
	}
}
