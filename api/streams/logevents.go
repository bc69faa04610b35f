package streams

import (
	"context"
	"encoding/json"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// logEvents writes the log and the progress of a task as server-sent events.
// The id of each event is a place in the log from which any node can continue.
type logEvents struct {
	stream *eventStream
	place  queue.LogPosition // end of the text that was sent
	held   []byte            // first bytes of an incomplete character
}

func newLogEvents(out *flushed) *logEvents {
	return &logEvents{stream: &eventStream{flushed: *out}}
}

// streamLog follows a task until it has ended, and then sends an end event. A
// client that did not receive one should connect again.
func (h *Handlers) streamLog(ctx context.Context, namespace string, id queue.ID, q queue.LogQuery, out *logEvents) error {
	beat := time.AfterFunc(heartbeat, out.stream.beat)
	defer beat.Stop()
	out.stream.again = func() { beat.Reset(heartbeat) }
	out.place = q.After
	if err := h.backend.TaskLog(ctx, namespace, id, q, out); err != nil {
		return err
	}
	if err := out.rest(); err != nil {
		return err
	}
	v, ok, err := h.backend.TaskState(namespace, id)
	if err != nil || !ok {
		return err
	}
	return out.send(wire.UpdateEnd, &wire.TaskUpdate{State: v.State.String(), Attempt: v.Attempt})
}

// Log implements queue.LogSink. A character that comes in two pieces is sent whole.
func (o *logEvents) Log(p queue.LogPosition, b []byte) error {
	if p.Attempt != o.place.Attempt || p.Worker != o.place.Worker {
		if err := o.rest(); err != nil {
			return err
		}
	}
	text := append(o.held, b...)
	end := wholeText(text)
	o.held = append([]byte(nil), text[end:]...)
	p.Offset -= int64(len(o.held))
	o.place = p
	if end == 0 {
		return nil
	}
	return o.send(wire.UpdateLog, &wire.TaskUpdate{Attempt: p.Attempt, Text: string(text[:end])})
}

// rest sends the remaining bytes of an incomplete character when no more will
// follow.
func (o *logEvents) rest() error {
	text := o.held
	o.held = nil
	if len(text) == 0 {
		return nil
	}
	o.place.Offset += int64(len(text))
	return o.send(wire.UpdateLog, &wire.TaskUpdate{Attempt: o.place.Attempt, Text: string(text)})
}

// wholeText returns the length in bytes of the part that ends with a complete
// character.
func wholeText(b []byte) int {
	for n := 1; n <= min(utf8.UTFMax-1, len(b)); n++ {
		c := b[len(b)-n:]
		if utf8.RuneStart(c[0]) {
			if !utf8.FullRune(c) {
				return len(b) - n
			}
			break
		}
	}
	return len(b)
}

// Progress implements queue.LogSink.
func (o *logEvents) Progress(attempt uint32, b []byte) error {
	return o.send(wire.UpdateProgress, &wire.TaskUpdate{Attempt: attempt, Progress: b})
}

func (o *logEvents) send(kind string, n *wire.TaskUpdate) error {
	data, err := json.Marshal(n)
	if err != nil {
		return fmt.Errorf("encode an update of a task: %w", err)
	}
	id := ""
	if o.place.Attempt > 0 {
		id = o.place.String()
	}
	if err := o.stream.write(id, kind, data); err != nil {
		return err
	}
	return o.stream.idle()
}
