package module

import (
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// codeStats collects what the code of a module uses, and what it costs to compile.
type codeStats struct {
	m        *wasm.Module
	features *features
	mutable  int // number of mutable globals

	mutates   Mutations
	grown     []bool // for each table
	work      time.Duration
	targets   int // of all br_tables
	costliest CompileCost

	// Of the current function. Their memory is reused.
	cost   CompileCost
	flow   flow
	frames []frame
}

// measureCode walks all functions, and refuses the first that exceeds a limit for compiling.
func measureCode(m *wasm.Module, lim *Limits, used *features) (*codeStats, error) {
	s := &codeStats{m: m, features: used, grown: make([]bool, len(m.Tables))}
	for _, g := range m.Globals {
		if g.Mutable {
			s.mutable++
			s.mutates.WideGlobals = s.mutates.WideGlobals || !wasm.IsNumber(g.Type)
		}
	}
	imported := m.Imported(wasm.KindFunction)
	// The engine walks all types and globals for each function.
	s.work = time.Duration(8 * (len(m.Functions) - imported) * (len(m.Types) + len(m.Globals)))
	for i := imported; i < len(m.Functions); i++ {
		s.measure(i)
		if reason := s.exceeded(lim); reason != "" {
			return nil, &wasm.Error{Code: wasm.CodeLimit, Message: reason + limitAdvice, Offset: int64(m.Functions[i].Pos), Section: "code", Function: i}
		}
	}
	return s, nil
}

// measure adds a function to the sums.
func (s *codeStats) measure(index int) {
	body, t := s.m.Functions[index].Body, s.m.TypeOf(uint32(index))
	s.cost = CompileCost{Function: index, BodyBytes: len(body), Locals: len(t.Params)}
	locals, code := wasm.SplitBody(body)
	for _, l := range locals {
		s.cost.Locals += int(l.Count)
		s.features.addType(l.Type)
	}
	s.flow.begin(&s.cost, s.cost.Locals, len(body))
	s.frames = append(s.frames[:0], frame{op: wasm.OpBlock, arity: len(t.Results)})
	for in := range wasm.Instructions(code) {
		s.cost.Instructions++
		s.features.addInstruction(in)
		if in.Op <= wasm.OpCatchAll || in.Op == wasm.OpTryTable {
			s.control(in)
		} else {
			s.operation(in)
		}
	}
	s.targets += s.cost.Targets
	s.work += s.cost.Work()
	if s.cost.Work() > s.costliest.Work() {
		s.costliest = s.cost
	}
}

// exceeded describes the limit that the last function has exceeded, or returns "".
func (s *codeStats) exceeded(lim *Limits) string {
	c := &s.cost
	advice := func() string {
		return fmt.Sprintf("Split it (it has %s basic blocks and %s locals used across them)", wasm.Thousands(c.Blocks), wasm.Thousands(c.CrossLocals))
	}
	switch {
	case c.Targets > lim.TableTargets:
		return fmt.Sprintf("the br_tables of the function have more than %s targets in total: split the function, or turn a large switch into a lookup in memory",
			wasm.Thousands(lim.TableTargets))
	case c.Memory() > lim.CompileMemory:
		return fmt.Sprintf("the engine might need %s MiB to compile the function; the limit is %s MiB. %s",
			wasm.Thousands(c.Memory()>>20), wasm.Thousands(lim.CompileMemory>>20), advice())
	case s.work > lim.CompileTime:
		return fmt.Sprintf("the engine might need %s to compile the module up to this function, and %s for the function alone; the limit is %s. %s",
			s.work.Round(time.Millisecond), c.Work().Round(time.Millisecond), lim.CompileTime, advice())
	case s.targets > lim.TotalTargets:
		return fmt.Sprintf("the br_tables up to here have %s targets; the limit is %s per module. Split the module",
			wasm.Thousands(s.targets), wasm.Thousands(lim.TotalTargets))
	}
	return ""
}

func (s *codeStats) control(in *wasm.Instruction) {
	switch in.Op {
	case wasm.OpUnreachable, wasm.OpThrow, wasm.OpRethrow, wasm.OpThrowRef:
		s.flow.leave()
	case wasm.OpBlock, wasm.OpLoop, wasm.OpIf, wasm.OpTry:
		s.open(in.Op, s.m.BlockType(in))
	case wasm.OpTryTable:
		for _, c := range in.Catches {
			s.branch(c.Label)
		}
		s.open(in.Op, s.m.BlockType(in))
	case wasm.OpElse, wasm.OpCatch, wasm.OpCatchAll:
		s.frame(0).op = wasm.OpElse
		s.flow.orElse(s.frame(0))
	case wasm.OpEnd, wasm.OpDelegate:
		s.cost.Values += s.frame(0).ends
		s.flow.close(s.frame(0))
		s.frames = s.frames[:len(s.frames)-1]
	case wasm.OpBr:
		s.branch(in.Index)
		s.flow.leave()
	case wasm.OpBrIf:
		s.branch(in.Index)
		s.flow.next()
	case wasm.OpBrTable:
		for _, depth := range in.Labels {
			s.branch(depth)
		}
		s.flow.leave()
		s.cost.Blocks += len(in.Labels)
		s.cost.Targets += len(in.Labels)
	case wasm.OpReturn:
		s.cost.Values += s.frames[0].arity
		s.flow.leave()
	case wasm.OpCall:
		s.call(s.m.TypeOf(in.Index))
	case wasm.OpCallIndirect:
		s.call(s.m.Types[in.Index])
		s.cost.CallsByTable++
	}
}

func (s *codeStats) frame(depth uint32) *frame { return &s.frames[len(s.frames)-1-int(depth)] }

func (s *codeStats) open(op wasm.Opcode, t wasm.FuncType) {
	arity := len(t.Results)
	if op == wasm.OpLoop {
		arity = len(t.Params)
	}
	s.frames = append(s.frames, frame{op: op, arity: arity, ends: len(t.Results)})
	s.cost.Depth = max(s.cost.Depth, len(s.frames)-1)
	s.cost.Values += len(t.Params) + len(t.Results)
	s.flow.open(s.frame(0))
}

func (s *codeStats) branch(depth uint32) {
	s.cost.Values += s.frame(depth).arity
	s.flow.branch(s.frame(depth))
}

// call counts the values of a call: its arguments and results, and a reload of
// each mutable global. The engine reloads them after every call.
func (s *codeStats) call(t wasm.FuncType) {
	s.cost.Calls++
	s.cost.Values += len(t.Params) + len(t.Results) + s.mutable
}

func (s *codeStats) operation(in *wasm.Instruction) {
	switch immediates := in.Op.Spec().Immediates; {
	case in.Op >= wasm.OpLocalGet && in.Op <= wasm.OpLocalTee:
		s.flow.local(in.Index, in.Op == wasm.OpLocalGet)
	case immediates == wasm.ImmAccess, immediates == wasm.ImmAccessLane:
		s.flow.access()
	case in.Op.CanTrap():
		s.cost.Traps++
	case in.Op == wasm.OpTableSet:
		s.mutates.Tables = true
	case in.Op.IsBulk():
		s.bulk(in)
	}
}

func (s *codeStats) bulk(in *wasm.Instruction) {
	s.cost.Bulks++
	switch in.Op {
	case wasm.OpDataDrop, wasm.OpElemDrop:
		s.mutates.Segments = true
	case wasm.OpTableInit, wasm.OpTableCopy, wasm.OpTableFill:
		s.mutates.Tables = true
	case wasm.OpTableGrow:
		s.mutates.Tables = true
		s.grown[in.Index] = true
	}
	if in.Op == wasm.OpMemoryFill || in.Op == wasm.OpTableFill {
		for range 3 { // the blocks of the loop that the engine creates
			s.flow.next()
		}
	}
}
