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

// decodeDetails accepts any bytes. If they end early, it returns the beginning of the details.
func decodeDetails(b string) (details []any) {
	for len(b) > 1 {
		size, n := binary.Uvarint([]byte(b[1:min(len(b), 1+binary.MaxVarintLen32)]))
		if n <= 0 {
			break
		}
		end := min(len(b), 1+n+int(size))
		details, b = append(details, decodeDetail(b[0], b[1+n:end])), b[end:]
	}
	return details
}

func decodeDetail(kind byte, value string) any {
	if kind == detailNumber {
		n, _ := binary.Varint([]byte(value))
		return n
	}
	if kind != detailReason && kind != detailError {
		return value
	}
	parts := append(decodeDetails(value), "", "")
	first := fmt.Sprint(parts[0])
	if kind == detailReason {
		return Reason{first, fmt.Sprint(parts[1])}
	}
	why, _ := parts[1].(Reason)
	return &Error{Type: first, Message: fmt.Sprint(parts[1]), Reason: why}
}

func (r Reason) sentence() (s Sentence, ok bool) {
	if i := slices.IndexFunc(Sentences, func(s Sentence) bool { return s.Code == r.Code }); i >= 0 {
		return Sentences[i], true
	}
	return s, false
}

// String returns the sentence for people. It returns the code if only newer programs know it.
func (r Reason) String() string {
	s, ok := r.sentence()
	if !ok {
		return r.Code
	}
	details := decodeDetails(r.Details)
	for i, d := range details {
		if e, ok := d.(*Error); ok {
			details[i] = e.Summary()
		}
	}
	return fmt.Sprintf(s.Format, details...)
}

// DetailsJSON returns the details as a JSON object, or nil if there are none.
func (r Reason) DetailsJSON() json.RawMessage {
	s, _ := r.sentence()
	names, details, fields := strings.Fields(s.Details), decodeDetails(r.Details), map[string]any{}
	for i, d := range details[:min(len(details), len(names))] {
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
	}{(*plain)(e), e.Reason.Code, e.Reason.DetailsJSON()})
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
