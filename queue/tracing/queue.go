package tracing

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// spanQueue holds the spans that wait for the collector. If it is full, it drops new ones, so that a
// slow or dead collector delays nothing. It counts them, which the SDK's own queue does not.
type spanQueue struct {
	sdktrace.SpanProcessor
	exporter sdktrace.SpanExporter
	max      int64
	held     atomic.Int64
	exported func(sent, dropped int)
	log      *slog.Logger

	mu      sync.Mutex
	dropped int       // since the last warning
	warned  time.Time // zero while the collector accepts spans
}

// warnEvery limits the warnings about a collector that does not accept spans.
const warnEvery = 10 * time.Minute

func newQueue(exporter sdktrace.SpanExporter, limit int, cfg *Config) *spanQueue {
	q := &spanQueue{exporter: exporter, max: int64(limit), exported: cfg.Exported, log: cfg.Log}
	if q.exported == nil {
		q.exported = func(int, int) {}
	}
	q.SpanProcessor = sdktrace.NewBatchSpanProcessor(exporterOf{q}, sdktrace.WithMaxQueueSize(limit))
	return q
}

// OnEnd implements sdktrace.SpanProcessor.
func (q *spanQueue) OnEnd(s sdktrace.ReadOnlySpan) {
	if !s.SpanContext().IsSampled() {
		return
	}
	if q.held.Add(1) > q.max {
		q.held.Add(-1)
		q.drop(1, nil)
		return
	}
	q.SpanProcessor.OnEnd(s)
}

// drop counts spans that the collector does not receive.
func (q *spanQueue) drop(n int, err error) {
	q.exported(0, n)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.dropped += n
	if err == nil || time.Since(q.warned) < warnEvery {
		return // a full queue follows from an error, or from a collector that is too slow
	}
	q.log.Warn("the collector accepts no traces, dropping spans; tasks are not affected", "dropped", q.dropped, "err", err)
	q.dropped, q.warned = 0, time.Now()
}

// sent counts spans that the collector has received.
func (q *spanQueue) sent(n int) {
	q.exported(n, 0)
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.warned.IsZero() {
		q.log.Info("the collector accepts traces again", "dropped", q.dropped)
		q.dropped, q.warned = 0, time.Time{}
	}
}

// exporterOf is the exporter of a queue.
type exporterOf struct{ q *spanQueue }

// ExportSpans implements sdktrace.SpanExporter. It returns no errors, because the SDK would print
// each of them.
func (e exporterOf) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	err := e.q.exporter.ExportSpans(ctx, spans)
	e.q.held.Add(-int64(len(spans)))
	if err != nil {
		e.q.drop(len(spans), err)
	} else {
		e.q.sent(len(spans))
	}
	return nil
}

// Shutdown implements sdktrace.SpanExporter.
func (e exporterOf) Shutdown(ctx context.Context) error { return e.q.exporter.Shutdown(ctx) }
