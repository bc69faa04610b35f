package module

import (
	"bytes"
	"strings"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// ComponentHeader begins each component.
const ComponentHeader = "\x00asm\x0d\x00\x01\x00"

// RunInterface is exported by a component that is a command.
const RunInterface = "wasi:cli/run"

// BuildInterface is the interface with which componentize-py initializes a component while it builds it.
const BuildInterface = "exports"

// IsComponent reports whether a file is a component rather than a core module.
func IsComponent(b []byte) bool { return bytes.HasPrefix(b, []byte(ComponentHeader)) }

// KnownInterface removes the version from a name such as "wasi:io/poll@0.2.3". It returns false unless the interface belongs to a
// release of WASI 0.2 or windrow:task 0.1.
func KnownInterface(name string) (plain string, ok bool) {
	plain, version, _ := strings.Cut(name, "@")
	series := version
	if at := strings.LastIndexByte(version, '.'); strings.Count(version, ".") == 2 && !strings.Contains(version, "-") {
		series = version[:at]
	}
	if strings.HasPrefix(plain, "wasi:") && series == "0.2" || strings.HasPrefix(plain, "windrow:task/") && series == "0.1" {
		return plain, true
	}
	return "", false
}

// ReadExternName reads the name of a component's import or export.
func ReadExternName(r *wasm.Reader) string {
	const withAttributes, versionSuffix = 2, 1
	form, name := r.Byte(), r.Name("a name")
	if form < withAttributes {
		return name
	}
	if form > withAttributes || r.U32() != 1 || r.Byte() != versionSuffix {
		r.Fail(wasm.CodeUnsupported, "the name %q has attributes, which are not supported: build the component for WASI 0.2", quote(name))
	}
	return name + r.Name("a version")
}

// readComponent describes a component by the names of its imports and exports. Anything more needs its linking, which can take
// much more work than its size suggests, and is left to the compile process.
func readComponent(b []byte, lim *Limits) (*Info, error) {
	const moduleSection, importSection, exportSection = 1, 10, 11
	info := &Info{Size: len(b), Kind: Reactor, Component: true}
	var largest []byte
	err := wasm.Parse(b, func(all *wasm.Reader) {
		for range len(ComponentHeader) {
			all.Byte()
		}
		for all.More() {
			switch id, r := all.Byte(), all.Part("a section"); id {
			case moduleSection:
				if code := r.Rest(); len(code) > len(largest) {
					largest = code
				}
			case importSection:
				info.addComponentImports(r, lim)
			case exportSection:
				info.addComponentExports(r, lim)
			}
		}
	})
	if err != nil {
		return nil, err
	}
	if len(info.Exports) == 0 {
		return nil, refuse(CodeNoEntry, "", len(b), "the component exports no functions: give it a main function, or export some in its WIT world")
	}
	info.addProducers(largest)
	others := false
	for _, e := range info.Exports {
		plain, _ := KnownInterface(e.Name)
		info.HasMain = info.HasMain || plain == RunInterface
		others = others || plain != RunInterface && e != Export{Name: BuildInterface, Kind: "interface"}
	}
	if info.HasMain && !others {
		info.Kind = Command
	}
	return info, nil
}

// Sorts of a component's imports and exports.
const sortCore, sortFunction, sortType, sortInstance = 0, 1, 3, 5

func (info *Info) addComponentImports(r *wasm.Reader, lim *Limits) {
	for range r.U32() {
		if name := ReadExternName(r); skipExternType(r) == sortInstance {
			info.Imports = append(info.Imports, Import{Module: quote(name), Type: "interface"})
		}
		if len(info.Imports) > lim.Imports {
			r.Fail(wasm.CodeLimit, "the component imports more than %d interfaces: import each only once", lim.Imports)
		}
	}
}

func (info *Info) addComponentExports(r *wasm.Reader, lim *Limits) {
	for range r.U32() {
		switch name := ReadExternName(r); readSort(r) {
		case sortFunction:
			info.Exports = append(info.Exports, Export{Name: name, Kind: "function"})
		case sortInstance:
			info.Exports = append(info.Exports, Export{Name: name, Kind: "interface"})
		}
		r.U32() // its index
		if hasType := r.Byte() == 1; hasType {
			skipExternType(r)
		}
		if len(info.Exports) > lim.Exports {
			r.Fail(wasm.CodeLimit, "the component has more than %s exports"+limitAdvice, wasm.Thousands(lim.Exports))
		}
	}
}

func readSort(r *wasm.Reader) byte {
	sort := r.Byte()
	if sort == sortCore {
		r.Byte()
	}
	return sort
}

func skipExternType(r *wasm.Reader) (sort byte) {
	sort = readSort(r)
	if isResource := sort == sortType && r.Byte() == 1; !isResource {
		r.U32()
	}
	return sort
}

// ReadFused is like Read for the module that a component was fused into. Its imports and entry points are the fuser's own.
func ReadFused(b []byte, lim Limits) (*Info, error) {
	lim = lim.filled()
	m, err := wasm.Decode(b, lim.DecodeOptions())
	if err != nil {
		return nil, err
	}
	if m.Start != nil { // the fuser's own, too: it changes tables and segments, but only before the image is taken
		m.Functions[*m.Start].Body = []byte{0, wasm.OpEnd}
	}
	info, err := measure(m, &lim)
	if err != nil {
		return nil, err
	}
	info.addDeclarations(m)
	return info, nil
}
