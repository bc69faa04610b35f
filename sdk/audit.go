package windrow

import (
	"context"
	"iter"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// AuditService reads the audit log, which records changes and rejected requests.
type AuditService struct{ client *Client }

// AuditFilter selects entries of the audit log. Empty fields select all.
type AuditFilter struct {
	Search       string // a text in the entry, such as the name of a token
	Since, Until string // a time, or a duration before now
}

// List iterates over the audit log, newest first.
func (s *AuditService) List(ctx context.Context, f AuditFilter) iter.Seq2[wire.AuditRecord, error] {
	q := nonEmpty(map[string]string{"limit": "1000", "q": f.Search, "since": f.Since, "until": f.Until})
	return list[wire.AuditRecord](ctx, s.client, "/audit", q)
}
