package pydeps

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// Many small packages in pure Python publish only a source archive. Building it would run its setup.py. But the archive
// contains what setuptools has recorded about it: its modules and its dependencies. That is enough to copy its files.

// sourceLink matches the address of a source archive in the output of uv or pip, and its SHA-256.
var sourceLink = regexp.MustCompile(`(?:url = "|path = "|permitted for \S+ )([^\s"#]+\.tar\.gz)(?:[^\n]*?sha256(?: = "|=)(\w+))?`)

// findSource returns the address and the SHA-256 of the source archive for a requirement, or "". Nothing is built.
func (i *installer) findSource(ctx context.Context, options []string, name, specifier string) (place, digest string) {
	if i.name == "pip" {
		_, err := i.run(ctx, job{lines: append(options, name+"==0.0.0.0.1"), target: forSandbox, alone: true, verbose: true})
		for _, m := range slices.Backward(sourceLink.FindAllStringSubmatch(unsatisfied(err), -1)) { // the newest is the last
			release := strings.TrimSuffix(path.Base(m[1]), ".tar.gz")
			version := release[strings.LastIndexByte(release, '-')+1:]
			if wheel.NormalName(strings.TrimSuffix(release, "-"+version)) != name { // a folder has those of other packages, too
				continue
			}
			if specifier == "=="+version || FinalVersion.MatchString(version) && !strings.ContainsAny(specifier, "<!~") && !strings.Contains(specifier, "==") {
				return m[1], m[2]
			}
		}
		return "", ""
	}
	// With the package's metadata in its settings, uv need not build it to choose a version.
	settings, err := os.ReadFile(filepath.Join(i.tmp, "uv.toml"))
	if err != nil || os.Getenv("UV_NO_CONFIG")+os.Getenv("UV_CONFIG_FILE") != "" {
		return "", ""
	}
	dir, err := os.MkdirTemp(i.tmp, "source-")
	if err != nil || os.WriteFile(filepath.Join(dir, "uv.toml"), fmt.Appendf(settings, "\n[[dependency-metadata]]\nname = %q\n", name), 0o600) != nil {
		return "", ""
	}
	cmd := exec.CommandContext(ctx, i.program, "pip", "compile", "-", "--quiet", "--project", dir, "--format", "pylock.toml", "--no-deps",
		"--system", "--python-version", pythonVersion)
	cmd.Dir, cmd.Stdin = i.project, strings.NewReader(strings.Join(append(options, name+specifier), "\n"))
	out, _ := cmd.Output() // the package is then reported as one without a wheel
	if m := sourceLink.FindStringSubmatch(string(out)); m != nil {
		return m[1], m[2]
	}
	return "", ""
}

// readSource returns the files in a package's source archive, or nil. hashes has those that the user allows, if any.
func (i *installer) readSource(ctx context.Context, options []string, name, specifier, hashes string) (map[string][]byte, error) {
	place, digest := i.findSource(ctx, options, name, specifier)
	if u, err := url.Parse(place); err == nil && u.Scheme == "file" {
		place = filepath.FromSlash(u.Path)
	} else if !isRemote(place) && !filepath.IsAbs(place) {
		place = filepath.Join(i.project, place)
	}
	data, err := download(ctx, place)
	if err != nil { // there is none, or the index needs the installer's credentials
		return nil, ctx.Err()
	}
	if sum := fmt.Sprintf("%x", sha256.Sum256(data)); digest != "" && sum != digest || strings.Contains(hashes, "--hash") && !strings.Contains(hashes, sum) {
		return nil, fmt.Errorf("%s: the source archive of %s does not have the expected hash", i.from, name)
	}
	return readTar(data), nil
}

// copySource returns a package from its source archive, or nil if that needs a build.
func (i *installer) copySource(archive map[string][]byte, name string) (*distribution, error) {
	files := installedFiles(archive, name)
	if files == nil {
		return nil, nil
	}
	dir, err := os.MkdirTemp(i.tmp, "source-")
	for name, content := range files { // order: all are written
		file := filepath.Join(dir, filepath.FromSlash(name))
		err = errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, content, 0o600))
	}
	if err != nil {
		return nil, err
	}
	found, err := readDistributions(dir)
	return found[name], err
}

// readTar returns the regular files of a compressed archive, or nil if it is damaged or too large.
func readTar(data []byte) map[string][]byte {
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil
	}
	files := map[string][]byte{}
	for in := tar.NewReader(io.LimitReader(z, source.MaxUnpacked)); ; {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err == nil && h.Typeflag == tar.TypeReg && filepath.IsLocal(h.Name) {
			files[path.Clean(h.Name)], err = io.ReadAll(in)
		}
		if err != nil {
			return nil
		}
	}
}

// buildStep matches the options of setuptools with which installed files differ from those in the archive.
var buildStep = regexp.MustCompile(`\b(?:ext_modules|cffi_modules|rust_extensions|use_2to3|build_py|build_ext|install_lib|compile_catalog|compilemessages)\b`)

// recordOf returns the folder of a source archive in which setuptools has described a package, and the top-level modules that it lists.
func recordOf(archive map[string][]byte, name string) (record string, modules []string) {
	for _, file := range slices.Sorted(maps.Keys(archive)) {
		if base, ok := strings.CutSuffix(file, ".egg-info/top_level.txt"); ok && wheel.NormalName(path.Base(base)) == name {
			return path.Dir(file), strings.Fields(string(archive[file]))
		}
	}
	return "", nil
}

// installedFiles returns the files that setuptools would install from a source archive, or nil if only a build can tell.
func installedFiles(archive map[string][]byte, name string) map[string][]byte {
	names := slices.Sorted(maps.Keys(archive))
	record, modules := recordOf(archive, name)
	top, _, _ := strings.Cut(record, "/")
	version := versionHeader.FindSubmatch(archive[record+"/PKG-INFO"])
	if version == nil || !FinalVersion.Match(version[1]) || len(modules) == 0 ||
		buildStep.Match(slices.Concat(archive[top+"/setup.py"], archive[top+"/setup.cfg"], archive[top+"/pyproject.toml"])) {
		return nil
	}
	files := map[string][]byte{}
	for _, module := range modules {
		before := len(files)
		for _, file := range names {
			if rest, ok := strings.CutPrefix(file, path.Dir(record)+"/"); ok && (rest == module+".py" || strings.HasPrefix(rest, module+"/")) {
				files[rest] = archive[file]
			}
		}
		if len(files) == before { // it is compiled, or in a folder with another name
			return nil
		}
	}
	info := strings.ReplaceAll(name, "-", "_") + "-" + string(version[1]) + ".dist-info/"
	files[info+"METADATA"] = fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\n%s", name, version[1], requiresDist(archive[record+"/requires.txt"]))
	files[info+"WHEEL"] = []byte("Wheel-Version: 1.0\nTag: py3-none-any\n")
	files[info+"entry_points.txt"] = archive[record+"/entry_points.txt"]
	files[info+"RECORD"] = []byte(`"` + strings.Join(slices.Sorted(maps.Keys(files)), "\"\n\"") + `"`)
	return files
}

// requiresDist converts the file requires.txt of setuptools, whose sections are [EXTRA:MARKER], to the headers of a wheel's metadata.
func requiresDist(text []byte) (headers string) {
	condition := ""
	for _, line := range fileset.Lines(text) {
		section, isSection := strings.CutPrefix(line, "[")
		if !isSection {
			headers += "Requires-Dist: " + line + condition + "\n"
			continue
		}
		var parts []string
		extra, marker, _ := strings.Cut(strings.TrimSuffix(section, "]"), ":")
		if marker != "" {
			parts = append(parts, "("+marker+")")
		}
		if extra != "" {
			headers, parts = headers+"Provides-Extra: "+extra+"\n", append(parts, fmt.Sprintf("extra == %q", extra))
		}
		condition = "; " + strings.Join(parts, " and ")
	}
	return headers
}
