package windrow

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// EventFilter selects events for [Client.Events]. Zero fields match every
// event.
type EventFilter struct {
	Task  string // task id, or "MODULE.TASK"
	Run   string // run id; selects the run and its tasks
	Queue string
	Types []string // such as "task.success", or "task." for all types with that prefix
	// After is the ID of an event; the stream starts with the next one. If
	// empty, the stream starts with new events.
	After string
}

func (f *EventFilter) query() url.Values {
	return nonEmpty(map[string]string{"task": f.Task, "run": f.Run, "queue": f.Queue, "type": strings.Join(f.Types, ",")})
}

// InterruptedError reports that an event stream was cut off and that no server
// currently continues it.
type InterruptedError struct {
	After string // position at which to continue; see EventFilter.After
	Err   error
}

// Error returns the cause of the interruption.
func (e *InterruptedError) Error() string {
	return "the event stream was interrupted: " + e.Err.Error()
}

// Unwrap returns the error of the last attempt.
func (e *InterruptedError) Unwrap() error { return e.Err }

// streamSilence is the time without data after which a connection counts as
// broken: three heartbeats.
const streamSilence = 45 * time.Second

// Events streams what the cluster commits, until ctx ends; the last error is
// then that of ctx. After a broken connection, the stream continues with the
// next event, if necessary from another server. No event is lost or repeated.
// If the servers no longer keep the next events, the stream yields an event of
// type [wire.EventReset].
//
// If the cluster is unreachable for longer than [Config.RetryFor], an
// established stream yields an *[InterruptedError]. Continue the loop to let
// the stream try again. Any other error ends the stream.
func (c *Client) Events(ctx context.Context, filter EventFilter) iter.Seq2[wire.Event, error] {
	return func(yield func(wire.Event, error) bool) {
		s := &eventStream{c: c, query: filter.query(), after: filter.After}
		for round := 0; ; round++ {
			before := s.after
			err := s.follow(ctx, yield)
			var cut *InterruptedError
			switch {
			case errors.Is(err, errEnough):
				return
			case err != nil && (!yield(wire.Event{}, err) || !errors.As(err, &cut)):
				return
			case s.after != before:
				round = 0
			}
			if err := c.sleep(ctx, backoff(round)); err != nil {
				yield(wire.Event{}, fmt.Errorf("follow events: %w", err))
				return
			}
		}
	}
}

// errEnough reports that the caller has left the loop.
var errEnough = errors.New("enough events")

// eventStream is the state of a stream across its connections.
type eventStream struct {
	c     *Client
	query url.Values
	after string
	begun bool
}

// follow yields the events of one connection. It returns nil if the connection
// breaks.
func (s *eventStream) follow(ctx context.Context, yield func(wire.Event, error) bool) error {
	body, err := s.connect(ctx)
	switch {
	case err == nil:
		return s.read(ctx, body, yield)
	case s.begun && IsUnreachable(err) && ctx.Err() == nil:
		return &InterruptedError{After: s.after, Err: err}
	}
	return err
}

func (s *eventStream) connect(ctx context.Context) (io.ReadCloser, error) {
	if s.after != "" {
		s.query.Set("after", s.after)
	}
	a, err := s.c.send(ctx, &request{method: http.MethodGet, path: "/events", query: s.query, accept: "text/event-stream", stream: true})
	if err != nil {
		return nil, err
	}
	s.begun = true
	if index, err := strconv.ParseUint(a.header.Get(wire.HeaderIndex), 10, 64); err == nil && s.after == "" && index > 0 {
		// Remember the position before the first event arrives, or events
		// committed after a broken connection would be lost. All entries before
		// index have been processed.
		s.after = fmt.Sprintf("%d-%d", index-1, uint32(1<<32-1))
	}
	return a.stream, nil
}

// readMessages passes on the messages of one connection while handle wants more. It returns nil if the connection breaks.
func readMessages(ctx context.Context, body io.ReadCloser, subject string, handle func(message) (more bool, err error)) error {
	defer body.Close()
	silent := time.AfterFunc(streamSilence, func() { body.Close() })
	defer silent.Stop()
	in := bufio.NewReader(body)
	var m message
	for {
		silent.Reset(streamSilence)
		line, err := in.ReadBytes('\n')
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("follow %s: %w", subject, ctx.Err())
		case err != nil:
			return nil // a partly received message is sent again
		case !m.add(bytes.TrimRight(line, "\r\n")):
			continue
		}
		if more, err := handle(m); !more || err != nil {
			return err
		}
		m = message{}
	}
}

func (s *eventStream) read(ctx context.Context, body io.ReadCloser, yield func(wire.Event, error) bool) error {
	return readMessages(ctx, body, "events", func(m message) (bool, error) {
		e, err := m.event()
		if err != nil || e == nil {
			return true, err
		}
		s.after = e.ID
		if !yield(*e, nil) {
			return false, errEnough
		}
		return true, nil
	})
}

// message is a server-sent event, assembled line by line.
type message struct {
	id, kind string
	data     []byte
}

// add processes a line and reports whether the message is complete.
func (m *message) add(line []byte) bool {
	name, value, _ := bytes.Cut(line, []byte(":"))
	value = bytes.TrimPrefix(value, []byte(" "))
	switch string(name) {
	case "id":
		m.id = string(value)
	case "event":
		m.kind = string(value)
	case "data":
		if len(m.data) > 0 {
			m.data = append(m.data, '\n')
		}
		m.data = append(m.data, value...)
	}
	return len(line) == 0
}

// event decodes the message. It returns nil for one without data, such as a
// heartbeat.
func (m *message) event() (*wire.Event, error) {
	switch {
	case m.kind == wire.EventReset:
		return &wire.Event{ID: m.id, Type: wire.EventReset}, nil
	case len(m.data) == 0:
		return nil, nil
	}
	var e wire.Event
	if err := json.Unmarshal(m.data, &e); err != nil {
		return nil, fmt.Errorf("the event %s is not valid: %w", m.id, err)
	}
	return &e, nil
}
