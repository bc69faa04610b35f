package fileset

import (
	"bytes"
	"maps"
	"path"
	"slices"
	"strings"
)

// staticExtensions lists the extensions of static files.
var staticExtensions = []string{".css", ".scss", ".less", ".js", ".mjs", ".ts", ".map", ".png", ".jpg", ".jpeg", ".gif", ".svg", ".ico", ".webp", ".avif",
	".woff", ".woff2", ".ttf", ".otf", ".eot", ".mp3", ".mp4", ".webm"}

// IsStatic reports whether a file is one that a web server sends to browsers.
func IsStatic(name string) bool {
	inStaticFolder := strings.Contains("/"+name, "/static/") || strings.Contains("/"+name, "/staticfiles/")
	return inStaticFolder && slices.Contains(staticExtensions, strings.ToLower(path.Ext(name)))
}

// omitStatic removes the static files of a web application, and returns their sorted names. A file stays if Python code
// mentions its base name: "img/logo.png" in the code for a PDF keeps every logo.png.
func (s Selection) omitStatic(files map[string]string) (omitted []string) {
	unused := map[string][]string{} // names by base name
	for name := range files {
		if IsStatic(name) && !s.Include.Match(name) {
			base := path.Base(name)
			unused[base] = append(unused[base], name)
		}
	}
	isDelimiter := func(r rune) bool { return r == '"' || r == '\'' || r == '/' }
	for name, file := range files {
		if len(unused) == 0 || path.Ext(name) != ".py" {
			continue
		}
		code, _ := ReadSmall(file) // packing reports the error
		for word := range bytes.FieldsFuncSeq(code, isDelimiter) {
			delete(unused, string(word))
		}
	}
	for _, names := range unused {
		omitted = append(omitted, names...)
	}
	for _, name := range omitted {
		delete(files, name)
	}
	slices.Sort(omitted)
	return omitted
}

// omitCatalogs removes the sources of translations, because programs read only the compiled ones. It returns those that are not compiled.
func (s Selection) omitCatalogs(files map[string]string) (uncompiled []string) {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		isCatalog := path.Ext(name) == ".po" && path.Base(path.Dir(name)) == "LC_MESSAGES"
		if !isCatalog || s.Include.Match(name) {
			continue
		}
		compiled := strings.TrimSuffix(name, ".po") + ".mo"
		if files[compiled] == "" {
			uncompiled = append(uncompiled, name)
		}
		delete(files, name)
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
		isIgnoredModule := c.Ignored[c.Omitted[name]] && path.Ext(name) == ".py"
		if isIgnoredModule && !IsUnneeded(name, false) && !c.Exclude.Match(name) {
			ignored = append(ignored, name)
		}
	}
	if len(ignored) > 0 {
		note("Git ignores these modules, so they are not uploaded: " + Summarize(ignored, 5) + ". If your workers use them, " + IncludeAdvice)
	}
	return c.omitStatic(c.Files)
}
