//go:build linux

package endtoend

import (
	"context"
	"fmt"
	"strings"
	"time"
)

const jsonType = "application/json"

// canvases measures the time from submission to result for small canvases and a
// workflow.
func canvases(ctx context.Context, b *bench) error {
	n, err := b.start(ctx)
	if err == nil {
		err = n.send("PUT", "/v1/workflows/steps", jsonType, []byte(steps(5)))
	}
	if err != nil {
		return err
	}
	noops := func(count int) string {
		return "[" + strings.TrimSuffix(strings.Repeat(`{"task":"noop.main"},`, count), ",") + "]"
	}
	for _, one := range []struct{ name, path, body string }{
		{"chain of 5", "/v1/canvas", `{"chain":` + noops(5) + `}`},
		{"group of 100", "/v1/canvas", `{"group":` + noops(100) + `}`},
		{"chord of 100", "/v1/canvas", `{"chord":{"header":` + noops(100) + `,"body":{"task":"noop.main"}}}`},
		{"workflow of 5 nodes in a row", "/v1/workflows/steps/runs", `{}`},
	} {
		var times []time.Duration
		for i := range 110 {
			begun := time.Now()
			if err := n.send("POST", one.path+"?wait=30s", jsonType, []byte(one.body)); err != nil {
				return err
			}
			if i >= 10 {
				times = append(times, time.Since(begun))
			}
		}
		b.percentiles(one.name+": submit → result", times)
	}
	return nil
}

// steps returns the definition of a workflow with count nodes in a row.
func steps(count int) string {
	nodes := make([]string, count)
	for i := range nodes {
		after := ""
		if i > 0 {
			after = fmt.Sprintf(`,"after":["s%d"]`, i-1)
		}
		nodes[i] = fmt.Sprintf(`"s%d":{"task":"noop.main"%s}`, i, after)
	}
	return `{"tasks":{` + strings.Join(nodes, ",") + `}}`
}
