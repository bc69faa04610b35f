package wire

import (
	"bytes"
	"encoding/json"
	"slices"
)

// MaxCanvas is the maximum number of tasks in a canvas, including the items of
// maps.
const MaxCanvas = 250_000

// Canvas combines tasks, as in Celery. It is a signature if Call is set,
// otherwise one of Chain, Group, Chord, Map, Starmap and Chunks. Link,
// LinkError and Labels apply to the whole canvas; a signature has them in its
// Call.
type Canvas struct {
	Call *Call

	Chain   []Canvas // run in sequence; each task receives the result of the previous one
	Group   []Canvas // run concurrently; nil means no group, an empty list is a group without tasks
	Chord   *Chord
	Map     *Mapped // only Chunks uses Mapped.Size
	Starmap *Mapped
	Chunks  *Mapped

	Link      []Canvas
	LinkError []Canvas
	Labels    map[string]string
}

// Chord is a group with a body that receives the list of its results.
type Chord struct {
	Header []Canvas `json:"header"`
	Body   Canvas   `json:"body"`
}

// Mapped is a signature with a list of items. Each item becomes a task.
type Mapped struct {
	Task  Call              `json:"task"`
	Items []json.RawMessage `json:"items"`
	Size  int               `json:"size,omitempty"` // items per chunk
}

// MarshalJSON encodes the fields that are set.
func (c Canvas) MarshalJSON() ([]byte, error) {
	if c.Call != nil {
		return unescaped(c.Call)
	}
	return unescaped(struct {
		Chain     []Canvas          `json:"chain,omitzero"`
		Group     []Canvas          `json:"group,omitzero"`
		Chord     *Chord            `json:"chord,omitempty"`
		Map       *Mapped           `json:"map,omitempty"`
		Starmap   *Mapped           `json:"starmap,omitempty"`
		Chunks    *Mapped           `json:"chunks,omitempty"`
		Link      []Canvas          `json:"link,omitempty"`
		LinkError []Canvas          `json:"link_error,omitempty"`
		Labels    map[string]string `json:"labels,omitempty"`
	}{c.Chain, c.Group, c.Chord, c.Map, c.Starmap, c.Chunks, c.Link, c.LinkError, c.Labels})
}

// unescaped works like json.Marshal without escaping <, > and &. The outermost
// encoder escapes them.
func unescaped(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return b.Bytes(), err
}

// UnmarshalJSON decodes a canvas as strictly as a call.
func (c *Canvas) UnmarshalJSON(b []byte) error { return DecodeCanvas(bytes.Clone(b), c) }

// DecodeCanvas works like UnmarshalJSON without copying: raw values in calls
// and items alias b.
func DecodeCanvas(b []byte, c *Canvas) error {
	s := scanner{b: b}
	if err := s.utf8(); err != nil {
		return err
	}
	*c = Canvas{}
	if err := s.canvas(c, 0); err != nil {
		return err
	}
	return s.end()
}

// canvasFields lists the kinds of canvases in the order of their bits.
var canvasFields = []string{"chain", "group", "chord", "map", "starmap", "chunks"}

// The fields of a canvas are a bit set together with those of a call. kindPlace
// is the first bit of canvasFields, nullPlace the first bit of those whose
// value is null.
const (
	kindPlace = 40
	nullPlace = 50
)

// canvas decodes one canvas into c, which must be zero.
func (s *scanner) canvas(c *Canvas, depth int) error {
	if s.peek() != '{' {
		return s.want(`a canvas: a call such as {"task": "MODULE.TASK"}, or {"chain": […]}, "group", "chord", "map", "starmap" or "chunks"`)
	}
	if depth >= MaxDepth {
		return s.fail("nesting deeper than 200 levels")
	}
	s.i++
	call := &Call{}
	var seen uint64
	for first := true; ; first = false {
		name, ok, err := s.member(first)
		if err != nil {
			return err
		}
		if !ok {
			return s.finish(c, call, seen)
		}
		place, err := s.canvasField(c, call, name, depth+1)
		if err != nil {
			return InField(string(name), err)
		}
		if place < 0 {
			return unknownField(string(name), slices.Concat(canvasFields, callFields))
		}
		if seen&(1<<place) != 0 {
			return &FieldError{Field: string(name), Reason: "is set twice"}
		}
		seen |= 1 << place
	}
}

// finish validates the combination of fields and stores the call in c if c is a
// signature.
func (s *scanner) finish(c *Canvas, call *Call, seen uint64) error {
	kinds := seen >> kindPlace & (1<<len(canvasFields) - 1)
	switch {
	case kinds == 0 && call.Task == "": // at once, because a call needs a thousand times the memory of {}
		return &FieldError{Field: "task", Reason: `required: use "MODULE.TASK"`}
	case kinds == 0:
		c.Call = call
		return s.count(1)
	case kinds&(kinds-1) != 0:
		var names []string
		for i, f := range canvasFields {
			if kinds&(1<<i) != 0 {
				names = append(names, f)
			}
		}
		return &FieldError{Field: names[1], Reason: "cannot be used together with " + names[0] + ": use one of them, and put the others inside"}
	}
	for i, f := range callFields {
		if seen&(1<<i) != 0 && f != "link" && f != "link_error" && f != "labels" {
			return &FieldError{Field: f, Reason: "is only for calls: a canvas of several calls can have link, link_error and labels; set everything else in its calls"}
		}
	}
	c.Link, c.LinkError, c.Labels = call.Link, call.LinkError, call.Labels
	return s.count(1) // an empty canvas also takes a place in the graph
}

// count limits the number of tasks that one body can create.
func (s *scanner) count(n int) error {
	if s.tasks += n; s.tasks > MaxCanvas {
		return reason("has more than %d calls and canvases: split it", MaxCanvas)
	}
	return nil
}

// canvasField decodes the value of one field and returns the field's bit, or -1
// if the name is unknown.
func (s *scanner) canvasField(c *Canvas, call *Call, name []byte, depth int) (place int, err error) {
	place = kindPlace
	for place < kindPlace+len(canvasFields) && canvasFields[place-kindPlace] != string(name) {
		place++
	}
	if place < kindPlace+len(canvasFields) && s.null() {
		return place + nullPlace - kindPlace, nil
	}
	switch string(name) {
	case "chain":
		c.Chain, err = s.canvases(depth, MaxCanvas)
	case "group":
		c.Group, err = s.canvases(depth, MaxCanvas)
	case "chord":
		c.Chord = &Chord{}
		err = s.chord(c.Chord, depth)
	case "map":
		c.Map = &Mapped{}
		err = s.mapped(c.Map, false, depth)
	case "starmap":
		c.Starmap = &Mapped{}
		err = s.mapped(c.Starmap, false, depth)
	case "chunks":
		c.Chunks = &Mapped{}
		err = s.mapped(c.Chunks, true, depth)
	default:
		return s.callField(call, name, depth)
	}
	return place, err
}

// canvases decodes a list of canvases. An empty list is not nil.
func (s *scanner) canvases(depth, limit int) ([]Canvas, error) {
	if s.peek() != '[' {
		return nil, s.want("a list of calls and canvases")
	}
	return listOf(s, limit, func(c *Canvas) error { return s.canvas(c, depth+1) })
}

// fields decodes an object in which all fields are required. It calls do with
// the index of each field.
func (s *scanner) fields(names []string, such string, do func(place int) error) error {
	seen, err := s.record(such, names, nil, func(name string) error { return do(slices.Index(names, name)) })
	return needed(seen, err, names, such)
}

var (
	chordFields  = []string{"header", "body"}
	mappedFields = []string{"task", "items"}
	chunksFields = []string{"task", "items", "size"}
)

func (s *scanner) chord(c *Chord, depth int) error {
	return s.fields(chordFields, `{"header": [C, …], "body": C}`, func(place int) (err error) {
		if place == 0 {
			c.Header, err = s.canvases(depth+1, MaxCanvas)
			return err
		}
		return s.canvas(&c.Body, depth+1)
	})
}

func (s *scanner) mapped(m *Mapped, chunks bool, depth int) error {
	names, such := mappedFields, `{"task": {"task": "MODULE.TASK"}, "items": […]}`
	if chunks {
		names, such = chunksFields, `{"task": {"task": "MODULE.TASK"}, "items": […], "size": N}`
	}
	return s.fields(names, such, func(place int) (err error) {
		switch place {
		case 0:
			return s.call(&m.Task, depth+1)
		case 1:
			m.Items, err = s.items(depth + 1)
			return err
		}
		m.Size, err = s.int(1, MaxCanvas)
		return err
	})
}

// items decodes a list of arbitrary values.
func (s *scanner) items(depth int) ([]json.RawMessage, error) {
	if s.peek() != '[' {
		return nil, s.want("a list")
	}
	s.i++
	list := []json.RawMessage{}
	for first := true; ; first = false {
		ok, err := s.element(first)
		if err != nil || !ok {
			return list, err
		}
		if err := s.count(1); err != nil {
			return nil, err
		}
		v, err := s.raw(depth + 1)
		if err != nil {
			return nil, err
		}
		list = append(list, v)
	}
}
