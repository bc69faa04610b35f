package endpoint

import (
	"reflect"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// commonQuery lists the query parameters that clients can add to every request.
var commonQuery = []string{"namespace", "min_index", "consistency"}

// checkQuery refuses query parameters that the endpoint does not declare. Ignoring one such
// as dry_run would do what the client wants to avoid.
func (req *Request) checkQuery() error {
	e := req.endpoint
	isAPI := strings.HasPrefix(e.Path, "/v1/")      // browsers, identity providers and monitors add parameters of their own
	hasCall := e.takes("direct") && req.Has("task") // the parameters are the fields of a call, which the handler checks
	if !isAPI || hasCall {
		return nil
	}
	for key := range req.HTTP.Context().QueryArgs().All() {
		name := string(key)
		if !slices.Contains(req.declared, name) && !slices.Contains(commonQuery, name) {
			return refusal.New(wire.CodeBadRequest, "unknown query parameter %q: %s", Clip(name), req.adviseOnQuery(name))
		}
	}
	return nil
}

// adviseOnQuery tells what to do about an unknown query parameter.
func (req *Request) adviseOnQuery(name string) string {
	if req.endpoint.Body.hasField(name) {
		return "send it as a field of the JSON body"
	}
	if len(req.declared) == 0 {
		return "this endpoint has none, so remove it"
	}
	advice := "this endpoint accepts " + strings.Join(req.declared, ", ")
	if nearest := wire.Nearest(Clip(name), req.declared); nearest != "" {
		advice += `; did you mean "` + nearest + `"?`
	}
	return advice
}

// hasField reports whether the body is a JSON object with this field. c can be nil.
func (c *Content) hasField(name string) bool {
	if c == nil || c.JSON == nil || c.JSON.Kind() != reflect.Struct {
		return false
	}
	return slices.ContainsFunc(reflect.VisibleFields(c.JSON), func(field reflect.StructField) bool {
		tag, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		return tag == name
	})
}
