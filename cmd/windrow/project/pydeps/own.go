package pydeps

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// distribution returns the project as a package without files, or nil if it cannot be installed. A version that only a build
// knows counts as newer than all others.
func (p *Pyproject) distribution() *distribution {
	if !requirementName.MatchString(p.Project.Name) || p.BuildSystem == nil {
		return nil
	}
	d := &distribution{name: NameOf(p.Project.Name), version: cmp.Or(FinalVersion.FindString(p.Project.Version), "9999")}
	d.metadata = fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\n", d.name, d.version)
	return d
}

// MetadataFiles returns the files in which importlib.metadata finds the version and the entry points of an installed project.
func (p *Pyproject) MetadataFiles() map[string][]byte {
	files, d := map[string][]byte{}, p.distribution()
	if d == nil || p.Project.Version == "" && p.Project.EntryPoints == nil {
		return files
	}
	metadata := fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\n", p.Project.Name)
	if p.Project.Version != "" {
		metadata = fmt.Appendf(metadata, "Version: %s\n", normalVersion(p.Project.Version))
	}
	var points []byte
	for _, group := range slices.Sorted(maps.Keys(p.Project.EntryPoints)) {
		points = fmt.Appendf(points, "[%s]\n", group)
		for _, name := range slices.Sorted(maps.Keys(p.Project.EntryPoints[group])) {
			points = fmt.Appendf(points, "%s = %s\n", name, p.Project.EntryPoints[group][name])
		}
	}
	folder := strings.ReplaceAll(d.name, "-", "_") + ".dist-info/"
	files[folder+"METADATA"], files[folder+"entry_points.txt"] = metadata, points
	return files
}

// versionParts matches the spellings of a version that PEP 440 allows. Its groups are the release, the name and number
// of a pre-release, the same for a post-release and a development release, and the local version.
var versionParts = regexp.MustCompile(`^v?([\d!.]*\d)(?:[-_.]?(alpha|a|beta|b|preview|pre|c|rc)[-_.]?(\d*))?` +
	`(?:([-_.]?(?:post|rev|r)[-_.]?|-)(\d*))??(?:[-_.]?(dev)[-_.]?(\d*))?(\+.+)?$`)

var leadingZeros = regexp.MustCompile(`(^|\D)0+(\d)`)

// normalVersion returns a version as build systems write it to the metadata, such as 1.0.dev0 for 1.0-dev.
func normalVersion(version string) string {
	m := versionParts.FindStringSubmatch(strings.ToLower(version))
	if m == nil {
		return version
	}
	public := m[1]
	if pre := m[2]; pre != "" {
		public += cmp.Or(map[byte]string{'a': "a", 'b': "b"}[pre[0]], "rc") + cmp.Or(m[3], "0")
	}
	if m[4] != "" {
		public += ".post" + cmp.Or(m[5], "0")
	}
	if m[6] != "" {
		public += ".dev" + cmp.Or(m[7], "0")
	}
	return leadingZeros.ReplaceAllString(public, "$1$2") + strings.NewReplacer("-", ".", "_", ".").Replace(m[8])
}

// ProvideProject lets the project's plugins require the project itself.
func (r *Requirements) ProvideProject(p *Pyproject) { r.own = p.distribution() }
