package reference

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/openapi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Error codes by the properties of a route.
var (
	anyCodes = []string{wire.CodeBadRequest, wire.CodeUnauthorized, wire.CodeForbiddenHost, wire.CodeForbiddenOrigin, wire.CodeTimeout, wire.CodeHeaderTooLarge,
		wire.CodeTooLarge, wire.CodeInternal, wire.CodeBusy}
	bodyCodes  = []string{wire.CodeUnsupportedType}
	jsonCodes  = []string{wire.CodeInvalidJSON, wire.CodeInvalidField}
	readCodes  = []string{wire.CodeNoLeader}
	writeCodes = []string{wire.CodeNoLeader, wire.CodeUnknownOutcome, wire.CodeDiskFull, wire.CodeMemoryFull}
)

var problemType, nothingType = reflect.TypeFor[wire.Problem](), reflect.TypeFor[struct{}]()

// operation is an endpoint as the OpenAPI document describes it.
type operation endpoint.Endpoint

// content is one of its bodies.
type content endpoint.Content

func (r *operation) document(schemas *openapi.Schemas, problems *openapi.Members[*openapi.Response]) (*openapi.Operation, error) {
	path, names := pathParams(r.Path)
	op := &openapi.Operation{ID: r.id(path), Tags: []string{r.Tag}, Summary: r.Summary, Description: r.About}
	if r.Needs != 0 {
		op.Description = strings.TrimSpace(r.About + " Needs the right " + r.Needs.String() + ".")
	}
	if r.Traits&endpoint.Open != 0 {
		op.Security = &[]map[string][]string{}
	}
	for _, name := range append(names, r.paramNames()...) {
		op.Parameters = append(op.Parameters, &openapi.Parameter{Ref: "#/components/parameters/" + name})
	}
	if r.Body != nil {
		content, err := (*content)(r.Body).media(schemas)
		if err != nil {
			return nil, err
		}
		op.Body = &openapi.Body{Required: !r.Body.Optional, Content: content}
	}
	headers := openapi.Members[*openapi.Header]{{Name: wire.HeaderIndex, Value: &openapi.Header{Ref: "#/components/headers/Index"}}}
	good := headers
	if r.Traits&endpoint.Idempotent != 0 {
		good = append(good[:1:1], openapi.Member[*openapi.Header]{Name: wire.HeaderReplayed, Value: &openapi.Header{Ref: "#/components/headers/Replayed"}})
	}
	for _, a := range r.Replies {
		resp := &openapi.Response{Description: a.About, Headers: good}
		if a.Body != nil {
			var err error
			resp.Content, err = (*content)(a.Body).media(schemas)
			if err != nil {
				return nil, err
			}
			if a.Status == 202 && slices.Contains(r.Query, "wait") {
				if err := r.unfinished(resp.Content, schemas); err != nil {
					return nil, err
				}
			}
		}
		op.Responses.Add(strconv.Itoa(a.Status), resp)
	}
	if _, err := schemas.Of(problemType); err != nil {
		return nil, err
	}
	r.problems(op, headers, problems)
	return op, nil
}

// unfinished extends the schema of the 202 answer. When the time of ?wait= is
// over, that answer contains the present state of the work, in the form of the
// 200 answer.
func (r *operation) unfinished(accepted openapi.Members[*openapi.Media], schemas *openapi.Schemas) error {
	for _, a := range r.Replies {
		if a.Status != 200 {
			continue
		}
		whole, err := (*content)(a.Body).schema(schemas)
		if err != nil {
			return err
		}
		for _, m := range accepted {
			m.Value.Schema = &openapi.Schema{AnyOf: []*openapi.Schema{m.Value.Schema, whole}}
		}
	}
	return nil
}

// id returns a name for generated clients, such as post_tasks_id_revoke.
func (r *operation) id(path string) string {
	words := strings.FieldsFunc(strings.TrimPrefix(path, "/v1"), func(c rune) bool { return c == '/' || c == '{' || c == '}' || c == '.' })
	return strings.Join(append([]string{strings.ToLower(r.Method)}, words...), "_")
}

func (r *operation) paramNames() []string {
	names := slices.Clone(r.Query)
	if r.Traits&endpoint.Paged != 0 {
		names = append(names, "limit", "cursor")
	}
	if r.Traits&endpoint.Idempotent != 0 {
		names = append(names, "idempotency")
	}
	if r.Traits&endpoint.Namespaced != 0 {
		names = append(names, "namespace", "header")
	}
	return names
}

// problems groups the error codes by HTTP status. Each group is one response in
// the components.
func (r *operation) problems(op *openapi.Operation, headers openapi.Members[*openapi.Header], all *openapi.Members[*openapi.Response]) {
	for list := r.problemCodes(); len(list) > 0; {
		status, n := endpoint.Problems[list[0]].Status, 0
		for n < len(list) && endpoint.Problems[list[n]].Status == status {
			n++
		}
		name := strconv.Itoa(status) + "." + strings.Join(list[:n], ".")
		if _, ok := all.Get(name); !ok {
			code := openapi.Members[*openapi.Schema]{{Name: "code", Value: openapi.Texts(list[:n]...)}}
			schema := &openapi.Schema{AllOf: []*openapi.Schema{openapi.RefTo("Problem"), {Properties: code}}}
			all.Add(name, &openapi.Response{Description: strings.Join(list[:n], ", "), Headers: headers,
				Content: openapi.Members[*openapi.Media]{{Name: wire.TypeProblem, Value: &openapi.Media{Schema: schema}}}})
		}
		op.Responses.Add(strconv.Itoa(status), &openapi.Response{Ref: "#/components/responses/" + name})
		list = list[n:]
	}
}

// problemCodes returns the error codes of a route, sorted by status.
func (r *operation) problemCodes() []string {
	list := slices.Concat(anyCodes, r.Codes)
	if r.Needs != 0 {
		list = append(list, wire.CodeForbidden)
	}
	if r.Body != nil {
		list = append(list, bodyCodes...)
		if slices.Contains(r.Body.Types, wire.TypeJSON) {
			list = append(list, jsonCodes...)
		}
	}
	if r.Traits&endpoint.Reads != 0 {
		list = append(list, readCodes...)
	}
	if r.Traits&endpoint.Writes != 0 {
		list = append(list, writeCodes...)
		if r.Traits&endpoint.Namespaced != 0 {
			list = append(list, wire.CodeQuota)
		}
	}
	if r.Traits&endpoint.Idempotent != 0 {
		list = append(list, wire.CodeIdempotency, wire.CodeIdempotencyFull)
	}
	slices.SortFunc(list, func(a, b string) int {
		return cmp.Or(endpoint.Problems[a].Status-endpoint.Problems[b].Status, strings.Compare(a, b))
	})
	return slices.Compact(list)
}

// media describes a body for each of its content types.
func (c *content) media(schemas *openapi.Schemas) (openapi.Members[*openapi.Media], error) {
	var out openapi.Members[*openapi.Media]
	for _, t := range c.Types {
		m := &openapi.Media{}
		switch {
		case c.Event != nil && t == endpoint.TypeEvents:
			s, err := schemas.Of(c.Event)
			if err != nil {
				return nil, err
			}
			m.Schema, m.ItemOf = &openapi.Schema{Type: "string"}, s
		case c.JSON != nil:
			s, err := c.schema(schemas)
			if err != nil {
				return nil, err
			}
			switch {
			case t == wire.TypeForm:
				file := &openapi.Schema{Type: "string", Description: "The content of the file with this name."}
				m.Schema = &openapi.Schema{Type: "object", Properties: openapi.Members[*openapi.Schema]{{Name: c.FormPart, Value: s}}, Additional: file}
			case c.List && t != wire.TypeJSON && !slices.Contains(endpoint.MsgpackTypes, t):
				m.Schema, m.LineType = &openapi.Schema{Type: "string"}, s
			case c.List:
				m.Schema = &openapi.Schema{Type: "array", Items: s, MinItems: 1, MaxItems: wire.MaxBatch}
				m.Example = c.Example
			default:
				m.Schema, m.Example = s, c.Example
			}
		case t == wire.TypeJSON:
			m.Schema = &openapi.Schema{}
		default:
			m.Schema = &openapi.Schema{Type: "string"}
		}
		out.Add(t, m)
	}
	return out, nil
}

// schema returns the schema of a JSON body. A body without parameters is an
// empty object.
func (c *content) schema(schemas *openapi.Schemas) (*openapi.Schema, error) {
	if c.JSON == nothingType {
		return &openapi.Schema{Type: "object", Additional: false}, nil
	}
	return schemas.Of(c.JSON)
}
