//go:build linux

package endtoend

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"time"
)

// traceRounds is the number of rounds for each share of traced requests. They alternate, so that
// all have the same conditions.
const traceRounds = 5

// traces measures the price of OpenTelemetry traces: without them, and if one request in ten or
// each request is traced. The collector only counts the bytes.
func traces(ctx context.Context, b *bench) error {
	var received atomic.Int64
	collector := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		n, _ := io.Copy(io.Discard, r.Body)
		received.Add(n)
	}))
	defer collector.Close()
	for range traceRounds {
		for _, share := range []string{"0", "0.1", "1"} {
			name, env := "no traces", []string(nil)
			if share != "0" {
				name, env = share+" of the requests traced", []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + collector.URL,
					"OTEL_TRACES_SAMPLER=parentbased_traceidratio", "OTEL_TRACES_SAMPLER_ARG=" + share}
			}
			received.Store(0)
			if err := b.traced(ctx, name, env); err != nil {
				return err
			}
			b.close()
			b.note(name+": sent to the collector", float64(received.Load())/(1<<20), "MiB")
		}
	}
	return nil
}

// traced measures one node: the time of single tasks, and the rate of tasks that 64 clients submit
// one by one.
func (b *bench) traced(ctx context.Context, name string, env []string) error {
	n := b.newNode()
	n.Env = env
	if err := n.start(ctx); err != nil {
		return err
	}
	if err := n.push(); err != nil {
		return err
	}
	if err := b.idleOn(n, name+": submit → result"); err != nil {
		return err
	}
	const count = 30_000
	begun := time.Now()
	if err := each(clients, count, func() error { return n.send("POST", "/v1/tasks", "application/json", []byte(call)) }); err != nil {
		return err
	}
	if err := n.empty(); err != nil {
		return err
	}
	b.note(fmt.Sprintf("%s: tasks submitted and run", name), count/time.Since(begun).Seconds(), "/s")
	b.note(name+": memory", n.rss(), "MiB")
	return nil
}
