package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/reference"
)

var update = flag.Bool("update", false, "write the API documentation and the types of the clients")

// TestDescriptions compares descriptions.json with the comments of sdk/wire.
func TestDescriptions(t *testing.T) {
	want, err := comments("../sdk/wire")
	if err != nil {
		t.Fatal(err)
	}
	current(t, "reference/descriptions.json", want)
}

// current compares a generated file with the present one. With -update it
// writes the file.
func current(t *testing.T, file string, want []byte) {
	t.Helper()
	if *update {
		if err := os.WriteFile(file, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	have, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(have, want) {
		t.Errorf("%s is not what the code says now; run: go test ./api -update", file)
	}
}

// comments collects the Go comments of types and of their JSON fields.
func comments(dir string) ([]byte, error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return nil, err
	}
	found := map[string]string{}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			return nil, err
		}
		for _, d := range f.Decls {
			if g, ok := d.(*ast.GenDecl); ok {
				for _, spec := range g.Specs {
					if s, ok := spec.(*ast.TypeSpec); ok && s.Name.IsExported() {
						typeComments(found, g, s)
					}
				}
			}
		}
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	err = e.Encode(found)
	return b.Bytes(), err
}

func typeComments(found map[string]string, g *ast.GenDecl, s *ast.TypeSpec) {
	note := func(name string, groups ...*ast.CommentGroup) {
		for _, c := range groups {
			if text := strings.Join(strings.Fields(c.Text()), " "); text != "" {
				found[name] = text
			}
		}
	}
	name := s.Name.Name
	note(name, g.Doc, s.Doc)
	fields, ok := s.Type.(*ast.StructType)
	if !ok {
		return
	}
	members := map[string]string{} // names in JSON by names in Go
	for _, f := range fields.Fields.List {
		if f.Tag == nil {
			continue
		}
		tag, err := strconv.Unquote(f.Tag.Value)
		if err != nil {
			continue
		}
		field, _, _ := strings.Cut(reflect.StructTag(tag).Get("json"), ",")
		note(name+"."+field, f.Doc, f.Comment)
		for _, n := range f.Names {
			members[n.Name] = field
		}
	}
	for key, text := range found {
		if key == name || strings.HasPrefix(key, name+".") {
			found[key] = withJSONNames(text, key == name, members)
		}
	}
}

var goName = regexp.MustCompile(`"[^"]*"|[A-Za-z]+`)

// withJSONNames replaces the Go names of fields by their names in JSON. The first word
// of a type's comment is the name of the type.
func withJSONNames(text string, ofType bool, members map[string]string) string {
	first := true
	return goName.ReplaceAllStringFunc(text, func(word string) string {
		skip := first && ofType
		first = false
		if field := members[word]; field != "" && field != "-" && !skip {
			return "`" + field + "`"
		}
		return word
	})
}

const docsFile = "../docs/reference/api.md"

// TestDocs compares the tables of docs/reference/api.md with the code.
func TestDocs(t *testing.T) {
	have, err := os.ReadFile(docsFile)
	if err != nil {
		t.Fatal(err)
	}
	const begin, end = "<!-- routes: go test ./api -update -->\n", "<!-- end -->\n"
	head, rest, found := strings.Cut(string(have), begin)
	_, tail, closed := strings.Cut(rest, end)
	if !found || !closed {
		t.Fatalf("%s has no place for the routes", docsFile)
	}
	current(t, docsFile, []byte(head+begin+routesTable()+end+tail))
}

// routesTable returns all routes and all codes as Markdown.
func routesTable() string {
	var b strings.Builder
	b.WriteString("| endpoint | |\n| --- | --- |\n")
	for _, tag := range tags {
		for _, r := range (&Server{}).endpoints() {
			if r.Tag != tag.Name {
				continue
			}
			path := reference.Path(r.Path)
			mark := ""
			if r.Traits&endpoint.Idempotent != 0 {
				mark = " *"
			}
			fmt.Fprintf(&b, "| `%s %s`%s | %s |\n", r.Method, path, mark, r.Summary)
		}
	}
	b.WriteString("\n| code | status | |\n| --- | --- | --- |\n")
	codes := slices.SortedFunc(maps.Keys(endpoint.Problems), func(a, b string) int {
		return cmp.Or(endpoint.Problems[a].Status-endpoint.Problems[b].Status, strings.Compare(a, b))
	})
	for _, code := range codes {
		fmt.Fprintf(&b, "| `%s` | %d | %s |\n", code, endpoint.Problems[code].Status, endpoint.Problems[code].Title)
	}
	return b.String()
}
