package main

import (
	"archive/zip"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// embeddedParts lists what windrowd embeds besides Go code: the interpreters, the shell and the packages of
// the built-in tasks, and the libraries of the web UI. The versions come from the files
// that build these parts.
func embeddedParts(root string) ([]component, error) {
	var all []component
	for _, read := range []func(string) ([]component, error){pythonParts, rustParts, javascriptParts, shellParts, wheelParts, webParts} {
		parts, err := read(root)
		if err != nil {
			return nil, err
		}
		all = append(all, parts...)
	}
	return all, nil
}

// sourceArchive matches a line of a file with checksums, such as
// "<sha256>  numpy-2.2.6.tar.gz" or "<sha256>  xz-utils_5.4.1.orig.tar.xz".
var sourceArchive = regexp.MustCompile(`(?m)^([0-9a-f]{64})  (.+?)[-_]v?([0-9][^-_]*?)(-[0-9]+_all\.deb|-py[23].*|(\.orig)?\.tar\..*)$`)

// upstreams contains the CPE names of source packages from Debian, for which scanners know no
// purl.
var upstreams = map[string]string{
	"bzip2": "bzip:bzip2", "postgresql-18": "postgresql:postgresql", "python3.13": "python:python",
	"sqlite3": "sqlite:sqlite", "xz-utils": "tukaani:xz", "zlib": "zlib:zlib", "wasi-libc": "",
}

// archiveLicenses repeats runtime/language/python/licenses/README.md, because the archives are not in the repository.
var archiveLicenses = map[string]string{
	"annotated_types": "MIT", "bzip2": "bzip2-1.0.6", "numpy": "BSD-3-Clause", "pandas": "BSD-3-Clause", "postgresql-18": "PostgreSQL",
	"psycopg": "LGPL-3.0-only", "psycopg2": "LGPL-3.0-or-later", "psycopg_c": "LGPL-3.0-only", "pydantic": "MIT", "pydantic_core": "MIT",
	"python3.13": "PSF-2.0", "python_dateutil": "Apache-2.0 OR BSD-3-Clause", "pytz": "MIT", "six": "MIT", "sqlite3": "blessing",
	"typing_extensions": "PSF-2.0", "typing_inspection": "MIT", "tzdata": "Apache-2.0", "wasi-libc": "MIT AND BSD-2-Clause AND CC0-1.0",
	"xz-utils": "LicenseRef-public-domain", "zlib": "Zlib",
}

// buildOnly lists archives that only the build needs.
var buildOnly = map[string]bool{"cython": true}

func pythonParts(root string) ([]component, error) {
	var parts []component
	for _, name := range []string{"sources.sha256", "data/sources.sha256"} {
		text, err := os.ReadFile(filepath.Join(root, "runtime/language/python", name))
		if err != nil {
			return nil, err
		}
		found := sourceArchive.FindAllStringSubmatch(string(text), -1)
		if lines := strings.Count(string(text), "\n"); len(found) != lines {
			return nil, fmt.Errorf("%s: understood only %d of %d lines", name, len(found), lines)
		}
		for _, m := range found {
			if buildOnly[m[2]] {
				continue
			}
			expression, ok := archiveLicenses[m[2]]
			if !ok {
				return nil, fmt.Errorf("the license of %s is unknown: add it to archiveLicenses", m[2])
			}
			parts = append(parts, archivePart(m[2], m[3], m[1]).under(expression))
		}
	}
	return parts, nil
}

func archivePart(name, version, digest string) component {
	prefix := "pkg:pypi/"
	upstream, fromDebian := upstreams[name]
	if fromDebian {
		prefix = "pkg:generic/"
		if _, later, repacked := strings.Cut(version, "+really"); repacked {
			version = later
		}
	}
	c := library(prefix, strings.ReplaceAll(name, "_", "-"), version)
	if upstream != "" {
		c.CPE = "cpe:2.3:a:" + upstream + ":" + version + ":*:*:*:*:*:*:*"
	}
	c.Hashes = []hash{{Algorithm: "SHA-256", Content: digest}}
	return c
}

var rustPackage = regexp.MustCompile(`(?m)^(\S+) (\d\S+) - (.+)$`)

// rustParts lists the packages in the compiled part of pydantic, which archivePart lists itself.
func rustParts(root string) ([]component, error) {
	text, err := os.ReadFile(filepath.Join(root, "runtime/language/python/licenses/pydantic-core.txt"))
	if err != nil {
		return nil, err
	}
	var parts []component
	for _, m := range rustPackage.FindAllStringSubmatch(string(text), -1) {
		if m[1] != "pydantic-core" {
			parts = append(parts, library("pkg:cargo/", m[1], m[2]).under(m[3]))
		}
	}
	return parts, nil
}

var quickJSVersion = regexp.MustCompile(`(?m)^version=(\S+)$`)

func javascriptParts(root string) ([]component, error) {
	name := filepath.Join(root, "runtime/language/javascript/build.sh")
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	m := quickJSVersion.FindSubmatch(text)
	if m == nil {
		return nil, fmt.Errorf("%s has no line version=…", name)
	}
	c := library("pkg:generic/", "quickjs", string(m[1])).under("MIT")
	c.CPE = "cpe:2.3:a:quickjs_project:quickjs:" + c.Version + ":*:*:*:*:*:*:*"
	return []component{c}, nil
}

var requirement = regexp.MustCompile(`(?m)^\s+(\S+) (v\S+)(?: // indirect)?$`)

// shellParts lists the Go modules of the shell, which is a program of its own in Wasm.
func shellParts(root string) ([]component, error) {
	text, err := os.ReadFile(filepath.Join(root, "runtime/builtin/bash/go.mod"))
	if err != nil {
		return nil, err
	}
	var parts []component
	for _, m := range requirement.FindAllStringSubmatch(string(text), -1) {
		if !strings.HasPrefix(m[1], "github.com/windrow-dev/") {
			parts = append(parts, library(goPrefix, m[1], m[2]))
		}
	}
	return parts, nil
}

// wheels matches the Python packages of the built-in tasks.
const wheels = "runtime/builtin/tasks/*.whl"

// eachWheel calls do with the name, the version and the folder of licenses of each package of the built-in tasks.
func eachWheel(root string, do func(name, version string, info fs.FS) error) error {
	files, err := filepath.Glob(filepath.Join(root, wheels))
	if err != nil {
		return err
	}
	for _, file := range files {
		name, rest, _ := strings.Cut(filepath.Base(file), "-")
		version, _, _ := strings.Cut(rest, "-")
		wheel, err := zip.OpenReader(file)
		if err != nil {
			return err
		}
		info, err := fs.Sub(wheel, name+"-"+version+".dist-info/licenses")
		if err == nil {
			err = do(name, version, info)
		}
		if err := errors.Join(err, wheel.Close()); err != nil {
			return fmt.Errorf("read %s: %w", file, err)
		}
	}
	return nil
}

func wheelParts(root string) (parts []component, err error) {
	err = eachWheel(root, func(name, version string, info fs.FS) error {
		expression, err := identify(info)
		parts = append(parts, library("pkg:pypi/", name, version).under(expression))
		return err
	})
	return parts, err
}

var webPackage = regexp.MustCompile(`(?m)^package (\S+) (\d\S+) - (.+)$`)

// webParts lists the packages that the build of the web UI has found in its bundle.
func webParts(root string) ([]component, error) {
	text, err := os.ReadFile(filepath.Join(root, "api/ui/dist/licenses.txt"))
	if err != nil {
		return nil, err
	}
	var parts []component
	for _, m := range webPackage.FindAllStringSubmatch(string(text), -1) {
		parts = append(parts, library("pkg:npm/", m[1], m[2]).under(m[3]))
	}
	return parts, nil
}
