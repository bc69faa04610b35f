package api

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api/openapi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestEndpoints_haveAllSteps names what is missing of a new endpoint. The steps are in
// docs/design/recipes.md, "an HTTP endpoint".
func TestEndpoints_haveAllSteps(t *testing.T) {
	client, err := clientCalls("../sdk")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range (&Server{}).endpoints() {
		missing := func(step string, is bool) {
			if is {
				t.Errorf("%s %s has no %s", e.Method, e.Path, step)
			}
		}
		missing("Summary: describe it in the …endpoints.go of its package", e.Summary == "")
		missing("known Tag: use one of the tags in api/endpoints.go, or add it there",
			!slices.ContainsFunc(tags, func(t openapi.Tag) bool { return t.Name == e.Tag }))
		missing("Replies: list the responses in the …endpoints.go of its package", len(e.Replies) == 0)
		missing("Example of its body: add it with WithExample, for the documentation and for random tests",
			e.Body != nil && !e.Body.Optional && slices.Contains(e.Body.Types, wire.TypeJSON) && e.Body.JSON != nil && e.Body.Example == nil)
		path, ok := strings.CutPrefix(e.Path, "/v1")
		if !ok || withoutClient[e.Method+" "+path] != "" {
			continue
		}
		path = regexp.MustCompile(`:\w+`).ReplaceAllString(path, "*")
		missing("method in the Go client: add one to sdk/, or the endpoint to withoutClient in this test", !client[e.Method+" "+path] && !client[path])
	}
}

// withoutClient lists endpoints for which this test finds no method in the Go client, and
// the reason.
var withoutClient = map[string]string{
	"POST /runs/:id/cancel": "the path is built from a variable",
	"POST /runs/:id/pause":  "the path is built from a variable",
	"POST /runs/:id/resume": "the path is built from a variable",
	"PUT /blobs/:digest":    "calls contain large values",
	"GET /blobs/:digest":    "results contain large values",
	"DELETE /routes":        "SetRoutes with an empty list does the same",
}

// clientCalls finds the requests of the Go client, such as "POST /queues/*/pause". If a
// function calls a helper, the method is unknown and the path stands alone.
func clientCalls(dir string) (map[string]bool, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return nil, err
	}
	calls := map[string]bool{}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			return nil, err
		}
		for _, d := range f.Decls {
			var methods, paths []string
			ast.Inspect(d, func(n ast.Node) bool {
				switch n := n.(type) {
				case *ast.SelectorExpr:
					if name, ok := strings.CutPrefix(n.Sel.Name, "Method"); ok {
						methods = append(methods, strings.ToUpper(name)+" ")
					}
				case ast.Expr:
					if p := pathIn(n); strings.HasPrefix(p, "/") {
						paths = append(paths, p)
						return false
					}
				}
				return true
			})
			if methods == nil {
				methods = []string{""}
			}
			for _, m := range methods {
				for _, p := range paths {
					calls[m+p] = true
				}
			}
		}
	}
	return calls, nil
}

// pathIn returns the path that an expression makes of strings, with * for its values.
func pathIn(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // empty for a number
		return text
	case *ast.BinaryExpr:
		return pathIn(e.X) + pathIn(e.Y)
	case *ast.CallExpr:
		if f, ok := e.Fun.(*ast.Ident); ok && f.Name == "stepPath" {
			return "/runs/*/tasks/*"
		} else if ok && f.Name == "escape" {
			return "*"
		}
	case *ast.Ident:
		return "*"
	}
	return ""
}
