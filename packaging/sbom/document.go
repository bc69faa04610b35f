package main

import (
	"cmp"
	"runtime/debug"
	"slices"
	"strings"
)

// document is a CycloneDX document. It has neither a time nor a serial number, so that the
// same source creates the same bytes.
type document struct {
	Format      string      `json:"bomFormat"`
	SpecVersion string      `json:"specVersion"`
	Version     int         `json:"version"`
	Metadata    metadata    `json:"metadata"`
	Components  []component `json:"components"`
}

type metadata struct {
	Component component `json:"component"`
}

type component struct {
	Type    string `json:"type"`
	Ref     string `json:"bom-ref"`
	Name    string `json:"name"`
	Version string `json:"version"`
	PURL    string `json:"purl"`
	CPE     string `json:"cpe,omitempty"` // for scanners that do not know the purl
	Hashes  []hash `json:"hashes,omitempty"`
	// Licenses has one item, because CycloneDX allows only one expression.
	Licenses []license `json:"licenses"`
}

type license struct {
	Expression string `json:"expression"` // in the syntax of SPDX
}

// under returns the component with a license.
func (c component) under(expression string) component {
	c.Licenses = []license{{expression}}
	return c
}

type hash struct {
	Algorithm string `json:"alg"`
	Content   string `json:"content"`
}

const goPrefix = "pkg:golang/"

func newDocument(version string, parts []component) document {
	own := library(goPrefix+"github.com/windrow-dev/", "windrow", version).under("Apache-2.0")
	own.Type = "application"
	return document{Format: "CycloneDX", SpecVersion: "1.5", Version: 1, Metadata: metadata{own}, Components: parts}
}

// library returns a component whose purl is prefix, name and version.
func library(prefix, name, version string) component {
	purl := prefix + strings.ReplaceAll(name, "@", "%40") + "@" + strings.ReplaceAll(version, "+", "%2B")
	return component{Type: "library", Ref: purl, Name: name, Version: version, PURL: purl}
}

// goModules lists Go's standard library and the modules in a program. Modules of this
// repository have no version of their own and are left out.
func goModules(info *debug.BuildInfo) []component {
	parts := []component{library(goPrefix, "stdlib", strings.TrimPrefix(info.GoVersion, "go")).under("BSD-3-Clause")}
	for _, m := range info.Deps {
		if m.Replace != nil && !strings.HasPrefix(m.Replace.Path, ".") { // a folder has our SDK, or a module with our patches
			m = m.Replace
		}
		if strings.HasPrefix(m.Path, "github.com/windrow-dev/") {
			continue
		}
		parts = append(parts, library(goPrefix, m.Path, m.Version))
	}
	return parts
}

// unique sorts the components and removes duplicates.
func unique(parts []component) []component {
	slices.SortFunc(parts, func(a, b component) int { return cmp.Compare(a.PURL, b.PURL) })
	return slices.CompactFunc(parts, func(a, b component) bool { return a.PURL == b.PURL })
}
