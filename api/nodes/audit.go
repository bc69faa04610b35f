package nodes

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// auditFilter selects entries of the audit log.
type auditFilter struct {
	text         string
	since, until int64
}

// listAudit returns the entries that concern the namespaces of the token, newest first.
func (h *Handlers) listAudit(req *endpoint.Request) (err error) {
	f := auditFilter{text: strings.ToLower(req.Query("q"))}
	f.since, err = req.Time("since")
	if err != nil {
		return err
	}
	f.until, err = req.Time("until")
	if err != nil {
		return err
	}
	before := uint64(1<<63 - 1)
	if req.After != "" {
		if before, err = strconv.ParseUint(req.After, 10, 63); err != nil {
			return req.BadCursor()
		}
	}
	var items []wire.AuditRecord
	var bad error
	last, more := "", false
	err = h.backend.Audit(before, func(number uint64, hash, text []byte) bool {
		if len(items) == req.Limit {
			more = true
			return false
		}
		last = strconv.FormatUint(number, 10)
		var e wire.AuditEntry
		bad = json.Unmarshal(text, &e)
		if bad != nil {
			return false
		}
		at := e.At.UnixNano()
		if f.since != 0 && at < f.since {
			return false
		}
		inPeriod := f.until == 0 || at < f.until
		visible := req.SeesAll() || e.Namespace != "" && req.Sees(e.Namespace)
		if inPeriod && visible && f.takes(text) {
			items = append(items, wire.AuditRecord{Number: number, Hash: hex.EncodeToString(hash), Entry: bytes.Clone(text)})
		}
		return true
	})
	if err == nil {
		err = bad
	}
	if err != nil {
		return err
	}
	if !more {
		last = ""
	}
	return endpoint.SendPage(req, items, last)
}

func (f *auditFilter) takes(text []byte) bool {
	return f.text == "" || strings.Contains(strings.ToLower(string(text)), f.text)
}
