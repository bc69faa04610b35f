package queue

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"
)

// Reason says why something failed or was refused. The state machine stores reasons instead of
// sentences, so better wording changes no replicated state. The zero value is no reason.
type Reason struct {
	Code    string // one of Sentences
	Details string // encoded by NewReason
}

// Types of details. Each detail is its type, the length of its value, and the value.
const (
	detailNumber = 'n'
	detailText   = 't'
	detailReason = 'r' // two texts: Code and Details
	detailError  = 'e' // a text with the type, then a text with the message or a reason
)

// NewReason creates a reason. A detail is an integer, a Reason, an *Error, or a name, such as a
// string or an ID.
func NewReason(code string, details ...any) Reason { return Reason{code, encodeDetails(details...)} }

func encodeDetails(details ...any) string {
	var b []byte
	for _, d := range details {
		kind, value := encodeDetail(d)
		b = append(binary.AppendUvarint(append(b, kind), uint64(len(value))), value...)
	}
	return string(b)
}

func encodeDetail(d any) (kind byte, value string) {
	switch d := d.(type) {
	case Reason:
		return detailReason, encodeDetails(d.Code, d.Details)
	case *Error:
		if d.Reason.Code != "" {
			return detailError, encodeDetails(d.Type, d.Reason)
		}
		return detailError, encodeDetails(d.Type, d.Message)
	case fmt.Stringer:
		return detailText, d.String()
	}
	if v := reflect.ValueOf(d); v.CanInt() || v.CanUint() {
		return detailNumber, string(binary.AppendVarint(nil, v.Convert(reflect.TypeFor[int64]()).Int()))
	}
	return detailText, fmt.Sprint(d)
}

// maxCauses is the number of nested reasons that are put into words. A deeper one reads as its code.
const maxCauses = 64

// isCause reports whether the detail with this name can be a Reason or an *Error.
func isCause(name string) bool { return name == "cause" || name == "error" }

// cutDetail splits off the first detail. If the bytes end early, as after Clip, it returns the beginning
// of the value. The kind is 0 if no detail is left.
func cutDetail(b string) (kind byte, value, rest string) {
	if b == "" {
		return 0, "", ""
	}
	size, n := binary.Uvarint([]byte(b[1:min(len(b), 1+binary.MaxVarintLen32)]))
	if n <= 0 {
		return 0, "", ""
	}
	end := min(len(b), 1+n+int(size))
	return b[0], b[1+n : end], b[end:]
}

// decodeDetails returns the details of a sentence at some depth of nesting. It accepts any bytes, because they can come
// from a tenant's worker. Only a cause can be nested: sentences repeat other details, so the text would grow exponentially.
func decodeDetails(s Sentence, b string, depth int) (details []any) {
	for name := range strings.FieldsSeq(s.Details) {
		kind, value, rest := cutDetail(b)
		b = rest
		switch {
		case kind == 0:
			return details
		case kind == detailNumber:
			n, _ := binary.Varint([]byte(value))
			details = append(details, n)
		case kind == detailText:
			details = append(details, value)
		case !isCause(name):
			details = append(details, "?")
		case kind == detailReason:
			details = append(details, decodeReason(value))
		default:
			details = append(details, decodeError(value, depth+1))
		}
	}
	return details
}

func decodeReason(b string) Reason {
	_, code, b := cutDetail(b)
	_, details, _ := cutDetail(b)
	return Reason{code, details}
}

func decodeError(b string, depth int) *Error {
	_, errorType, b := cutDetail(b)
	kind, value, _ := cutDetail(b)
	if kind != detailReason {
		return &Error{Type: errorType, Message: value}
	}
	why := decodeReason(value)
	return &Error{Type: errorType, Message: why.text(depth), Reason: why}
}

func (r Reason) sentence() (s Sentence, ok bool) {
	if i := slices.IndexFunc(Sentences, func(s Sentence) bool { return s.Code == r.Code }); i >= 0 {
		return Sentences[i], true
	}
	return s, false
}

// String returns the sentence for people. It returns the code if only newer programs know it.
func (r Reason) String() string { return r.text(0) }

func (r Reason) text(depth int) string {
	s, ok := r.sentence()
	if !ok || depth > maxCauses {
		return r.Code
	}
	details := decodeDetails(s, r.Details, depth)
	for i, d := range details {
		switch cause := d.(type) {
		case *Error:
			details[i] = cause.Summary()
		case Reason:
			details[i] = cause.text(depth + 1)
		}
	}
	return fmt.Sprintf(s.Format, details...)
}

// DetailsJSON returns the details as a JSON object, or nil if there are none.
func (r Reason) DetailsJSON() json.RawMessage { return r.detailsWith(map[string]any{}) }

// DetailsJSON returns the details of the reason and the guest's value as a JSON object, or nil if there are none.
func (e *Error) DetailsJSON() json.RawMessage {
	fields := map[string]any{}
	if json.Valid([]byte(e.Value)) { // a tenant's worker can send anything
		fields["value"] = json.RawMessage(e.Value)
	}
	return e.Reason.detailsWith(fields)
}

func (r Reason) detailsWith(fields map[string]any) json.RawMessage {
	s, _ := r.sentence()
	names := strings.Fields(s.Details)
	for i, d := range decodeDetails(s, r.Details, 0) {
		if inner, ok := d.(Reason); ok {
			d = map[string]any{"reason": inner.Code, "details": inner.DetailsJSON()}
		}
		fields[names[i]] = d
	}
	if len(fields) == 0 {
		return nil
	}
	b, _ := json.Marshal(fields) // cannot fail: they are numbers, strings and errors
	return b
}

// NewError creates an error with a reason. See NewReason for the details.
func NewError(errorType, code string, details ...any) *Error {
	r := NewReason(code, details...)
	return &Error{Type: errorType, Message: r.String(), Reason: r}
}

// Summary returns the type and the message.
func (e *Error) Summary() string {
	if e.Message == "" {
		return e.Type
	}
	return e.Type + ": " + e.Message
}

// Clip returns the type, the reason and the message, reduced to what the first size bytes of the
// message need.
func (e *Error) Clip(size int) *Error {
	why := Reason{e.Reason.Code, e.Reason.Details[:min(len(e.Reason.Details), 2*size)]} // the encoding needs some bytes, too
	return &Error{Type: e.Type, Message: ClipText(e.Message, size), Reason: why}
}

// MarshalJSON adds the code and the details of the reason.
func (e *Error) MarshalJSON() ([]byte, error) {
	type plain Error
	return json.Marshal(struct {
		*plain
		Code    string          `json:"reason,omitempty"`
		Details json.RawMessage `json:"details,omitempty"`
	}{(*plain)(e), e.Reason.Code, e.DetailsJSON()})
}

// ClipText returns at most size bytes of a text, without half characters.
func ClipText(s string, size int) string {
	if len(s) <= size {
		return s
	}
	for size > 0 && !utf8.RuneStart(s[size]) {
		size--
	}
	return s[:size]
}

// IsOfItem reports whether a map or a loop has failed because one of its tasks has.
func (r Reason) IsOfItem() bool {
	return r.Code == "item_failed" || r.Code == "items_failed" || r.Code == "iteration_failed"
}
