// Package component makes tasks of a WebAssembly component. Build runs in the compile process, and Runner in the sandbox.
// DESIGN.md gives an overview of the packages below this one.
package component

import (
	"fmt"
	"slices"
	"strings"

	"github.com/ianlancetaylor/demangle"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/fuse"
	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/component/witjson"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Program holds what a sandbox needs to know beside the fused module. It is stored as JSON with the compiled code.
type Program struct {
	Imports  []canon.Import
	Tasks    map[string]*canon.Export // the typed functions, by task name
	Main     *canon.Export            // nil unless the component is a command
	Manifest *canon.Export            // nil unless it exports windrow:task/manifest
	Warnings []string                 // about functions that are not tasks
	Reusable bool                     // attempts can start from an image
}

// Built is a component after fusing.
type Built struct {
	Program
	Module []byte // valid, and within the limits
	Info   *module.Info
}

// Build fuses and checks a component. The error is a *wasm.Error. Untrusted input needs a confined process.
func Build(b []byte, limits module.Limits) (*Built, error) {
	fused, bindings, err := fuse.Fuse(b, NewRunner(nil, nil, nil).functions().Types(), limits.DecodeOptions())
	if err != nil {
		return nil, err
	}
	built := &Built{Program: Program{Imports: bindings.Imports, Tasks: map[string]*canon.Export{}}}
	if err := built.addExports(bindings.Exports); err != nil {
		return nil, err
	}
	demangleNames(fused)
	built.Module = fused.Encode()
	if built.Info, err = module.ReadFused(built.Module, limits); err != nil {
		return nil, err
	}
	built.Reusable = built.Info.Mutates == module.Mutations{}
	return built, nil
}

// demangleNames makes stack traces readable. Rust leaves its symbols mangled.
func demangleNames(m *wasm.Module) {
	names := m.FunctionNames()
	for index, name := range names {
		names[index] = demangled(name)
	}
	m.SetFunctionNames(names)
}

func demangled(symbol string) string {
	const (
		maxSymbol         = 2 << 10 // in bytes, because the work can grow with the square of the length
		maxLengthExponent = 8
	)
	if len(symbol) > maxSymbol {
		return symbol
	}
	return strings.ToValidUTF8(demangle.Filter(symbol, demangle.NoParams, demangle.MaxLength(maxLengthExponent)), "")
}

func refuse(code, format string, args ...any) error {
	return &wasm.Error{Code: code, Message: fmt.Sprintf(format, args...), Section: "export", Function: -1}
}

// maxWarnings leaves room for those of the component's own manifest.
const maxWarnings = 20

func (p *Program) addExports(exports []canon.Export) error {
	for i := range exports {
		if err := p.addExport(&exports[i]); err != nil {
			return err
		}
	}
	if more := len(p.Warnings) - maxWarnings; more > 0 {
		p.Warnings = append(p.Warnings[:maxWarnings], fmt.Sprintf("%d more functions are not tasks", more))
	}
	if other := p.Tasks[queue.MainTask]; other != nil && p.Main != nil {
		return collision(p.Main, other, queue.MainTask)
	}
	if len(p.Tasks) == 0 && p.Main == nil {
		reasons := append([]string{"the component has no tasks: give it a main function, or export a function in its WIT world"}, p.Warnings...)
		return refuse(module.CodeNoEntry, "%s", strings.Join(reasons, "; "))
	}
	return nil
}

func (p *Program) addExport(e *canon.Export) error {
	known, _ := module.KnownInterface(e.Path[0])
	switch function := e.Path[len(e.Path)-1]; {
	case known == module.RunInterface:
		return setEntry(&p.Main, e, "run", wit.ResultOf(nil, nil))
	case known == "windrow:task/manifest":
		return setEntry(&p.Manifest, e, "describe", wit.New(wit.String))
	case strings.HasPrefix(e.Path[0], module.RunInterface+"@"), strings.HasPrefix(e.Path[0], "windrow:task/"):
		return refuse(module.CodeBadEntry, "the export %s is not supported: use WASI 0.2 and windrow:task 0.1", shown(e))
	case e.Path[0] == module.BuildInterface && function == "init":
	case strings.HasPrefix(function, "["), !witjson.Supports(e.Type):
		p.Warnings = append(p.Warnings, shown(e)+" is not a task, because it uses a resource, a stream or a future")
	default:
		name := taskName(e)
		if other := p.Tasks[name]; other != nil {
			return collision(other, e, name)
		}
		p.Tasks[name] = e
	}
	return nil
}

// setEntry stores the only function of a known interface. None has parameters.
func setEntry(entry **canon.Export, e *canon.Export, function string, result *wit.Type) error {
	if !slices.Equal(e.Path[1:], []string{function}) || !e.Type.Matches(wit.Func{Params: wit.New(wit.Record), Result: result}) {
		return refuse(module.CodeBadEntry, "the export %s does not match its interface: generate the bindings from unchanged WIT files", shown(e))
	}
	if *entry != nil {
		return refuse(module.CodeBadEntry, "the component exports both %s and %s: keep one version", shown(*entry), shown(e))
	}
	*entry = e
	return nil
}

func collision(a, b *canon.Export, task string) error {
	return refuse(module.CodeBadEntry, "the exports %s and %s would both be the task %.200s: rename one", shown(a), shown(b), task)
}

func shown(e *canon.Export) string { return queue.ClipText(strings.Join(e.Path, "#"), 200) }

// taskName turns example:shop/order-book@1.0.0#add-line into order_book.add_line.
func taskName(e *canon.Export) string {
	var parts []string
	for _, name := range e.Path {
		name, _, _ = strings.Cut(name, "@")
		parts = append(parts, witjson.Name(name[strings.LastIndexByte(name, '/')+1:]))
	}
	return strings.Join(parts, ".")
}
