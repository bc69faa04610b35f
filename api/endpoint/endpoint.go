package endpoint

import (
	"reflect"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoint is one line of the HTTP API. The server acts on it, and the OpenAPI
// document is generated from it.
type Endpoint struct {
	Method, Path string
	Do           func(*Request) error
	Tag, Summary string
	About        string     // description, if the summary is not enough
	Needs        auth.Right // the right that a token must have; see Authorize
	Traits       Trait      // what Serve does before it calls Do
	Query        []string   // names of query parameters, as in the OpenAPI document
	Body         *Content   // nil for none
	Replies      []Reply
	Codes        []string // problem codes, in addition to those of its traits
}

// Trait is something that Serve does for an endpoint.
type Trait uint16

// The traits.
const (
	Reads       Trait = 1 << iota // waits until the node's state is new enough
	Writes                        // changes the state
	Idempotent                    // accepts an Idempotency-Key
	Namespaced                    // belongs to a namespace
	Paged                         // returns a list with limit and cursor
	Open                          // needs no token
	AnyNode                       // reads this node's state, unless the request asks for the newest. Lists always do
	SyncsItself                   // the handler calls Sync, because it often needs no fresh state
	Frequent                      // brings work, so the audit log counts most of its requests
	Filters                       // belongs to no namespace, and the handler hides what Sees refuses
	Audited                       // is in the audit log, although it changes nothing
	NestedName                    // the last parameter of the path can contain slashes; the handler reads it as "+"
)

// Content is a body of one or several content types.
type Content struct {
	Types    []string
	JSON     reflect.Type // type of a JSON body, or of a line of NDJSON
	Event    reflect.Type // type of the data of a server-sent event
	List     bool         // the JSON body is a list of this type
	FormPart string       // name of the part with the JSON, if the body can be a form with files
	Optional bool
	Example  any
}

// Reply is one successful response.
type Reply struct {
	Status int
	About  string
	Body   *Content
}

// Of returns a JSON body with the type T.
func Of[T any]() *Content {
	return &Content{Types: []string{wire.TypeJSON}, JSON: reflect.TypeFor[T]()}
}

// Raw returns a body of bytes.
func Raw(types ...string) *Content { return &Content{Types: types} }

// AsOptional makes the body optional.
func (c *Content) AsOptional() *Content { c.Optional = true; return c }

// OrMsgpack also accepts the body as MessagePack.
func (c *Content) OrMsgpack() *Content { c.Types = WithMsgpack(c.Types...); return c }

// OrForm also accepts the body as a part of a form, whose other parts are files.
func (c *Content) OrForm(part string) *Content {
	c.Types = append(slices.Clip(c.Types), wire.TypeForm)
	c.FormPart = part
	return c
}

// WithExample adds an example to the documentation.
func (c *Content) WithExample(example any) *Content { c.Example = example; return c }

// Nothing returns the body of a POST without parameters: an optional {}.
func Nothing() *Content { return Of[struct{}]().AsOptional() }

// Anything returns an optional body of any JSON.
func Anything() *Content { return (&Content{Types: []string{wire.TypeJSON}}).AsOptional() }

// Replies returns the replies of an endpoint that has only one.
func Replies(status int, about string, body *Content) []Reply { return []Reply{{status, about, body}} }

// Freshness lists the query parameters with which a client chooses how new the
// state must be.
var Freshness = []string{"min_index", "consistency"}

// Route returns the path for the router.
func (e *Endpoint) Route() string {
	if e.has(NestedName) {
		return e.Path[:strings.LastIndexByte(e.Path, ':')] + "+"
	}
	return e.Path
}

func (e *Endpoint) has(t Trait) bool { return e.Traits&t != 0 }

func (e *Endpoint) takes(query string) bool { return slices.Contains(e.Query, query) }

// Content types of responses other than JSON.
const (
	TypeText    = "text/plain; charset=utf-8"
	TypeEvents  = "text/event-stream"
	TypeMetrics = "text/plain; version=0.0.4; charset=utf-8"
	TypePage    = "text/html; charset=utf-8"
)

// SubmitCodes are the problem codes of endpoints that submit tasks.
var SubmitCodes = []string{wire.CodeModuleNotFound, wire.CodeTaskNotFound, wire.CodePoolNotFound, wire.CodePoolTooSmall,
	wire.CodeDuplicate, wire.CodeThrottled, wire.CodeThrottleFull, wire.CodeTooManyQueues, wire.CodeConflict, wire.CodeUnsupported, "exists",
	wire.CodeNamespaceStopped, wire.CodeModuleStopped}

// Object is a JSON object in an example.
type Object map[string]any
