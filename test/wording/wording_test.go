package wording

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// object is something that users create.
const object = `(queue|schedule|workflow|task|run|pool|module|version|variable|secret|connection|webhook|route|namespace)s?\b`

// phrases are almost always wrong in texts for users. Each one has a better wording.
var phrases = []struct {
	wrong  *regexp.Regexp
	better string
}{
	{regexp.MustCompile(`\banew\b`), "again"},
	{regexp.MustCompile(`\bat the most\b`), "at most"},
	{regexp.MustCompile(`\b(is|are|was|were) told\b`), "receives, is notified"},
	{regexp.MustCompile(`\btells (which|what|where|when|how|whether)\b`), "says, shows"},
	{regexp.MustCompile(`\bby itself\b`), "automatically"},
	{regexp.MustCompile(`\btaken back\b`), "undone"},
	{regexp.MustCompile(`\bunder way\b`), "running"},
	{regexp.MustCompile(`(?i)\bwhoever\b`), "the user, the client"},
	{regexp.MustCompile(`\b(is|are) no (valid )?(JSON|UTF-8|YAML|number|name|duration|list|object)\b`), "is not a valid …"},
	{regexp.MustCompile(`(%[dqsv]|\bthis|\bit|\bwhich|\bthat) (is|are) no ([a-km-z]|l[^o])`), "is not a"},
	{regexp.MustCompile(`\b(is|are) to be [a-z]+|\b(who|which|that|it) (is|are) to [a-z]+`), "must"},
	{regexp.MustCompile(`\b(is|are|was|were) there\b`), "exists, appears"},
	{regexp.MustCompile(`\b(is|are) given together with\b`), "cannot be used together with"},
	{regexp.MustCompile(`; trying again\b`), ", retrying"},
	{regexp.MustCompile(`\bgive (it )?back\b`), "return, pass"},
	{regexp.MustCompile(`\bso many\b`), "this many"},
	{regexp.MustCompile(`\bof use\b`), "useful"},
	{regexp.MustCompile(`\bmake it with\b`), "create it with"},
	{regexp.MustCompile(`\btakes? (no|any)\b`), "accepts, has"},
	{regexp.MustCompile(`\bmay have (%d|up to|at most|[0-9])`), "the limit is"},
	{regexp.MustCompile(`\bgo(es)? on\b`), "continues"},
	{regexp.MustCompile(` begins? |\bBeg(in|an|un)\b`), "starts"},
	{regexp.MustCompile(`\bat once\b`), "immediately, at the same time"},
	{regexp.MustCompile(`\bbehind (it|them|this|that|the (node|task)s?)\b`), "after, downstream"},
	{regexp.MustCompile(`\b[Pp]uts? (a|an|the|your|another) (new )?` + object), "create, update"},
	{regexp.MustCompile(`\b[Mm]akes? (a|an|another) (new )?` + object), "create"},
	{regexp.MustCompile(`\btells? (a|the|you|it|them|others|clients|users)\b`), "report, notify"},
	{regexp.MustCompile(`\b(came|comes) too late\b`), "arrived too late"},
	{regexp.MustCompile(`\bwhat (waits|stands|(is|was) left)\b`), "waiting tasks, the rest"},
	{regexp.MustCompile(`\b(stands?|stood)\b`), "is, is used with, means, unchanged"},
	{regexp.MustCompile(`\bno longer kept\b|\bnot kept any more\b`), "no longer stored"},
}

var skipped = map[string]bool{"node_modules": true, "dist": true, "testdata": true, ".git": true, "test": true, "bin": true,
	"design": true, "testnode": true, "chaos": true, "suite": true, "bench": true}

// TestTexts_haveNoConfusingPhrases checks string literals in Go, the docs, the web UI
// and the descriptions of the API.
func TestTexts_haveNoConfusingPhrases(t *testing.T) {
	root := filepath.Join("..", "..")
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if skipped[d.Name()] {
				return filepath.SkipDir
			}
			return nil
		}
		name, err := filepath.Rel(root, path)
		if err != nil {
			return err
		}
		name = filepath.ToSlash(name)
		return checkFile(t, path, name)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// comment matches a line of a comment in JavaScript.
var comment = regexp.MustCompile(`^\s*(//|/?\*)`)

func checkFile(t *testing.T, path, name string) error {
	switch ext := filepath.Ext(name); {
	case strings.HasSuffix(name, "_test.go"), strings.HasPrefix(name, "test/wording/"), name == "CONTRIBUTING.md", strings.HasSuffix(name, "DESIGN.md"):
		return nil
	case ext == ".go":
		return checkGo(t, path, name)
	case ext == ".md", ext == ".svelte", strings.HasPrefix(name, "api/ui/src/"), name == "api/reference/descriptions.json":
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		for i, line := range strings.Split(string(text), "\n") {
			if ext == ".md" || !comment.MatchString(line) {
				check(t, name, i+1, line)
			}
		}
	}
	return nil
}

func checkGo(t *testing.T, path, name string) error {
	files := token.NewFileSet()
	f, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	ast.Inspect(f, func(n ast.Node) bool {
		if text, ok := n.(*ast.BasicLit); ok && text.Kind == token.STRING {
			check(t, name, files.Position(text.Pos()).Line, text.Value)
		}
		return true
	})
	return nil
}

func check(t *testing.T, name string, line int, text string) {
	for _, p := range phrases {
		if found := p.wrong.FindString(text); found != "" {
			t.Errorf("%s:%d: replace %q, for example by %q", name, line, found, p.better)
		}
	}
}
