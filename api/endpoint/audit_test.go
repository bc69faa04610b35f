package endpoint

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// auditLog collects the entries that are proposed.
type auditLog struct{ entries []wire.AuditEntry }

func (l *auditLog) Propose(_ context.Context, c command.Command) (command.Result, uint64, error) {
	for _, text := range c.(*command.AppendAudit).Entries {
		var e wire.AuditEntry
		if err := json.Unmarshal(text, &e); err != nil {
			return command.Result{}, 0, err
		}
		l.entries = append(l.entries, e)
	}
	return command.Result{}, 0, nil
}

func TestAudit_limitsTheEntriesOfEachTenant(t *testing.T) {
	const requests = 10 * maxAuditEntries
	for tokens, limit := range map[int]int{1: maxAuditEntries + 2, requests: 2*maxAuditEntries + 2} {
		log := &auditLog{}
		a := &Audit{node: log, tenants: map[string]*auditHour{}}
		for i := range requests {
			a.add("greedy", wire.AuditEntry{TokenID: fmt.Sprint(i % tokens), From: fmt.Sprint(i)}, "/v1/variables/:name", false)
		}
		flood := len(log.entries)
		for range 2 {
			a.add("other", wire.AuditEntry{}, "/v1/variables/:name", false)
		}
		if flood > limit || len(log.entries) != flood+2 {
			t.Errorf("%d tokens have caused %d entries, and another tenant %d", tokens, flood, len(log.entries)-flood)
		}
		a.WriteCounts(true)
		sum := 0
		for _, e := range log.entries {
			sum += max(e.Count, 1)
		}
		if sum != requests+2 {
			t.Errorf("%d tokens: the log has %d requests, want %d", tokens, sum, requests+2)
		}
	}
}
