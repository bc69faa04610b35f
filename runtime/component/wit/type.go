// Package wit describes the value types of the component model, and how the canonical ABI lays them out:
// https://github.com/WebAssembly/component-model/blob/main/design/mvp/CanonicalABI.md
package wit

import (
	"encoding/json"
	"slices"
	"strings"
)

// Kind identifies a primitive type or a type constructor.
type Kind byte

// The kinds, with their numbers in the binary format.
const (
	Bool Kind = 0x7f - iota
	S8
	U8
	S16
	U16
	S32
	U32
	S64
	U64
	F32
	F64
	Char
	String
	Record
	Variant
	List
	Tuple
	Flags
	Enum
	Option Kind = 0x6b
	Result Kind = 0x6a
	Own    Kind = 0x69
	Borrow Kind = 0x68
	Stream Kind = 0x66
	Future Kind = 0x65
)

// IsInteger reports whether k is one of the eight integer types.
func (k Kind) IsInteger() bool { return k >= U64 && k <= S8 }

// IsSigned reports whether k is a signed integer.
func (k Kind) IsSigned() bool { return k == S8 || k == S16 || k == S32 || k == S64 }

// Type is an immutable value type. Create it with New or one of its shorthands. Where a type is optional, nil means none.
type Type struct {
	Kind Kind
	// Fields has the fields of a record or tuple, the names of flags, or the element of a list.
	// For a variant, enum, option or result, it has the cases.
	Fields   []Field `json:",omitempty"`
	Resource string  `json:",omitempty"` // of Own and Borrow, such as "wasi:io/poll#pollable"
	Layout   `json:"-"`

	// Types share their parts, so a few bytes can define a huge tree. Whoever reads untrusted types must limit these two.
	Weight int `json:"-"` // roughly the size of that tree as JSON, in bytes
	Depth  int `json:"-"`
}

// Field is a part of a Type.
type Field struct {
	Name   string `json:",omitempty"`
	Type   *Type  `json:",omitempty"`
	Offset uint32 `json:"-"` // in memory, from the start of the enclosing value
	Slot   int    `json:"-"` // the same in its flat form
}

// New returns a type with its layout.
func New(kind Kind, fields ...Field) *Type {
	const nodeWeight = 16
	t := &Type{Kind: kind, Fields: fields, Weight: nodeWeight}
	for _, f := range fields {
		t.Weight += nodeWeight + len(f.Name)
		if f.Type != nil {
			t.Weight += f.Type.Weight
			t.Depth = max(t.Depth, f.Type.Depth+1)
		}
	}
	t.layOut()
	return t
}

// ListOf returns list<element>.
func ListOf(element *Type) *Type { return New(List, Field{Type: element}) }

// OptionOf returns option<some>.
func OptionOf(some *Type) *Type {
	return New(Option, Field{Name: "none"}, Field{Name: "some", Type: some})
}

// ResultOf returns result<ok, err>. Both are optional.
func ResultOf(ok, err *Type) *Type {
	return New(Result, Field{Name: "ok", Type: ok}, Field{Name: "err", Type: err})
}

// Indexes of the cases of an option and a result.
const (
	None, Some = 0, 1
	Ok, Err    = 0, 1
)

// HandleOf returns own<resource> or borrow<resource>.
func HandleOf(kind Kind, resource string) *Type {
	t := New(kind)
	t.Resource = resource
	t.Weight += len(resource)
	return t
}

// Element returns the type of a list's elements.
func (t *Type) Element() *Type { return t.Fields[0].Type }

// IsBytes reports whether t is list<u8>.
func (t *Type) IsBytes() bool { return t.Kind == List && t.Element().Kind == U8 }

// Contains reports whether t or one of its parts matches.
func (t *Type) Contains(match func(*Type) bool) bool {
	return t != nil && (match(t) || slices.ContainsFunc(t.Fields, func(f Field) bool { return f.Type.Contains(match) }))
}

// Matches reports whether two types are equal. It ignores case and hyphens in names, so that link-count matches LinkCount.
func (t *Type) Matches(other *Type) bool {
	if t == nil || other == nil {
		return t == other
	}
	return t.Kind == other.Kind && t.Resource == other.Resource && slices.EqualFunc(t.Fields, other.Fields, func(a, b Field) bool {
		return strings.EqualFold(strings.ReplaceAll(a.Name, "-", ""), strings.ReplaceAll(b.Name, "-", "")) && a.Type.Matches(b.Type)
	})
}

// Func is the type of a function.
type Func struct {
	Params *Type // a record, which can be empty
	Result *Type // optional
}

// UnmarshalJSON restores the layouts, too. Such a method on Type would scan the text again at each level.
func (f *Func) UnmarshalJSON(b []byte) error {
	type plain Func
	if err := json.Unmarshal(b, (*plain)(f)); err != nil {
		return err
	}
	f.Params.layOutTree()
	f.Result.layOutTree()
	return nil
}

// Contains reports whether a parameter or the result contains a type that matches.
func (f Func) Contains(match func(*Type) bool) bool {
	return f.Params.Contains(match) || f.Result.Contains(match)
}

// Matches is like Type.Matches, but ignores the names of parameters.
func (f Func) Matches(other Func) bool {
	sameType := func(a, b Field) bool { return a.Type.Matches(b.Type) }
	return slices.EqualFunc(f.Params.Fields, other.Params.Fields, sameType) && f.Result.Matches(other.Result)
}
