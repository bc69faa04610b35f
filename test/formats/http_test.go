package formats

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// openAPI is the part of an OpenAPI document on which clients rely.
type openAPI struct {
	Info       struct{ Version string }
	Paths      map[string]map[string]operation
	Components struct {
		Schemas    map[string]*schema
		Parameters map[string]parameter
	}
}

type operation struct {
	Parameters  []parameter
	RequestBody body
	Responses   map[string]body
}

type parameter struct {
	Ref      string `json:"$ref"`
	Name, In string
	Required bool
	Schema   *schema
}

type body struct {
	Ref     string `json:"$ref"`
	Content map[string]struct{ Schema *schema }
}

// schema is a JSON Schema, by keyword.
type schema map[string]json.RawMessage

// get decodes a keyword. It returns the zero value if the keyword is missing, or has another type.
func get[T any](s *schema, keyword string) (value T) {
	if json.Unmarshal((*s)[keyword], &value) != nil {
		var zero T
		return zero
	}
	return value
}

// Compatibility depends on the direction: a response can gain a required field, but a request cannot.
const (
	request  = "request"
	response = "response"
)

// httpFacts collects the facts about an OpenAPI document.
type httpFacts struct {
	document openAPI
	facts    facts
	seen     map[string]bool
}

func (h *httpFacts) addOperation(name string, o operation) {
	var required []string
	for _, p := range o.Parameters {
		place := name + " " + p.Name
		if p.Ref != "" {
			place = path.Base(p.Ref)
			p = h.document.Components.Parameters[place]
			h.facts.add("request %s takes %s", name, place)
		}
		if p.Required {
			required = append(required, p.Name)
		}
		h.addSchema(request, fmt.Sprintf("%s (%s %s)", place, p.In, p.Name), p.Schema)
	}
	h.facts.add("request %s requires %v", name, required)
	for mediaType, content := range o.RequestBody.Content {
		h.addSchema(request, name+" "+mediaType, content.Schema)
	}
	for status, b := range o.Responses {
		if b.Ref != "" { // an error, which has the schema Problem
			continue
		}
		h.facts.add("response %s %s", name, status)
		for mediaType, content := range b.Content {
			h.addSchema(response, fmt.Sprintf("%s %s %s", name, status, mediaType), content.Schema)
		}
	}
}

func (h *httpFacts) addComponent(direction, name string) {
	if !h.seen[direction+name] {
		h.seen[direction+name] = true
		h.addSchema(direction, name, h.document.Components.Schemas[name])
	}
}

// addSchema adds the facts about the value at a place, such as Task.error.type.
func (h *httpFacts) addSchema(direction, place string, s *schema) {
	if s == nil {
		return
	}
	if ref := get[string](s, "$ref"); ref != "" {
		h.facts.add("%s %s is %s", direction, place, path.Base(ref))
		h.addComponent(direction, path.Base(ref))
		return
	}
	if alternatives := slices.Concat(get[[]*schema](s, "anyOf"), get[[]*schema](s, "allOf")); len(alternatives) > 0 {
		for _, alternative := range alternatives {
			h.addSchema(direction, place, alternative)
		}
	} else {
		h.facts.add("%s %s is %s", direction, place, typeOf(s, direction))
	}
	for _, value := range get[[]json.RawMessage](s, "enum") {
		h.facts.add("%s %s can be %s", direction, place, value)
	}
	for name, property := range get[map[string]*schema](s, "properties") {
		h.addSchema(direction, place+"."+name, property)
	}
	if direction == response {
		for _, name := range get[[]string](s, "required") {
			h.facts.add("response %s always has %s", place, name)
		}
	}
	h.addSchema(direction, place+"[]", get[*schema](s, "items"))
	h.addSchema(direction, place+".*", get[*schema](s, "additionalProperties"))
}

// typeOf returns the type of a schema. In a request, that includes its limits, so that a new limit is a change.
func typeOf(s *schema, direction string) string {
	keywords := []string{"type", "format"}
	if direction == request {
		keywords = append(keywords, "required", "default", "minimum", "maximum", "pattern", "minLength", "maxLength", "minItems", "maxItems", "maxProperties")
	}
	var parts []string
	for _, keyword := range keywords {
		if value, ok := (*s)[keyword]; ok {
			compact, _ := json.Marshal(value) // it has been decoded
			parts = append(parts, keyword+" "+string(compact))
		}
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

func TestFormats_httpAPI(t *testing.T) {
	t.Parallel()
	h := httpFacts{facts: facts{}, seen: map[string]bool{}}
	if err := json.Unmarshal(inprocess.Start(t).Do("GET", "/openapi.json", nil).Body, &h.document); err != nil {
		t.Fatal(err)
	}
	for route, operations := range h.document.Paths {
		for method, o := range operations {
			h.addOperation(strings.ToUpper(method)+" "+route, o)
		}
	}
	h.addComponent(response, "Problem")
	compare(t, "http-api", description{"the HTTP API's version " + h.document.Info.Version, h.facts}, mayGrow)
}
