package windrow

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strconv"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// LogOptions selects a part of a task's log.
type LogOptions struct {
	Follow  bool   // continue until the task has ended
	Attempt uint32 // number of the attempt; 0 means all, in order
}

// Logs returns the log of a task as text. The caller must close it. With
// Follow, the stream survives the loss of a server; see [TaskService.Follow].
func (s *TaskService) Logs(ctx context.Context, id string, options LogOptions) (io.ReadCloser, error) {
	if options.Follow {
		return s.followText(ctx, id, options)
	}
	a, err := s.client.send(ctx, logRequest(id, options))
	if err != nil {
		return nil, err
	}
	return a.stream, nil
}

func logRequest(id string, options LogOptions) *request {
	r := &request{method: http.MethodGet, path: "/tasks/" + escape(id) + "/logs", query: url.Values{}, stream: true}
	if options.Follow {
		r.query.Set("follow", "true")
		r.accept = "text/event-stream"
	}
	if options.Attempt > 0 {
		r.query.Set("attempt", strconv.FormatUint(uint64(options.Attempt), 10))
	}
	return r
}

// TaskUpdate is a piece of a task's output. Depending on Type it carries log
// text (Text), progress (Progress) or the final state (State).
type TaskUpdate struct {
	Type string
	wire.TaskUpdate
}

// Follow streams the log and progress of a task from the beginning until the
// task has ended. The last update has the type [wire.UpdateEnd].
//
// After a broken connection, the stream continues where it stopped, if
// necessary from another server. No text is skipped or repeated. However, the
// last log lines of a lost worker may be missing, and the next attempt logs
// from its beginning. Only the newest progress is delivered, possibly more than
// once.
//
// If the cluster is unreachable for longer than [Config.RetryFor], an
// established stream yields an *[InterruptedError]. Continue the loop to let
// the stream try again. Any other error ends the stream.
func (s *TaskService) Follow(ctx context.Context, id string, options LogOptions) iter.Seq2[TaskUpdate, error] {
	return func(yield func(TaskUpdate, error) bool) {
		options.Follow = true
		newFollowing(s.client, id, options).run(ctx, yield)
	}
}

// following is the state of a followed task across its connections.
type following struct {
	c     *Client
	ask   *request
	after string
	begun bool
	ended bool
}

func newFollowing(c *Client, id string, options LogOptions) *following {
	return &following{c: c, ask: logRequest(id, options)}
}

func (f *following) connect(ctx context.Context) (io.ReadCloser, error) {
	if f.after != "" {
		f.ask.query.Set("after", f.after)
	}
	a, err := f.c.send(ctx, f.ask)
	if err != nil {
		return nil, err
	}
	f.begun = true
	return a.stream, nil
}

func (f *following) run(ctx context.Context, yield func(TaskUpdate, error) bool) {
	for round := 0; ; round++ {
		before := f.after
		body, err := f.connect(ctx)
		if err == nil {
			err = f.read(ctx, body, yield)
		} else if f.begun && IsUnreachable(err) && ctx.Err() == nil {
			err = &InterruptedError{After: f.after, Err: err}
		}
		var cut *InterruptedError
		switch {
		case errors.Is(err, errEnough) || f.ended:
			return
		case err != nil && (!yield(TaskUpdate{}, err) || !errors.As(err, &cut)):
			return
		case f.after != before:
			round = 0
		}
		if err := f.c.sleep(ctx, backoff(round)); err != nil {
			yield(TaskUpdate{}, fmt.Errorf("follow a task: %w", err))
			return
		}
	}
}

// read yields the updates of one connection. It returns nil if the connection
// breaks.
func (f *following) read(ctx context.Context, body io.ReadCloser, yield func(TaskUpdate, error) bool) error {
	return readMessages(ctx, body, "a task", func(m message) (bool, error) {
		n := TaskUpdate{Type: m.kind}
		if len(m.data) > 0 {
			if err := json.Unmarshal(m.data, &n.TaskUpdate); err != nil {
				return false, fmt.Errorf("the update %s of a task is not valid: %w", m.id, err)
			}
		}
		f.after = cmp.Or(m.id, f.after)
		f.ended = m.kind == wire.UpdateEnd
		known := m.kind == wire.UpdateLog || m.kind == wire.UpdateProgress || f.ended
		if known && !yield(n, nil) {
			return false, errEnough
		}
		return !f.ended, nil
	})
}

// followText returns only the log text, as a reader.
func (s *TaskService) followText(ctx context.Context, id string, options LogOptions) (io.ReadCloser, error) {
	f := newFollowing(s.client, id, options)
	ctx, cancel := context.WithCancel(ctx)
	body, err := f.connect(ctx)
	if err != nil {
		cancel()
		return nil, err
	}
	r, w := io.Pipe()
	write := func(n TaskUpdate, err error) bool {
		if err == nil {
			_, err = io.WriteString(w, n.Text)
		}
		if err != nil {
			_ = w.CloseWithError(err) // never fails
		}
		return err == nil
	}
	t := &followedText{PipeReader: r, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(t.done)
		if err := f.read(ctx, body, write); err == nil && !f.ended {
			f.run(ctx, write)
		} else if err != nil {
			write(TaskUpdate{}, err)
		}
		_ = w.Close() // never fails
	}()
	return t, nil
}

// followedText stops following the task when the reader is closed.
type followedText struct {
	*io.PipeReader
	cancel context.CancelFunc
	done   chan struct{}
}

// Close stops the stream and waits until its goroutine has ended.
func (t *followedText) Close() error {
	t.cancel()
	err := t.PipeReader.Close()
	<-t.done
	return err
}
