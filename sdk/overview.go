package windrow

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// Overview returns open failures of any age by cause, waiting tasks by reason, open approvals, the next
// starts and problems. It counts tasks that ended within the last time span; 0 means 24 hours.
func (c *Client) Overview(ctx context.Context, within time.Duration) (*wire.Overview, error) {
	return ask[wire.Overview](ctx, c, overviewRequest(within, url.Values{}))
}

// OverviewWithClosed works like Overview, but has all failures of the time span, also retried and dismissed ones.
func (c *Client) OverviewWithClosed(ctx context.Context, within time.Duration) (*wire.Overview, error) {
	return ask[wire.Overview](ctx, c, overviewRequest(within, url.Values{"closed": {"true"}}))
}

func overviewRequest(within time.Duration, q url.Values) *request {
	if within > 0 {
		q.Set("since", wire.Duration(within).String())
	}
	return &request{method: http.MethodGet, path: "/overview", query: q}
}

// StatsQuery selects the numbers that [Client.Stats] returns.
type StatsQuery struct {
	Since, Until time.Time     // the default is the last hour
	Step         time.Duration // length of a bucket; 0 lets the server choose
	By           string        // "task", "queue", or empty for one group of all tasks
	Task, Queue  string        // only this task, or the tasks of this queue
}

// Stats returns what tasks did over time.
func (c *Client) Stats(ctx context.Context, s StatsQuery) (*wire.Stats, error) {
	q := nonEmpty(map[string]string{"by": s.By, "task": s.Task, "queue": s.Queue})
	for name, at := range map[string]time.Time{"since": s.Since, "until": s.Until} {
		if !at.IsZero() {
			q.Set(name, wire.Time{Time: at}.String())
		}
	}
	if s.Step > 0 {
		q.Set("step", wire.Duration(s.Step).String())
	}
	return ask[wire.Stats](ctx, c, &request{method: http.MethodGet, path: "/stats", query: q})
}
