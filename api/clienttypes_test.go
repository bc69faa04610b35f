package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api/openapi"
	"github.com/windrow-dev/windrow/api/reference"
)

// generated starts the files with the types of the clients.
const generated = "Types of the HTTP API. To update this file, run: go test ./api -update"

// TestClientTypes compares the types of the clients for TypeScript and Python with the
// API description.
func TestClientTypes(t *testing.T) {
	descriptions, err := comments("../sdk/wire") // those in the program can be older
	if err != nil {
		t.Fatal(err)
	}
	d, err := reference.Document((&Server{}).endpoints(), tags, descriptions)
	if err != nil {
		t.Fatal(err)
	}
	current(t, "../sdk/javascript/client/src/api.ts", []byte(typescriptTypes(d)))
	current(t, "../sdk/python/windrow/api.py", []byte(pythonTypes(t, d)))
}

// optional reports whether a field can be missing.
func optional(s *openapi.Schema, field string) bool { return !slices.Contains(s.Required, field) }

// withoutNull returns a schema without null. Clients omit a field instead.
func withoutNull(s *openapi.Schema) *openapi.Schema {
	c := *s
	if names, ok := s.Type.([]string); ok {
		c.Type = names[0]
	}
	c.Enum = slices.DeleteFunc(slices.Clone(s.Enum), func(v any) bool { return v == nil })
	c.AnyOf = slices.DeleteFunc(slices.Clone(s.AnyOf), func(o *openapi.Schema) bool { return o.Type == "null" })
	return &c
}

// typeNames writes the types of one language.
type typeNames struct {
	names map[any]string // by the type in JSON Schema
	list  func(items string) string
	table func(values string) string
	enum  func(values []string) string
	// object writes a type with fields. It has no name of its own.
	object func(s *openapi.Schema) string
	ref    func(name string) string
}

// of returns the type of a schema.
func (n *typeNames) of(s *openapi.Schema) string {
	if name, ok := strings.CutPrefix(s.Ref, "#/components/schemas/"); ok {
		return n.ref(name)
	}
	if types, ok := s.Type.([]string); ok { // a name and "null"
		return n.of(withoutNull(s)) + " | " + n.names[types[1]]
	}
	switch {
	case len(s.Enum) > 0:
		values := make([]string, len(s.Enum))
		for i, v := range s.Enum {
			b, _ := json.Marshal(v) // a string or a number
			values[i] = string(b)
		}
		return n.enum(values)
	case len(s.Properties) > 0:
		return n.object(s)
	case len(s.AnyOf) > 0 && s.Type == nil:
		var parts []string
		for _, part := range s.AnyOf {
			if name := n.of(part); !slices.Contains(parts, name) {
				parts = append(parts, name)
			}
		}
		return strings.Join(parts, " | ")
	case s.Type == "array" && s.Items != nil:
		return n.list(n.of(s.Items))
	case s.Type == "object":
		if values, ok := s.Additional.(*openapi.Schema); ok {
			return n.table(n.of(values))
		}
		return n.table(n.names[nil])
	}
	return n.names[s.Type]
}

func typescriptTypes(d *openapi.Document) string {
	n := &typeNames{
		names: map[any]string{"string": "string", "integer": "number", "number": "number", "boolean": "boolean", "null": "null", "array": "unknown[]",
			nil: "unknown"},
		list: func(items string) string {
			if strings.ContainsAny(items, " ") {
				items = "(" + items + ")"
			}
			return items + "[]"
		},
		table: func(values string) string { return "Record<string, " + values + ">" },
		enum:  func(values []string) string { return strings.Join(values, " | ") },
		ref:   func(name string) string { return name },
	}
	n.object = func(s *openapi.Schema) string {
		var fields []string
		for _, p := range s.Properties {
			fields = append(fields, typescriptField(n, s, p))
		}
		return "{ " + strings.Join(fields, "; ") + " }"
	}
	b := &strings.Builder{}
	fmt.Fprintf(b, "// %s\n", generated)
	for _, c := range d.Components.Schemas {
		b.WriteString("\n" + typescriptComment("", c.Value.Description))
		if len(c.Value.Properties) == 0 {
			fmt.Fprintf(b, "export type %s = %s;\n", c.Name, n.of(c.Value))
			continue
		}
		fmt.Fprintf(b, "export interface %s {\n", c.Name)
		for _, p := range c.Value.Properties {
			fmt.Fprintf(b, "%s  %s;\n", typescriptComment("  ", p.Value.Description), typescriptField(n, c.Value, p))
		}
		b.WriteString("}\n")
	}
	b.WriteString("\n" + typescriptComment("",
		"Endpoints lists the endpoints that exchange JSON, with the types of their parameters, bodies and responses.") + "export interface Endpoints {\n")
	for _, path := range d.Paths {
		for _, op := range path.Value.Operations {
			if e := typescriptEndpoint(n, d, op.Value); e != "" {
				fmt.Fprintf(b, "%s  %q: %s;\n", typescriptComment("  ", op.Value.Summary), strings.ToUpper(op.Name)+" "+path.Name, e)
			}
		}
	}
	return b.String() + "}\n"
}

func typescriptComment(indent, text string) string {
	if text == "" {
		return ""
	}
	return indent + "/** " + strings.ReplaceAll(text, "*/", "* /") + " */\n"
}

func typescriptField(n *typeNames, s *openapi.Schema, p openapi.Member[*openapi.Schema]) string {
	if optional(s, p.Name) {
		return p.Name + "?: " + n.of(withoutNull(p.Value))
	}
	return p.Name + ": " + n.of(p.Value)
}

// ownParameters are parameters that the client sets itself.
var ownParameters = []string{"min_index", "namespace"}

// typescriptEndpoint returns the type of an endpoint, or "" if it exchanges something
// other than JSON.
func typescriptEndpoint(n *typeNames, d *openapi.Document, op *openapi.Operation) string {
	var query, responses []string
	for _, p := range op.Parameters {
		if name, ok := strings.CutPrefix(p.Ref, "#/components/parameters/"); ok {
			p, _ = d.Components.Parameters.Get(name)
		}
		if p.In == "query" && !slices.Contains(ownParameters, p.Name) {
			query = append(query, p.Name+"?: "+n.of(p.Schema))
		}
	}
	for _, r := range op.Responses {
		if r.Name >= "300" {
			continue
		}
		media, ok := r.Value.Content.Get("application/json")
		switch {
		case len(r.Value.Content) == 0:
			responses = append(responses, "void")
		case !ok || media.Schema == nil:
			return ""
		default:
			for part := range strings.SplitSeq(n.of(media.Schema), " | ") {
				if !slices.Contains(responses, part) {
					responses = append(responses, part)
				}
			}
		}
	}
	if len(responses) == 0 { // for browsers, which are led to another page
		return ""
	}
	body := ""
	if op.Body != nil {
		media, ok := op.Body.Content.Get("application/json")
		switch {
		case !ok:
			return ""
		case media.Schema.Additional == false && len(media.Schema.Properties) == 0: // {}
		case op.Body.Required:
			body = "body: " + n.of(media.Schema) + "; "
		default:
			body = "body?: " + n.of(media.Schema) + "; "
		}
	}
	parameters := ""
	if len(query) > 0 {
		parameters = "query?: { " + strings.Join(query, "; ") + " }; "
	}
	return "{ " + parameters + body + "response: " + strings.Join(responses, " | ") + " }"
}

// pythonRoots are the types that the Python client uses itself. The file has them and
// those that they refer to.
var pythonRoots = []string{"Call", "Canvas", "Clear", "Cleared", "Cluster", "Dismiss", "Dismissed", "Event", "Replay", "Replayed", "RetriedMany", "RetryMany",
	"RevokeMany", "RevokedMany", "Run", "RunTask",
	"Started", "Submitted", "Task", "TaskRetry", "TaskUpdate", "WorkflowStart"}

func pythonTypes(t *testing.T, d *openapi.Document) string {
	used := map[string]bool{}
	n := &typeNames{
		names: map[any]string{"string": "str", "integer": "int", "number": "float", "boolean": "bool", "null": "None", "array": "list[Any]", nil: "Any"},
		list:  func(items string) string { return "list[" + items + "]" },
		table: func(values string) string { return "dict[str, " + values + "]" },
		enum:  func(values []string) string { return "Literal[" + strings.Join(values, ", ") + "]" },
		// Python has no types for objects without a name.
		object: func(*openapi.Schema) string { return "dict[str, Any]" },
	}
	var queue []string
	n.ref = func(name string) string {
		if !used[name] {
			used[name] = true
			queue = append(queue, name)
		}
		return name
	}
	for _, name := range pythonRoots {
		n.ref(name)
	}
	classes := map[string]string{}
	for len(queue) > 0 {
		name := queue[0]
		queue = queue[1:]
		s, ok := d.Components.Schemas.Get(name)
		if !ok {
			t.Fatalf("the API description has no type %s", name)
		}
		classes[name] = pythonType(n, name, s)
	}
	b := &strings.Builder{}
	fmt.Fprintf(b, "\"\"\"%s\"\"\"\n\nfrom __future__ import annotations\n\nfrom typing import Any, Literal, TypedDict, Union\n", generated)
	for _, c := range d.Components.Schemas {
		b.WriteString(classes[c.Name])
	}
	return b.String()
}

// pythonType returns a TypedDict. The fields that are always present are in a class of
// their own, because Python 3.10 cannot mark single fields.
func pythonType(n *typeNames, name string, s *openapi.Schema) string {
	if len(s.Properties) == 0 {
		parts := strings.Split(n.of(s), " | ")
		for i, part := range parts {
			if s.AnyOf != nil && s.AnyOf[0].Ref != "" && i == 0 {
				parts[i] = fmt.Sprintf("%q", part) // a class that follows
			}
		}
		of := parts[0]
		if len(parts) > 1 {
			of = "Union[" + strings.Join(parts, ", ") + "]"
		}
		return fmt.Sprintf("\n\n%s = %s\n%s", name, of, pythonDoc("", s.Description))
	}
	var always, sometimes string
	for _, p := range s.Properties {
		if optional(s, p.Name) {
			sometimes += "    " + p.Name + ": " + n.of(withoutNull(p.Value)) + "\n" + pythonDoc("    ", p.Value.Description)
		} else {
			always += "    " + p.Name + ": " + n.of(p.Value) + "\n" + pythonDoc("    ", p.Value.Description)
		}
	}
	doc := pythonDoc("    ", s.Description) + "\n"
	switch {
	case sometimes == "":
		return fmt.Sprintf("\n\nclass %s(TypedDict):\n%s%s", name, doc, always)
	case always == "":
		return fmt.Sprintf("\n\nclass %s(TypedDict, total=False):\n%s%s", name, doc, sometimes)
	}
	return fmt.Sprintf("\n\nclass _%s(TypedDict):\n%s\n\nclass %s(_%s, total=False):\n%s%s", name, always, name, name, doc, sometimes)
}

func pythonDoc(indent, text string) string {
	if text == "" {
		return ""
	}
	text = strings.NewReplacer(`\`, `\\`, `"`, "`").Replace(text)
	return indent + `"""` + text + `"""` + "\n"
}
