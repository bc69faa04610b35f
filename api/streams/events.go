package streams

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// ErrEventsGone reports that the events after an id are no longer stored.
var ErrEventsGone = errors.New("events are no longer available")

// Event is one committed change of the state of a task or a run.
type Event struct {
	ID        string // INDEX-N, the log index and a number within the entry
	Time      int64  // Unix nanoseconds
	Namespace string
	TaskID    queue.ID
	Task      string
	Shadow    string // name that people see instead
	Queue     string
	To        queue.State
	Attempt   uint32
	Error     string
	Subject   string   // question of an approval request
	RunID     queue.ID // run of the task, or zero
	Run       bool     // this is an event of the run itself; Task contains its kind
	Schedule  string   // "fired", "skipped" … for an event of a schedule; Task contains its name
}

// kind returns the event's type.
func (e *Event) kind() string {
	switch {
	case e.Schedule != "":
		return "schedule." + e.Schedule
	case !e.Run:
		return "task." + e.To.String()
	}
	_, event := workflow.EventOf(e.To)
	return "run." + event
}

// heartbeat is the interval after which a silent stream sends a comment. It
// prevents proxies from closing the stream, and clients notice a broken
// connection.
const heartbeat = 15 * time.Second

// eventFilter selects the events of a stream.
type eventFilter struct {
	namespace string
	task, run queue.ID
	name      string // of a task, or of a command module
	queue     string
	types     []string // complete types, or prefixes that end with a dot
}

func eventsOf(req *endpoint.Request) (f eventFilter, err error) {
	f.namespace = req.Namespace
	if text := req.Query("task"); text != "" {
		var ok bool
		f.task, ok, err = req.FindTask(text)
		if err != nil {
			return f, err
		} else if !ok {
			f.task, f.name = queue.ID{}, text
		}
	}
	f.queue = req.Query("queue")
	if text := req.Query("type"); text != "" {
		f.types = strings.Split(text, ",")
	}
	if text := req.Query("run"); text != "" {
		f.run, err = queue.ParseID(text)
		if err != nil {
			return f, refusal.New(wire.CodeBadRequest, "?run=%s: %v", endpoint.Clip(text), err)
		}
	}
	return f, nil
}

func (f *eventFilter) takes(e *Event, kind string) bool {
	hasName := e.Task == f.name || e.Task == f.name+"."+queue.MainTask
	switch {
	case e.Namespace != f.namespace,
		!f.task.IsZero() && e.TaskID != f.task,
		!f.run.IsZero() && e.RunID != f.run,
		f.name != "" && (!hasName || e.Schedule != ""),
		f.queue != "" && e.Queue != f.queue:
		return false
	}
	if len(f.types) == 0 {
		return true
	}
	return slices.ContainsFunc(f.types, func(t string) bool { return t == kind || strings.HasSuffix(t, ".") && strings.HasPrefix(kind, t) })
}

// getEvents streams new events, or the events after Last-Event-ID or ?after=.
func (h *Handlers) getEvents(req *endpoint.Request) error {
	f, err := eventsOf(req)
	if err != nil {
		return err
	}
	after := cmp.Or(req.Header("Last-Event-ID"), req.Query("after"))
	if after == "" {
		after = h.backend.NewestEvent()
	}
	every, err := summaryOf(req)
	if err != nil {
		return err
	}
	return h.open(req, endpoint.TypeEvents, func(ctx context.Context, to *flushed) error {
		out, stream := &eventStream{flushed: *to, filter: f}, h.streamEvents
		if every > 0 {
			out.summary = &summary{backend: h.backend, namespace: f.namespace, every: every}
			stream = h.streamSummaries
		}
		err := stream(ctx, after, out)
		to.err = out.err
		return err
	})
}

// streamEvents sends events until the stream ends. If events are missing, it
// sends a reset event and continues from now.
func (h *Handlers) streamEvents(ctx context.Context, after string, out *eventStream) error {
	beat := time.AfterFunc(heartbeat, out.beat)
	defer beat.Stop()
	out.again = func() { beat.Reset(heartbeat) }
	for {
		err := h.backend.FollowEvents(ctx, after, out.send, out.idle)
		var bad *refusal.Error
		switch {
		case errors.Is(err, ErrEventsGone):
			newest := h.backend.NewestEvent()
			if newest == after { // the newest event is not readable either: another reset would not help
				return err
			}
			after = newest
			err = out.write(after, wire.EventReset, []byte(`{"after":"`+after+`"}`))
		case errors.As(err, &bad):
			after = h.backend.NewestEvent()
			detail, _ := json.Marshal(bad.Detail)
			err = out.write(after, wire.EventReset, []byte(`{"detail":`+string(detail)+`}`))
		}
		if err != nil {
			return err
		}
	}
}

// eventStream writes server-sent events. It flushes them when no further event
// is available.
type eventStream struct {
	mu sync.Mutex // the heartbeat writes, too
	flushed
	filter eventFilter
	buf    bytes.Buffer
	again  func()
	dirty  bool
	// summary counts the events instead of sending them, if it is set.
	summary *summary
}

func (o *eventStream) send(e *Event) error {
	kind := e.kind()
	if !o.filter.takes(e, kind) {
		return nil
	}
	if o.summary != nil {
		o.summary.add(e)
		return nil
	}
	out := wire.Event{ID: e.ID, Type: kind, Time: wire.At(e.Time), Namespace: e.Namespace, Error: e.Error}
	if !e.RunID.IsZero() {
		out.RunID = e.RunID.String()
	}
	switch {
	case e.Schedule != "":
		out.Schedule = e.Task
	case e.Run:
		state, _ := workflow.EventOf(e.To)
		out.Kind, out.State = e.Task, state.String()
	default:
		out.TaskID = e.TaskID.String()
		out.Task = e.Task
		out.Queue = e.Queue
		out.State = e.To.String()
		out.Attempt = e.Attempt
		out.Shadow, out.Subject = e.Shadow, e.Subject
	}
	data, err := json.Marshal(out)
	if err != nil {
		return err
	}
	return o.write(e.ID, kind, data)
}

func (o *eventStream) write(id, kind string, data []byte) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.buf.Reset()
	if id != "" {
		o.buf.WriteString("id: " + id + "\n")
	}
	o.buf.WriteString("event: " + kind + "\ndata: ")
	o.buf.Write(data)
	o.buf.WriteString("\n\n")
	if err := o.conn.SetWriteDeadline(time.Now().Add(o.within)); err != nil {
		return o.failed(err)
	}
	o.dirty = true
	_, err := o.w.Write(o.buf.Bytes())
	return o.failed(err)
}

func (o *eventStream) idle() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.dirty {
		return nil
	}
	o.dirty = false
	o.again()
	return o.failed(o.flush())
}

// push sends what was written.
func (o *eventStream) push() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.dirty = false
	return o.failed(o.flush())
}

// beat writes a comment, which clients ignore.
func (o *eventStream) beat() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.err != nil {
		return
	}
	if _, err := o.w.WriteString(": alive\n\n"); err == nil {
		_ = o.failed(o.flush())
	}
	o.again()
}

func (o *eventStream) failed(err error) error {
	if err != nil {
		o.err = err
	}
	return err
}
