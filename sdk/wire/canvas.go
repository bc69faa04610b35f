package wire

import (
	"bytes"
	"encoding/json"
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
	Header []Canvas `json:"header" wire:"required" max:"250000"`
	Body   Canvas   `json:"body" wire:"required"`
}

func (*Chord) example() string { return `{"header": [C, …], "body": C}` }

// Mapped is a signature with a list of items. Each item becomes a task.
type Mapped struct {
	Task  Call              `json:"task" wire:"required"`
	Items []json.RawMessage `json:"items" wire:"required" as:"canvas-items"`
	Size  int               `json:"size,omitempty" range:"1,250000"` // items per chunk
}

func (*Mapped) example() string { return `{"task": {"task": "MODULE.TASK"}, "items": […]}` }

// canvasObject is the JSON form of a Canvas.
type canvasObject struct {
	Chain   []Canvas `json:"chain,omitzero" wire:"alternative" max:"250000"`
	Group   []Canvas `json:"group,omitzero" wire:"alternative" max:"250000"`
	Chord   *Chord   `json:"chord,omitempty" wire:"alternative"`
	Map     *Mapped  `json:"map,omitempty" wire:"alternative"`
	Starmap *Mapped  `json:"starmap,omitempty" wire:"alternative"`
	Chunks  *Mapped  `json:"chunks,omitempty" wire:"alternative"`
	*Call
}

func (*canvasObject) example() string {
	return `a canvas: a call such as {"task": "MODULE.TASK"}, or {"chain": […]}, "group", "chord", "map", "starmap" or "chunks"`
}

func (o *canvasObject) isSignature() bool { return o.Call != nil && o.Task != "" }

func (o *canvasObject) validate() error {
	const onlyChunks = "unknown field; only chunks have a size"
	switch kinds := alternatives(o); {
	case len(kinds) == 0 && o.isSignature():
		return nil
	case len(kinds) == 0: // at once, because a call needs a thousand times the memory of {}
		return &FieldError{Field: "task", Reason: `required: use "MODULE.TASK"`}
	case len(kinds) > 1:
		return &FieldError{Field: kinds[1], Reason: "cannot be used together with " + kinds[0] + ": use one of them, and put the others inside"}
	case o.Map != nil && o.Map.Size != 0:
		return &FieldError{Field: "map.size", Reason: onlyChunks}
	case o.Starmap != nil && o.Starmap.Size != 0:
		return &FieldError{Field: "starmap.size", Reason: onlyChunks}
	case o.Chunks != nil && o.Chunks.Size == 0:
		return &FieldError{Field: "chunks.size", Reason: "required: set the number of items per chunk"}
	}
	for _, key := range o.SetKeys() {
		if key != "link" && key != "link_error" && key != "labels" {
			return &FieldError{Field: key, Reason: "is only for calls: a canvas of several calls can have link, link_error and labels; set everything else in its calls"}
		}
	}
	return nil
}

// MarshalJSON encodes the fields that are set.
func (c Canvas) MarshalJSON() ([]byte, error) {
	if c.Call != nil {
		return unescaped(c.Call)
	}
	return unescaped(canvasObject{
		Chain: c.Chain, Group: c.Group, Chord: c.Chord, Map: c.Map, Starmap: c.Starmap, Chunks: c.Chunks,
		Call: &Call{Link: c.Link, LinkError: c.LinkError, Labels: c.Labels},
	})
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

// UnmarshalJSON decodes a canvas as strictly as [Decode].
func (c *Canvas) UnmarshalJSON(b []byte) error { return unmarshal(b, c) }

func (c *Canvas) decode(d *decoder) error {
	var o canvasObject
	if err := d.value(&o); err != nil {
		return err
	}
	*c = Canvas{Chain: o.Chain, Group: o.Group, Chord: o.Chord, Map: o.Map, Starmap: o.Starmap, Chunks: o.Chunks}
	if o.isSignature() {
		c.Call = o.Call
	} else if o.Call != nil {
		c.Link, c.LinkError, c.Labels = o.Link, o.LinkError, o.Labels
	}
	return d.countTask() // an empty canvas also takes a place in the graph
}

// decodeCanvasItems decodes the items of a map, each of which counts as a task.
func decodeCanvasItems(items *[]json.RawMessage, d *decoder) error {
	*items = []json.RawMessage{}
	return d.elements("a list", func(i int) error {
		if err := d.countTask(); err != nil {
			return err
		}
		*items = append(*items, nil)
		return atIndex(i, d.value(&(*items)[i]))
	})
}

// countTask limits the number of tasks that one body can create.
func (d *decoder) countTask() error {
	d.tasks++
	if d.tasks > MaxCanvas {
		return reason("has more than %d calls and canvases: split it", MaxCanvas)
	}
	return nil
}
