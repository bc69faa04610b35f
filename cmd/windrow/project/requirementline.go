package project

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// nameOf returns the normalized name of the package in a requirement.
func nameOf(line string) string { return wheel.NormalName(requirementName.FindString(line)) }

// versionedLine matches a requirement of a package from an index: its name with extras, its versions, its marker and its hashes.
var versionedLine = regexp.MustCompile(`^(\w[\w.-]*\s*(?:\[[^\]]*\])?)([^;@/]*?)\s*(;.*?)?((?:\s+--hash[= ]\S+)*)$`)

// sourceLine matches a requirement of a folder, a repository or a file: its name and extras, its place, extras after it, and its marker.
var sourceLine = regexp.MustCompile(`^(?:(?:-e|--editable)[ =]\s*)?(?:(\w[\w.-]*)\s*(\[[^\]]*\])?\s*@\s*)?` +
	`(\.[^\s;\[]*|[^\s;\[-][^\s;\[]*(?:[/\\][^\s;\[]*|\.tar\.gz|\.zip|\.whl)|/[^\s;\[]*)(\[[^\]]*\])?\s*(;.*?)?(?:\s+--hash[= ]\S+)*$`)

// sourceRequirement is a requirement that must be built.
type sourceRequirement struct {
	name                  string // the place, if the line has no name
	place, extras, marker string
}

func parseSource(line string) (s sourceRequirement, ok bool) {
	m := sourceLine.FindStringSubmatch(line)
	if m == nil {
		return s, false
	}
	file, _, _ := strings.Cut(m[3], "#")
	return sourceRequirement{cmp.Or(m[1], m[3]), m[3], m[2] + m[4], m[5]}, !strings.HasSuffix(file, ".whl")
}

// isLocal reports whether a requirement names a file or folder of this machine.
func isLocal(line string) bool {
	m := sourceLine.FindStringSubmatch(line)
	return m != nil && (!strings.Contains(m[3], "://") || strings.Contains(m[3], "file:"))
}

// indexOption matches a line that says where to look for packages.
var indexOption = regexp.MustCompile(`^(-i|-f|--index-url|--extra-index-url|--find-links|--no-index|--trusted-host|--pre$)`)

// plainLine matches one harmless option, or one requirement with no other options than hashes. Installers also read
// options in the middle of a line, and some of them allow builds.
var plainLine = regexp.MustCompile(`^(?:(?:-i|-f|--index-url|--extra-index-url|--find-links|--trusted-host|--use-feature)[ =]*[[:graph:]]+` +
	`|--no-index|--pre|--prefer-binary|--require-hashes|[\w./$](?:[^\pZ\pC]|[ \t]+(?:[^-\pZ\pC]|--hash[= ]))*)$`)

// options returns the lines that say where to look for packages.
func (r *requirements) options() []string {
	return slices.DeleteFunc(slices.Clone(r.lines), func(line string) bool { return !indexOption.MatchString(line) })
}

func (r *requirements) clone() requirements {
	c := *r
	c.lines, c.limits = slices.Clone(r.lines), slices.Clone(r.limits)
	return c
}

// rewrite replaces the requirements and limits of a package, or those of all packages if name is "". The function receives the parts of versionedLine.
func (r *requirements) rewrite(name string, change func(parts []string) string) {
	for _, lines := range [][]string{r.lines, r.limits} {
		for i, line := range lines {
			if m := versionedLine.FindStringSubmatch(line); m != nil && (name == "" || name == nameOf(line)) {
				lines[i] = change(m)
			}
		}
	}
}

// keepsMajor reports whether only the user can move a package to a later major version.
func (r *requirements) keepsMajor(name string) bool {
	return r.lock != unlocked || slices.Contains(sameMajor, name)
}

// relax accepts a version of a package, and the later ones that keepsMajor allows.
func (r *requirements) relax(name, version string) {
	specifier := ">=" + version
	if r.keepsMajor(name) {
		specifier += ",<" + nextMajor(version)
	}
	r.require(name, specifier)
}

// require replaces the versions of a package.
func (r *requirements) require(name, specifier string) {
	r.rewrite(name, func(m []string) string { return m[1] + specifier + m[3] })
}

// allowHash adds a SHA-256 to the hashes of a package, if it has any.
func (r *requirements) allowHash(name, digest string) {
	r.rewrite(name, func(m []string) string {
		if m[4] == "" {
			return m[0]
		}
		return m[0] + " --hash=sha256:" + digest
	})
}

// withoutHashes returns a copy that can get other versions. Installers accept hashes only for all packages or none.
func (r *requirements) withoutHashes() requirements {
	c := r.clone()
	c.lines = slices.DeleteFunc(c.lines, func(line string) bool { return line == "--require-hashes" })
	c.rewrite("", func(m []string) string { return m[1] + m[2] + m[3] })
	return c
}

// withHashes returns a requirement. If the user has written the same one, it has the user's hashes.
func (r *requirements) withHashes(name, specifier string) string {
	for _, line := range r.lines {
		if m := versionedLine.FindStringSubmatch(line); m != nil && nameOf(line) == name && strings.TrimSpace(m[2]) == specifier {
			return name + specifier + m[4]
		}
	}
	return name + specifier
}
