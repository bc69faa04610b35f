package guest

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest/internal/running"
	"github.com/windrow-dev/windrow/sdk/guest/internal/stream"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Context belongs to one call of a handler. As a context.Context, it ends at the soft
// time limit if the task has one, otherwise shortly before the deadline, or when the running code
// is cancelled. Each wait renews it.
type Context struct {
	// Log writes to the attempt's log. Set the task option LogLevel to include
	// debug messages.
	Log *slog.Logger
	// Call contains the arguments of the task.
	Call *Call

	host  Host
	known sync.Once // the host was asked for the limit; see until
	limit time.Time // zero if the host reports no limit
	soft  bool      // limit is the soft time limit, which is before the deadline

	streams      stream.Waits
	cancellation cancellation
	unread       map[string]Run // runs that had ended at a wait which returned something else; the cluster no longer holds them

	mu      sync.Mutex
	inner   context.Context // created on first use; see waiting
	end     context.CancelCauseFunc
	timer   *time.Timer // ends inner at the limit, or at a cancellation
	checked time.Time   // when Err has last asked for a cancellation
	ended   bool
	seen    bool // Err has reported that the time is over
}

var _ context.Context = (*Context)(nil)

// precision is the precision of the times that the host reports.
const precision = time.Millisecond

// until returns the time limit of the attempt. It asks the host on first use, because
// most tasks never need it.
func (c *Context) until() time.Time {
	c.known.Do(func() {
		left, err := c.askRemaining()
		if err != nil {
			return
		}
		if left > 0 {
			left += precision // the limit must not end before the host considers it over
		}
		c.limit = time.Now().Add(left)
		c.soft = c.limit.Add(precision).Before(c.Call.Deadline)
	})
	return c.limit
}

// waiting returns the inner context and creates it on first use. Its timer
// costs ten times as much as a small task.
func (c *Context) waiting() context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inner == nil {
		c.inner, c.end = context.WithCancelCause(context.Background())
		c.startTimer()
	}
	return c.inner
}

func (c *Context) startTimer() {
	switch end := c.end; {
	case c.ended:
		end(nil)
	case c.until().IsZero():
	case time.Until(c.limit) <= 0:
		end(context.DeadlineExceeded)
	default:
		c.timer = time.AfterFunc(min(time.Until(c.limit), cancelCheckEvery), c.tick)
	}
}

// tick ends the inner context if the task was cancelled or its time is over.
func (c *Context) tick() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inner == nil || c.inner.Err() != nil {
		return
	}
	if cause := c.cancellation.pending(c.host); cause != "" {
		c.end(contextError(cause))
		return
	}
	c.timer.Stop() // a wait can have started another one
	c.startTimer()
}

// checkCancelled ends the context if the task was cancelled. Err can be called in a tight loop, so it does not always ask.
func (c *Context) checkCancelled() {
	c.mu.Lock()
	done := c.inner != nil && c.inner.Err() != nil
	due := !c.ended && (done || time.Since(c.checked) >= cancelCheckEvery)
	if due {
		c.checked = time.Now()
	}
	c.mu.Unlock()
	if !due {
		return
	}
	if cause := c.cancellation.acknowledge(c.host); cause != "" {
		c.waiting()
		c.end(contextError(cause))
	}
}

// pause stops the time limit for a wait. Its result starts the limit of the next attempt.
func (c *Context) pause() (renew func()) {
	if c.knows() {
		_, _ = c.askRemaining() // tells the host that the handler knows of the soft time limit
	}
	c.mu.Lock()
	if c.timer != nil {
		c.timer.Stop()
	}
	if c.inner != nil && c.inner.Err() != nil {
		c.inner, c.timer = nil, nil
	}
	return func() {
		defer c.mu.Unlock()
		c.known = sync.Once{}
		c.seen = false
		if c.inner != nil {
			c.startTimer()
		}
	}
}

// close ends the attempt for everything that still uses its context.
func (c *Context) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = true
	if c.end != nil {
		c.end(nil)
	}
}

// Deadline implements context.Context.
func (c *Context) Deadline() (time.Time, bool) { return c.until(), !c.limit.IsZero() }

// Done implements context.Context.
func (c *Context) Done() <-chan struct{} { return c.waiting().Done() }

// Err implements context.Context. It checks the clock itself, because timers
// only run between goroutines, and a handler that computes does not yield.
func (c *Context) Err() error {
	c.checkCancelled()
	c.mu.Lock()
	inner, ended := c.inner, c.ended
	c.mu.Unlock()
	if inner != nil && inner.Err() != nil {
		return context.Cause(inner)
	}
	switch {
	case ended:
		return context.Canceled
	case c.until().IsZero() || time.Now().Before(c.limit):
		return nil
	}
	if inner != nil {
		for range 4 { // once for the timer, then for what it wakes
			runtime.Gosched()
		}
	}
	c.mu.Lock()
	c.seen = true
	c.mu.Unlock()
	return context.DeadlineExceeded
}

// knows reports whether the handler can have noticed that its time is over.
func (c *Context) knows() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.seen || c.inner != nil && c.inner.Err() != nil
}

// Value implements context.Context.
func (c *Context) Value(key any) any {
	if key == (running.Key{}) {
		return c
	}
	return nil
}

// TaskID returns the id of the task.
func (c *Context) TaskID() string { return c.Call.ID }

// Attempt returns the number of the attempt, from 1.
func (c *Context) Attempt() int { return c.Call.Attempt }

// Remaining returns the time until the soft time limit, or until the deadline
// if there is none.
func (c *Context) Remaining() time.Duration {
	left, err := c.askRemaining()
	if err != nil && !c.until().IsZero() {
		return max(0, time.Until(c.limit))
	}
	return left
}

func (c *Context) askRemaining() (time.Duration, error) {
	b, err := c.host.Call(OpRemaining, nil)
	if err != nil {
		return 0, err
	}
	ms, err := strconv.ParseInt(strings.TrimSpace(string(b)), 10, 64)
	return time.Duration(ms) * time.Millisecond, err
}

// Progress reports the progress of the task as any JSON value. Tools can
// display [Steps]. You can call it often: about ten reports a second are
// forwarded, and always the last one. After the soft time limit, it returns
// ErrSoftTimeout.
func (c *Context) Progress(v any) error {
	if c.cancellation.acknowledge(c.host) != "" {
		return ErrCancelled
	}
	b, err := encode(v)
	if err != nil {
		return err
	}
	_, err = c.host.Call(OpProgress, b)
	return err
}

// Steps reports progress as a number of steps.
type Steps struct {
	Done  int    `json:"done"`
	Total int    `json:"total,omitempty"` // 0 if unknown
	Note  string `json:"note,omitempty"`
}

// HostCall performs an operation of the host for which this SDK has no method.
// It returns ErrUnknownOp if the node does not support the operation.
func (c *Context) HostCall(op int32, arg []byte) ([]byte, error) { return c.host.Call(op, arg) }

// Checkpoint stores a JSON value for the next attempts at the task and replaces
// the previous one. Use it for the progress of a long job, or for an id that
// another system returned. When Checkpoint returns, a majority of the cluster's
// servers has stored the value. It survives the loss of the worker and is
// deleted with the task. Nil deletes the checkpoint. A value can have at most
// 64 KiB. An attempt that saves more than fifty checkpoints a second is slowed
// down.
func (c *Context) Checkpoint(v any) error {
	if v == nil {
		_, err := c.host.Call(OpKeep, nil)
		return err
	}
	b, err := encode(v)
	if err == nil {
		_, err = c.host.Call(OpKeep, b)
	}
	return err
}

// LoadCheckpoint decodes the latest checkpoint of this or an earlier attempt
// into v, a pointer. It reports whether there is one.
func (c *Context) LoadCheckpoint(v any) (bool, error) {
	b, err := c.host.Call(OpKept, nil)
	if err != nil || len(b) == 0 {
		return false, err
	}
	if err := json.Unmarshal(b, v); err != nil {
		return false, fmt.Errorf("the task checkpoint: %w", err)
	}
	return true, nil
}

// Emit reports a change of an asset, which starts the workflows that wait for it. Extra is any
// value that can be encoded as JSON, or nil. The event exists when Emit returns, also if the
// task fails later.
func (c *Context) Emit(asset string, extra any) error {
	arg, err := encode(struct {
		Asset string `json:"asset"`
		Extra any    `json:"extra,omitempty"`
	}{asset, extra})
	if err != nil {
		return err
	}
	_, err = c.host.Call(OpEmit, arg)
	return err
}

// AssetEvents returns the newest 100 events of an asset, oldest first.
func (c *Context) AssetEvents(asset string) ([]wire.AssetEvent, error) {
	answer, err := c.host.Call(OpEvents, []byte(asset))
	if err != nil {
		return nil, err
	}
	var events []wire.AssetEvent
	err = json.Unmarshal(answer, &events)
	return events, err
}

// newLogger returns a logger that writes each record as a line of text, with
// one host call.
func newLogger(h Host, level slog.Level) *slog.Logger {
	return slog.New(&logHandler{h, level})
}

// logHandler creates a slog.TextHandler on first use, because that takes as long as a
// small task.
type logHandler struct {
	host  Host
	level slog.Level
}

func (h *logHandler) text() slog.Handler {
	return slog.NewTextHandler(logWriter{h.host}, &slog.HandlerOptions{Level: h.level, ReplaceAttr: utc})
}

// Enabled implements slog.Handler.
func (h *logHandler) Enabled(_ context.Context, level slog.Level) bool { return level >= h.level }

// Handle implements slog.Handler.
func (h *logHandler) Handle(ctx context.Context, r slog.Record) error { return h.text().Handle(ctx, r) }

// WithAttrs implements slog.Handler.
func (h *logHandler) WithAttrs(attrs []slog.Attr) slog.Handler { return h.text().WithAttrs(attrs) }

// WithGroup implements slog.Handler.
func (h *logHandler) WithGroup(name string) slog.Handler { return h.text().WithGroup(name) }

// utc formats the time of a record in UTC, like all other times in Windrow.
func utc(groups []string, a slog.Attr) slog.Attr {
	if len(groups) == 0 && a.Key == slog.TimeKey && a.Value.Kind() == slog.KindTime {
		return slog.String(a.Key, a.Value.Time().UTC().Format(time.RFC3339Nano))
	}
	return a
}

// logWriter writes to the attempt's log.
type logWriter struct{ h Host }

// Write implements io.Writer. It ignores errors, because a full log must not
// fail the task.
func (w logWriter) Write(p []byte) (int, error) {
	_, _ = w.h.Call(OpLog, p)
	return len(p), nil
}
