package windrow

import (
	"context"
	"iter"

	"github.com/windrow-dev/windrow/sdk/wire"
)

type (
	// AuditRecord is an entry of the audit log with its place in the chain.
	AuditRecord = wire.AuditRecord
	// AuditEntry is a change or a refused request.
	AuditEntry = wire.AuditEntry
)

// AuditFilter selects entries of the audit log. Empty fields select all.
type AuditFilter struct {
	Search       string // a text in the entry, such as the name of a token
	Since, Until string // a time, or a duration before now
}

// Audit lists the audit log, newest first.
func (c *Client) Audit(ctx context.Context, f AuditFilter) iter.Seq2[AuditRecord, error] {
	q := nonEmpty(map[string]string{"limit": "1000", "q": f.Search, "since": f.Since, "until": f.Until})
	return list[AuditRecord](ctx, c, "/audit", q)
}
