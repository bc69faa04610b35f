//go:build linux

// Package modules measures how much memory a node needs for many different Python
// modules. It uploads them one after the other, and runs a task of each one twice.
//
//	make bench-modules
package modules

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/runtime/source"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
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

var (
	binFlag   = flag.String("bin", "", "absolute path of the windrowd to measure; without it, nothing is measured")
	countFlag = flag.Int("modules", 1000, "number of modules")
)

func TestModules(t *testing.T) {
	if *binFlag == "" {
		t.Skip("run make bench-modules")
	}
	if err := measure(t.Context(), testnode.StartMeasured(t, *binFlag), *countFlag); err != nil {
		t.Fatal(err)
	}
}

func measure(ctx context.Context, n *testnode.Node, count int) error {
	c := n.Client()
	if err := upload(ctx, c, 0); err != nil { // prepares the runtime of Python
		return err
	}
	show := func(state string) {
		node, sandboxes := n.Footprint()
		fmt.Printf("%-40s %8d MiB: node %d, sandboxes %d; on disk %d\n", state, (node+sandboxes)>>20, node>>20, sandboxes>>20, n.DiskUse(".")>>20)
	}
	show("memory with one module")
	for _, step := range []struct {
		name string
		do   func(context.Context, *windrow.Client, int) error
	}{{"upload", upload}, {"first task", run}, {"second task", run}} {
		took := make([]time.Duration, count)
		for i := range took {
			begun := time.Now()
			if err := step.do(ctx, c, i+1); err != nil {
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

func upload(ctx context.Context, c *windrow.Client, number int) error {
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
	_, _, err = c.Modules.Push(ctx, fmt.Sprintf("shop%d", number), &b)
	return err
}

func run(ctx context.Context, c *windrow.Client, number int) error {
	t, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: fmt.Sprintf("shop%d.price", number), Args: windrow.JSON([]any{"item-7", 3})})
	if err == nil && t.State != "success" {
		err = fmt.Errorf("it ended as %s: %+v", t.State, t.Error)
	}
	return err
}
