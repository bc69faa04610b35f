package windrow

import (
	"context"
	"iter"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// BackfillService runs workflows for past ticks of their schedules.
type BackfillService struct{ client *Client }

// Start runs a workflow for past ticks of its schedule. With DryRun it
// only returns these ticks.
func (s *BackfillService) Start(ctx context.Context, workflow string, b wire.BackfillStart) (*wire.Backfill, error) {
	return exchange[wire.Backfill](ctx, s.client, http.MethodPost, "/workflows/"+escape(workflow)+"/backfill", b)
}

// List iterates over the backfills, newest first.
func (s *BackfillService) List(ctx context.Context) iter.Seq2[wire.Backfill, error] {
	return list[wire.Backfill](ctx, s.client, "/backfills", nil)
}

// Get returns one backfill with the number of its runs in each state.
func (s *BackfillService) Get(ctx context.Context, id string) (*wire.Backfill, error) {
	return exchange[wire.Backfill](ctx, s.client, http.MethodGet, "/backfills/"+escape(id), nil)
}

// Pause keeps a backfill from starting new runs. Those that are already running continue.
func (s *BackfillService) Pause(ctx context.Context, id string) (*wire.Backfill, error) {
	return exchange[wire.Backfill](ctx, s.client, http.MethodPost, "/backfills/"+escape(id)+"/pause", nil)
}

// Resume undoes [BackfillService.Pause].
func (s *BackfillService) Resume(ctx context.Context, id string) (*wire.Backfill, error) {
	return exchange[wire.Backfill](ctx, s.client, http.MethodPost, "/backfills/"+escape(id)+"/resume", nil)
}

// Cancel cancels the unfinished runs of a backfill and starts no more.
func (s *BackfillService) Cancel(ctx context.Context, id string) (*wire.Backfill, error) {
	return exchange[wire.Backfill](ctx, s.client, http.MethodPost, "/backfills/"+escape(id)+"/cancel", nil)
}
