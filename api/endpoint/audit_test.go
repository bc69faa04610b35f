package endpoint

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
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
	for tokens, limit := range map[int]int{1: maxAuditEntries + 2, requests: 3*maxAuditEntries + 2} {
		log := &auditLog{}
		a := &Audit{node: log, shares: map[auditShare]*auditHour{}}
		for i := range requests {
			a.add(auditShare{tenant: "greedy"}, wire.AuditEntry{Token: fmt.Sprint(i % tokens), TokenID: fmt.Sprint(i % tokens), From: fmt.Sprint(i)}, "/v1/variables/:name", false)
		}
		flood := len(log.entries)
		for range 2 {
			a.add(auditShare{tenant: "other"}, wire.AuditEntry{}, "/v1/variables/:name", false)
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

func TestAudit_keepsTheChangesOfOthersDuringAFlood(t *testing.T) {
	change := &Endpoint{Path: "/v1/secrets/:name", Needs: auth.Connections, Traits: Writes}
	for name, flood := range map[string]struct {
		to     *Endpoint
		err    error
		tokens int
	}{
		"refused requests":          {change, refusal.New(wire.CodeForbidden, "no"), 4 * maxAuditEntries},
		"changes with a low right":  {&Endpoint{Path: "/v1/runs/:id/cancel", Needs: auth.Submit, Traits: Writes}, nil, 4 * maxAuditEntries},
		"one token with this right": {change, nil, 1},
	} {
		log, app := &auditLog{}, fiber.New()
		a := &Audit{node: log, shares: map[auditShare]*auditHour{}}
		send := func(token string, to *Endpoint, err error) {
			c := app.AcquireCtx(&fasthttp.RequestCtx{})
			defer app.ReleaseCtx(c)
			access := &auth.Access{ID: token, Name: token, Grants: []auth.Grant{{Namespaces: []string{"team"}}}}
			a.record(&Request{HTTP: c, Namespace: "team", Access: access, endpoint: to}, err)
		}
		for i := range 4 * maxAuditEntries {
			send(fmt.Sprint(i%flood.tokens), flood.to, flood.err)
		}
		before := len(log.entries)
		for range 3 {
			send("ann", change, nil)
		}
		if got := len(log.entries) - before; got != 3 {
			t.Errorf("%s: 3 changes have %d entries", name, got)
		}
	}
}
