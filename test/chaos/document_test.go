package chaos

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
)

// document is the OpenAPI description that a node serves.
type document struct{ root map[string]any }

// operation is an endpoint with a method.
type operation struct {
	id, method, path string
	def              map[string]any
}

func readDocument(t testing.TB, n *testnode.Node) *document {
	t.Helper()
	d := &document{}
	if err := json.Unmarshal(n.Do("GET", "/openapi.json", nil).Body, &d.root); err != nil {
		t.Fatal(err)
	}
	return d
}

func (d *document) operations() []operation {
	var list []operation
	paths := d.root["paths"].(map[string]any)
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		item := paths[path].(map[string]any)
		for _, method := range slices.Sorted(maps.Keys(item)) {
			def := item[method].(map[string]any)
			list = append(list, operation{def["operationId"].(string), strings.ToUpper(method), path, def})
		}
	}
	return list
}

// follow resolves references within the document.
func (d *document) follow(v any) map[string]any {
	s, _ := v.(map[string]any)
	for s["$ref"] != nil {
		var at any = d.root
		for token := range strings.SplitSeq(strings.TrimPrefix(s["$ref"].(string), "#/"), "/") {
			at = at.(map[string]any)[token]
		}
		s = at.(map[string]any)
	}
	return s
}

// size is the size of the values in a request.
type size int

const (
	small size = iota
	typical
	largest
)

// maxBody is the maximum size of a request in bytes.
const maxBody = 3 << 20

// maker generates values that the document allows.
type maker struct {
	*document
	rand *rand.Rand
	size size
	left int // remaining number of bytes for the request
	// named returns a value that makes sense on this cluster, or nil.
	named func(name string) any
}

func (m *maker) value(name string, schema any, depth int) any {
	if v := m.named(name); v != nil {
		return v
	}
	s := m.follow(schema)
	for _, key := range []string{"enum", "examples"} {
		if list, ok := s[key].([]any); ok && (key == "enum" || m.rand.IntN(3) > 0 || s["pattern"] != nil) {
			return list[m.rand.IntN(len(list))]
		}
	}
	if forms, ok := s["anyOf"].([]any); ok {
		return m.value(name, forms[m.rand.IntN(len(forms))], depth)
	}
	kind, _ := s["type"].(string)
	if kinds, ok := s["type"].([]any); ok {
		kind, _ = kinds[m.rand.IntN(len(kinds))].(string)
	}
	switch kind {
	case "null":
		return nil
	case "boolean":
		return m.rand.IntN(2) == 0
	case "integer", "number":
		lowest, highest := bound(s, "minimum", 0), min(bound(s, "maximum", 1000), 1000)
		return []int{lowest, highest, lowest + m.rand.IntN(max(highest-lowest, 1))}[m.rand.IntN(3)]
	case "string":
		return m.text(s)
	case "array":
		return m.list(s, depth)
	case "object":
		return m.object(s, depth)
	}
	return m.any(depth)
}

func bound(s map[string]any, key string, usual int) int {
	if n, ok := s[key].(float64); ok {
		return int(n)
	}
	return usual
}

// length returns a random length of at most limit for a text or list.
func (m *maker) length(limit int) int {
	switch m.size {
	case small:
		return m.rand.IntN(min(limit, 3) + 1)
	case typical:
		return m.rand.IntN(min(limit, 60) + 1)
	default:
		return limit
	}
}

func (m *maker) text(s map[string]any) string {
	if s["pattern"] != nil {
		return "n" + string(rune('1'+m.rand.IntN(5)))
	}
	n := max(min(m.length(bound(s, "maxLength", 64<<10)), m.left), 0)
	m.left -= n
	return strings.Repeat([]string{"a", "x y", "<é>", `"\`}[m.rand.IntN(4)], n)[:n/4*4]
}

func (m *maker) list(s map[string]any, depth int) any {
	out := []any{}
	for range m.length(bound(s, "maxItems", 1000)) {
		m.left -= 2
		if m.left <= 0 || depth > 3 {
			break
		}
		out = append(out, m.value("", s["items"], depth+1))
	}
	return out
}

func (m *maker) object(s map[string]any, depth int) any {
	out := map[string]any{}
	required, _ := s["required"].([]any)
	properties, _ := s["properties"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		// Only a few optional fields at a time, so that most combinations make
		// sense.
		if slices.Contains(required, any(name)) || depth < 3 && m.rand.IntN(6) == 0 {
			out[name] = m.value(name, properties[name], depth+1)
		}
	}
	if more, ok := s["additionalProperties"].(map[string]any); ok {
		for i := range m.length(64) {
			m.left -= 8
			if m.left <= 0 || depth > 3 {
				break
			}
			out["key"+string(rune('a'+i%26))+string(rune('a'+i/26))] = m.value("", more, depth+1)
		}
	}
	return out
}

// any generates arbitrary JSON. Numbers are small, because a guest may wait
// that many milliseconds.
func (m *maker) any(depth int) any {
	switch m.rand.IntN(6) {
	case 0:
		return nil
	case 1:
		return m.rand.IntN(2) == 0
	case 2:
		return m.rand.IntN(300)
	case 3:
		return m.text(map[string]any{})
	case 4:
		return m.list(map[string]any{"items": map[string]any{}, "maxItems": 20.0}, depth+1)
	}
	return map[string]any{"a": m.text(map[string]any{}), "n": m.rand.IntN(100)}
}
