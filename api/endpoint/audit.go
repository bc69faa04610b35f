package endpoint

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Audit records changes and refused requests in the audit log of the cluster, before their
// response is sent. Requests that bring work are frequent, and refused ones can be. Of each
// kind, only the first in an hour is recorded at once, and then how many followed.
type Audit struct {
	node Proposer
	log  *slog.Logger

	mu    sync.Mutex
	kinds map[auditKind]*auditCount
}

// auditKind identifies frequent requests that are counted together.
type auditKind struct{ token, from, method, route, namespace, code string }

type auditCount struct {
	entry wire.AuditEntry // the first one
	more  int
	until time.Time
}

const (
	countRequestsFor = time.Hour
	// maxAuditKinds limits the kinds of an hour. The address of further requests is left out.
	maxAuditKinds = 1000
	auditTimeout  = 5 * time.Second
)

// NewAudit returns a recorder. Without authentication, nobody is known, so guard can be nil
// and nothing is recorded then.
func NewAudit(node Proposer, guard auth.Guard, log *slog.Logger) *Audit {
	if guard == nil {
		return nil
	}
	return &Audit{node: node, log: log, kinds: map[auditKind]*auditCount{}}
}

// record records a request that an endpoint has handled.
func (a *Audit) record(req *Request, err error) {
	if a == nil || req.Access == nil {
		return
	}
	e := auditEntryOf(req.HTTP, err)
	refused := e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden
	if !refused && !req.endpoint.has(Writes) || err != nil && !refused && e.Code != wire.CodeUnknownOutcome {
		return // nothing has changed
	}
	e.Token, e.TokenID, e.Person, e.Namespace, e.Detail = req.Access.Name, req.Access.ID, req.Access.Person, req.Namespace, req.AuditDetail
	if req.path.kind == "namespace" {
		e.Namespace = req.Param("name")
	}
	if e.Namespace != "" && !req.Sees(e.Namespace) { // its administrators must not learn about this token
		e.Namespace, e.Detail = "", "namespace "+Clip(e.Namespace)
	}
	if req.Access.ID == auth.AdminID {
		e.User = Clip(req.Header(wire.HeaderUser))
	}
	a.add(e, req.endpoint.Path, refused || req.endpoint.has(Frequent))
}

// Refused records a request without a valid token.
func (a *Audit) Refused(c *fiber.Ctx, err error) {
	if a != nil {
		a.add(auditEntryOf(c, err), "", true)
	}
}

func auditEntryOf(c *fiber.Ctx, err error) wire.AuditEntry {
	e := wire.AuditEntry{At: wire.At(time.Now().UnixNano()), From: c.Context().RemoteIP().String(), Method: strings.Clone(c.Method()),
		Path: Clip(strings.ToValidUTF8(c.Path(), "?")), Status: c.Response().StatusCode()}
	if err != nil {
		p := ProblemOf(err)
		e.Status, e.Code = p.Status, p.Code
	}
	return e
}

func (a *Audit) add(e wire.AuditEntry, route string, frequent bool) {
	if frequent && !a.first(auditKind{e.TokenID, e.From, e.Method, route, e.Namespace, e.Code}, &e) {
		return
	}
	a.append([]wire.AuditEntry{e})
}

// first reports whether a request is the first of its kind in an hour. Others are counted.
func (a *Audit) first(k auditKind, e *wire.AuditEntry) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.kinds[k] == nil && len(a.kinds) >= maxAuditKinds {
		k.from, e.From = "", ""
	}
	if n := a.kinds[k]; n != nil {
		n.more++
		return false
	}
	if len(a.kinds) < 2*maxAuditKinds {
		a.kinds[k] = &auditCount{entry: *e, until: time.Now().Add(countRequestsFor)}
	}
	return true
}

// WriteCounts records how many requests followed the first of each kind, once its hour is
// over, or now if all is set.
func (a *Audit) WriteCounts(all bool) {
	if a == nil {
		return
	}
	var list []wire.AuditEntry
	now := time.Now()
	a.mu.Lock()
	for k, n := range a.kinds { // order: does not matter to readers
		if !all && now.Before(n.until) {
			continue
		}
		delete(a.kinds, k)
		if n.more > 0 {
			n.entry.At, n.entry.Count = wire.At(now.UnixNano()), n.more
			list = append(list, n.entry)
		}
	}
	a.mu.Unlock()
	for len(list) > 0 {
		n := min(len(list), command.MaxAuditEntries)
		a.append(list[:n])
		list = list[n:]
	}
}

// append writes entries to the audit log of the cluster. If that fails, they are in the log of
// this node.
func (a *Audit) append(list []wire.AuditEntry) {
	c := &command.AppendAudit{}
	for i := range list {
		text, err := json.Marshal(&list[i])
		if err != nil || len(text) > command.MaxAuditEntry {
			a.log.Error("failed to encode an entry of the audit log", "entry", list[i], "err", err)
			continue
		}
		c.Entries = append(c.Entries, text)
	}
	ctx, cancel := context.WithTimeout(context.Background(), auditTimeout)
	defer cancel()
	if _, _, err := a.node.Propose(ctx, c); err != nil {
		for _, text := range c.Entries {
			a.log.Error("failed to write to the audit log", "entry", string(text), "err", err)
		}
	}
}
