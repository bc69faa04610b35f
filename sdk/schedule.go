package windrow

import (
	"context"
	"iter"
	"net/http"
	"net/url"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// ScheduleService manages schedules, which start runs at set times or when an asset changes.
// A schedule fires once per tick, even if the leader changes.
type ScheduleService struct{ client *Client }

// List iterates over the schedules, sorted by name.
func (s *ScheduleService) List(ctx context.Context) iter.Seq2[wire.Schedule, error] {
	return list[wire.Schedule](ctx, s.client, "/schedules", nil)
}

// Get returns one schedule.
func (s *ScheduleService) Get(ctx context.Context, name string) (*wire.Schedule, error) {
	return exchange[wire.Schedule](ctx, s.client, http.MethodGet, "/schedules/"+escape(name), nil)
}

// Put creates or updates a schedule. An update keeps its counters and
// whether it is paused. An unchanged definition has no effect.
func (s *ScheduleService) Put(ctx context.Context, name string, d wire.ScheduleDefinition, options ...WriteOption) (*wire.Schedule, error) {
	return exchange[wire.Schedule](ctx, s.client, http.MethodPut, "/schedules/"+escape(name), d, options...)
}

// Check validates a definition without storing it. The result contains
// the next ticks.
func (s *ScheduleService) Check(ctx context.Context, name string, d wire.ScheduleDefinition) (*wire.Schedule, error) {
	r := &request{method: http.MethodPut, path: "/schedules/" + escape(name), query: url.Values{"dry_run": {"true"}}}
	r.body = jsonBody(d)
	return ask[wire.Schedule](ctx, s.client, r)
}

// Pause keeps a schedule from starting new runs. Those that are already running continue.
func (s *ScheduleService) Pause(ctx context.Context, name string) (*wire.Schedule, error) {
	return exchange[wire.Schedule](ctx, s.client, http.MethodPost, "/schedules/"+escape(name)+"/pause", nil)
}

// Resume undoes [ScheduleService.Pause].
func (s *ScheduleService) Resume(ctx context.Context, name string) (*wire.Schedule, error) {
	return exchange[wire.Schedule](ctx, s.client, http.MethodPost, "/schedules/"+escape(name)+"/resume", nil)
}

// Trigger starts a run of a schedule now.
func (s *ScheduleService) Trigger(ctx context.Context, name string) (*wire.Started, error) {
	return exchange[wire.Started](ctx, s.client, http.MethodPost, "/schedules/"+escape(name)+"/trigger", nil)
}

// Delete deletes a schedule. Its runs continue.
func (s *ScheduleService) Delete(ctx context.Context, name string, options ...WriteOption) error {
	return s.client.remove(ctx, "/schedules/"+escape(name), options...)
}
