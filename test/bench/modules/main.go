//go:build linux

// Command modules measures how much memory a node needs for many different Python
// modules. It uploads them one after the other, and runs a task of each one twice.
//
//	make programs && go run ./test/bench/modules
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/runtime/source"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/bench/onenode"
)

// text is the code of a module. %d makes each one different.
const text = `"""Prices of shop %[1]d."""

import datetime
import decimal
import json

from windrow import task

RATES = {f"item-{n}": decimal.Decimal(n * %[1]d) / 100 for n in range(100)}


@task
def price(item: str, count: int) -> dict:
    total = RATES[item] * count
    return {"shop": %[1]d, "total": str(total), "day": datetime.date.today().isoformat()}


@task
def items() -> str:
    return json.dumps(sorted(RATES))
`

func main() {
	bin := flag.String("bin", "bin/windrowd", "the node to measure")
	count := flag.Int("modules", 1000, "number of modules")
	flag.Parse()
	onenode.Main("modules", func(ctx context.Context) error { return measure(ctx, *bin, *count) })
}

func measure(ctx context.Context, bin string, count int) error {
	n, err := onenode.Start(ctx, bin)
	if err != nil {
		return err
	}
	defer n.Remove()
	if err := upload(ctx, n, 0); err != nil { // prepares the runtime of Python
		return err
	}
	show := func(state string) {
		node, sandboxes := n.Footprint()
		fmt.Printf("%-40s %8.0f MiB: node %.0f, sandboxes %.0f; on disk %.0f\n", state, (node+sandboxes)/(1<<20), node/(1<<20), sandboxes/(1<<20), n.Files()/(1<<20))
	}
	show("memory with one module")
	for _, step := range []struct {
		name string
		do   func(context.Context, *onenode.Node, int) error
	}{{"upload", upload}, {"first task", run}, {"second task", run}} {
		took := make([]time.Duration, count)
		for i := range took {
			begun := time.Now()
			if err := step.do(ctx, n, i+1); err != nil {
				return fmt.Errorf("%s of module %d: %w", step.name, i+1, err)
			}
			took[i] = time.Since(begun)
		}
		show(fmt.Sprintf("memory after the %s of %d modules", step.name, count))
		slices.Sort(took)
		fmt.Printf("%-40s %8.1f ms p50, %.1f ms p99\n", step.name, ms(took[count/2]), ms(took[count*99/100]))
	}
	return nil
}

func ms(d time.Duration) float64 { return d.Seconds() * 1000 }

func upload(ctx context.Context, n *onenode.Node, number int) error {
	dir, err := os.MkdirTemp("", "windrow-bench-module-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	file := filepath.Join(dir, "shop.py")
	if err := os.WriteFile(file, fmt.Appendf(nil, text, number), 0o600); err != nil {
		return err
	}
	var b bytes.Buffer
	if err := source.Write(&b, source.Manifest{Language: "python", Entry: "shop"}, map[string]string{"shop.py": file}); err != nil {
		return err
	}
	_, _, err = n.Client.Modules.Push(ctx, fmt.Sprintf("shop%d", number), &b)
	return err
}

func run(ctx context.Context, n *onenode.Node, number int) error {
	t, err := n.Client.Tasks.SubmitWait(ctx, wire.Call{Task: fmt.Sprintf("shop%d.price", number), Args: windrow.JSON([]any{"item-7", 3})})
	if err == nil && t.State != "success" {
		err = fmt.Errorf("it ended as %s: %+v", t.State, t.Error)
	}
	return err
}
