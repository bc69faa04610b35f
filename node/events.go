package node

import (
	"context"
	"errors"

	"github.com/windrow-dev/windrow/api/streams"
	"github.com/windrow-dev/windrow/cluster/journal"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// eventReader reads the events of this server for the API.
type eventReader struct{ journal *journal.Journal }

// NewestEvent implements streams.Backend.
func (r eventReader) NewestEvent() string { return r.journal.Newest().String() }

// FollowEvents implements streams.Backend.
func (r eventReader) FollowEvents(ctx context.Context, after string, fn func(*streams.Event) error, idle func() error) error {
	id, err := journal.ParseID(after)
	if err != nil {
		return &submit.Error{Code: wire.CodeBadRequest, Detail: err.Error()}
	}
	err = r.journal.Follow(ctx, id, func(e *journal.Event) error {
		out := streams.Event{ID: e.ID.String(), Time: e.Time, Namespace: e.Namespace, TaskID: e.Transition.ID, Task: e.Task,
			Queue: e.Queue, Shadow: e.Shadow, To: e.To, Attempt: e.Attempt, Error: e.Error, Run: e.Run, Schedule: e.Schedule.String(), Subject: e.Subject}
		if e.InRun || e.Run || e.Schedule != 0 {
			out.RunID = e.Transition.ID.Run()
		}
		return fn(&out)
	}, idle)
	if errors.Is(err, journal.ErrGone) {
		return streams.ErrEventsGone
	}
	return err
}
