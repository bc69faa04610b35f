package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/runtime/module"
	archive "github.com/windrow-dev/windrow/runtime/source"
)

// inspection is the output of module inspect, with its JSON names.
type inspection struct {
	Name         string          `json:"name"`
	Digest       string          `json:"digest"`
	Size         int             `json:"size"`
	Kind         module.Kind     `json:"kind"`
	Language     string          `json:"language,omitempty"`
	Toolchain    string          `json:"toolchain,omitempty"`
	Features     []string        `json:"features"`
	Imports      []inspectedName `json:"imports"`
	Exports      []inspectedName `json:"exports"`
	MemoryMin    uint64          `json:"memory_min"` // in bytes
	MemoryMax    uint64          `json:"memory_max,omitempty"`
	Functions    int             `json:"functions"`
	CodeBytes    int             `json:"code_bytes"`
	DataSegments int             `json:"data_segments"`
	DataBytes    int             `json:"data_bytes"`
}

type inspectedName struct {
	Name string `json:"name"`
	Type string `json:"type"`
}

func moduleInspect(a *app) *cobra.Command {
	var version uint32
	cmd := &cobra.Command{
		Use:   "inspect PATH|NAME",
		Short: "Show what a module contains, and whether a node would accept it",
		Long: `Check a module in the same way as a node, and show its kind, its imports and exports,
and its errors. For source code, show the files that windrow push uploads. Local files
need no node. A NAME is downloaded from a node.`,
		Example:           "  windrow module inspect build/sums.wasm\n  windrow module inspect job.py\n  windrow module inspect sums --version 1",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(moduleNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			wasm, err := a.moduleBytes(cmd, args[0], version)
			if err != nil {
				return err
			}
			if archive.Is(wasm) {
				return a.inspectSource(args[0], wasm)
			}
			info, err := module.Read(wasm, module.Limits{})
			if err != nil {
				return &rejected{err: err}
			}
			v := inspect(args[0], wasm, info)
			return a.show(v, v.fields)
		},
	}
	cmd.Flags().Uint32Var(&version, "version", 0, "version `N` of module NAME (default the newest)")
	return cmd
}

// moduleBytes reads a local file or downloads the module with the given name.
// Anything that looks like a path is a file.
func (a *app) moduleBytes(cmd *cobra.Command, what string, version uint32) ([]byte, error) {
	_, err := os.Stat(what)
	if err == nil || what == "-" || strings.HasSuffix(what, ".wasm") || strings.ContainsRune(what, os.PathSeparator) {
		c, err := a.openCode(cmd.Context(), what, codeOptions{})
		if err != nil {
			return nil, err
		}
		defer c.close()
		b, err := io.ReadAll(c)
		if err != nil {
			return nil, asUsage(err)
		}
		return b, nil
	}
	c, err := a.connect()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	_, err = c.Modules.Download(cmd.Context(), what, version, &b)
	return b.Bytes(), err
}

// rejected reports that a node would refuse a local module.
type rejected struct{ err error }

// Report returns the exit code and the message for the user.
func (e *rejected) Report() exitReport {
	title, details := e.lines()
	return exitReport{code: exitRefused, summary: title, details: details}
}

func (e *rejected) Error() string { return e.err.Error() }
func (e *rejected) Unwrap() error { return e.err }

// lines returns the reason and the position of the error.
func (e *rejected) lines() (title string, next []string) {
	var m *module.Error
	if !errors.As(e.err, &m) {
		return e.err.Error(), nil
	}
	place := fmt.Sprintf("at byte %d", m.Offset)
	if m.Section != "" {
		place += " in the " + m.Section + " section"
	}
	if m.Function >= 0 {
		place += fmt.Sprintf(", function %d %s", m.Function, m.FunctionName)
	}
	return "a node would reject this module (" + m.Code + ")", []string{m.Message, strings.TrimSpace(place)}
}

func inspect(name string, wasm []byte, info *module.Info) *inspection {
	const page = 64 << 10
	v := &inspection{
		Name: name, Digest: module.Digest(wasm), Size: info.Size, Kind: info.Kind,
		Language: info.Language, Toolchain: info.Toolchain, Features: append([]string{}, info.Features...),
		Imports: []inspectedName{}, Exports: []inspectedName{},
		MemoryMin: uint64(info.MemoryMin) * page, Functions: info.Functions,
		CodeBytes: info.CodeBytes, DataSegments: info.DataSegments, DataBytes: info.DataBytes,
	}
	if info.MemoryBounded {
		v.MemoryMax = uint64(info.MemoryMax) * page
	}
	for _, i := range info.Imports {
		v.Imports = append(v.Imports, inspectedName{i.Module + "." + i.Name, i.Type})
	}
	for _, e := range info.Exports {
		kind := e.Type
		if kind == "" {
			kind = e.Kind
		}
		v.Exports = append(v.Exports, inspectedName{e.Name, kind})
	}
	return v
}

// sourceInspection is the output of module inspect for source code.
type sourceInspection struct {
	Name     string         `json:"name"`
	Digest   string         `json:"digest"`
	Size     int            `json:"size"`
	Kind     string         `json:"kind"`
	Language string         `json:"language"`
	Entry    string         `json:"entry"`
	Files    []archive.File `json:"files"`
}

// inspectSource prints the content of a source archive.
func (a *app) inspectSource(name string, b []byte) error {
	m, err := archive.Check(b)
	if err != nil {
		return &rejected{err: err}
	}
	pieces, err := archive.Split(b)
	if err != nil {
		return &rejected{err: err}
	}
	v := &sourceInspection{Name: name, Digest: module.Digest(pieces.Head), Size: len(b), Kind: "script", Language: m.Language, Entry: m.Entry}
	if v.Files, err = archive.Files(b); err != nil {
		return &rejected{err: err}
	}
	return a.show(v, func(f *fields) {
		f.add("Name", v.Name)
		f.add("Kind", v.Kind+", "+v.Language)
		f.add("Digest", v.Digest)
		f.add("Size", size(int64(v.Size)))
		f.add("Entry", v.Entry)
		lines := make([]string, len(v.Files))
		for i, file := range v.Files {
			lines[i] = fmt.Sprintf("%10s  %s", size(file.Size), file.Name)
		}
		f.add("Files", strings.Join(lines, "\n"))
	})
}

func (v *inspection) fields(f *fields) {
	f.add("Name", v.Name)
	f.add("Kind", string(v.Kind))
	f.add("Digest", v.Digest)
	f.add("Size", size(int64(v.Size)))
	f.add("Made with", v.Toolchain)
	f.add("Features", strings.Join(v.Features, ", "))
	memory := "starts with " + size(int64(v.MemoryMin))
	if v.MemoryMax > 0 {
		memory += ", grows to " + size(int64(v.MemoryMax)) + " at most"
	}
	f.add("Memory", memory)
	f.add("Code", fmt.Sprintf("%d functions, %s", v.Functions, size(int64(v.CodeBytes))))
	f.add("Data", fmt.Sprintf("%d segments, %s", v.DataSegments, size(int64(v.DataBytes))))
	f.add("Imports", nameLines(v.Imports))
	f.add("Exports", nameLines(v.Exports))
}

func nameLines(list []inspectedName) string {
	lines := make([]string, len(list))
	for i, n := range list {
		lines[i] = n.Name + "  " + n.Type
	}
	return strings.Join(lines, "\n")
}
