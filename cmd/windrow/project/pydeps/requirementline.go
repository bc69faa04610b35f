package pydeps

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// NameOf returns the normalized name of the package in a requirement.
func NameOf(line string) string { return wheel.NormalName(requirementName.FindString(line)) }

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

// IndexOption matches a line that says where to look for packages.
var IndexOption = regexp.MustCompile(`^(-i|-f|--index-url|--extra-index-url|--find-links|--no-index|--trusted-host|--pre$)`)

// plainLine matches one harmless option, or one requirement with no other options than hashes. Installers also read
// options in the middle of a line, and some of them allow builds.
var plainLine = regexp.MustCompile(`^(?:(?:-i|-f|--index-url|--extra-index-url|--find-links|--trusted-host|--use-feature)[ =]*[[:graph:]]+` +
	`|--no-index|--pre|--prefer-binary|--require-hashes|[\w./$](?:[^\pZ\pC]|[ \t]+(?:[^-\pZ\pC]|--hash[= ]))*)$`)

// options returns the lines that say where to look for packages.
func (r *Requirements) options() []string {
	return slices.DeleteFunc(slices.Clone(r.Lines), func(line string) bool { return !IndexOption.MatchString(line) })
}

// Clone returns a copy whose lines and limits can be changed.
func (r *Requirements) Clone() Requirements {
	c := *r
	c.Lines, c.Limits = slices.Clone(r.Lines), slices.Clone(r.Limits)
	return c
}

// rewrite replaces the requirements and limits of a package, or those of all packages if name is "". The function receives the parts of versionedLine.
func (r *Requirements) rewrite(name string, change func(parts []string) string) {
	for _, lines := range [][]string{r.Lines, r.Limits} {
		for i, line := range lines {
			if m := versionedLine.FindStringSubmatch(line); m != nil && (name == "" || name == NameOf(line)) {
				lines[i] = change(m)
			}
		}
	}
}

// keepsMajor reports whether only the user can move a package to a later major version.
func (r *Requirements) keepsMajor(name string) bool {
	return r.lock != unlocked || slices.Contains(sameMajor, name)
}

// relax accepts a version of a package, and the later ones that keepsMajor allows.
func (r *Requirements) relax(name, version string) {
	specifier := ">=" + version
	if r.keepsMajor(name) {
		specifier += ",<" + NextMajor(version)
	}
	r.require(name, specifier)
}

// require replaces the versions of a package.
func (r *Requirements) require(name, specifier string) {
	r.rewrite(name, func(m []string) string { return m[1] + specifier + m[3] })
}

// allowHash adds a SHA-256 to the hashes of a package, if it has any.
func (r *Requirements) allowHash(name, digest string) {
	r.rewrite(name, func(m []string) string {
		if m[4] == "" {
			return m[0]
		}
		return m[0] + " --hash=sha256:" + digest
	})
}

// WithoutHashes returns a copy that can get other versions. Installers accept hashes only for all packages or none.
func (r *Requirements) WithoutHashes() Requirements {
	c := r.Clone()
	c.Lines = slices.DeleteFunc(c.Lines, func(line string) bool { return line == "--require-hashes" })
	c.rewrite("", func(m []string) string { return m[1] + m[2] + m[3] })
	return c
}

// withHashes returns a requirement. If the user has written the same one, it has the user's hashes.
func (r *Requirements) withHashes(name, specifier string) string {
	for _, line := range r.Lines {
		if m := versionedLine.FindStringSubmatch(line); m != nil && NameOf(line) == name && strings.TrimSpace(m[2]) == specifier {
			return name + specifier + m[4]
		}
	}
	return name + specifier
}

// Add adds a dependency, unless the user has listed its package.
func (r *Requirements) Add(line string) {
	if !slices.ContainsFunc(r.Lines, func(other string) bool { return SourceName(NameOf(other)) == SourceName(NameOf(line)) }) {
		r.Lines = append(slices.Clip(r.Lines), line)
	}
}

// IsPinned reports whether a requirement names its version, or a file.
func IsPinned(line string) bool {
	m := versionedLine.FindStringSubmatch(line)
	return m == nil || strings.Contains(m[2], "==")
}
