package worker

import (
	"context"
	"sync/atomic"
	"time"
)

// gaps knows when the worker has no connection to a leader. Giving up during such a gap gains nothing, because the
// failure cannot be reported. So limits on time and tries apply only outside of gaps, however long the worker timeout is.
type gaps struct {
	conn atomic.Pointer[activeConn] // nil during a gap
}

// gapPause is the pause after a try that has failed during a gap.
const gapPause = time.Second

// outlast calls try until it succeeds, ctx ends, or it fails although the worker was connected all the time.
func (g *gaps) outlast(ctx context.Context, try func() (ok bool)) {
	for {
		before := g.conn.Load()
		if try() || ctx.Err() != nil || (before != nil && before == g.conn.Load()) {
			return
		}
		pause(ctx, gapPause)
	}
}
