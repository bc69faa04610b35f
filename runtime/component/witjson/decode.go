package witjson

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/wit"
)

// Error reports a value that has no counterpart in WIT or in JSON.
type Error struct {
	Path   string // such as "kwargs.lines[0].count"
	Reason string
}

func (e *Error) Error() string { return e.Path + ": " + e.Reason }

func invalid(format string, args ...any) error { return &Error{Reason: fmt.Sprintf(format, args...)} }

// within prepends a step to the path of an error, which can be nil.
func within(err error, format string, args ...any) error {
	if e, ok := errors.AsType[*Error](err); ok {
		e.Path = fmt.Sprintf(format, args...) + e.Path
	}
	return err
}

// DecodeCall stores the arguments of a task in the record of its parameters. envelope is a JSON object with args, kwargs or
// input. The API's check does not replace this one: it skips large arguments, and is lenient with the results of other tasks.
func DecodeCall(envelope []byte, params canon.Value) error {
	if !json.Valid(envelope) || envelope[0] != '{' {
		return &Error{"arguments", "are not valid JSON"}
	}
	args, kwargs := []byte("[]"), []byte("{}")
	for name, value := range members(envelope) {
		switch string(name) {
		case `"input"`:
			return within(decodeInput(value, params), "input")
		case `"args"`:
			args = value
		case `"kwargs"`:
			kwargs = value
		}
	}
	if args[0] != '[' || length(args) > len(params.Type.Fields) {
		return &Error{"args", fmt.Sprintf("must be an array of at most %d values", len(params.Type.Fields))}
	}
	for i, value := range elements(args) {
		if err := decode(value, params.Field(i)); err != nil {
			return within(err, "args[%d]", i)
		}
	}
	return within(decodeFields(kwargs, params, length(args)), "kwargs")
}

// takesInput reports whether the first argument is enough for a call.
func takesInput(params *wit.Type) bool {
	return len(params.Fields) > 0 && !slices.ContainsFunc(params.Fields[1:], isRequired)
}

// decodeInput follows the API and the SDKs: an object with the names of the parameters has the arguments, and any other
// value is the first argument.
func decodeInput(input []byte, params canon.Value) error {
	if string(input) == "null" && !slices.ContainsFunc(params.Type.Fields, isRequired) {
		input = []byte("{}")
	}
	if _, err := fieldsIn(input, params.Type, 0); err == nil || !takesInput(params.Type) {
		return decodeFields(input, params, 0)
	}
	if err := decode(input, params.Field(0)); err != nil {
		return err
	}
	return decodeFields([]byte("{}"), params, 1)
}

func decode(text []byte, to canon.Value) error {
	switch t := to.Type; {
	case t.Kind.IsInteger():
		return decodeInteger(string(text), to)
	case t.Kind == wit.F32, t.Kind == wit.F64:
		return decodeFloat(string(text), to)
	case t.Kind == wit.Bool:
		index := slices.Index([]string{"false", "true"}, string(text))
		if index < 0 {
			return invalid("must be true or false")
		}
		to.SetBits(uint64(index))
		return nil
	case t.Kind == wit.String, t.Kind == wit.Char, t.IsBytes():
		return decodeString(text, to)
	case t.Kind == wit.List, t.Kind == wit.Tuple:
		return decodeArray(text, to)
	case t.Kind == wit.Flags:
		return decodeFlags(text, to)
	case t.Kind == wit.Record:
		return decodeFields(text, to, 0)
	case isNullable(t) && string(text) == "null":
		to.SetCase(wit.None)
		return nil
	case isNullable(t):
		return decode(text, to.SetCase(wit.Some))
	}
	return decodeCase(text, to)
}

func decodeInteger(text string, to canon.Value) (err error) {
	var n uint64
	if size := 8 * int(to.Type.Size); to.Type.Kind.IsSigned() {
		var signed int64
		signed, err = strconv.ParseInt(plainInteger(text), 10, size)
		n = uint64(signed)
	} else {
		n, err = strconv.ParseUint(plainInteger(text), 10, size)
	}
	if err != nil {
		lowest, highest := bounds(to.Type)
		return invalid("must be an integer from %d to %d", lowest, highest)
	}
	to.SetBits(n)
	return nil
}

// plainInteger rewrites numbers such as 2.0, 1e3 and -0, which JSON Schema counts as integers. It never rounds.
func plainInteger(text string) string {
	const maxDigits, maxExponentDigits = 400, 4 // to bound the arithmetic
	if !strings.ContainsAny(text, ".eE") && text != "-0" || len(text) > maxDigits {
		return text
	}
	if _, exponent, _ := strings.Cut(strings.ToLower(text), "e"); len(exponent) > maxExponentDigits {
		return text
	}
	if exact, ok := new(big.Rat).SetString(text); ok {
		return exact.RatString()
	}
	return text
}

func decodeFloat(text string, to canon.Value) error {
	size := 8 * int(to.Type.Size)
	switch f, err := strconv.ParseFloat(text, size); {
	case err != nil:
		return invalid("must be a number in the range of f%d", size)
	case to.Type.Kind == wit.F32:
		to.SetBits(uint64(math.Float32bits(float32(f))))
	default:
		to.SetBits(math.Float64bits(f))
	}
	return nil
}

func decodeString(text []byte, to canon.Value) error {
	content, err := unquote(text)
	if err != nil {
		return err
	}
	switch to.Type.Kind {
	case wit.String:
		to.SetBytes(content)
	case wit.Char:
		if utf8.RuneCount(content) != 1 {
			return invalid("must be exactly one character")
		}
		r, _ := utf8.DecodeRune(content)
		to.SetBits(uint64(r))
	default:
		if content, err = base64.StdEncoding.AppendDecode(nil, content); err != nil {
			return invalid("must be standard Base64 with padding")
		}
		to.SetBytes(content)
	}
	return nil
}

func decodeArray(text []byte, to canon.Value) error {
	element := to.Field
	switch {
	case text[0] != '[':
		return invalid("must be an array")
	case to.Type.Kind == wit.List:
		element = to.NewList(length(text)).At
	case length(text) != len(to.Type.Fields):
		return invalid("must have %d elements", len(to.Type.Fields))
	}
	for i, value := range elements(text) {
		if err := decode(value, element(i)); err != nil {
			return within(err, "[%d]", i)
		}
	}
	return nil
}

func decodeFlags(text []byte, to canon.Value) error {
	if text[0] != '[' {
		return invalid("must be an array of names")
	}
	var set uint64
	for i, name := range elements(text) {
		bit, err := indexOf(name, to.Type)
		if err != nil {
			return within(err, "[%d]", i)
		}
		set |= 1 << bit
	}
	to.SetBits(set)
	return nil
}

// indexOf finds the field, case or flag that a JSON string names.
func indexOf(quoted []byte, t *wit.Type) (int, error) {
	name, err := unquote(quoted)
	if err != nil {
		return 0, err
	}
	index := slices.IndexFunc(t.Fields, func(f wit.Field) bool { return len(f.Name) == len(name) && Name(f.Name) == string(name) })
	if index < 0 {
		return 0, invalid("has the unknown name %.80q; the known ones are [%.300s]", name, strings.Join(names(t.Fields), ", "))
	}
	return index, nil
}

// fieldsIn returns the JSON of each field of a record, or nil for an omitted option. The fields before first have a value already.
func fieldsIn(text []byte, t *wit.Type, first int) ([][]byte, error) {
	if text[0] != '{' {
		return nil, invalid("must be an object")
	}
	values := make([][]byte, len(t.Fields))
	for name, value := range members(text) {
		i, err := indexOf(name, t)
		if err != nil {
			return nil, err
		}
		if i < first || values[i] != nil {
			return nil, &Error{"." + Name(t.Fields[i].Name), "is set twice"}
		}
		values[i] = value
	}
	for i := first; i < len(values); i++ {
		if values[i] == nil && isRequired(t.Fields[i]) {
			return nil, &Error{"." + Name(t.Fields[i].Name), "is required"}
		}
	}
	return values, nil
}

func decodeFields(text []byte, to canon.Value, first int) error {
	values, err := fieldsIn(text, to.Type, first)
	if err != nil {
		return err
	}
	for i := first; i < len(values); i++ {
		if values[i] == nil {
			to.Field(i).SetCase(wit.None)
		} else if err := decode(values[i], to.Field(i)); err != nil {
			return within(err, ".%s", Name(to.Type.Fields[i].Name))
		}
	}
	return nil
}

func decodeCase(text []byte, to canon.Value) error {
	var quoted, value []byte
	switch {
	case text[0] == '"':
		quoted = text
	case text[0] == '{' && length(text) == 2:
		for name, member := range members(text) {
			quoted, value = name, member
		}
	default:
		return invalid(`must be "CASE" or {"CASE": VALUE}`)
	}
	index, err := indexOf(quoted, to.Type)
	if err != nil {
		return err
	}
	switch payload := to.SetCase(index); {
	case payload.Type == nil && value == nil:
		return nil
	case payload.Type == nil:
		return invalid("this case has no value: write %s", quoted)
	case value == nil:
		return invalid("this case needs a value: write {%s: VALUE}", quoted)
	default:
		return within(decode(value, payload), ".%s", Name(to.Type.Fields[index].Name))
	}
}
