package sandbox

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/runtime/durable/unwind"
)

// randomCode writes functions that call the host from within all kinds of blocks. Types are numbers: i32, i64, f32 and f64.
// Function n has the result n%4, and calls only later ones. Its local n has the type n%4, and the first is a parameter.
type randomCode struct {
	*rand.Rand
	function int
	labels   []int // their types; -1 for those that are not to be used
}

const randomFunctions = 6

func wasmBytes(b ...byte) string { return string(b) }
func wasmSized(s string) string  { return string(binary.AppendUvarint(nil, uint64(len(s)))) + s }

// convertType changes the type of a value through an i64.
func convertType(from, to int) string {
	return []string{"\xac", "", "\xfc\x04", "\xfc\x06"}[from] + []string{"\xa7", "", "\xb4", "\xb9"}[to]
}

func (g *randomCode) block(op byte, t, label int, body func() string) string {
	g.labels = append(g.labels, label)
	defer func() { g.labels = g.labels[:len(g.labels)-1] }()
	return wasmBytes(op, 0x7f-byte(t)) + body() + "\x0b"
}

func (g *randomCode) value(t, depth int) string {
	local, other := byte(t+4*g.IntN(3)), g.IntN(4)
	if depth == 0 {
		return []string{wasmBytes(0x20, local), wasmBytes(0x42, byte(g.IntN(128))) + convertType(1, t)}[g.IntN(3)/2]
	}
	value := func(t int) string { return g.value(t, depth-1) }
	condition := func() string { return value(0) + "\x41\x01\x71" }
	target := g.IntN(len(g.labels))
	label, callee := g.labels[len(g.labels)-1-target], g.function+1+g.IntN(3)
	switch n := g.IntN(16); {
	case n < 2:
		return value(t) + wasmBytes(0x22, local)
	case n == 2:
		return g.block(0x02, t, t, func() string { return value(t) })
	case n == 3:
		return condition() + g.block(0x04, t, t, func() string { return value(t) + "\x05" + value(t) })
	case n < 6: // a loop repeats until the counter at address 0 is a multiple of 3, or large
		const again = "\x41\x00\x41\x00\x28\x00\x00\x41\x01\x6a\x36\x00\x00" + "\x41\x00\x28\x00\x00\x41\x03\x70" + "\x41\x00\x28\x00\x00\x41\x30\x49\x6c\x0d\x00"
		return g.block(0x03, t, -1, func() string { return value(t) + again })
	case n == 6 && label >= 0:
		return value(label) + condition() + wasmBytes(0x0d, byte(target)) + convertType(label, t)
	case n == 7 && label >= 0: // a table, and dead code
		body := func() string {
			return value(label) + condition() + wasmBytes(0x0e, 1, 0, byte(target+1)) + value(label)
		}
		return g.block(0x02, label, label, body) + convertType(label, t)
	case n == 8 && callee < randomFunctions:
		calls := []string{wasmBytes(0x10, byte(callee+1)), wasmBytes(0x41, byte(callee), 0x11, byte(callee%4), 0)}
		return value(0) + calls[g.IntN(2)] + convertType(callee%4, t)
	case n == 9:
		return value(t) + value(t) + condition() + "\x1b"
	case n < 13:
		return value(0) + "\x20\x00\x20\x04\x10\x00" + convertType(1, t)
	}
	return value(t) + value(other) + convertType(other, t) + wasmBytes("\x6b\x7d\x93\xa1"[t])
}

// randomRuntime returns a module whose last function is windrow_run.
func randomRuntime(seed uint64) []byte {
	g, code := randomCode{Rand: rand.New(rand.NewPCG(seed, 0))}, "\x07"
	for g.function = range randomFunctions {
		locals := "\x0b"
		for n := range byte(11) {
			locals += wasmBytes(1, 0x7f-(n+1)%4)
		}
		g.labels = []int{g.function % 4}
		code += wasmSized(locals + g.value(g.function%4, 8-g.function) + "\x0b")
	}
	return []byte("\x00asm\x01\x00\x00\x00" +
		"\x01" + wasmSized("\x06\x60\x01\x7f\x01\x7f\x60\x01\x7f\x01\x7e\x60\x01\x7f\x01\x7d\x60\x01\x7f\x01\x7c\x60\x03\x7f\x7f\x7f\x01\x7e\x60\x00\x01\x7f") +
		"\x02" + wasmSized("\x01\x07windrow\x04call\x00\x04") + "\x03" + wasmSized("\x07\x00\x01\x02\x03\x00\x01\x05") +
		"\x04" + wasmSized("\x01\x70\x00\x06") + "\x05" + wasmSized("\x01\x00\x01") + "\x07" + wasmSized("\x01\x0bwindrow_run\x00\x07") +
		"\x09" + wasmSized("\x01\x00\x41\x00\x0b\x06\x01\x02\x03\x04\x05\x06") + "\x0a" + wasmSized(code+wasmSized("\x00\x41\x07\x10\x01\x0b")))
}

// waitingGuest runs a module that waits in two of three host calls if it can.
type waitingGuest struct {
	t     *testing.T
	rt    wazero.Runtime
	code  wazero.CompiledModule
	stack callStack
	seen  []uint32 // the arguments of all host calls, and the result
}

func newWaitingGuest(t *testing.T, source []byte) *waitingGuest {
	t.Helper()
	g := &waitingGuest{t: t, rt: wazero.NewRuntime(t.Context()), stack: callStack{entries: &entries{}}}
	t.Cleanup(func() { _ = g.rt.Close(context.Background()) })
	_, err := g.rt.NewHostModuleBuilder(hostModule).NewFunctionBuilder().WithFunc(func(_ context.Context, mod api.Module, a, b, c uint32) uint64 {
		g.seen = append(g.seen, a, b, c)
		if len(g.seen)%9 != 0 && g.stack.leave(mod) {
			return 0
		}
		return g.answer()
	}).Export("call").Instantiate(t.Context())
	m := prepared(t, source)
	if err = errors.Join(err, unwind.Rewrite(m, source), g.stack.link(t.Context(), g.rt)); err == nil {
		g.code, err = g.rt.CompileModule(t.Context(), normalized(t, m.Encode()).Bytes())
	}
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func (g *waitingGuest) answer() uint64 { return uint64(len(g.seen)) * 0x9e3779b97f4a7c15 >> 28 }

// attempt runs a new instance until it waits. It starts without frames.
func (g *waitingGuest) attempt(memory, frames []byte) (next []byte, err error) {
	ctx := g.t.Context()
	mod, err := g.rt.InstantiateModule(ctx, g.code, wazero.NewModuleConfig().WithName(""))
	if err != nil {
		g.t.Fatal(err)
	}
	defer func() { _ = mod.Close(ctx) }()
	own, _ := mod.Memory().Read(0, uint32(len(memory)))
	copy(own, memory)
	defer copy(memory, own)
	var code int32
	if stack := []uint64{0}; frames == nil {
		err = mod.ExportedFunction("windrow_run").CallWithStack(ctx, stack)
		code = int32(stack[0])
	} else {
		code, err = g.stack.resume(ctx, mod, frames, g.answer())
	}
	next, waits := g.stack.saved()
	if !waits && err == nil {
		g.seen = append(g.seen, uint32(code))
	}
	return next, err
}

func (g *waitingGuest) run() (memory []byte, err error) {
	memory = make([]byte, 8*unwind.MaxSlots)
	frames, err := g.attempt(memory, nil)
	for frames != nil && err == nil {
		frames, err = g.attempt(memory, frames)
	}
	return memory, err
}

const allRandomFunctions = "0 1 2 3 4 5 6"

func FuzzCallStack(f *testing.F) {
	for seed := range uint64(14) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		plain := newWaitingGuest(t, randomRuntime(seed))
		want, err := plain.run()
		if err != nil || len(plain.seen) > 10_000 {
			t.Skip(len(plain.seen), err)
		}
		all := newWaitingGuest(t, unwind.AppendList(randomRuntime(seed), []byte(allRandomFunctions)))
		if got, err := all.run(); err != nil || !slices.Equal(all.seen, plain.seen) || !bytes.Equal(got, want) {
			t.Fatalf("with waits: %v\n%v\nwithout:\n%v", err, all.seen, plain.seen)
		}
		// A function that is not listed ends the guest, which has done nothing wrong until then.
		missing := seed % (randomFunctions + 1)
		some := newWaitingGuest(t, unwind.AppendList(randomRuntime(seed), bytes.ReplaceAll([]byte(allRandomFunctions), fmt.Append(nil, missing), nil)))
		if _, err = some.run(); errors.Is(err, errWaits) {
			plain.seen = plain.seen[:len(some.seen)]
		}
		if outer := missing%randomFunctions == 0; !slices.Equal(some.seen, plain.seen) || outer && len(some.seen) > 3 {
			t.Fatalf("without function %d: %v\n%v\ninstead of:\n%v", missing, err, some.seen, plain.seen)
		}
	})
}

func TestCallStack_keepsItsFormAndRefusesOthers(t *testing.T) {
	g := newWaitingGuest(t, unwind.AppendList(randomRuntime(1), []byte(allRandomFunctions)))
	frames, err := g.attempt(nil, nil)
	if got := fmt.Sprintf("%x", frames); err != nil || got != "ced9c6fd03030701000b000100070000000000000003060100" {
		t.Fatalf("tasks that wait during an upgrade could not continue: %s %v", got, err)
	}
	_, n := binary.Uvarint(frames)
	layout := string(frames[:n])
	for name, damaged := range map[string]string{
		"empty": "", "other layout": "\x01" + string(frames[n:]), "no frame": layout, "cut": layout + "\x03\x00", "small": layout + "\x00",
		"large": layout + "\xff\x7f" + string(make([]byte, 1<<14)), "no such function": layout + "\x03\x08\x01\x00",
		"site 0": layout + "\x03\x07\x00\x00", "no such site": layout + "\x03\x07\x02\x00",
	} {
		if _, err := g.attempt(nil, []byte(damaged)); err == nil {
			t.Errorf("%s: it has continued", name)
		}
	}
}
