package node

import (
	"context"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/cluster/lead/tasktrace"
	"github.com/windrow-dev/windrow/queue/tracing"
)

// flushWithin limits the time for the last spans. It is short, because a collector that is not
// reachable must not delay the end of the node.
const flushWithin = 2 * time.Second

// openTracer starts to record traces if a collector is configured.
func (n *Node) openTracer(ctx context.Context) (err error) {
	n.tracer, err = tracing.New(
		ctx, tracing.Config{Endpoint: n.cfg.OTLPEndpoint, Version: n.cfg.Release, Node: n.folder.NodeID(), Log: n.log, Exported: n.metrics.SpansExported})
	if err != nil {
		return fmt.Errorf("send traces (--otlp-endpoint): %w", err)
	}
	if n.tracer == nil {
		return nil
	}
	n.onCloseWithin("traces", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, flushWithin)
		defer cancel()
		_ = n.tracer.Close(ctx) // the queue has counted what is lost
		return nil
	})
	return nil
}

// taskTraces returns what records the spans of the leader, or nil without traces.
func (n *Node) taskTraces(machine currentMachine, now func() int64) *tasktrace.Recorder {
	if n.tracer == nil {
		return nil
	}
	return &tasktrace.Recorder{Tracer: n.tracer, Tasks: machine, Calls: n.replica, Now: now}
}
