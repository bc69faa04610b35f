package endpoint

import (
	"cmp"
	"crypto/sha256"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// briefKey is the longest TTL that a key can have of its own. Other keys are known
// for 24 hours.
const briefKey = 5 * time.Minute

// idempotency returns the idempotency key of a POST, or nil if the request has
// none. The header takes precedence over a key in the body.
func (req *Request) idempotency(key string, body ...[]byte) (*command.Idempotency, error) {
	key = cmp.Or(req.Header(wire.HeaderIdempotencyKey), key)
	if key == "" {
		return nil, nil
	}
	if len(key) > submit.MaxKey {
		return nil, refusal.New(wire.CodeBadRequest, "the Idempotency-Key has %d bytes; the limit is %d. Use a hash of it", len(key), submit.MaxKey)
	}
	sum := sha256.New()
	for _, b := range body {
		sum.Write(b)
	}
	i := &command.Idempotency{Route: req.route(), Key: key}
	if text := req.Header(wire.HeaderKeyTTL); text != "" {
		ttl, err := wire.ParseDuration(text)
		if err != nil || ttl <= 0 {
			return nil, refusal.New(wire.CodeBadRequest, "invalid %s %q: use a duration such as 5m", wire.HeaderKeyTTL, Clip(text))
		}
		i.Brief = ttl.Std() <= briefKey
	}
	copy(i.Body[:], sum.Sum(nil))
	return i, nil
}

// route is the path of the request without /v1/. A key counts for one route.
func (req *Request) route() string {
	parts := strings.Split(strings.TrimPrefix(req.endpoint.Path, "/v1/"), "/")
	for i, part := range parts {
		switch name, isParam := strings.CutPrefix(part, ":"); {
		case isParam && name == "id" && !req.ID.IsZero():
			parts[i] = req.ID.String()
		case isParam:
			parts[i] = req.Param(name)
		}
	}
	return strings.Join(parts, "/")
}

// MarkReplayed tells the client that the response is that of an earlier request.
func (req *Request) MarkReplayed(replayed bool) {
	if replayed {
		req.HTTP.Response().Header.Set(wire.HeaderReplayed, "true")
	}
}

// Earlier returns the tasks and runs that an earlier request with the same key has created
// in the namespace of the request, and false if there was none.
func (req *Request) Earlier() (ids []queue.ID, ok bool) {
	if req.Idempotency == nil {
		return nil, false
	}
	r, ok := req.service.Backend.Answered(req.Namespace, req.Idempotency)
	return r.IDs, ok && r.Replayed
}

// Done reports whether an earlier request with the same key has done the work. Call
// it before work that is not one command, and SaveKey after it.
func (req *Request) Done() (bool, error) {
	if req.Idempotency == nil {
		return false, nil
	}
	if err := req.Refresh(0); err != nil {
		return false, err
	}
	r, ok := req.service.Backend.Answered(req.keyNamespace(), req.Idempotency)
	if !ok {
		return false, nil
	}
	req.MarkReplayed(r.Replayed)
	return r.Replayed, Refused(&r)
}

// SaveKey saves the idempotency key of work that is done. If that fails, a repeat does
// the work again, which is harmless for all endpoints that call SaveKey.
func (req *Request) SaveKey() {
	i := req.Idempotency
	if i == nil {
		return
	}
	ctx := submit.WithSender(req.Context, submit.Sender{}) // the work may have replaced the request's token
	r, _, err := req.service.Backend.Propose(ctx, &command.Submit{Namespace: req.keyNamespace(), Idem: i})
	if err != nil || r.Code != command.OK {
		req.service.Log.Warn("failed to save an idempotency key", "route", i.Route, "code", string(r.Code), "err", err)
	}
}

// keyNamespace returns the namespace in which SaveKey saves a key. Endpoints of the cluster use the default one.
func (req *Request) keyNamespace() string { return cmp.Or(req.Namespace, queue.DefaultNamespace) }
