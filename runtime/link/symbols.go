package link

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// symbol is a function or a variable that the runtime offers to libraries.
type symbol struct {
	value     uint32 // slot of a function, or address of a variable
	signature string // of a function, such as "ii>i"; empty for a variable
	throws    bool
}

// export returns the name under which the runtime exports a function. It is short, because each sandbox
// reads thousands of them.
func (s symbol) export() string { return strconv.FormatUint(uint64(s.value), 36) }

type symbols map[string]symbol

// letters contains a letter for each type of a value.
var letters = map[byte]byte{wasm.I32: 'i', wasm.I64: 'l', wasm.F32: 'f', wasm.F64: 'd', wasm.V128: 'v', wasm.FuncRef: 'F', wasm.ExternRef: 'X'}

// signature returns the text for a type.
func signature(s wasm.FuncType) string {
	b := []byte(s.Params + ">" + s.Results)
	for i, t := range b {
		if i != len(s.Params) {
			b[i] = letters[t]
		}
	}
	return string(b)
}

// encode returns a line for each symbol. The system library searches this text, too.
func (all symbols) encode() (b []byte) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		s := all[name]
		b = fmt.Appendf(b, "\n%s %d %s", name, s.value, s.signature)
		if s.throws {
			b = append(b, '!')
		}
	}
	return b
}

func decodeSymbols(b []byte) symbols {
	all := make(symbols, bytes.Count(b, []byte{'\n'}))
	for line := range strings.SplitSeq(strings.TrimPrefix(string(b), "\n"), "\n") {
		name, rest, _ := strings.Cut(line, " ")
		number, rest, _ := strings.Cut(rest, " ")
		value, err := strconv.ParseUint(number, 10, 32)
		if err != nil {
			refuse("the list of the runtime's symbols is damaged")
		}
		s := symbol{value: uint32(value)}
		s.signature, s.throws = strings.CutSuffix(rest, "!")
		all[name] = s
	}
	return all
}

// Symbols that this package and the system library share.
const (
	// unresolvedSymbol receives the name of a function that nobody defines, when it is called. It does not return.
	unresolvedSymbol = "windrow_unresolved"
	// linkerSymbol is a structure that Runtime defines.
	linkerSymbol = "windrow_linker"
	// directorySymbol is the first of MaxLibraries slots, which contain the function that starts each library.
	directorySymbol = "windrow_directory"
)
