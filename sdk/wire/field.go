package wire

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Field describes a member of a JSON object, as the tags of its Go field declare it. The decoder, the OpenAPI
// document, the CLI and the generators of the SDKs all read this description. The tags are:
//
//	json:"name"         the name, as for encoding/json
//	alias:"other"       a second name that requests can use
//	range:"1,10"        the lowest and the highest number
//	max:"100"           the maximum number of entries in a list or map, or of bytes in a string
//	enum:"late,early"   the allowed strings
//	default:"3"         the value that the server uses if the field is unset; the decoder does not fill it in
//	as:"object"         a JSON form that the Go type does not show; formDecoder lists them
//	scope:"task"        who can set a default for an option of a call; see [Scope]
//	wire:"required"     the field must be present and not null
//	wire:"shorthand"    a plain value instead of the object sets this field: "retry": 3
//	wire:"alternative"  the field excludes the other alternatives of its struct
type Field struct {
	reflect.StructField // its Index starts at the outermost struct

	Owner   reflect.Type // the struct that declares the field, which can be an embedded one
	Key     string       // the name in JSON
	Alias   string
	Range   *Range // nil if only the Go type limits the number
	Max     int    // 0 for no limit
	Enum    []string
	Default string
	Form    string // the value of the tag "as"
	Scope   Scope

	Required, Shorthand, Alternative bool

	// Excluded is set for a field of an embedded Call that the outer struct rejects, because its scope is too narrow.
	Excluded bool
}

// Range contains the numbers from Min to Max, inclusive.
type Range struct{ Min, Max int64 }

// Scope says where an option of a call can be set. Each scope includes those before it.
// On an embedded Call, the tag "scope" admits only the options that have at least this scope.
type Scope int

// The scopes, with the values of their tag.
const (
	ScopeNone  Scope = iota // no tag: not an option, such as the task and its arguments
	ScopeCall               // "call": only in a call
	ScopeGroup              // "group": also in the groups and defaults of a workflow
	ScopeTask               // "task": also in the defaults of a task, and in routes
)

// FieldsOf returns the JSON fields of a struct type, including those of embedded structs.
// It panics if a tag is malformed.
func FieldsOf(t reflect.Type) []Field {
	var fields []Field
	for i := range t.NumField() {
		f := t.Field(i)
		key, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && key == "":
			for _, inner := range FieldsOf(pointee(f.Type)) {
				inner.Index = slices.Concat(f.Index, inner.Index)
				inner.Excluded = inner.Excluded || inner.Scope < scopeOf(f.Tag)
				fields = append(fields, inner)
			}
		case key != "" && key != "-":
			fields = append(fields, newField(t, f, key))
		}
	}
	return fields
}

// ValueType returns the type of the field without its pointer.
func (f *Field) ValueType() reflect.Type { return pointee(f.Type) }

// Members returns the fields of the field's value, or nil if that is not a JSON object with fixed keys.
func (f *Field) Members() []Field {
	if f.ValueType().Kind() != reflect.Struct {
		return nil
	}
	return FieldsOf(f.ValueType())
}

func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

func newField(owner reflect.Type, declared reflect.StructField, key string) Field {
	tag := declared.Tag
	f := Field{
		StructField: declared,
		Owner:       owner,
		Key:         key,
		Alias:       tag.Get("alias"),
		Default:     tag.Get("default"),
		Form:        tag.Get("as"),
		Scope:       scopeOf(tag),
	}
	if text, ok := tag.Lookup("range"); ok {
		lowest, highest, _ := strings.Cut(text, ",")
		f.Range = &Range{Min: tagNumber(tag, lowest), Max: tagNumber(tag, highest)}
	}
	if text, ok := tag.Lookup("max"); ok {
		f.Max = int(tagNumber(tag, text))
	}
	if text, ok := tag.Lookup("enum"); ok {
		f.Enum = strings.Split(text, ",")
	}
	for word := range strings.SplitSeq(tag.Get("wire"), ",") {
		switch word {
		case "":
		case "required":
			f.Required = true
		case "shorthand":
			f.Shorthand = true
		case "alternative":
			f.Alternative = true
		default:
			panic("wire: unknown word in the tag " + string(tag))
		}
	}
	return f
}

func scopeOf(tag reflect.StructTag) Scope {
	i := slices.Index([]string{ScopeNone: "", ScopeCall: "call", ScopeGroup: "group", ScopeTask: "task"}, tag.Get("scope"))
	if i < 0 {
		panic("wire: unknown scope in the tag " + string(tag))
	}
	return Scope(i)
}

func tagNumber(tag reflect.StructTag, text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		panic("wire: invalid number in the tag " + string(tag))
	}
	return n
}
