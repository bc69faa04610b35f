package endpoint

import (
	"cmp"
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
// kind, only the first in an hour is recorded at once, and then how many followed. The same
// applies to all requests of a token or an auditShare that has used up its entries of the hour, because
// the log keeps entries for a time and must not fill the disk.
type Audit struct {
	node Proposer
	log  *slog.Logger

	mu     sync.Mutex
	shares map[auditShare]*auditHour
}

// auditShare identifies the requests that have one budget of entries. So only those who could make a
// change themselves can use up the entries for it.
type auditShare struct {
	tenant string
	right  auth.Right // that the change has needed; 0 for requests that have changed nothing
}

// auditHour counts the requests of a share during one hour.
type auditHour struct {
	until   time.Time
	entries int
	senders map[string]int // entries by the name of the token or person
	kinds   map[auditKind]*auditCount
}

// auditKind identifies frequent requests that are counted together.
type auditKind struct {
	token, from, method, route, namespace, code string
	dry                                         bool
}

// dryRun is the detail of requests that have changed nothing.
const dryRun = "dry run"

type auditCount struct {
	entry wire.AuditEntry // the first one
	more  int
}

const (
	countRequestsFor = time.Hour
	// maxAuditEntries limits the entries of a token in a share and an hour. A share has twice as
	// many. Further requests are counted by token, and after three times as many only by endpoint.
	maxAuditEntries = 1000
	auditTimeout    = 5 * time.Second
)

// NewAudit returns a recorder. Without authentication, nobody is known, so guard can be nil
// and nothing is recorded then.
func NewAudit(node Proposer, guard auth.Guard, log *slog.Logger) *Audit {
	if guard == nil {
		return nil
	}
	return &Audit{node: node, log: log, shares: map[auditShare]*auditHour{}}
}

// record records a request that an endpoint has handled.
func (a *Audit) record(req *Request, err error) {
	if a == nil || req.Access == nil {
		return
	}
	e := auditEntryOf(req.HTTP, err)
	refused := e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden
	if !refused && !req.endpoint.has(Writes|Audited) || err != nil && !refused && e.Code != wire.CodeUnknownOutcome {
		return // nothing has changed
	}
	e.Token = req.Access.Name
	e.TokenID = req.Access.ID
	e.Person = req.Access.Person
	e.Namespace = req.Namespace
	e.Detail = req.AuditDetail
	if req.path.kind == "namespace" {
		e.Namespace = req.Param("name")
	}
	if e.Namespace != "" && !req.Sees(e.Namespace) { // its administrators must not learn about this token
		e.Namespace, e.Detail = "", "namespace "+Clip(e.Namespace)
	}
	if req.Access.ID == auth.AdminID {
		e.User = Clip(req.Header(wire.HeaderUser))
	}
	share := auditShare{Tenant(req), cmp.Or(req.endpoint.Needs, auth.Cluster)}
	if req.Access.SeesAll() { // it could name any number of namespaces
		share.tenant = auth.AllNamespaces + req.Access.Name
	}
	dry, _ := req.Flag("dry_run") // the handler has refused an invalid value
	dry = dry && req.endpoint.takes("dry_run")
	if dry {
		e.Detail = dryRun
	}
	if refused || dry {
		share.right = 0
	}
	a.add(share, e, req.endpoint.Path, refused || dry || req.endpoint.has(Frequent))
}

// Refused records a request without a valid token.
func (a *Audit) Refused(c *fiber.Ctx, err error) {
	if a != nil {
		a.add(auditShare{}, auditEntryOf(c, err), "", true)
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

func (a *Audit) add(share auditShare, e wire.AuditEntry, route string, frequent bool) {
	if a.admit(share, &e, route, frequent) {
		a.append([]wire.AuditEntry{e})
	}
}

// admit reports whether a request gets an entry of its own. Otherwise it is counted.
func (a *Audit) admit(share auditShare, e *wire.AuditEntry, route string, frequent bool) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	h := a.shares[share]
	if h == nil {
		h = &auditHour{until: time.Now().Add(countRequestsFor), senders: map[string]int{}, kinds: map[auditKind]*auditCount{}}
		a.shares[share] = h
	}
	k, first := auditKind{e.TokenID, e.From, e.Method, route, e.Namespace, e.Code, e.Detail == dryRun}, *e
	if h.kinds[k] == nil && (h.senders[e.Token] >= maxAuditEntries || h.entries >= 2*maxAuditEntries) {
		frequent, k.from, first.From = true, "", ""
	}
	if h.kinds[k] == nil && h.entries >= 3*maxAuditEntries {
		k.token = ""
		k.namespace = ""
		first.Token = ""
		first.TokenID = ""
		first.Person = false
		first.Namespace = ""
	}
	if n := h.kinds[k]; n != nil {
		n.more++
		return false
	}
	h.senders[e.Token]++
	h.entries++
	if frequent {
		h.kinds[k] = &auditCount{entry: first}
	}
	return true
}

// WriteCounts records how many requests followed the first of each kind, once the hour is
// over, or now if all is set.
func (a *Audit) WriteCounts(all bool) {
	if a == nil {
		return
	}
	var list []wire.AuditEntry
	now := time.Now()
	a.mu.Lock()
	for share, h := range a.shares { // order: does not matter to readers
		if !all && now.Before(h.until) {
			continue
		}
		delete(a.shares, share)
		for _, n := range h.kinds { // order: as above
			if n.more > 0 {
				n.entry.At, n.entry.Count = wire.At(now.UnixNano()), n.more
				list = append(list, n.entry)
			}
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
