package endpoint

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// accessKey is the key of a request's access among the values of Fiber.
type accessKey struct{}

// SetAccess remembers what the token of a request allows, for the endpoint.
func SetAccess(c *fiber.Ctx, a *auth.Access) { c.Locals(accessKey{}, a) }

func accessOf(c *fiber.Ctx) *auth.Access {
	a, _ := c.Locals(accessKey{}).(*auth.Access)
	return a
}

// Unauthorized refuses a request without a valid token.
func Unauthorized() error {
	return refusal.New(wire.CodeUnauthorized, "send the header Authorization: Bearer TOKEN, with a token that is neither revoked nor expired. "+
		"windrow auth token create creates one. The administrator's token is in the data directory of the node that was started first")
}

// Authorize decides whether the token has a right for the request. Only this method does. It runs
// before anything is looked up, so its answers do not depend on what exists. A handler calls it
// again if the body needs more than the right of the endpoint.
func (req *Request) Authorize(needs auth.Right) error {
	a, e := req.Access, req.endpoint
	if a == nil {
		return nil
	}
	namespace := req.Namespace
	if req.path.kind == "namespace" {
		namespace = req.Param("name")
	}
	allowed := a.With(needs)
	switch {
	case len(allowed.Grants) == 0:
		return refusal.New(wire.CodeForbidden, "%s has the role %s, which lacks the right %q: %s", senderOf(a), a.Roles(), needs, adviceFor(a))
	case namespace != "" && !a.Sees(namespace):
		return refusal.New(wire.CodeForbidden, "%s gives no access to namespace %q, only to %s: %s", senderOf(a), Clip(namespace),
			Clip(strings.Join(a.Namespaces(), ", ")), adviceFor(a))
	case namespace != "" && !allowed.Sees(namespace):
		return refusal.New(wire.CodeForbidden, "%s lacks the right %q in namespace %q: %s", senderOf(a), needs, Clip(namespace), adviceFor(a))
	case namespace == "" && !e.has(Filters) && !allowed.SeesAll():
		return refusal.New(wire.CodeForbidden, "%s is limited to some namespaces, but this request concerns the whole cluster: %s", senderOf(a), adviceFor(a))
	}
	req.Access = allowed
	return nil
}

// senderFor returns what the cluster must know about the client of an authorized request.
func senderFor(req *Request) submit.Sender {
	s := submit.Sender{Namespace: req.Namespace}
	if a := req.Access; a != nil {
		s.Token, s.NoBuiltin = a.ID, !a.With(auth.Configure).Sees(req.Namespace)
	}
	if s.Token == auth.AdminID {
		if sent, ok := auth.Sent(req.TokenCheck().credentials); ok {
			s.Digest = sent.ID()
		}
	}
	return s
}

// senderOf names the sender of a request in an error.
func senderOf(a *auth.Access) string {
	if a.Person {
		return "the sign-in of " + a.Name
	}
	return fmt.Sprintf("token %q", a.Name)
}

func adviceFor(a *auth.Access) string {
	if a.Person {
		return "ask an administrator for a role that allows this"
	}
	return "use another token"
}

// Sees reports whether the sender of the request may know about a namespace.
func (req *Request) Sees(namespace string) bool {
	return req.Access == nil || req.Access.Sees(namespace)
}

// SeesAll reports whether the sender of the request may know about all namespaces.
func (req *Request) SeesAll() bool { return req.Access == nil || req.Access.SeesAll() }

// VisibleWorkers returns the workers that the sender of the request may know about: those that
// run tasks of one of its namespaces. Other namespaces are left out of them.
func (req *Request) VisibleWorkers(all []queue.WorkerView) []queue.WorkerView {
	if req.SeesAll() {
		return all
	}
	var seen []queue.WorkerView
	for _, w := range all {
		own := slices.DeleteFunc(slices.Clone(w.Namespaces), func(n string) bool { return !req.Sees(n) })
		if len(w.Namespaces) == 0 || len(own) > 0 {
			w.Namespaces = own
			seen = append(seen, w)
		}
	}
	return seen
}

// Tenant returns whose share of a node's limits a request uses: that of its namespace, or else of its
// token. Without authentication, clients could choose any namespace, so it is their address.
func Tenant(req *Request) string {
	switch a := req.Access; {
	case a == nil:
		return req.HTTP.Context().RemoteIP().String()
	case req.Namespace != "" && a.Sees(req.Namespace):
		return req.Namespace
	case len(a.Grants) > 0 && !a.SeesAll():
		return a.Grants[0].Namespaces[0]
	}
	return auth.AllNamespaces + req.Access.Name
}

// usualNamespace returns the namespace of a request that names none: that of the token, if
// it has only one.
func (req *Request) usualNamespace() string {
	if a := req.Access; a != nil && !a.SeesAll() {
		if own := a.Namespaces(); len(own) == 1 {
			return own[0]
		}
	}
	return queue.DefaultNamespace
}

// User returns the name of the person or program that sends the request. It is the verified name of a person
// who has signed in, or token:NAME. Only with the administrator's token, or without authentication, a client
// can choose the name.
func (req *Request) User() string {
	if a := req.Access; a != nil && a.ID != auth.AdminID {
		return a.User()
	}
	name := strings.ToValidUTF8(req.Header(wire.HeaderUser), "")
	return strings.ToValidUTF8(name[:min(len(name), maxUser)], "")
}

// maxUser limits the bytes of a name that a client chooses.
const maxUser = 128

// recheckEvery is how often a long request checks that its token is still valid.
const recheckEvery = 500 * time.Millisecond

// TokenCheck checks the token of a request again. It can be used after the handler has
// returned.
type TokenCheck struct {
	guard       auth.Guard
	credentials []byte
}

// TokenCheck returns a check of the request's token.
func (req *Request) TokenCheck() TokenCheck {
	if req.Access == nil {
		return TokenCheck{}
	}
	credentials, err := req.service.credentials(req.HTTP)
	if err != nil { // impossible, because the request was accepted
		credentials = nil
	}
	return TokenCheck{req.service.Auth, bytes.Clone(credentials)}
}

// isRevoked reports whether the token has been revoked or has expired since the request was accepted.
func isRevoked(req *Request) bool { return !req.endpoint.has(Open) && !req.TokenCheck().Valid() }

// Valid reports whether the token still gives access.
func (t TokenCheck) Valid() bool { return t.guard == nil || t.guard.Identify(t.credentials) != nil }

// Watch calls cancel, which ends ctx, soon after the token has been revoked or has expired.
func (t TokenCheck) Watch(ctx context.Context, cancel context.CancelFunc) {
	if t.guard == nil || ctx.Err() != nil {
		return
	}
	if !t.Valid() {
		cancel()
		return
	}
	time.AfterFunc(recheckEvery, func() { t.Watch(ctx, cancel) })
}
