package state

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
)

var sentence = regexp.MustCompile(`[a-z]{2,} [a-z]+ [a-z]{2,}`)

// wordSink reports sentences in records that the log does not contain.
type wordSink struct {
	memory
	t   *testing.T
	log []byte
}

func (s wordSink) Put(key, value []byte) {
	if words := sentence.Find(value); words != nil && !bytes.Contains(s.log, words) {
		s.t.Errorf("a record of kind %q contains %q: store a queue.Reason", key[0], words)
	}
}

func TestRecords_containNoSentences(t *testing.T) {
	entries := readGolden(t, Version)
	m := New(wordSink{memory{}, t, slices.Concat(entries...)})
	for i, entry := range entries {
		m.Apply(uint64(i+1), bytes.Clone(entry))
		m.WriteChanges()
	}
}

// inspectCode calls visit for all syntax of the files that match the patterns, except tests.
func inspectCode(t *testing.T, visit func(at token.Position, n ast.Node) bool, patterns ...string) {
	t.Helper()
	fset := token.NewFileSet()
	for _, pattern := range patterns {
		names, _ := filepath.Glob(pattern)
		for _, name := range slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
			f, err := parser.ParseFile(fset, name, nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(f, func(n ast.Node) bool { return n != nil && visit(fset.Position(n.Pos()), n) })
		}
	}
}

// The golden log does not reach every error, so this test reads the code. Only errors of Go may
// have sentences: they stop a server, and are not stored.
func TestCode_containsNoSentences(t *testing.T) {
	inspectCode(t, func(at token.Position, n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			name := types.ExprString(n.Fun)
			return name != "fmt.Errorf" && name != "panic"
		case *ast.KeyValueExpr:
			if types.ExprString(n.Key) == "Message" {
				t.Errorf("%s sets a message: use queue.NewError", at)
			}
		case *ast.BasicLit:
			if sentence.MatchString(n.Value) && n.Value != `"the run before"` { // a value of waits_for, which is not stored
				t.Errorf("%s has the sentence %s: add it to queue.Sentences", at, n.Value)
			}
		}
		return true
	}, "*.go", "*/*.go")
}

// The compiler checks neither the codes of reasons nor the number of their details.
func TestReasons_matchTheirSentences(t *testing.T) {
	details, unused := map[string]int{}, map[string]bool{}
	for _, s := range queue.Sentences {
		details[s.Code], unused[s.Code] = len(strings.Fields(s.Details)), true
	}
	codeAt := map[string]int{"NewReason": 0, "queue.NewReason": 0, "queue.NewError": 1, "command.Refuse": 1}
	inspectCode(t, func(at token.Position, n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || call.Ellipsis.IsValid() {
			return true
		}
		name := types.ExprString(call.Fun)
		if name == "Refuse" && strings.Contains(at.Filename, "/command/") {
			name = "command.Refuse"
		}
		if i, ok := codeAt[name]; ok {
			code, _ := strconv.Unquote(types.ExprString(call.Args[i]))
			if want, known := details[code]; !known || want != len(call.Args)-i-1 {
				t.Errorf("%s: queue.Sentences has no reason %q with %d details", at, code, len(call.Args)-i-1)
			}
			delete(unused, code)
		}
		return true
	}, "../*/*.go", "*/*.go", "../../workflow/decide/*.go", "../../queue/*.go")
	for code := range unused {
		t.Errorf("nothing uses the reason %q", code)
	}
}
