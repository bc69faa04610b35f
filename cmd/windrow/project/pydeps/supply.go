package pydeps

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// supply finds the wheels of compiled packages for the sandbox. Its methods can run at the same time, except for build.
type supply struct {
	tool    *installer
	options []string // the lines of the requirements that name indexes
	store   wheel.Store
	local   []wheel.File
	index   wheelIndex // nil unless the user has named one
}

// wheelIndex is a source of wheels besides the index of the requirements.
type wheelIndex interface {
	// fetch installs a version of a package, or its newest if version is "". It returns nil if it has none.
	fetch(ctx context.Context, name, version string) (*distribution, error)
}

// sourceNames maps packages that are only builds of another package to that one.
var sourceNames = map[string]string{"psycopg2-binary": "psycopg2", "psycopg-binary": "psycopg-c"}

// SourceName returns the package of which a package is a build, or else its own name.
func SourceName(name string) string { return cmp.Or(sourceNames[name], name) }

// find returns the files of a package's version for the sandbox, or nil. requirement is its pin, with the user's hashes.
func (s *supply) find(ctx context.Context, d *distribution, requirement string) (*distribution, error) {
	published := d
	if d.compiled {
		var err error
		if published, err = s.published(ctx, d.name, requirement); err != nil {
			return nil, err
		}
	}
	if published != nil && published.wasm {
		return published, nil
	}
	name := SourceName(d.name)
	if i := slices.IndexFunc(s.local, func(f wheel.File) bool { return f.Name == name && f.Version == d.version }); i >= 0 {
		return s.unpack(ctx, s.local[i])
	}
	switch {
	case published != nil: // it is pure
		return published, nil
	case d.hasFallback():
		return d, nil
	case s.index != nil:
		return s.index.fetch(ctx, name, d.version)
	}
	return nil, nil
}

// corrected lists the packages whose recipes change how they behave, so that no published wheel may replace ours.
var corrected = []string{
	"numpy", "pandas", // other builds have 32-bit integers, which overflow without an error
	"psycopg2", "psycopg-c", // our libpq leaves TLS to the host
	"pynacl", // our libsodium takes its random numbers from the host
}

// published installs a package's wheel for the sandbox from the index of the requirements. It returns nil if there
// is none that we can use.
func (s *supply) published(ctx context.Context, name, requirement string) (*distribution, error) {
	if slices.Contains(corrected, SourceName(name)) {
		return nil, nil
	}
	return s.tool.fetch(ctx, job{lines: append(slices.Clip(s.options), requirement), target: forSandbox})
}

func (s *supply) unpack(ctx context.Context, f wheel.File) (*distribution, error) {
	d, err := s.tool.unpack(ctx, f.Path)
	if err == nil {
		d.local = true
	}
	return d, err
}

// unpack installs a wheel from a file.
func (i *installer) unpack(ctx context.Context, file string) (*distribution, error) {
	found, err := i.run(ctx, job{lines: []string{fileURL(file)}, target: forSandbox, alone: true})
	for _, d := range found {
		return d, nil
	}
	return nil, cmp.Or(err, fmt.Errorf("%s contains no package", file))
}

// build builds a wheel from a source archive, and installs it.
func (s *supply) build(ctx context.Context, requirement string) (*distribution, error) {
	var log bytes.Buffer
	f, err := s.store.Build(ctx, requirement, &log)
	if err != nil {
		const shown = 30
		lines := strings.Split(strings.TrimSpace(log.String()), "\n")
		return nil, fmt.Errorf("%w\n%s", err, strings.Join(lines[max(len(lines)-shown, 0):], "\n"))
	}
	return s.unpack(ctx, f)
}

// sameMajor lists packages whose results can change with the major version, without an error. Others do not replace the user's choice.
var sameMajor = []string{"numpy", "pandas"}

// FinalVersion matches a version that is not a preview.
var FinalVersion = regexp.MustCompile(`^\d+(\.\d+)*(\.post\d+)?$`)

// NextMajor returns the major version that follows a version.
func NextMajor(version string) string {
	first, _, _ := strings.Cut(version, ".")
	major, _ := strconv.Atoi(first) // an unusual version counts as 0
	return strconv.Itoa(major + 1)
}

// otherVersions returns the versions that have a wheel, for a package whose own version has none. If some have
// the same major version, it returns only those.
func (s *supply) otherVersions(ctx context.Context, d *distribution, keepsMajor bool) ([]change, error) {
	var all []change
	for _, f := range s.local {
		if f.Name == SourceName(d.name) && FinalVersion.MatchString(f.Version) {
			all = append(all, change{d, f.Version, "==" + f.Version})
		}
	}
	limits := []string{""}
	if keepsMajor {
		limits = []string{",<" + NextMajor(d.version), ""}
	}
	isEnough := func(c change) bool { return !keepsMajor || c.keepsMajor() }
	for _, limit := range limits {
		if slices.ContainsFunc(all, isEnough) {
			break
		}
		other, err := s.published(ctx, d.name, d.name+">"+d.version+limit)
		switch {
		case err != nil:
			return nil, err
		case other == nil || !other.wasm || !FinalVersion.MatchString(other.version):
		case partners[d.name] != "": // not each of its versions belongs to a release of the partner
			all = append(all, change{d, other.version, ">" + d.version + ",<=" + other.version})
		default:
			all = append(all, change{d, other.version, "==" + other.version})
		}
	}
	if s.index != nil && !slices.ContainsFunc(all, isEnough) {
		other, err := s.index.fetch(ctx, SourceName(d.name), "")
		if err != nil {
			return nil, err
		}
		if other != nil && FinalVersion.MatchString(other.version) {
			all = append(all, change{d, other.version, "==" + other.version})
		}
	}
	return byPreference(all), nil
}

// byPreference orders changes of one package. Older major versions come before newer ones, because they are only
// used if the requirements allow them. Within both groups, the nearest is first.
func byPreference(all []change) []change {
	slices.SortFunc(all, func(a, b change) int { return wheel.CompareVersions(b.version, a.version) })
	var same, older, newer []change
	for _, c := range slices.Compact(all) {
		switch {
		case c.keepsMajor():
			same = append(same, c)
		case c.isUpgrade():
			newer = slices.Insert(newer, 0, c)
		default:
			older = append(older, c)
		}
	}
	if len(same) > 0 {
		return same
	}
	return append(older, newer...)
}

// openIndex returns the index at a URL or path: Pyodide's catalog, a folder with wheels, or an index like that of the requirements.
func openIndex(ctx context.Context, tool *installer, place string) (wheelIndex, error) {
	if strings.HasSuffix(place, ".json") {
		return openCatalog(ctx, tool, place)
	}
	if isRemote(place) {
		return &simpleIndex{tool, []string{"--index-url " + place}}, nil
	}
	if _, err := os.ReadDir(place); err != nil {
		return nil, err
	}
	return &simpleIndex{tool, []string{"--no-index", "--find-links " + fileURL(place)}}, nil
}

// simpleIndex is an index that the installer can read.
type simpleIndex struct {
	tool    *installer
	options []string
}

func (s *simpleIndex) fetch(ctx context.Context, name, version string) (*distribution, error) {
	if version != "" {
		name += "==" + version
	}
	return s.tool.fetch(ctx, job{lines: append(slices.Clip(s.options), name), target: forSandbox})
}
