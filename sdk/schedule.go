package windrow

import (
	"context"
	"iter"
	"net/http"
	"net/url"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// Schedule is the state of a schedule, as a server reports it.
	Schedule = wire.Schedule
	// ScheduleDefinition defines when a schedule is due and what it runs.
	ScheduleDefinition = wire.ScheduleDefinition
	// AssetRule defines which asset events start a run of a schedule.
	AssetRule = wire.AssetRule
	// Solar is a solar event at a location, such as sunrise, for use in a
	// schedule.
	Solar = wire.Solar
)

// Schedules lists the schedules, sorted by name.
func (c *Client) Schedules(ctx context.Context) iter.Seq2[Schedule, error] {
	return list[Schedule](ctx, c, "/schedules", nil)
}

// Schedule returns one schedule.
func (c *Client) Schedule(ctx context.Context, name string) (*Schedule, error) {
	return exchange[Schedule](ctx, c, http.MethodGet, "/schedules/"+escape(name), nil)
}

// PutSchedule creates or updates a schedule. An update keeps its counters and
// whether it is paused. An unchanged definition has no effect.
func (c *Client) PutSchedule(ctx context.Context, name string, d ScheduleDefinition) (*Schedule, error) {
	return exchange[Schedule](ctx, c, http.MethodPut, "/schedules/"+escape(name), d)
}

// CheckSchedule validates a definition without storing it. The result contains
// the next ticks.
func (c *Client) CheckSchedule(ctx context.Context, name string, d ScheduleDefinition) (*Schedule, error) {
	r := &request{method: http.MethodPut, path: "/schedules/" + escape(name), query: url.Values{"dry_run": {"true"}}}
	r.body = jsonBody(d)
	return ask[Schedule](ctx, c, r)
}

// PauseSchedule starts no more runs of a schedule. Running ones continue.
func (c *Client) PauseSchedule(ctx context.Context, name string) (*Schedule, error) {
	return exchange[Schedule](ctx, c, http.MethodPost, "/schedules/"+escape(name)+"/pause", nil)
}

// ResumeSchedule undoes PauseSchedule.
func (c *Client) ResumeSchedule(ctx context.Context, name string) (*Schedule, error) {
	return exchange[Schedule](ctx, c, http.MethodPost, "/schedules/"+escape(name)+"/resume", nil)
}

// TriggerSchedule starts a run of a schedule now.
func (c *Client) TriggerSchedule(ctx context.Context, name string) (*Started, error) {
	return exchange[Started](ctx, c, http.MethodPost, "/schedules/"+escape(name)+"/trigger", nil)
}

// RemoveSchedule deletes a schedule. Its runs continue.
func (c *Client) RemoveSchedule(ctx context.Context, name string) error {
	return c.remove(ctx, "/schedules/"+escape(name))
}
