package fileset

import (
	"bytes"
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
// within a name, ** matches any folders, and a folder matches with all its files.
type Patterns struct {
	list []string
	all  *regexp.Regexp
}

// NewPatterns compiles a list of patterns. An empty list matches nothing.
func NewPatterns(list []string) Patterns {
	if len(list) == 0 {
		return Patterns{}
	}
	wildcards := strings.NewReplacer(`\*\*/`, `(?:.*/)?`, `\*\*`, `.*`, `\*`, `[^/]*`, `\?`, `[^/]`)
	parts := make([]string, len(list))
	for i, p := range list {
		p = strings.TrimSuffix(p, "/")
		if !strings.Contains(p, "/") {
			p = "**/" + p
		}
		parts[i] = wildcards.Replace(regexp.QuoteMeta(strings.TrimPrefix(path.Clean(p), "/")))
	}
	return Patterns{list, regexp.MustCompile(`^(?:` + strings.Join(parts, "|") + `)(?:/|$)`)}
}

// Match reports whether a pattern matches a slash-separated name.
func (p Patterns) Match(name string) bool { return p.all != nil && p.all.MatchString(name) }

// Excludes reports whether the user does not want a file.
func (s Selection) Excludes(name string) bool { return s.Exclude.Match(name) && !s.Include.Match(name) }

// addGenerated adds the omitted files that the user has included, and those that programs read without an error if they are
// missing: compiled translations, and the names of Django's static files.
func (c *Collector) addGenerated() {
	for _, top := range slices.Sorted(maps.Keys(c.Omitted)) {
		root := c.Omitted[top]
		// What cannot be read was not meant for tasks.
		_ = filepath.WalkDir(root, func(file string, e fs.DirEntry, err error) error {
			name := top + filepath.ToSlash(strings.TrimPrefix(file, root))
			switch {
			case err != nil:
			case e.IsDir():
				if isForTools(file) && !c.Include.Match(name) && !slices.ContainsFunc(c.Include.list, func(p string) bool { return strings.HasPrefix(p, name+"/") }) {
					return filepath.SkipDir
				}
			case !e.Type().IsRegular():
			case c.Include.Match(name), (path.Ext(name) == ".mo" || e.Name() == "staticfiles.json") && !c.Exclude.Match(name):
				c.Files[name] = file
				delete(c.Omitted, name)
			}
			return nil //nolint:nilerr // see above
		})
	}
}

// EmptyFolders returns the paths of the folders that have only hidden files and logs. Programs expect them, but an archive has only
// files. So the keys are the names of files that can keep them.
func (c *Collector) EmptyFolders() map[string]string {
	found := map[string]string{}
	for name, dir := range c.folders {
		list, err := os.ReadDir(dir)
		if err == nil && !c.Excludes(name) && !slices.ContainsFunc(list, func(e fs.DirEntry) bool { return e.IsDir() || !hiddenOrLog.MatchString(e.Name()) }) {
			found[name+"/.keep"] = dir
		}
	}
	return found
}

var hiddenOrLog = regexp.MustCompile(`^\.|\.log(\.|$)`)

// isForTools reports whether a folder is hidden or has installed packages. Only patterns that name it apply there.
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

// forBrowsers lists the extensions of static files.
var forBrowsers = []string{".css", ".scss", ".less", ".js", ".mjs", ".ts", ".map", ".png", ".jpg", ".jpeg", ".gif", ".svg", ".ico", ".webp", ".avif",
	".woff", ".woff2", ".ttf", ".otf", ".eot", ".mp3", ".mp4", ".webm"}

// IsStatic reports whether a file is one that a web server sends to browsers.
func IsStatic(name string) bool {
	return (strings.Contains("/"+name, "/static/") || strings.Contains("/"+name, "/staticfiles/")) && slices.Contains(forBrowsers, strings.ToLower(path.Ext(name)))
}

// omitStatic removes the static files of a web application, and returns their names. Those stay whose names are in its Python code,
// such as the logo for a PDF.
func (s Selection) omitStatic(files map[string]string) (omitted []string) {
	named := map[string]bool{}
	for name := range files {
		if IsStatic(name) && !s.Include.Match(name) {
			omitted = append(omitted, name)
			named[path.Base(name)] = false
		}
	}
	for name, file := range files {
		if len(omitted) == 0 || path.Ext(name) != ".py" {
			continue
		}
		text, _ := ReadSmall(file) // packing reports the error
		for word := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r == '"' || r == '\'' || r == '/' }) {
			if _, ok := named[string(word)]; ok {
				named[string(word)] = true
			}
		}
	}
	omitted = slices.DeleteFunc(omitted, func(name string) bool { return named[path.Base(name)] })
	for _, name := range omitted {
		delete(files, name)
	}
	slices.Sort(omitted)
	return omitted
}

// omitCatalogs removes the sources of translations, because programs read only the compiled ones. It returns those that are not compiled.
func (s Selection) omitCatalogs(files map[string]string) (uncompiled []string) {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if base, ok := strings.CutSuffix(name, ".po"); ok && path.Base(path.Dir(name)) == "LC_MESSAGES" && !s.Include.Match(name) {
			if files[base+".mo"] == "" {
				uncompiled = append(uncompiled, name)
			}
			delete(files, name)
		}
	}
	return uncompiled
}

// TrimApplication removes what only the web server of an application needs. It notes what would change the results of tasks without an error.
func (c *Collector) TrimApplication(note func(string)) (static []string) {
	if names := c.omitCatalogs(c.Files); len(names) > 0 {
		note("these translations are not compiled, so tasks cannot use them: " + Summarize(names, 2) + ". Run `django-admin compilemessages`, or your own tool")
	}
	var ignored []string
	for _, name := range slices.Sorted(maps.Keys(c.Omitted)) {
		if c.Ignored[c.Omitted[name]] && path.Ext(name) == ".py" && !IsUnneeded(name, false) && !c.Exclude.Match(name) {
			ignored = append(ignored, name)
		}
	}
	if len(ignored) > 0 {
		note("Git ignores these modules, so they are not uploaded: " + Summarize(ignored, 5) + ". If your workers use them, " + IncludeAdvice)
	}
	return c.omitStatic(c.Files)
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
