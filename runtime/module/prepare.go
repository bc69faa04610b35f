package module

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// Revision changes whenever Prepare or the packages link and unwind return something else for the same module.
// It belongs into the key of stored results, such as compiled code.
const Revision = 3

// reservedPrefix begins the names of the exports that Prepare adds. Read refuses
// modules that use it.
const reservedPrefix = "windrow "

// StartExport is the name under which Prepare exports the start function. The
// engine would run it while it creates the instance, when the host cannot stop it
// yet. So the host must call it first.
const StartExport = reservedPrefix + "start"

// Prepare returns a module in the form in which the host runs it:
//   - Each mutable global of a number type is exported (see GlobalExport).
//   - The guest can be stopped (see StopExport).
//   - The start function is exported (see StartExport).
//
// The module must have passed Read. Otherwise, Prepare can return it unchanged.
func Prepare(b []byte) []byte {
	s, ok := splitSections(b)
	if !ok {
		return b
	}
	s.exportGlobals()
	s.exportStart()
	if !s.addStopChecks() || s.failed {
		return b
	}
	return s.join()
}

// wasmHeader begins each module: the magic number, and version 1.
const wasmHeader = "\x00asm\x01\x00\x00\x00"

// sections contains the sections of a module.
type sections struct {
	list   []rawSection
	failed bool // a section is not as Read accepts it
}

type rawSection struct {
	id   byte
	body []byte
}

func splitSections(b []byte) (s sections, ok bool) {
	if !bytes.HasPrefix(b, []byte(wasmHeader)) {
		return s, false
	}
	c := cursor{b: b, pos: len(wasmHeader), end: len(b)}
	for c.more() {
		id := c.u8()
		body := c.bytes("a section", len(b))
		if c.err != nil || id >= secTag {
			return s, false
		}
		s.list = append(s.list, rawSection{id, body})
	}
	return s, true
}

func (s *sections) join() []byte {
	parts := [][]byte{[]byte(wasmHeader)}
	for _, r := range s.list {
		parts = append(parts, binary.AppendUvarint([]byte{r.id}, uint64(len(r.body))), r.body)
	}
	return bytes.Join(parts, nil)
}

// body returns the body of a section, or nil if the module has none.
func (s *sections) body(id byte) []byte {
	for _, r := range s.list {
		if r.id == id {
			return r.body
		}
	}
	return nil
}

// set replaces the body of a section. It creates a missing section in its place.
func (s *sections) set(id byte, body []byte) {
	at := slices.IndexFunc(s.list, func(r rawSection) bool { return r.id != secCustom && sectionOrder[r.id] >= sectionOrder[id] })
	switch {
	case at < 0:
		s.list = append(s.list, rawSection{id, body})
	case s.list[at].id == id:
		s.list[at].body = body
	default:
		s.list = slices.Insert(s.list, at, rawSection{id, body})
	}
}

// add adds an entry to a section that is a list. It returns its index in the list.
func (s *sections) add(id byte, entry []byte) (index uint32) {
	body := s.body(id)
	if len(body) == 0 {
		body = []byte{0}
	}
	c := cursor{b: body, end: len(body)}
	index = c.u32()
	s.failed = s.failed || c.err != nil
	s.set(id, slices.Concat(binary.AppendUvarint(nil, uint64(index)+1), body[c.pos:], entry))
	return index
}

// export adds an export. kind is 0 for a function and 3 for a global.
func (s *sections) export(name string, kind byte, index uint32) {
	entry := binary.AppendUvarint(nil, uint64(len(name)))
	entry = append(append(entry, name...), kind)
	s.add(secExport, binary.AppendUvarint(entry, uint64(index)))
}

// exportStart replaces the start section by an export.
func (s *sections) exportStart() {
	body := s.body(secStart)
	if body == nil {
		return
	}
	c := cursor{b: body, end: len(body)}
	s.export(StartExport, 0, c.u32())
	s.failed = s.failed || c.err != nil
	s.list = slices.DeleteFunc(s.list, func(r rawSection) bool { return r.id == secStart })
}
