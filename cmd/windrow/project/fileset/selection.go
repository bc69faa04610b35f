package fileset

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Selection holds the files that the user has included and excluded in pyproject.toml.
type Selection struct{ Include, Exclude Patterns }

// Patterns matches the names of files like the lines of .gitignore: a pattern without a slash matches in all folders, * and ? match
// within a name, ** matches any folders, and a folder matches with all its files. Negation with ! and classes such as [a-z] are not supported.
type Patterns struct {
	list []string // relative to the root, without a leading / or ./
	all  *regexp.Regexp
}

// NewPatterns compiles a list of patterns. An empty list matches nothing.
// For example, *.csv becomes ^(?:(?:.*/)?[^/]*\.csv)(?:/|$), whose end also accepts the files in a matching folder.
func NewPatterns(list []string) Patterns {
	if len(list) == 0 {
		return Patterns{}
	}
	// The wildcards are replaced after QuoteMeta has escaped them.
	wildcards := strings.NewReplacer(
		`\*\*/`, `(?:.*/)?`,
		`\*\*`, `.*`,
		`\*`, `[^/]*`,
		`\?`, `[^/]`,
	)
	list = slices.Clone(list)
	parts := make([]string, len(list))
	for i, p := range list {
		p = strings.TrimSuffix(p, "/")
		if !strings.Contains(p, "/") {
			p = "**/" + p
		}
		list[i] = strings.TrimPrefix(path.Clean(p), "/")
		parts[i] = wildcards.Replace(regexp.QuoteMeta(list[i]))
	}
	return Patterns{list: list, all: regexp.MustCompile(`^(?:` + strings.Join(parts, "|") + `)(?:/|$)`)}
}

// Match reports whether a pattern matches a slash-separated name.
func (p Patterns) Match(name string) bool { return p.all != nil && p.all.MatchString(name) }

// leadsInto reports whether a pattern matches a folder, or starts with its name.
func (p Patterns) leadsInto(folder string) bool {
	startsWithFolder := func(pattern string) bool { return strings.HasPrefix(pattern, folder+"/") }
	return p.Match(folder) || slices.ContainsFunc(p.list, startsWithFolder)
}

// Excludes reports whether the user does not want a file. Include wins over Exclude.
func (s Selection) Excludes(name string) bool { return s.Exclude.Match(name) && !s.Include.Match(name) }

// addGenerated adds the omitted files that the user has included, and those that programs read without an error if they are
// missing: compiled translations, and the names of Django's static files.
func (c *Collector) addGenerated() {
	for _, top := range slices.Sorted(maps.Keys(c.Omitted)) {
		root := c.Omitted[top]
		_ = filepath.WalkDir(root, func(file string, e fs.DirEntry, err error) error {
			if err != nil {
				return nil //nolint:nilerr // an unreadable file was not meant for tasks
			}
			name := top + filepath.ToSlash(strings.TrimPrefix(file, root))
			if e.IsDir() && isForTools(file) && !c.Include.leadsInto(name) {
				return filepath.SkipDir
			}
			if !e.Type().IsRegular() {
				return nil
			}
			isGenerated := path.Ext(name) == ".mo" || e.Name() == "staticfiles.json"
			if c.Include.Match(name) || (isGenerated && !c.Exclude.Match(name)) {
				c.Files[name] = file
				delete(c.Omitted, name)
			}
			return nil
		})
	}
}

// EmptyFolders returns the paths of the folders that have only hidden files and logs. Programs expect them, but an archive has only
// files. So the keys are the names of files that can keep them.
func (c *Collector) EmptyFolders() map[string]string {
	found := map[string]string{}
	for name, dir := range c.folders {
		if !c.Excludes(name) && countsAsEmpty(dir) {
			found[name+"/.keep"] = dir
		}
	}
	return found
}

func countsAsEmpty(dir string) bool {
	isContent := func(e fs.DirEntry) bool { return e.IsDir() || !hiddenOrLog.MatchString(e.Name()) }
	entries, err := os.ReadDir(dir)
	return err == nil && !slices.ContainsFunc(entries, isContent)
}

// hiddenOrLog matches names such as .gitkeep, app.log and app.log.1.
var hiddenOrLog = regexp.MustCompile(`^\.|\.log(\.|$)`)

// isForTools reports whether a folder is hidden or has installed packages. addGenerated enters it only if an Include pattern names it.
func isForTools(dir string) bool {
	return strings.HasPrefix(filepath.Base(dir), ".") || filepath.Base(dir) == "node_modules" || Exists(dir, "pyvenv.cfg")
}

// omitTestData leaves only the Python files in packages called tests that contain tests. Other code can import their helpers.
func (c *Collector) omitTestData() {
	folders := map[string]bool{}
	for name := range c.Omitted {
		if IsTest(name) {
			folders[TestsFolder(name)] = true
		}
	}
	maps.DeleteFunc(c.Files, func(name, _ string) bool {
		folder := TestsFolder(name)
		return folder != "" && folders[folder] && path.Ext(name) != ".py" && !c.Include.Match(name)
	})
}

// TestsFolder returns the outermost folder called tests that contains a file, or "".
func TestsFolder(name string) string {
	if i := strings.Index("/"+name, "/tests/"); i >= 0 {
		return name[:i+len("tests")]
	}
	return ""
}

// IncludeAdvice says how to upload omitted files.
const IncludeAdvice = "list them as include in [tool.windrow] of pyproject.toml"

// Summarize joins the first names of a list.
func Summarize(names []string, limit int) string {
	if len(names) > limit {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
	}
	return strings.Join(names, ", ")
}
