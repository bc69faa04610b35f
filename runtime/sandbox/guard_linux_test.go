package sandbox

import (
	"encoding/binary"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
)

var thorough = flag.Bool("thorough", false, "try all accesses in TestGuard, and many programs in FuzzEngine")

const wasmPage = 64 << 10

func needGuard(t testing.TB) {
	t.Helper()
	if builtWithCgo || !canGuard(nil) {
		t.Skip("run make test FULL=1, which builds wazero with our patches")
	}
}

// guardedMemory returns a memory of up to four pages with guard pages.
func guardedMemory(t testing.TB) *memory {
	t.Helper()
	m := &memory{}
	if err := m.begin(4 * wasmPage); err != nil {
		t.Fatal(err)
	}
	if err := m.region.guard(); err != nil {
		t.Fatal(err)
	}
	return m
}

// instanceOf returns an instance of a module in a memory. Its code has bounds checks unless the memory is guarded.
func instanceOf(t testing.TB, wasm string, m *memory) api.Module {
	t.Helper()
	e, err := newEngine(t.Context(), normalized(t, []byte(wasm)), engineOptions{guarded: m.Guarded()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.rt.Close(t.Context()) })
	mod, err := e.rt.InstantiateModule(experimental.WithMemoryAllocator(t.Context(), m), e.mod, wazero.NewModuleConfig())
	if err != nil {
		t.Fatal(err)
	}
	return mod
}

// hitsGuard calls a function of a guest, and reports whether it traps because of an access out of bounds.
func hitsGuard(t testing.TB, f api.Function, args ...uint64) bool {
	t.Helper()
	_, err := f.Call(t.Context(), args...)
	return err != nil && strings.Contains(err.Error(), "out of bounds memory access")
}

// access is an instruction that loads or stores.
type access struct {
	opcode string
	size   int64  // in bytes
	value  string // instructions that push its operand
	lane   bool
	loads  bool
}

func accesses() (all []access) {
	for i, size := range []int64{4, 8, 4, 8, 1, 1, 2, 2, 1, 1, 2, 2, 4, 4} {
		all = append(all, access{opcode: string([]byte{0x28 + byte(i)}), size: size, loads: true})
	}
	i32, i64, v128 := "\x41\x07", "\x42\x07", "\x41\x07\xfd\x11"
	for i, value := range []string{i32, i64, i32 + "\xb2", i32 + "\xb7", i32, i32, i64, i64, i64} {
		all = append(all, access{opcode: string([]byte{0x36 + byte(i)}), size: []int64{4, 8, 4, 8, 1, 2, 1, 2, 4}[i], value: value})
	}
	for i, size := range []int64{16, 8, 8, 8, 8, 8, 8, 1, 2, 4, 8} {
		all = append(all, access{opcode: string([]byte{0xfd, byte(i)}), size: size, loads: true})
	}
	for i := range byte(8) {
		all = append(all, access{opcode: string([]byte{0xfd, 0x54 + i}), size: 1 << (i % 4), value: v128, lane: true, loads: i < 4})
	}
	return append(all, access{opcode: "\xfd\x0b", size: 16, value: v128}, access{opcode: "\xfd\x5c", size: 4, loads: true}, access{opcode: "\xfd\x5d", size: 8, loads: true})
}

// code returns the instructions for an access. The result of a load is dropped.
func (a access) code(address string, offset uint32) string {
	code := address + a.value + a.opcode + "\x00" + uleb(uint64(offset))
	if a.lane {
		code += "\x00"
	}
	if a.loads {
		code += "\x1a"
	}
	return code
}

func uleb(n uint64) string { return string(binary.AppendUvarint(nil, n)) }

func sleb(n int64) string {
	if -64 <= n && n < 64 {
		return string([]byte{byte(n) & 0x7f})
	}
	return string([]byte{byte(n) | 0x80}) + sleb(n>>7)
}

// handmade returns a module with a memory of some pages, a mutable i64, and functions from i64 to i64. Each body starts with its
// locals. The functions are in the table, and exported by their numbers.
func handmade(pages int, bodies ...string) string {
	sized := func(text string) string { return uleb(uint64(len(text))) + text }
	n := uleb(uint64(len(bodies)))
	exports, indexes, code := uleb(uint64(len(bodies)+1))+"\x01g\x03\x00", n, n
	for i, body := range bodies {
		exports += sized(fmt.Sprint(i)) + "\x00" + uleb(uint64(i))
		indexes += uleb(uint64(i))
		code += sized(body + "\x0b")
	}
	return "\x00asm\x01\x00\x00\x00" + "\x01" + sized("\x01\x60\x01\x7e\x01\x7e") + "\x03" + sized(n+strings.Repeat("\x00", len(bodies))) +
		"\x04" + sized("\x01\x70\x00"+n) + "\x05" + sized("\x01\x00"+uleb(uint64(pages))) + "\x06" + sized("\x01\x7e\x01\x42\x00\x0b") +
		"\x07" + sized(exports) + "\x09" + sized("\x01\x00\x41\x00\x0b"+indexes) + "\x0a" + sized(code)
}

// Each instruction tries addresses and offsets around the edges of the memory and of the 32-bit numbers. An address is a
// constant, or in a register.
func TestGuard_exactlyTheAccessesOutOfBoundsFault(t *testing.T) {
	needGuard(t)
	type probe struct {
		access
		address, offset uint32
		constant        bool
	}
	var probes []probe
	var bodies []string
	random := rand.New(rand.NewPCG(1, 2))
	for _, a := range accesses() {
		size := uint32(a.size)
		edges := []uint32{0, wasmPage - size, wasmPage - size + 1, 2*wasmPage - size, 2*wasmPage - size + 1, 4*wasmPage - size, 1<<31 - 1, 1 << 31, -size, math.MaxUint32}
		for i := range 2 * len(edges) * len(edges) {
			p := probe{a, edges[i/2%len(edges)], edges[i/2/len(edges)], i%2 == 0}
			if !*thorough && random.IntN(40) > 0 {
				continue
			}
			address := "\x20\x00\xa7" // local.get 0, i32.wrap_i64
			if p.constant {
				address = "\x41" + sleb(int64(int32(p.address)))
			}
			probes, bodies = append(probes, p), append(bodies, "\x00"+a.code(address, p.offset)+"\x42\x00")
		}
	}
	m := guardedMemory(t)
	mod := instanceOf(t, handmade(0, bodies...), m)
	for _, step := range []struct {
		name   string
		change func()
		size   int64
	}{
		{"empty", func() {}, 0},
		{"grown", func() { mod.Memory().Grow(2) }, 2 * wasmPage},
		{"reset, with a file", func() { m.shrink(mod.Memory(), wasmPage); m.block(m.take())[0] = 1 }, wasmPage},
		{"refused to grow", func() { mod.Memory().Grow(3) }, wasmPage},
		{"a new instance", func() { _ = m.begin(8 * wasmPage); mod = instanceOf(t, handmade(0, bodies...), m) }, 0},
		{"grown beyond the first limit", func() { mod.Memory().Grow(5) }, 5 * wasmPage},
	} {
		step.change()
		for i, p := range probes {
			want := int64(p.address)+int64(p.offset)+p.size > step.size
			if got := hitsGuard(t, mod.ExportedFunction(fmt.Sprint(i)), 0xdead<<32|uint64(p.address)); got != want {
				t.Fatalf("%s: %x at %#x + %#x (constant: %t): fault is %t", step.name, p.opcode, p.address, p.offset, p.constant, got)
			}
		}
	}
}

// After i32.load8_s, the upper half of a register has the sign. As a 64-bit number, the address would be in the memory.
func TestGuard_ignoresTheUpperHalfOfARegister(t *testing.T) {
	needGuard(t)
	for _, a := range accesses() {
		mod := instanceOf(t, handmade(1, "\x00"+a.code("\x41\x00\x2c\x00\x00", 64)+"\x42\x00"), guardedMemory(t))
		mod.Memory().WriteByte(0, 0xff)
		if !hitsGuard(t, mod.ExportedFunction("0"), 0) {
			t.Errorf("%x does not fault", a.opcode)
		}
	}
}

func TestGuard_trapEqualsThatOfABoundsCheck(t *testing.T) {
	needGuard(t)
	const address = "\x20\x00\xa7"
	for name, code := range map[string]string{
		"a load":                   address + "\x29\x00\x00",
		"only the low half counts": address + "\x29\x00\x00\xa7\xad",
		"only the low byte counts": address + "\x29\x00\x00\xc2",
		"select takes the other":   address + "\x2b\x00\x00" + "\x20\x00\xbf" + "\x20\x00\x50" + "\x1b\xbd",
		"before a division by 0":   "\x20\x00" + address + "\x29\x00\x00" + "\x20\x00\x42\x00\x7f\x1a" + "\x7c",
		// The global counts 5,000 calls of this function.
		"after the stack has grown": "\x23\x00\x42\x01\x7c\x24\x00" + "\x23\x00\x42" + sleb(5000) + "\x54\x04\x40\x20\x00\x10\x01\x1a\x0b" + address + "\x29\x00\x00",
	} {
		var traps []string
		for _, m := range []*memory{{}, guardedMemory(t)} {
			if err := m.begin(wasmPage); err != nil {
				t.Fatal(err)
			}
			mod := instanceOf(t, handmade(1, "\x00\x20\x00\x10\x01", "\x00"+code), m)
			_, err := mod.ExportedFunction("0").Call(t.Context(), wasmPage-4)
			traps = append(traps, fmt.Sprint(err))
		}
		if traps[1] != traps[0] || !strings.Contains(traps[0], "out of bounds memory access\nwasm stack trace") {
			t.Errorf("%s: got %s\nwant %s", name, traps[1], traps[0])
		}
	}
}

// Guests fault on several threads, while Go's own faults remain panics, and its collector interrupts both.
func TestGuard_tellsFaultsApart(t *testing.T) {
	needGuard(t)
	panics := func(p *byte) (did bool) {
		defer func() { did = recover() != nil }()
		*p = 1
		return false
	}
	var all sync.WaitGroup
	for range 4 {
		load := instanceOf(t, handmade(1, "\x00\x20\x00\xa7\x29\x00\x00"), guardedMemory(t)).ExportedFunction("0")
		all.Go(func() {
			for range 5000 {
				if !hitsGuard(t, load, wasmPage) || hitsGuard(t, load, 0) || !panics(nil) {
					t.Error("a fault has the wrong effect")
					return
				}
			}
		})
	}
	all.Wait()
}

func TestGuard_codeWithoutChecksRefusesOtherMemories(t *testing.T) {
	needGuard(t)
	e, err := newEngine(t.Context(), normalized(t, []byte(handmade(0, "\x00\x42\x00"))), engineOptions{guarded: true})
	if err != nil {
		t.Fatal(err)
	}
	plain, lent := &memory{}, guardedMemory(t)
	lent.lent = true
	if err := plain.begin(wasmPage); err != nil {
		t.Fatal(err)
	}
	for name, allocator := range map[string]experimental.MemoryAllocator{"Go's heap": nil, "no guard pages": plain, "a second memory": lent} {
		_, err := e.rt.InstantiateModule(experimental.WithMemoryAllocator(t.Context(), allocator), e.mod, wazero.NewModuleConfig())
		if err == nil || !strings.Contains(err.Error(), "guarded memory") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
