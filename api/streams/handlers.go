// Package streams serves responses that stay open: events, and the logs of running
// tasks.
package streams

import (
	"bufio"
	"context"
	"log/slog"
	"strings"
	"sync"

	"github.com/gofiber/fiber/v2"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Backend follows what a node has applied, and the logs of tasks.
type Backend interface {
	// NewestEvent returns the id of the newest event. Only later events follow it.
	NewestEvent() string
	// FollowEvents calls fn for every event after an id, in order, until ctx is done or
	// fn fails. When there are no more events for now, it calls idle. It returns
	// ErrEventsGone if events after the id are no longer kept, and a *refusal.Error for
	// an invalid id.
	FollowEvents(ctx context.Context, after string, fn func(*Event) error, idle func() error) error
	// TaskLog passes on the stored log of a task, and with Follow what is added until
	// the task has ended or ctx is done.
	TaskLog(ctx context.Context, namespace string, id queue.ID, q queue.LogQuery, to queue.LogSink) error
	TaskState(namespace string, id queue.ID) (queue.View, bool, error)
	Queue(namespace, name string) (queue.QueueView, bool)
}

// Tasks finds the task of a request.
type Tasks interface {
	// Current returns the task that the path names, as new as the request asks.
	Current(req *endpoint.Request) (queue.Detail, error)
}

// Handlers serves the endpoints.
type Handlers struct {
	backend Backend
	tasks   Tasks
	service *endpoint.Service
	slots   *slots
}

// New returns the handlers of a node, which keep up to limit streams open.
func New(backend Backend, tasks Tasks, service *endpoint.Service, limit int) *Handlers {
	return &Handlers{backend, tasks, service, &slots{limit: limit, open: map[string]int{}}}
}

// open responds with what write sends, until it returns, the client has gone or the time
// of a stream is over. write runs after the handler has returned, so it must not use the
// request.
func (h *Handlers) open(req *endpoint.Request, contentType string, write func(context.Context, *flushed) error) error {
	release, ok := h.slots.take(endpoint.Tenant(req))
	if !ok {
		return refusal.New(wire.CodeBusy, "too many open streams on this node (limit %d, of which one namespace can have three quarters): try again later",
			h.slots.limit)
	}
	head := &req.HTTP.Response().Header
	head.SetContentType(contentType)
	if contentType == endpoint.TypeEvents {
		head.Set(fiber.HeaderCacheControl, "no-store")
	}
	req.HTTP.Response().ImmediateHeaderFlush = true // even if nothing follows for a while
	token := req.TokenCheck()
	conn, limits, path := req.HTTP.Context().Conn(), h.service.Timeouts, strings.Clone(req.HTTP.Path())
	req.HTTP.Context().SetBodyStreamWriter(func(w *bufio.Writer) {
		defer release()
		ctx, cancel := context.WithTimeout(h.service.Running, limits.Stream)
		var watch sync.WaitGroup
		watch.Go(func() { cancelWhenGone(ctx, cancel, conn, limits.Probe) })
		defer watch.Wait()
		defer cancel()
		token.Watch(ctx, cancel)
		out := &flushed{w: w, conn: conn, within: limits.Write}
		if err := write(ctx, out); err != nil && ctx.Err() == nil && out.err == nil {
			h.service.Log.Warn("stream failed", slog.String("path", path), slog.Any("error", err))
		}
	})
	return nil
}
