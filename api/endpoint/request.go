package endpoint

import (
	"context"
	"fmt"
	"iter"
	"net/url"
	"strings"
	"time"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Request is one request to an endpoint. The fields hold what the endpoint
// declares; the others are empty.
//
// An endpoint with a body must read it first, by Decode, Value, Body or Upload.
// Only then are Context and Idempotency set, and the state is new enough.
type Request struct {
	HTTP *fiber.Ctx
	// Context ends when the cluster has taken too long, and when the server stops.
	Context     context.Context
	Namespace   string
	Name        string   // :name in the path, checked
	ID          queue.ID // :id of a task, a run or a backfill
	Limit       int      // number of items on the page
	After       string   // where the page starts, empty for the first
	Wait        time.Duration
	Waits       bool                 // ?wait= was given
	Idempotency *command.Idempotency // nil without a key
	Access      *auth.Access         // what the token allows; nil without authentication
	AuditDetail string               // set by the handler, for what the path does not tell
	// IfVersion is the version that the client expects to replace: 0 for any, command.NoVersion for none.
	IfVersion uint32

	service  *Service
	endpoint *Endpoint
	path     path
	declared []string // names of the endpoint's query parameters
	releases []func()
	decoded  Body            // what Decode has read
	fresh    bool            // Start has waited for the newest state
	applied  int             // commands that have taken effect
	running  context.Context // done when the server stops; carries the trace of the request
	span     *tracing.Span   // nil if the request is not traced
}

// path describes the object in the path of an endpoint.
type path struct {
	kind string // of the object :name or :id
	id   bool
}

// pathOf finds the object in a path such as /v1/queues/:name/pause. It is empty for
// objects whose names the handler checks itself.
func pathOf(e *Endpoint) path {
	parts := strings.Split(e.Path, "/")
	if len(parts) < 4 {
		return path{}
	}
	switch kind := strings.TrimSuffix(parts[2], "s"); {
	case parts[3] == ":name" && submit.NameRules[kind] != "":
		return path{kind: kind}
	case parts[3] == ":id" && hasID[kind]:
		return path{kind: kind, id: true}
	}
	return path{}
}

func (req *Request) release() {
	req.decoded.Free()
	req.releaseSince(0)
}

// releaseSince runs and removes all releases after the first n.
func (req *Request) releaseSince(n int) {
	for i := len(req.releases) - 1; i >= n; i-- {
		req.releases[i]()
	}
	req.releases = req.releases[:n]
}

// fill sets the fields that the endpoint declares.
func (req *Request) fill() (err error) {
	e := req.endpoint
	if e.has(Namespaced) {
		req.Namespace, err = req.namespace()
		if err != nil {
			return err
		}
	}
	if err := req.Authorize(e.Needs); err != nil { // before anything is looked up
		return err
	}
	if err := req.checkQuery(); err != nil {
		return err
	}
	if e.has(Writes) && !e.has(Open) {
		req.running = submit.WithSender(req.running, senderFor(req))
		req.Context = req.running
	}
	if err := req.object(); err != nil {
		return err
	}
	if e.has(Paged) {
		req.Limit, err = req.Number("limit", 1000, 100)
		if err != nil {
			return err
		}
		req.After, err = req.cursor()
		if err != nil {
			return err
		}
	}
	if e.takes("wait") {
		req.Wait, req.Waits, err = req.wait()
		if err != nil {
			return err
		}
	}
	switch {
	case e.Method == fiber.MethodPost && (e.Body == nil || e.Body.JSON == nothingType):
		return req.Decode(&struct{}{})
	case e.Body == nil:
		return req.Start("")
	}
	return nil
}

// object reads the name or id of the object in the path.
func (req *Request) object() (err error) {
	switch kind := req.path.kind; {
	case kind == "":
		return nil
	case kind == "task":
		text, err := url.PathUnescape(req.Param("id"))
		if err == nil {
			req.ID, err = req.TaskID(text)
		}
		return err
	case req.path.id:
		req.ID, err = queue.ParseID(req.Param("id"))
		if err == nil {
			return nil
		}
		if kind == "run" {
			var ok bool
			req.ID, ok, err = req.findShort(req.Param("id"), kind)
			if ok || err != nil {
				return err
			}
		}
		return refusal.New(wire.CodeNotFound, "invalid %s id %q: GET /v1/%[1]ss lists the ids", kind, Clip(req.Param("id")))
	default:
		req.Name = req.Param("name")
		valid := submit.IsName
		if kind == "module" || kind == "namespace" {
			valid = submit.IsLowerName
		}
		if !valid(req.Name) {
			return BadName(kind, req.Name)
		}
		return nil
	}
}

// hasID contains the kinds of objects that have ids instead of names.
var hasID = map[string]bool{"task": true, "run": true, "backfill": true}

// BadName refuses the name of an object in the path.
func BadName(kind, name string) error {
	return refusal.New(wire.CodeBadRequest, "%q is not a valid %s name: %s", Clip(name), kind, submit.NameRules[kind])
}

// Start must be called after the body is read. It reads the idempotency key,
// whose default is key. It starts the time limit of Context and waits until the
// state is new enough. A repeated request with the same key must have the same
// body.
func (req *Request) Start(key string, body ...[]byte) (err error) {
	if req.endpoint.Body != nil && isRevoked(req) { // a client can take minutes to send the body
		return Unauthorized()
	}
	if req.endpoint.has(Idempotent) {
		req.Idempotency, err = req.idempotency(key, body...)
		if err != nil {
			return err
		}
	}
	req.startTime(req.service.Timeouts.Answer)
	e := req.endpoint
	if e.has(SyncsItself) || !e.has(Reads) && !e.takes("min_index") {
		return nil
	}
	if !e.has(Reads) || e.has(Paged) || e.has(AnyNode) {
		return req.Sync(Stale)
	}
	return req.Sync(Linearizable)
}

// startTime starts the time of Context.
func (req *Request) startTime(limit time.Duration) {
	var cancel context.CancelFunc
	req.Context, cancel = context.WithTimeout(req.running, limit)
	req.releases = append(req.releases, cancel)
}

// QueueName returns the value of ?queue=, which can be empty.
func (req *Request) QueueName() (string, error) {
	name := req.Query("queue")
	if name != "" && !submit.IsName(name) {
		return "", refusal.New(wire.CodeBadRequest, "invalid queue name %q: %s", Clip(name), submit.NameRules["queue"])
	}
	return name, nil
}

// TakeLong gives the request as much time as an upload.
func (req *Request) TakeLong() { req.startTime(req.service.Timeouts.Upload) }

// AwaitEnd calls wait, which returns when a task or a run has ended, or after the time of
// ?wait=. The time of Context starts again then, since a wait may take longer. AwaitEnd
// returns an error if the token was revoked meanwhile.
func (req *Request) AwaitEnd(wait func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(req.service.Running, req.Wait)
	defer cancel()
	defer context.AfterFunc(req.HTTP.UserContext(), cancel)() // the request of a task ends with its attempt
	req.decoded.Free()
	token := req.TokenCheck()
	token.Watch(ctx, cancel)
	_ = wait(ctx) // an error means that the time is over
	if !token.Valid() {
		return Unauthorized()
	}
	req.startTime(req.service.Timeouts.Answer)
	req.SetIndex(req.service.Backend.Index())
	return nil
}

// Sync waits until the state of this node is new enough. ?consistency= and
// ?min_index= override usual.
func (req *Request) Sync(usual Consistency) error {
	level, asked := usual, req.Query("consistency")
	if req.endpoint.has(Writes) && !req.endpoint.takes("consistency") {
		asked = "" // the change must not be based on an old state
	}
	switch asked {
	case "":
	case wire.Stale:
		level = Stale
	case wire.Linearizable:
		level = Linearizable
	default:
		return refusal.New(wire.CodeBadRequest, "invalid consistency %q: use stale or linearizable", Clip(asked))
	}
	minIndex, err := req.minIndex()
	if err != nil {
		return err
	}
	index, err := req.service.Backend.Sync(req.Context, minIndex, level) // also for Stale, since the state may be unusable
	req.fresh = err == nil && level == Linearizable
	if err != nil || level == Stale && minIndex == 0 {
		return err
	}
	req.SetIndex(index)
	return nil
}

// AppliedIndex returns a log index whose effects all later reads of this node will show.
func (req *Request) AppliedIndex() uint64 { return req.service.Backend.Index() }

// CatchUp waits until this node has applied a command, since the leader may have
// answered earlier. The command has taken effect, so a node that cannot catch up
// answers from the state that it has, never with an error.
func (req *Request) CatchUp(index uint64) bool {
	_, err := req.service.Backend.Sync(req.Context, index, Stale)
	return err == nil
}

// Propose proposes one command. It returns an error if the state machine
// refuses it.
func (req *Request) Propose(cmd command.Command) (command.Result, uint64, error) {
	r, index, err := req.service.Backend.Propose(req.Context, cmd)
	if err != nil {
		return r, 0, err
	}
	req.SetIndex(index)
	req.MarkReplayed(r.Replayed)
	if _, staged := cmd.(*command.Stage); r.Code == command.OK && !r.Replayed && !staged {
		req.applied++
	}
	return r, index, Refused(&r)
}

// withProgress adds to an error how far the request has come. Most requests are one command, so they take effect
// as a whole or not at all. Bulk requests take several, and can fail in between.
func (req *Request) withProgress(err error) error {
	if err == nil || req.applied == 0 {
		return err
	}
	e := *asError(err)
	switch e.Code {
	case wire.CodeInternal:
		return err
	case wire.CodeNoLeader, wire.CodeBusy: // these codes promise that nothing has changed
		e.Code = wire.CodeUnknownOutcome
	}
	e.Detail = fmt.Sprintf("the request stopped after %d of its changes had taken effect: %s", req.applied, strings.TrimPrefix(e.Detail, "nothing was changed: "))
	return &e
}

// ProposeAll proposes commands one after another, and returns the last result. It stops
// when an earlier request with the same idempotency key has answered.
func (req *Request) ProposeAll(commands iter.Seq2[command.Command, error]) (r command.Result, index uint64, err error) {
	for cmd, err := range commands {
		if err != nil {
			return r, 0, err
		}
		if r, index, err = req.Propose(cmd); err != nil || r.Replayed {
			return r, index, err
		}
	}
	return r, index, nil
}
