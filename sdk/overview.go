package windrow

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// Overview describes what is wrong, what waits and what runs next.
	Overview = wire.Overview
	// Stats contains what tasks did over time.
	Stats = wire.Stats
	// StatsBucket contains the numbers of a period.
	StatsBucket = wire.StatsBucket
)

// Overview returns open failures of any age by cause, waiting tasks by reason, open approvals, the next
// starts and problems. It counts tasks that ended within the last time span; 0 means 24 hours.
func (c *Client) Overview(ctx context.Context, within time.Duration) (*Overview, error) {
	return ask[Overview](ctx, c, overviewRequest(within, url.Values{}))
}

// OverviewWithClosed works like Overview, but has all failures of the time span, also retried and dismissed ones.
func (c *Client) OverviewWithClosed(ctx context.Context, within time.Duration) (*Overview, error) {
	return ask[Overview](ctx, c, overviewRequest(within, url.Values{"closed": {"true"}}))
}

func overviewRequest(within time.Duration, q url.Values) *request {
	if within > 0 {
		q.Set("since", wire.Duration(within).String())
	}
	return &request{method: http.MethodGet, path: "/overview", query: q}
}

// Dismiss removes failures from the overview. If the response has More, call it again.
func (c *Client) Dismiss(ctx context.Context, which wire.Dismiss) (*wire.Dismissed, error) {
	return exchange[wire.Dismissed](ctx, c, http.MethodPost, "/tasks/dismiss", which)
}

// StatsQuery selects the numbers that [Client.Stats] returns.
type StatsQuery struct {
	Since, Until time.Time     // the default is the last hour
	Step         time.Duration // length of a bucket; 0 lets the server choose
	By           string        // "task", "queue", or empty for one group of all tasks
	Task, Queue  string        // only this task, or the tasks of this queue
}

// Stats returns what tasks did over time.
func (c *Client) Stats(ctx context.Context, s StatsQuery) (*Stats, error) {
	q := nonEmpty(map[string]string{"by": s.By, "task": s.Task, "queue": s.Queue})
	for name, at := range map[string]time.Time{"since": s.Since, "until": s.Until} {
		if !at.IsZero() {
			q.Set(name, Time{Time: at}.String())
		}
	}
	if s.Step > 0 {
		q.Set("step", wire.Duration(s.Step).String())
	}
	return ask[Stats](ctx, c, &request{method: http.MethodGet, path: "/stats", query: q})
}
