package simulation

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"sync"

	"github.com/anishathalye/porcupine"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
)

// A register is an object with one value: a key of the key-value state, a variable, or the newest
// version of the module. Every write has another value.

// access is the input of an operation. Its output is the value that was read, or the outcome of a write.
type access struct {
	write    string  // empty for a read
	expected *string // the write needs this value
}

// register is the sequential model. A write with an unknown outcome never returns, so the checker can
// put it after all others, where it has no visible effect.
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		in := input.(access)
		switch {
		case in.write == "":
			return output == state, state
		case in.expected != nil && *in.expected != state:
			return output != done, state
		}
		return output != refused, in.write
	},
}

// history records the operations on each register.
type history struct {
	mu sync.Mutex
	of map[string][]porcupine.Operation
}

// record performs an operation. do returns the value that it has read.
func (c *client) record(name string, in access, do func() (string, outcome)) {
	op := porcupine.Operation{Input: in, Call: c.ticks.Add(1)}
	value, result := do()
	op.Output, op.Return = result, c.ticks.Add(1)
	switch {
	case result == notDone, result == unknown && in.write == "":
		return
	case in.write == "":
		op.Output = value
	case result == unknown:
		op.Return = math.MaxInt64
	}
	c.count("register operations")
	c.history.mu.Lock()
	defer c.history.mu.Unlock()
	c.history.of[name] = append(c.history.of[name], op)
}

// readKey reads a key or a variable. A missing one has the empty value and version 0.
func (c *client) readKey(path string) (value string, version uint64, ok bool) {
	c.record(path, access{}, func() (string, outcome) {
		var entry wire.StateEntry
		result := c.once(request{method: "GET", path: path, into: &entry, refusals: []string{wire.CodeNotFound}})
		if result == done {
			must(json.Unmarshal(entry.Value, &value))
		}
		version, ok = entry.Version, result == done || result == refused
		return value, result
	})
	return value, version, ok
}

// useKey reads or writes a key or a variable.
func (c *client) useKey() {
	path := []string{"/v1/state/a", "/v1/state/b", "/v1/variables/c"}[c.random.IntN(3)]
	in := access{write: c.newKey()}
	q := request{method: "PUT", path: path, body: wire.StateSettings{Value: encode(in.write)}}
	if c.random.IntN(3) > 0 {
		value, version, ok := c.readKey(path)
		if !ok || path != "/v1/state/a" {
			return
		}
		in.expected = &value
		q.body, q.refusals = wire.StateSettings{Value: encode(in.write), IfVersion: &version}, []string{wire.CodeConflict}
	}
	c.record(path, in, func() (string, outcome) { return "", c.once(q) })
}

// uploadModule uploads another version of the module, and reads which one is the newest.
func (c *client) uploadModule() {
	c.upload(c.once)
	c.record("module", access{}, func() (string, outcome) {
		var m wire.Module
		result := c.once(request{method: "GET", path: "/v1/modules/sim", into: &m})
		return m.Digest, result
	})
}

func (c *client) upload(send func(request) outcome) {
	name := c.newKey()
	section := append([]byte{byte(len(name))}, name...) // a custom section makes the digest differ
	wasm := slices.Concat(guests.Wasm(guests.Add), binary.AppendUvarint([]byte{0}, uint64(len(section))), section)
	c.record("module", access{write: fmt.Sprintf("sha256:%x", sha256.Sum256(wasm))}, func() (string, outcome) {
		return "", send(request{method: "PUT", path: "/v1/modules/sim", body: wasm})
	})
}

// checkLinearizable checks that each register has behaved like a single copy.
func (w *world) checkLinearizable() {
	for name, ops := range w.history.of {
		// A write that nobody has read can only have made the checker's search longer, or a conditional write fail.
		read := map[any]bool{}
		conditional := false
		for _, op := range ops {
			read[op.Output], conditional = true, conditional || op.Output == refused
		}
		ops = slices.DeleteFunc(ops, func(op porcupine.Operation) bool {
			return op.Output == unknown && !conditional && !read[op.Input.(access).write]
		})
		if porcupine.CheckOperations(register, ops) {
			continue
		}
		w.fail("the history of %s is not linearizable", name)
		for _, op := range ops {
			in := op.Input.(access)
			w.log.note("%s from %d to %d: write %q if %s: %v", name, op.Call, op.Return, in.write, encode(in.expected), op.Output)
		}
	}
}
