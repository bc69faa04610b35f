// Package canvas builds canvases, which combine tasks as in Celery. Programs
// submit them with a client, and guests spawn them.
//
//	canvas.Chain(canvas.S("shop.price", order), canvas.Group(canvas.S("shop.bill"), canvas.S("shop.pack")))
package canvas

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// S returns a signature: a call of a task as a part of a canvas. The result of
// the previous task becomes its first argument, before args. Without args, that
// result is its input. S panics if args cannot be encoded as JSON, such as a
// channel, because this is a mistake in the program.
func S(task string, args ...any) wire.Canvas {
	c := wire.Call{Task: task}
	if len(args) > 0 {
		c.Args = argsOf(args)
	}
	return Sig(c)
}

// Si returns an immutable signature. It receives only args, not the result of
// the previous task.
func Si(task string, args ...any) wire.Canvas {
	return Sig(wire.Call{Task: task, Args: argsOf(args), Immutable: true})
}

// Sig returns a signature with any options of a call.
func Sig(c wire.Call) wire.Canvas { return wire.Canvas{Call: &c} }

// Chain runs canvases in sequence. Each receives the result of the previous
// one. The result of the chain is that of the last canvas.
func Chain(elements ...wire.Canvas) wire.Canvas { return wire.Canvas{Chain: list0(elements)} }

// Group runs canvases concurrently. Its result is the list of their results in
// the same order, even for one or no member. If another element of a chain
// follows, the group is the header of a chord.
func Group(members ...wire.Canvas) wire.Canvas { return wire.Canvas{Group: list0(members)} }

// Chord runs the header concurrently, and then the body with the list of its
// results.
func Chord(header []wire.Canvas, body wire.Canvas) wire.Canvas {
	return wire.Canvas{Chord: &wire.Chord{Header: list0(header), Body: body}}
}

// Map creates a task for each item, which replaces the result of a previous
// task. Its result is the list of their results. It panics if s is not a
// signature, and for the same reason as [S].
func Map[T any](s wire.Canvas, items []T) wire.Canvas { return wire.Canvas{Map: mapped(s, items, 0)} }

// Starmap creates a task for each item, which is a list of arguments. It panics
// for the same reasons as [Map].
func Starmap(s wire.Canvas, items [][]any) wire.Canvas {
	return wire.Canvas{Starmap: mapped(s, items, 0)}
}

// Chunks works like Starmap and splits the results into lists of the given
// size. It panics for the same reasons as [Map].
func Chunks(s wire.Canvas, items [][]any, size int) wire.Canvas {
	return wire.Canvas{Chunks: mapped(s, items, size)}
}

func list0(list []wire.Canvas) []wire.Canvas {
	if list == nil {
		return []wire.Canvas{}
	}
	return list
}

func mapped[T any](s wire.Canvas, items []T, size int) *wire.Mapped {
	if s.Call == nil {
		panic("canvas: a map needs a single signature, not a canvas of several tasks")
	}
	m := &wire.Mapped{Task: *s.Call, Items: make([]json.RawMessage, len(items)), Size: size}
	for i, item := range items {
		m.Items[i] = text(item)
	}
	return m
}

// Link adds callbacks, as Celery's link. They run with the result of the canvas
// once all of it has succeeded.
func Link(c wire.Canvas, callbacks ...wire.Canvas) wire.Canvas {
	if c.Call == nil {
		c.Link = append(slices.Clip(c.Link), callbacks...)
		return c
	}
	call := *c.Call
	call.Link = append(slices.Clip(call.Link), callbacks...)
	return wire.Canvas{Call: &call}
}

// LinkError adds callbacks for a failure, as Celery's link_error. They run once
// the whole canvas has ended. Their input describes the first task that failed:
// {id, task, error, args, kwargs, input}.
func LinkError(c wire.Canvas, callbacks ...wire.Canvas) wire.Canvas {
	if c.Call == nil {
		c.LinkError = append(slices.Clip(c.LinkError), callbacks...)
		return c
	}
	call := *c.Call
	call.LinkError = append(slices.Clip(call.LinkError), callbacks...)
	return wire.Canvas{Call: &call}
}

func argsOf(values []any) json.RawMessage {
	if values == nil {
		values = []any{}
	}
	return text(values)
}

// text works like json.Marshal without escaping <, > and &. The text never
// becomes part of HTML, and guests expect the original characters.
func text(v any) json.RawMessage {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic("canvas: cannot encode as JSON: " + err.Error())
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}
