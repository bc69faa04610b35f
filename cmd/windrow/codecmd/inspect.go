package codecmd

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/runtime/component"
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

func (g *Group) moduleInspect() *cobra.Command {
	var version uint32
	cmd := &cobra.Command{
		Use:   "inspect PATH|NAME",
		Short: "Show what a module contains, and whether a node would accept it",
		Long: `Validate a module as a node would, and show its kind, imports, exports and errors. For
source code, show the files that windrow push uploads. Pass a local path to work offline, or
a NAME to download the module from the cluster.`,
		Example:           "  windrow module inspect build/sums.wasm\n  windrow module inspect job.py\n  windrow module inspect sums --version 1",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.ModuleNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			wasm, err := g.moduleBytes(cmd, args[0], version)
			if err != nil {
				return err
			}
			if archive.Is(wasm) {
				return g.inspectSource(args[0], wasm)
			}
			info, err := readWasm(wasm)
			if err != nil {
				return &loader.RejectedError{Err: err}
			}
			v := inspect(args[0], wasm, info)
			return g.app.Show(v, v.fields)
		},
	}
	cmd.Flags().Uint32Var(&version, "version", 0, "version `N` of module NAME (default: the latest)")
	return cmd
}

// readWasm validates a module or a component. The exports of a component are its tasks.
func readWasm(wasm []byte) (*module.Info, error) {
	outer, err := module.Read(wasm, module.Limits{})
	if err != nil || !outer.Component {
		return outer, err
	}
	built, err := component.Build(wasm, module.Limits{})
	if err != nil {
		return nil, err
	}
	info := built.Info
	info.Kind, info.Size, info.Language, info.Toolchain = outer.Kind, outer.Size, outer.Language, outer.Toolchain
	info.Imports, info.Exports, info.Features = outer.Imports, nil, append(info.Features, "component-model")
	if built.Main != nil {
		info.Exports = append(info.Exports, module.Export{Name: "main", Kind: "command"})
	}
	for _, name := range slices.Sorted(maps.Keys(built.Tasks)) {
		info.Exports = append(info.Exports, module.Export{Name: name, Kind: "task"})
	}
	return info, nil
}

// moduleBytes reads a local file or downloads the module with the given name.
// Anything that looks like a path is a file.
func (g *Group) moduleBytes(cmd *cobra.Command, what string, version uint32) ([]byte, error) {
	_, err := os.Stat(what)
	if err == nil || what == "-" || strings.HasSuffix(what, ".wasm") || strings.ContainsRune(what, os.PathSeparator) {
		c, err := loader.Open(cmd.Context(), g.app, what, loader.Options{})
		if err != nil {
			return nil, err
		}
		defer c.Close()
		b, err := io.ReadAll(c)
		if err != nil {
			return nil, cli.AsUsage(err)
		}
		return b, nil
	}
	c, err := g.app.Connect()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	_, err = c.Modules.Download(cmd.Context(), what, version, &b)
	return b.Bytes(), err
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
		v.Imports = append(v.Imports, inspectedName{i.String(), i.Type})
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
func (g *Group) inspectSource(name string, b []byte) error {
	m, err := archive.Check(b)
	if err != nil {
		return &loader.RejectedError{Err: err}
	}
	pieces, err := archive.Split(b)
	if err != nil {
		return &loader.RejectedError{Err: err}
	}
	v := &sourceInspection{Name: name, Digest: module.Digest(pieces.Head), Size: len(b), Kind: "script", Language: m.Language, Entry: m.Entry}
	v.Files, err = archive.Files(b)
	if err != nil {
		return &loader.RejectedError{Err: err}
	}
	return g.app.Show(v, func(f *terminal.Fields) {
		f.Add("Name", v.Name)
		f.Add("Kind", v.Kind+", "+v.Language)
		f.Add("Digest", v.Digest)
		f.Add("Size", terminal.Size(int64(v.Size)))
		f.Add("Entry", v.Entry)
		lines := make([]string, len(v.Files))
		for i, file := range v.Files {
			lines[i] = fmt.Sprintf("%10s  %s", terminal.Size(file.Size), file.Name)
		}
		f.Add("Files", strings.Join(lines, "\n"))
	})
}

func (v *inspection) fields(f *terminal.Fields) {
	f.Add("Name", v.Name)
	f.Add("Kind", string(v.Kind))
	f.Add("Digest", v.Digest)
	f.Add("Size", terminal.Size(int64(v.Size)))
	f.Add("Made with", v.Toolchain)
	f.Add("Features", strings.Join(v.Features, ", "))
	memory := "starts with " + terminal.Size(int64(v.MemoryMin))
	if v.MemoryMax > 0 {
		memory += ", grows to " + terminal.Size(int64(v.MemoryMax)) + " at most"
	}
	f.Add("Memory", memory)
	f.Add("Code", fmt.Sprintf("%d functions, %s", v.Functions, terminal.Size(int64(v.CodeBytes))))
	f.Add("Data", fmt.Sprintf("%d segments, %s", v.DataSegments, terminal.Size(int64(v.DataBytes))))
	f.Add("Imports", nameLines(v.Imports))
	f.Add("Exports", nameLines(v.Exports))
}

func nameLines(list []inspectedName) string {
	lines := make([]string, len(list))
	for i, n := range list {
		lines[i] = n.Name + "  " + n.Type
	}
	return strings.Join(lines, "\n")
}
