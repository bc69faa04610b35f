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
	for _, read := range []func(string) ([]component, error){pythonParts, wheelhouseParts, javascriptParts, shellParts, wheelParts, webParts} {
		parts, err := read(root)
		if err != nil {
			return nil, err
		}
		all = append(all, parts...)
	}
	return all, nil
}

// pyodideVersion matches the version of the npm package in its lock file.
var pyodideVersion = regexp.MustCompile(`"node_modules/pyodide": \{\s+"version": "([^"]+)"`)

// inPyodide lists the larger parts of one version of Pyodide's core, with their CPE names. They are what the interpreter reports.
var inPyodide = map[string][]struct{ name, version, cpe, license string }{
	"314.0.8": {
		{"python", "3.14.2", "python:python", "PSF-2.0"},
		{"emscripten", "5.0.3", "emscripten:emscripten", "MIT"},
		{"sqlite3", "3.39.0", "sqlite:sqlite", "blessing"},
		{"zlib", "1.3.1", "zlib:zlib", "Zlib"},
		{"bzip2", "1.0.6", "bzip:bzip2", "bzip2-1.0.6"},
		{"xz-utils", "5.2.2", "tukaani:xz", "LicenseRef-public-domain"},
		{"zstd", "1.5.7", "facebook:zstandard", "BSD-3-Clause"},
		{"expat", "2.7.3", "libexpat_project:libexpat", "MIT"},
	},
}

func pythonParts(root string) ([]component, error) {
	text, err := os.ReadFile(filepath.Join(root, "runtime/language/python/core/package-lock.json"))
	if err != nil {
		return nil, err
	}
	m := pyodideVersion.FindSubmatch(text)
	if m == nil || inPyodide[string(m[1])] == nil {
		return nil, errors.New("the version of Pyodide has changed: update inPyodide")
	}
	parts := []component{library("pkg:npm/", "pyodide", string(m[1])).under("MPL-2.0")}
	for _, p := range inPyodide[string(m[1])] {
		c := library("pkg:generic/", p.name, p.version).under(p.license)
		c.CPE = "cpe:2.3:a:" + p.cpe + ":" + p.version + ":*:*:*:*:*:*:*"
		parts = append(parts, c)
	}
	return parts, nil
}

// licenseExpression matches the license in the metadata of a wheel.
var licenseExpression = regexp.MustCompile(`(?m)^License-Expression: (.+)$`)

// wheelLicenses has the licenses of the wheels whose metadata has no expression.
var wheelLicenses = map[string]string{"psycopg2": "LGPL-3.0-or-later", "pyyaml": "MIT", "bcrypt": "Apache-2.0", "nh3": "MIT", "lxml": "BSD-3-Clause",
	"pandas": "BSD-3-Clause", "pynacl": "Apache-2.0"}

// wheelhouseParts lists the wheels beside the programs. Each one names what is linked into it.
func wheelhouseParts(root string) (parts []component, err error) {
	err = eachWheel(root, "packaging/wheelhouse/*.whl", func(name, version string, info fs.FS) error {
		text, err := fs.ReadFile(info, "METADATA")
		expression := wheelLicenses[name]
		if m := licenseExpression.FindSubmatch(text); m != nil {
			expression = strings.TrimSpace(string(m[1]))
		}
		if err == nil && expression == "" {
			err = errors.New("its license is unknown: add it to wheelLicenses")
		}
		parts = append(parts, library("pkg:pypi/", strings.ReplaceAll(name, "_", "-"), version).under(expression))
		return err
	})
	return parts, err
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
	libraries, err := bundledParts(filepath.Join(root, "runtime/language/javascript/platform/dist/licenses.txt"))
	return append(libraries, c), err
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

// eachWheel calls do with the name, the version and the folder of metadata of each wheel that matches a pattern.
func eachWheel(root, pattern string, do func(name, version string, info fs.FS) error) error {
	files, err := filepath.Glob(filepath.Join(root, pattern))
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
		info, err := fs.Sub(wheel, name+"-"+version+".dist-info")
		if err == nil {
			err = do(name, version, info)
		}
		if err := errors.Join(err, wheel.Close()); err != nil {
			return fmt.Errorf("read %s: %w", file, err)
		}
	}
	return nil
}

func licensesIn(info fs.FS) fs.FS {
	licenses, _ := fs.Sub(info, "licenses") // the name is valid
	return licenses
}

func wheelParts(root string) (parts []component, err error) {
	err = eachWheel(root, wheels, func(name, version string, info fs.FS) error {
		expression, err := identify(licensesIn(info))
		parts = append(parts, library("pkg:pypi/", name, version).under(expression))
		return err
	})
	return parts, err
}

var webPackage = regexp.MustCompile(`(?m)^package (\S+) (\d\S+) - (.+)$`)

// webParts lists the packages that the build of the web UI has found in its bundle.
func webParts(root string) ([]component, error) {
	return bundledParts(filepath.Join(root, "api/ui/dist/licenses.txt"))
}

// bundledParts lists the npm packages in the license file of a bundle.
func bundledParts(file string) ([]component, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var parts []component
	for _, m := range webPackage.FindAllStringSubmatch(string(text), -1) {
		parts = append(parts, library("pkg:npm/", m[1], m[2]).under(m[3]))
	}
	return parts, nil
}
