package nodes

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

var tokenName = regexp.MustCompile(`^[A-Za-z0-9_.:@+-]{1,128}$`)

// storedToken is a token that the cluster knows.
type storedToken struct {
	access *auth.Access
	record *auth.StoredToken
}

func (t *storedToken) shown() wire.Token { return ShownToken(t.access.ID, t.record) }

// ShownToken returns what clients see of a token.
func ShownToken(id string, r *auth.StoredToken) wire.Token {
	t := wire.Token{ID: id, Name: r.Name, Role: r.Role, Rights: r.Rights, Namespaces: r.Namespaces, Person: r.Person, CreatedBy: r.CreatedBy,
		CreatedAt: wire.Time{Time: r.CreatedAt}, ExpiresAt: wire.Time{Time: r.ExpiresAt}, LastUsedAt: wire.Time{Time: r.LastUsedAt}}
	for _, more := range r.MoreRoles {
		t.MoreRoles = append(t.MoreRoles, wire.GivenRole{Role: more.Role, Namespaces: more.Namespaces})
	}
	return t
}

// ReadToken returns what a token's document says.
func ReadToken(d *command.Document) (*auth.Access, *auth.StoredToken, error) {
	if d.Name == auth.AdminID {
		a := auth.Admin()
		return a, &auth.StoredToken{Name: a.Name, Role: auth.ClusterAdmin, Namespaces: a.Namespaces(), CreatedAt: time.Unix(0, d.CreatedAt).UTC()}, nil
	}
	r, err := auth.ReadStoredToken(d.Body)
	if err != nil {
		return nil, nil, err
	}
	a, err := r.Access(d.Name)
	return a, r, err
}

// tokens returns the tokens that the sender of the request may know about, by name.
func (h *Handlers) tokens(req *endpoint.Request) ([]storedToken, error) {
	var list []storedToken
	for _, d := range h.backend.Documents(command.KindToken, queue.DefaultNamespace, "", math.MaxInt) {
		access, record, err := ReadToken(&d)
		if err != nil {
			return nil, err
		}
		if req.Access == nil || req.Access.Covers(access) {
			list = append(list, storedToken{access, record})
		}
	}
	slices.SortFunc(list, func(a, b storedToken) int {
		return cmp.Or(cmp.Compare(a.access.Name, b.access.Name), cmp.Compare(a.access.ID, b.access.ID))
	})
	return list, nil
}

// listTokens returns the tokens that allow no more than that of the request.
func (h *Handlers) listTokens(req *endpoint.Request) error {
	list, err := h.tokens(req)
	if err != nil {
		return err
	}
	return endpoint.SendList(req, list, func(t *storedToken) (string, wire.Token) { return t.access.Name + " " + t.access.ID, t.shown() })
}

// createToken stores the SHA-256 of a token that the client has created, so that a lost
// response loses nothing.
func (h *Handlers) createToken(req *endpoint.Request) error {
	var ask wire.TokenSettings
	if err := req.Decode(&ask); err != nil {
		return err
	}
	token, err := auth.NewToken(ask.Token)
	if err != nil {
		return endpoint.FieldError("token", err.Error())
	}
	if h.peopleSignIn && strings.Contains(ask.Name, "@") {
		return endpoint.FieldError("name", "names with @ are those of people who sign in: choose another name, such as ann-laptop")
	}
	t, err := requestedToken(&ask, token.ID())
	if err != nil {
		return err
	}
	req.AuditDetail = "token " + t.access.ID + " " + t.access.Name + " with the role " + t.record.Role
	if req.Access != nil {
		if err := t.setCreator(req.Access); err != nil {
			return err
		}
	}
	known, err := h.tokens(req)
	if err != nil {
		return err
	}
	for i := range known {
		if k := &known[i]; k.access.ID == t.access.ID && k.access.Name == t.access.Name { // a repeated request
			return req.Send(http.StatusCreated, new(k.shown()))
		} else if k.access.Name == t.access.Name {
			return refusal.New(wire.CodeConflict, "there is already a token with the name %q: choose another name, or revoke that token first", t.access.Name)
		}
	}
	if err := putToken(req, t, token); err != nil {
		return err
	}
	return req.Send(http.StatusCreated, new(t.shown()))
}

// setCreator refuses a token that allows more than its creator. It expires with a token that creates
// it, but not with the sign-in of a person.
func (t *storedToken) setCreator(by *auth.Access) error {
	if !by.Covers(t.access) {
		return refusal.New(wire.CodeForbidden,
			"a token cannot create one that allows more than itself: choose a lower role, or namespaces that your token gives access to")
	}
	r := t.record
	r.CreatedBy = by.User()
	if by.ID != auth.AdminID {
		r.CreatorID = by.ID
	}
	switch {
	case by.Person || by.ExpiresAt.IsZero():
	case r.ExpiresAt.IsZero():
		r.ExpiresAt = by.ExpiresAt
	case r.ExpiresAt.After(by.ExpiresAt):
		return refusal.New(wire.CodeForbidden, "a token cannot create one that expires later than itself: set expires to %s or earlier, or leave it out",
			by.ExpiresAt.Format(time.RFC3339))
	}
	return nil
}

func putToken(req *endpoint.Request, t *storedToken, token *auth.Token) error {
	put, err := TokenDocument(t.access.ID, token.Sum(), t.record)
	if err != nil {
		return err
	}
	_, index, err := req.Propose(put)
	if err != nil {
		return err
	}
	req.CatchUp(index)
	return nil
}

// TokenDocument returns the command that stores a token.
func TokenDocument(id string, sum [32]byte, r *auth.StoredToken) (*command.PutDocument, error) {
	body, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("encode a token: %w", err)
	}
	put := PutToken(sum)
	put.Name, put.Body = id, body
	put.Attributes.Token = command.TokenAttributes{Name: r.Name, Namespaces: r.Namespaces, SignIn: r.Person, Creator: r.CreatorID}
	if r.CreatorID != "" && !strings.HasPrefix(r.CreatedBy, auth.TokenUser) {
		put.Attributes.Token.CreatorPerson = r.CreatedBy
	}
	return put, nil
}

// requestedToken checks a request for a new token.
func requestedToken(ask *wire.TokenSettings, id string) (*storedToken, error) {
	if !tokenName.MatchString(ask.Name) || ask.Name == auth.AdminID {
		return nil, endpoint.FieldError("name", "must be 1 to 128 of A-Z, a-z, 0-9 and _.:@+-, and not admin")
	}
	role, err := auth.RoleOf(ask.Role)
	if err != nil {
		return nil, endpoint.FieldError("role", err.Error())
	}
	if _, err := auth.RightsOf(ask.Rights); err != nil {
		return nil, endpoint.FieldError("rights", err.Error())
	}
	r := &auth.StoredToken{Name: ask.Name, Role: ask.Role, Rights: ask.Rights, CreatedAt: time.Now().UTC()}
	r.Namespaces, err = requestedNamespaces(ask.Namespaces, role)
	if err != nil {
		return nil, err
	}
	if e := ask.Expires; e != nil {
		r.ExpiresAt = e.At.Time
		if r.ExpiresAt.IsZero() {
			r.ExpiresAt = r.CreatedAt.Add(e.In.Std())
		}
		if !r.ExpiresAt.After(r.CreatedAt) {
			return nil, endpoint.FieldError("expires", "must be in the future")
		}
	}
	access, err := r.Access(id)
	return &storedToken{access, r}, err
}

func requestedNamespaces(names []string, role auth.Role) ([]string, error) {
	all := len(names) == 1 && names[0] == auth.AllNamespaces
	switch {
	case role.WholeCluster && (all || len(names) == 0):
		return []string{auth.AllNamespaces}, nil
	case role.WholeCluster:
		return nil, endpoint.FieldError("namespaces", "the role "+role.Name+" cannot be limited to namespaces: omit them, or choose another role")
	case all:
		return names, nil
	case len(names) == 0 || len(names) > 100:
		return nil, endpoint.FieldError("namespaces", `must have 1 to 100 names, or be ["*"] for all namespaces`)
	}
	for _, name := range names {
		if !submit.IsLowerName(name) {
			return nil, endpoint.FieldError("namespaces", fmt.Sprintf("%q is not a namespace: %s", endpoint.Clip(name), submit.NameRules["namespace"]))
		}
	}
	names = slices.Clone(names)
	slices.Sort(names)
	return slices.Compact(names), nil
}

// revokeToken deletes a token with all that it has created. Every node refuses them as soon as it has
// applied that.
func (h *Handlers) revokeToken(req *endpoint.Request) error {
	id := req.Param("id")
	unknown := refusal.New(wire.CodeNotFound, "no token with the id %q: GET /v1/tokens lists all tokens", endpoint.Clip(id))
	d, ok := h.backend.Document(command.KindToken, queue.DefaultNamespace, id, 0)
	if !ok {
		return unknown
	}
	access, _, err := ReadToken(&d)
	if err != nil {
		return err
	}
	if req.Access != nil && !req.Access.Covers(access) {
		return unknown
	}
	req.AuditDetail = "token " + access.Name
	if id == auth.AdminID {
		return refusal.New(wire.CodeConflict, "the administrator's token cannot be revoked, only replaced: POST /v1/tokens/admin/rotate")
	}
	if _, _, err := req.Propose(&command.RevokeToken{ID: id}); err != nil {
		return err
	}
	return req.SendNothing()
}

// PutToken returns the command that makes a token the administrator's token.
// The cluster stores only its SHA-256.
func PutToken(sum [sha256.Size]byte) *command.PutDocument {
	return &command.PutDocument{Kind: command.KindToken, Namespace: queue.DefaultNamespace, Name: auth.AdminID, Digest: hex.EncodeToString(sum[:])}
}

// rotateToken replaces the administrator's token on all nodes. The client
// chooses the new token, so that a lost answer locks nobody out.
func (h *Handlers) rotateToken(req *endpoint.Request) error {
	var ask wire.TokenRotation
	if err := req.Decode(&ask); err != nil {
		return err
	}
	token, err := auth.NewToken(ask.Token)
	if err != nil {
		return endpoint.FieldError("token", err.Error())
	}
	put := PutToken(token.Sum())
	put.Idem = req.Idempotency
	r, _, err := req.Propose(put)
	if err != nil {
		return err
	}
	if !r.Replayed && h.tokenRotated != nil {
		h.tokenRotated(ask.Token)
	}
	return req.SendNothing()
}
