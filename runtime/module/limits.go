package module

import (
	"cmp"
	"time"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// Limits contains the limits for a module. Fields that are 0 have their
// defaults. The limits keep the time and memory for compiling and running a
// module in proportion to its length. DESIGN.md contains the measurements for
// each.
type Limits struct {
	wasm.Limits

	ModuleBytes   int // length of the whole module
	MemoryPages   int // initial memory, in pages of 64 KiB
	Imports       int
	TableElements int // of all tables together, each with the size that it can reach
	TableTargets  int // of all br_tables in one function

	// Of the module:
	TotalTargets  int           // of all br_tables
	CompileTime   time.Duration // estimated for all functions, on one core
	CompileMemory int           // estimated for the most expensive function
}

// Defaults returns the default limits.
func Defaults() Limits { return Limits{}.filled() }

// Times multiplies the limits for the cost of compiling by n. Operators who
// know their modules can use it. It does not change the limits for the length
// of a module, its memory, its names and the nesting of its code.
func (l Limits) Times(n int) Limits {
	l = l.filled()
	for _, v := range [...]*int{&l.Types, &l.Functions, &l.Exports, &l.Globals, &l.TableElements, &l.ElementSegments, &l.Elements,
		&l.DataSegments, &l.DebugNames, &l.BodyBytes, &l.Locals, &l.BranchTargets, &l.TableTargets, &l.TotalTargets, &l.CompileMemory} {
		*v *= max(n, 1)
	}
	l.CompileTime *= time.Duration(max(n, 1))
	return l
}

// DecodeOptions returns the options with which uploaded code is decoded.
func (l Limits) DecodeOptions() wasm.Options {
	return wasm.Options{Extended: true, Limits: l.filled().Limits, LimitAdvice: limitAdvice}
}

func (l Limits) filled() Limits {
	l.ModuleBytes = cmp.Or(l.ModuleBytes, 64<<20)
	l.MemoryPages = cmp.Or(l.MemoryPages, 8192) // 512 MiB
	l.NameBytes = cmp.Or(l.NameBytes, 100_000)

	l.Types = cmp.Or(l.Types, 10_000)
	l.Params = cmp.Or(l.Params, 1_000)
	l.Results = cmp.Or(l.Results, 1_000)
	l.Imports = cmp.Or(l.Imports, 200)
	l.Functions = cmp.Or(l.Functions, 200_000)
	l.Exports = cmp.Or(l.Exports, 10_000)
	l.Globals = cmp.Or(l.Globals, 10_000)
	l.Tables = cmp.Or(l.Tables, 100)
	l.TableElements = cmp.Or(l.TableElements, 100_000)
	l.ElementSegments = cmp.Or(l.ElementSegments, 100_000)
	l.Elements = cmp.Or(l.Elements, 500_000)
	l.DataSegments = cmp.Or(l.DataSegments, 100_000)
	l.DebugNames = cmp.Or(l.DebugNames, 1_000_000)

	l.BodyBytes = cmp.Or(l.BodyBytes, 4<<20)
	l.Locals = cmp.Or(l.Locals, 50_000)
	l.Depth = cmp.Or(l.Depth, 10_000)
	l.BranchTargets = cmp.Or(l.BranchTargets, 10_000)
	l.TableTargets = cmp.Or(l.TableTargets, 50_000)

	l.TotalTargets = cmp.Or(l.TotalTargets, 2_000_000)
	l.CompileTime = cmp.Or(l.CompileTime, time.Minute)
	l.CompileMemory = cmp.Or(l.CompileMemory, 2<<30)
	return l
}
