package scheduler

import (
	"context"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue/tracing"
)

// traceRuns starts a trace for each run that the commands start, and adds it to the run. Call end
// after the proposal.
func traceRuns(t *tracing.Tracer, cmds []command.Command) (end func()) {
	if t == nil {
		return func() {}
	}
	var spans []*tracing.Span
	start := func(meta []byte, namespace, name, value string) []byte {
		ctx, span := t.StartTrace(context.Background(), tracing.Producer, "start run", tracing.String(tracing.Namespace, namespace), tracing.String(name, value))
		spans = append(spans, span)
		return submit.TraceRun(meta, tracing.Of(ctx))
	}
	for _, c := range cmds {
		switch c := c.(type) {
		case *command.Fire:
			if c.Tick != 0 { // otherwise it only counts missed ticks
				c.Meta = start(c.Meta, c.Namespace, tracing.Schedule, c.Name)
			}
		case *command.RequestNextTick:
			c.Meta = start(c.Meta, c.Namespace, tracing.Schedule, c.Name)
		case *command.StartRun:
			c.Meta = start(c.Meta, c.Namespace, tracing.Workflow, c.Workflow)
		}
	}
	return func() {
		for _, s := range spans {
			s.End()
		}
	}
}
