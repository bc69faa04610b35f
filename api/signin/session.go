package signin

import (
	"crypto/sha256"
	"encoding/hex"
	"math"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/nodes"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	// maxSessions limits the sign-ins of a person. The oldest end.
	maxSessions = 20
	// maxEnded limits the expired sign-ins that one request deletes.
	maxEnded = 50
	// codeExpires is the time for the person to confirm the sign-in of a program, and for the program to send its code.
	codeExpires = 10 * time.Minute
)

// session is a stored sign-in.
type session struct {
	id      string
	version uint32
	record  *auth.StoredToken
}

// create stores a token for a person. If code is not empty, the token works only after the
// client has sent the code.
func (h *Handlers) create(req *endpoint.Request, token *auth.Token, p *person, code string) (*session, error) {
	req.Access = &auth.Access{ID: token.ID(), Name: p.name, Person: true} // for the audit log, also if this fails
	roles := rolesOf(h.provider.cfg.Rules, p)
	if len(roles) == 0 {
		return nil, refusal.New(wire.CodeNoRole,
			"%s has no role in this cluster: ask an administrator to add you to a group that has one, or to add a rule to --oidc-roles", p.name)
	}
	if err := h.removeOld(req, p.name); err != nil {
		return nil, err
	}
	now := time.Now().UTC()
	r := &auth.StoredToken{Name: p.name, Role: roles[0].Role, Namespaces: roles[0].Namespaces, MoreRoles: roles[1:], Person: true,
		CreatedAt: now, ExpiresAt: now.Add(h.provider.cfg.Expires)}
	if code != "" {
		r.Code, r.ExpiresAt = hashOf(code), now.Add(codeExpires)
	}
	s := &session{id: token.ID(), record: r}
	if err := h.store(req, s, token); err != nil {
		return nil, err
	}
	if code != "" {
		return s, s.note(req, "started to sign in a program")
	}
	return s, s.note(req, "signed in")
}

// note tells the audit log who has done what.
func (s *session) note(req *endpoint.Request, did string) error {
	access, err := s.record.Access(s.id)
	if err != nil {
		return err
	}
	req.Access, req.AuditDetail = access, did+" with the role "+access.Roles()
	return nil
}

func (h *Handlers) store(req *endpoint.Request, s *session, token *auth.Token) error {
	put, err := nodes.TokenDocument(s.id, token.Sum(), s.record)
	if err != nil {
		return err
	}
	put.IfVersion = s.version
	_, index, err := req.Propose(put)
	if err != nil {
		return err
	}
	req.CatchUp(index)
	return nil
}

// find returns the sign-in with a token, nil if there is none or if it has expired.
func (h *Handlers) find(token *auth.Token) (*session, error) {
	d, ok := h.backend.Document(command.KindToken, queue.DefaultNamespace, token.ID(), 0)
	if !ok || d.Digest != digestOf(token) {
		return nil, nil
	}
	r, err := auth.ReadStoredToken(d.Body)
	if err != nil || !r.Person || time.Now().After(r.ExpiresAt) {
		return nil, err
	}
	return &session{id: d.Name, version: d.Version, record: r}, nil
}

// activate makes a token work whose program knows the code. A wrong code ends the sign-in, so that the person would
// have to confirm another one for each guess.
func (h *Handlers) activate(req *endpoint.Request, s *session, token *auth.Token, code string) error {
	if s == nil {
		return failed("this sign-in has expired: sign in again")
	}
	if !s.expects(code) {
		if err := h.remove(req, s.id); err != nil {
			return err
		}
		return failed("the code that was entered in the browser is not the one that this program shows: sign in again")
	}
	s.record.Code, s.record.ExpiresAt = "", time.Now().UTC().Add(h.provider.cfg.Expires)
	if err := h.store(req, s, token); err != nil {
		return err
	}
	return s.note(req, "signed in")
}

// removeOld deletes expired sign-ins, and the oldest ones of a person who has too many.
func (h *Handlers) removeOld(req *endpoint.Request, name string) error {
	now := time.Now()
	var old []string
	var own []session
	for _, d := range h.backend.Documents(command.KindToken, queue.DefaultNamespace, "", math.MaxInt) {
		if d.Name == auth.AdminID {
			continue
		}
		r, err := auth.ReadStoredToken(d.Body)
		switch {
		case err != nil || !r.Person:
		case now.After(r.ExpiresAt):
			old = append(old, d.Name)
		case r.Name == name:
			own = append(own, session{id: d.Name, record: r})
		}
	}
	old = old[:min(len(old), maxEnded)]
	slices.SortFunc(own, func(a, b session) int { return a.record.CreatedAt.Compare(b.record.CreatedAt) })
	for i := range max(len(own)-maxSessions+1, 0) {
		old = append(old, own[i].id)
	}
	for _, id := range old {
		if err := h.remove(req, id); err != nil {
			return err
		}
	}
	return nil
}

// remove deletes a token. Another request may have deleted it already.
func (h *Handlers) remove(req *endpoint.Request, id string) error {
	_, _, err := req.Propose(&command.DeleteDocument{Kind: command.KindToken, Namespace: queue.DefaultNamespace, Name: id})
	if e := refusal.Of(err); e != nil && e.Code == wire.CodeNotFound {
		return nil
	}
	return err
}

// shown returns what clients see of a sign-in.
func (s *session) shown() *wire.Token {
	return new(nodes.ShownToken(s.id, s.record))
}

func hashOf(code string) string {
	sum := sha256.Sum256([]byte(code))
	return hex.EncodeToString(sum[:])
}

func digestOf(t *auth.Token) string {
	sum := t.Sum()
	return hex.EncodeToString(sum[:])
}
