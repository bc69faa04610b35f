package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"math"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// kind says how the SDKs represent the values of an option.
type kind struct {
	name       string // of the converter in Python's _options.py
	goType     string // empty if package guest has a handwritten function
	python     string
	javascript string
}

// kinds are selected by the tag "sdk" of an option, or else by its Go type.
var kinds = map[string]kind{
	"string":              {"string", "string", "str", "string"},
	"int":                 {"integer", "int", "int", "number"},
	"float64":             {"number", "float64", "float", "number"},
	"bool":                {"boolean", "bool", "bool", "boolean"},
	"[]string":            {"strings", "...string", "Iterable[str]", "string[]"},
	"errors":              {"errors", "...string", "Errors", "string[]"},
	"wire.Duration":       {"duration", "time.Duration", "Duration", "Duration"},
	"positive":            {"positive", "time.Duration", "Duration", "Duration"},
	"wire.Expires":        {"expiry", "time.Duration", "Duration | datetime.date", "Duration"},
	"wire.Size":           {"size", "int64", "int | str", "string | number"},
	"wire.Rate":           {"string", "string", "str", "string"},
	"wire.Time":           {"time", "", "datetime.date | str", "string"},
	"wire.Retry":          {"retry", "", "int | dict[str, Any]", "number | RetryPolicy"},
	"wire.ConcurrencyKey": {"object", "", "str | dict[str, Any]", "string | { key: string; limit?: number }"},
	"wire.Debounce":       {"object", "", "dict[str, Any]", "{ key: string; wait: Duration; maxWait?: Duration }"},
	"wire.Throttle":       {"object", "", "dict[str, Any]", "{ key: string; every: Duration }"},
	"map[string]string":   {"labels", "", "Mapping[str, object]", "Record<string, string>"},
	"json.RawMessage":     {"json", "", "Mapping[str, object]", "Record<string, unknown>"},
	"[]wire.Canvas":       {"canvases", "", "CanvasForm | Iterable[CanvasForm]", "unknown[]"},
	"-":                   {},
}

// option is an option of a call, or a member of an option that is an object.
type option struct {
	wire.Field
	kind    kind
	comment string // the Go comment, with its line breaks
	meaning string // the comment without its subject, and with the JSON names of other options
	members []option
}

// publicName returns the name that Python and the docs prefer.
func (o *option) publicName() string { return cmp.Or(o.Alias, o.Key) }

// readOptions returns the options of a call with their comments.
func readOptions(root string) ([]option, error) {
	file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, "sdk/wire/call.go"), nil, parser.ParseComments)
	if err != nil {
		return nil, err
	}
	comments := map[string]string{} // by "Type.Field"
	owner := ""
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.TypeSpec:
			owner = node.Name.Name
		case *ast.Field:
			if node.Doc != nil && len(node.Names) == 1 {
				comments[owner+"."+node.Names[0].Name] = strings.TrimSpace(node.Doc.Text())
			}
		}
	}
	return describe(wire.Options(wire.ScopeCall), comments)
}

func describe(fields []wire.Field, comments map[string]string) ([]option, error) {
	var options []option
	for _, f := range fields {
		name := f.Owner.Name() + "." + f.Name
		comment := comments[name]
		if !strings.HasPrefix(comment, f.Name+" ") {
			return nil, fmt.Errorf("wire.%s has no description: write a comment above it that starts with %q", name, f.Name)
		}
		k, ok := kinds[cmp.Or(f.Tag.Get("sdk"), f.ValueType().String())]
		if !ok {
			return nil, fmt.Errorf("the SDKs have no type for wire.%s: add one to kinds in api/generate/options.go", name)
		}
		members, err := describe(f.Members(), comments)
		if err != nil {
			return nil, err
		}
		options = append(options, option{Field: f, kind: k, comment: comment, meaning: meaningOf(&f, comment), members: members})
	}
	return options, nil
}

var (
	subject = regexp.MustCompile(`^\w+ (is |are |lists )?`)
	word    = regexp.MustCompile(`[\w-]+`)
)

// meaningOf turns "Queue is the queue of the task." into "the queue of the task".
func meaningOf(f *wire.Field, comment string) string {
	keys := map[string]string{}
	for _, sibling := range wire.FieldsOf(f.Owner) {
		keys[sibling.Name] = "`" + sibling.Key + "`"
	}
	text := subject.ReplaceAllString(strings.ReplaceAll(comment, "\n", " "), "")
	text = word.ReplaceAllStringFunc(text, func(w string) string { return cmp.Or(keys[w], w) })
	return strings.TrimSuffix(text, ".")
}

// forSDKs divides the options that the SDKs offer into those that a task can declare, the further ones of a call, and
// the members of a retry policy.
func forSDKs(options []option) (task, call, retry []option) {
	for _, o := range options {
		switch {
		case o.kind.name == "":
		case o.Scope == wire.ScopeTask:
			task = append(task, o)
		default:
			call = append(call, o)
		}
		if o.Key == "retry" {
			retry = o.members
		}
	}
	return task, call, retry
}

// optionTables returns the tables of docs/reference/options.md.
func optionTables(options []option) string {
	var shared, single strings.Builder
	for _, o := range options {
		table := &single
		if o.Scope == wire.ScopeTask {
			table = &shared
		}
		name := "`" + o.publicName() + "`"
		if target := o.Tag.Get("docs"); target != "" {
			name = "[" + name + "](../guides/" + target + ")"
		}
		if o.Alias != "" {
			name += " or `" + o.Key + "`"
		}
		fmt.Fprintf(table, "| %s | %s | %s | %s |\n", name, o.values(), cmp.Or(o.Default, "–"), o.meaning)
	}
	const columns = " | Values | Default | Meaning |\n| --- | --- | --- | --- |\n"
	return "| For calls, tasks and routes" + columns + shared.String() + "\n| Only for calls" + columns + single.String()
}

// values describes the valid values for the docs.
func (o *option) values() string {
	switch {
	case o.Enum != nil:
		return joinEach("`%s`", o.Enum, ", ")
	case o.Range != nil && o.Range.Max == math.MaxInt32:
		return fmt.Sprintf("%d or more", o.Range.Min)
	case o.Range != nil:
		return fmt.Sprintf("%d–%d", o.Range.Min, o.Range.Max)
	case o.Max > 0 && o.Type.Kind() == reflect.String:
		return fmt.Sprintf("up to %d bytes", o.Max)
	case o.Max > 0:
		return fmt.Sprintf("up to %d entries", o.Max)
	case o.members != nil:
		var keys []string
		for _, member := range o.members {
			keys = append(keys, member.Key)
		}
		return "`{" + strings.Join(keys, ", ") + "}`"
	case o.ValueType() == reflect.TypeFor[wire.Expires]():
		return "duration, time or date"
	}
	return cmp.Or(o.Form, strings.ToLower(o.ValueType().Name()))
}

// guestOptions returns the functions of package guest that set a default.
func guestOptions(options []option) string {
	var b strings.Builder
	fmt.Fprintf(&b, "// %s\n\npackage guest\n\nimport \"time\"\n", notice)
	task, _, _ := forSDKs(options)
	for _, o := range task {
		setByPool := o.Key == "pool" || o.Key == "pool_slots"
		if o.kind.goType == "" || setByPool {
			continue
		}
		constructor, limits := "setDefault", ""
		switch name := o.kind.name; {
		case o.Range != nil:
			constructor, limits = "setInRange", fmt.Sprintf(", %d, %d", o.Range.Min, o.Range.Max)
		case name == "strings" || name == "errors":
			constructor = "addStrings"
		case name == "duration":
			constructor = "setDuration"
		case name == "positive" || name == "expiry":
			constructor = "setPositiveDuration"
		case name == "size":
			constructor = "setSize"
		}
		fmt.Fprintf(&b, "\n// %s\n", strings.ReplaceAll(o.comment, "\n", "\n// "))
		if o.Enum != nil {
			fmt.Fprintf(&b, "// The value is %s.\n", joinEach("%q", o.Enum, " or "))
		}
		fmt.Fprintf(&b, "func %s(value %s) Option { return %s(%q, value%s) }\n", o.Name, o.kind.goType, constructor, o.Key, limits)
	}
	return b.String()
}

// pythonOptions returns the tables from which _options.py builds its converters.
func pythonOptions(options []option) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\"\"\"%s\"\"\"\n\n", notice)
	b.WriteString("Options = dict[str, tuple[str, tuple[int, int] | None]]\n\"\"\"The kind and the range of each option.\"\"\"\n")
	table := func(name string, options []option) {
		fmt.Fprintf(&b, "\n%s: Options = {\n", name)
		for _, o := range options {
			limits := "None"
			if o.Range != nil {
				limits = fmt.Sprintf("(%d, %d)", o.Range.Min, o.Range.Max)
			}
			fmt.Fprintf(&b, "    %q: (%q, %s),\n", o.publicName(), o.kind.name, limits)
		}
		b.WriteString("}\n")
	}
	task, call, retry := forSDKs(options)
	table("TASK", task)
	table("CALL_ONLY", call)
	table("RETRY", retry)
	return b.String()
}

const pythonHintsHead = `"""` + notice + `"""

from __future__ import annotations

import datetime
from collections.abc import Iterable, Mapping
from typing import Any, Literal, TypedDict

from .._duration import Duration
from .._schema._form import CanvasForm

Errors = str | type[BaseException] | Iterable[str | type[BaseException]]
"""Exception classes, or the names of error types."""
`

// pythonHints returns the options for Python's type checkers.
func pythonHints(options []option) string {
	var b strings.Builder
	b.WriteString(pythonHintsHead)
	class := func(name string, options []option) {
		fmt.Fprintf(&b, "\n\nclass %s(TypedDict, total=False):\n", name)
		for _, o := range options {
			hint := o.kind.python
			if o.Enum != nil {
				hint = "Literal[" + joinEach("%q", o.Enum, ", ") + "]"
			}
			fmt.Fprintf(&b, "    %s: %s | None\n", o.publicName(), hint)
		}
	}
	task, call, _ := forSDKs(options)
	class("TaskDefaults", task)
	class("CallOnly", call)
	return b.String()
}

// javascriptTypes returns the options for TypeScript's checks of JavaScript tasks.
func javascriptTypes(options []option) string {
	var b strings.Builder
	fmt.Fprintf(&b, "// %s\n\n/** A duration such as \"90s\" or \"1h30m\". */\nexport type Duration = string;\n", notice)
	declare := func(name, comment string, options []option) {
		fmt.Fprintf(&b, "\n/** %s */\nexport interface %s {\n", comment, name)
		for _, o := range options {
			hint := cmp.Or(joinEach("%q", o.Enum, " | "), o.kind.javascript)
			fmt.Fprintf(&b, "  /** %s. */\n  %s?: %s;\n", capitalize(o.meaning), camelCase(o.Key), hint)
		}
		b.WriteString("}\n")
	}
	task, call, retry := forSDKs(options)
	declare("RetryPolicy", "When a failed attempt is repeated. Without max, it is retried 3 times.", retry)
	declare("CallOptions", "Options that a task can set for all its calls.", task)
	declare("SingleCallOptions extends CallOptions", "The options of one call.", call)
	return b.String()
}

// javascriptOptions returns what the JavaScript SDK must know to convert options.
func javascriptOptions(options []option) string {
	var durations, maps []string
	task, call, retry := forSDKs(options)
	for _, o := range slices.Concat(task, call, retry) {
		if o.kind.javascript == "Duration" {
			durations = append(durations, o.Key)
		} else if strings.HasPrefix(o.kind.javascript, "Record<") {
			maps = append(maps, o.Key)
		}
	}
	return fmt.Sprintf("// %s\n\nexport const durationOptions = [%s];\nexport const mapOptions = [%s];\n",
		notice, joinEach("%q", durations, ", "), joinEach("%q", maps, ", "))
}

func capitalize(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

func camelCase(key string) string {
	parts := strings.Split(key, "_")
	for i := 1; i < len(parts); i++ {
		parts[i] = capitalize(parts[i])
	}
	return strings.Join(parts, "")
}
