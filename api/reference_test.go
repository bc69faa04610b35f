package api_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gofiber/fiber/v2"
	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/reference"
)

// noLoader refuses to load any schema.
type noLoader struct{}

func (noLoader) Load(url string) (any, error) { return nil, fmt.Errorf("%s is not opened", url) }

// The document is complete, and its schemas are valid.
func TestReference(t *testing.T) {
	t.Parallel()
	b := start(t)
	a := b.do("GET", "/openapi.json", "").ok(200, nil)
	doc, err := jsonschema.UnmarshalJSON(strings.NewReader(a.body))
	if err != nil {
		t.Fatal(err)
	}
	c := jsonschema.NewCompiler()
	c.UseLoader(noLoader{})
	if err := c.AddResource("mem:///openapi.json", doc); err != nil {
		t.Fatal(err)
	}
	components := doc.(map[string]any)["components"].(map[string]any)
	for name := range components["schemas"].(map[string]any) {
		if _, err := c.Compile("mem:///openapi.json#/components/schemas/" + name); err != nil {
			t.Errorf("schema %s: %v", name, err)
		}
	}
	// Every reference has a target.
	for _, m := range regexp.MustCompile(`"\$ref":"#/components/([a-z]+)/([A-Za-z0-9_.]+)"`).FindAllStringSubmatch(a.body, -1) {
		if components[m[1]].(map[string]any)[m[2]] == nil {
			t.Errorf("%s refers to nothing", m[0])
		}
	}
	for _, e := range api.Endpoints() {
		for _, code := range e.Codes {
			if _, ok := endpoint.Problems[code]; !ok {
				t.Errorf("%s %s: no problem has the code %q", e.Method, e.Path, code)
			}
		}
	}
}

// Every route that Fiber serves is in the document.
func TestNothingUndocumented(t *testing.T) {
	t.Parallel()
	b := start(t)
	var doc struct {
		Paths map[string]map[string]struct {
			ID string `json:"operationId"`
		} `json:"paths"`
	}
	if err := json.Unmarshal([]byte(b.do("GET", "/openapi.json", "").ok(200, nil).body), &doc); err != nil {
		t.Fatal(err)
	}
	var served, documented, ids []string
	for _, stack := range b.srv.App().Stack() {
		for _, r := range stack {
			path := reference.Path(strings.Replace(r.Path, "/+", "/:name", 1)) // see endpoint.NestedName
			if r.Method != fiber.MethodHead && !middleware(r) {
				served = append(served, strings.ToLower(r.Method)+" "+path)
			}
		}
	}
	for path, item := range doc.Paths {
		for method, op := range item {
			documented = append(documented, method+" "+path)
			ids = append(ids, op.ID)
		}
	}
	slices.Sort(served)
	served = slices.Compact(served)
	slices.Sort(documented)
	slices.Sort(ids)
	if !slices.Equal(served, documented) {
		t.Errorf("served: %q\ndocumented: %q", served, documented)
	}
	if n := len(slices.Compact(ids)); n != len(documented) {
		t.Errorf("%d operation ids for %d operations", n, len(documented))
	}
}

// middleware reports whether a route comes from app.Use, which registers it for
// every method.
func middleware(r *fiber.Route) bool { return r.Path == "/" && r.Method != fiber.MethodGet }

func TestDocsPage(t *testing.T) {
	t.Parallel()
	b := start(t)
	a := b.do("GET", "/docs", "").ok(200, nil)
	if policy := a.header.Get("Content-Security-Policy"); a.header.Get("Content-Type") != endpoint.TypePage || strings.Count(policy, "'sha256-") != 2 {
		t.Errorf("%v", a.header)
	}
	if m := regexp.MustCompile(`(?:src|href)="?(?:https?:)?//[^" ]*`).FindString(a.body); m != "" {
		t.Errorf("the page asks others: %s", m)
	}
}
