package importrules

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// rulesPage has the tables of packages and libraries.
const rulesPage = "docs/design/packages.md"

// packageRule defines which packages of this repository a package can import.
// It can also import everything that those packages can import. A path that
// ends in /... includes the package and all packages below it. If several rules
// match, the longest path applies.
type packageRule struct {
	path    string
	imports []string
	// noLibraries allows only the standard library and packages of this repository.
	noLibraries bool
}

// library is an external library that only some packages can import.
type library struct {
	module   string // path of the Go module; includes all its packages
	packages []string
	reason   string
}

// rules are the import rules of the repository.
type rules struct {
	packages  []packageRule
	libraries []library
}

// deterministic lists the packages whose code runs inside Apply, where every
// node must have the same result.
var deterministic = []string{
	"queue", "queue/heap", "queue/history", "queue/limit", "queue/match", "queue/workerproto", "workflow",
	"cluster/command/...", "cluster/catalog/...", "cluster/state/...",
}

// readRules reads the tables of rulesPage.
func readRules(t *testing.T) rules {
	t.Helper()
	page, err := os.ReadFile(filepath.Join(root(t), rulesPage))
	if err != nil {
		t.Fatal(err)
	}
	r := parseRules(string(page))
	if len(r.packages) == 0 || len(r.libraries) == 0 {
		t.Fatalf("%s has no table of packages or libraries", rulesPage)
	}
	return r
}

// quoted matches a path in a cell of a table.
var quoted = regexp.MustCompile("`([^`]+)`")

func parseRules(page string) (r rules) {
	var table string // its first heading
	for line := range strings.Lines(page) {
		cells := strings.Split(strings.Trim(strings.TrimSpace(line), "|"), "|")
		if len(cells) != 3 {
			continue
		}
		name := quoted.FindStringSubmatch(cells[0])
		switch {
		case name == nil && !strings.Contains(cells[0], "---"):
			table = strings.TrimSpace(cells[0])
		case name == nil:
		case table == "Package":
			rule := packageRule{path: name[1], imports: paths(cells[2]), noLibraries: strings.Contains(cells[2], "no libraries")}
			if strings.TrimSpace(cells[2]) == "everything" {
				rule.imports = []string{"..."}
			}
			r.packages = append(r.packages, rule)
		case table == "Library":
			r.libraries = append(r.libraries, library{module: name[1], packages: paths(cells[1]), reason: strings.TrimSpace(cells[2])})
		}
	}
	return r
}

func paths(cell string) (list []string) {
	for _, m := range quoted.FindAllStringSubmatch(cell, -1) {
		list = append(list, m[1])
	}
	return list
}
