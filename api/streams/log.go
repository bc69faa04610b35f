package streams

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// getLog returns the log of a task. With ?follow=true it continues until the
// task has ended.
func (h *Handlers) getLog(req *endpoint.Request) error {
	follow, err := req.Flag("follow")
	if err != nil {
		return err
	}
	attempt, err := req.Number("attempt", 1<<31-1, 0)
	if err != nil {
		return err
	}
	q := queue.LogQuery{Attempt: uint32(attempt), Follow: follow && req.HTTP.Method() != fiber.MethodHead}
	after := cmp.Or(req.Header("Last-Event-ID"), req.Query("after"))
	q.After, err = parsePlace(after)
	if err != nil {
		return err
	}
	if _, err := h.tasks.Current(req); err != nil {
		return err
	}
	// Browsers must never interpret the output of a guest as a page.
	req.HTTP.Response().Header.Set(fiber.HeaderXContentTypeOptions, "nosniff")
	if q.Follow {
		return h.followLog(req, q)
	}
	var b logText
	if err := h.backend.TaskLog(req.Context, req.Namespace, req.ID, q, &b); err != nil {
		return err
	}
	req.HTTP.Response().Header.SetContentType(endpoint.TypeText)
	req.HTTP.Response().SetBodyRaw(b.Bytes())
	return nil
}

// parsePlace parses the result of String. An empty text means the start of the
// log.
func parsePlace(text string) (p queue.LogPosition, err error) {
	if text == "" {
		return p, nil
	}
	attempt, rest, _ := strings.Cut(text, "-")
	offset, worker, ok := strings.Cut(rest, "-")
	n, err := strconv.ParseUint(attempt, 10, 31)
	if err == nil {
		p.Offset, err = strconv.ParseInt(offset, 10, 64)
	}
	if err != nil || !ok || n == 0 || p.Offset < 0 {
		return queue.LogPosition{}, refusal.New(wire.CodeBadRequest, "invalid log position %q: pass the id of an event unchanged", endpoint.Clip(text))
	}
	p.Attempt, p.Worker = uint32(n), worker
	return p, nil
}

// logText collects the text of a log.
type logText struct{ bytes.Buffer }

// Log implements queue.LogSink.
func (t *logText) Log(_ queue.LogPosition, b []byte) error {
	_, err := t.Write(b)
	return err
}

// Progress implements queue.LogSink. It ignores progress, which is not part of
// the text.
func (t *logText) Progress(uint32, []byte) error { return nil }

// followLog streams the text, or events for a client that accepts them.
func (h *Handlers) followLog(req *endpoint.Request, q queue.LogQuery) error {
	contentType := endpoint.TypeText
	if strings.Contains(req.Header("Accept"), endpoint.TypeEvents) {
		contentType = endpoint.TypeEvents
	}
	namespace, id := req.Namespace, req.ID
	return h.open(req, contentType, func(ctx context.Context, out *flushed) error {
		if contentType == endpoint.TypeText {
			return h.backend.TaskLog(ctx, namespace, id, q, out)
		}
		events := newLogEvents(out)
		err := h.streamLog(ctx, namespace, id, q, events)
		out.err = events.stream.err
		return err
	})
}

// flushed sends each piece immediately. The client has the time within for each
// piece.
type flushed struct {
	w      *bufio.Writer
	conn   net.Conn
	within time.Duration
	err    error
}

// Write implements io.Writer.
func (f *flushed) Write(p []byte) (int, error) {
	n, err := f.w.Write(p)
	if err == nil {
		err = f.flush()
	}
	f.err = err
	return n, err
}

func (f *flushed) flush() error {
	if err := f.conn.SetWriteDeadline(time.Now().Add(f.within)); err != nil {
		return err
	}
	return f.w.Flush()
}

// Log implements queue.LogSink.
func (f *flushed) Log(_ queue.LogPosition, b []byte) error {
	_, err := f.Write(b)
	return err
}

// Progress implements queue.LogSink. It ignores progress, which is not part of
// the text.
func (f *flushed) Progress(uint32, []byte) error { return nil }
