package wire

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// FieldError names the invalid field of a body and the expected value.
type FieldError struct {
	Field  string // path such as "retry.backoff"; empty for the whole body
	Reason string
}

// Error returns the field and the reason.
func (e *FieldError) Error() string {
	if e.Field == "" {
		return e.Reason
	}
	return e.Field + ": " + e.Reason
}

// SyntaxError reports where a body stops being valid JSON.
type SyntaxError struct {
	Offset int // in bytes from the start of the input
	Reason string
}

// Error returns the reason and the position, counted from 1.
func (e *SyntaxError) Error() string {
	return fmt.Sprintf("the body is not valid JSON: %s at byte %d", e.Reason, e.Offset+1)
}

// reason returns a FieldError without a field. The caller adds the name.
func reason(format string, args ...any) error {
	return &FieldError{Reason: fmt.Sprintf(format, args...)}
}

// InField prepends name to the path of a FieldError. It returns other errors
// unchanged.
func InField(name string, err error) error {
	f, ok := errors.AsType[*FieldError](err)
	if !ok {
		return err
	}
	switch {
	case f.Field == "":
		return &FieldError{Field: name, Reason: f.Reason}
	case strings.HasPrefix(f.Field, "["):
		return &FieldError{Field: name + f.Field, Reason: f.Reason}
	}
	return &FieldError{Field: name + "." + f.Field, Reason: f.Reason}
}

// atKey prepends the key of an object to the path of an error, which can be nil.
func atKey(key []byte, err error) error {
	if err == nil {
		return nil
	}
	return InField(clip(string(key)), err)
}

// atIndex prepends the index in a list to the path of an error, which can be nil.
func atIndex(i int, err error) error {
	if err == nil {
		return nil
	}
	return InField("["+strconv.Itoa(i)+"]", err)
}

func repeatedKey(key []byte) error { return atKey(key, reason("is set twice")) }

func conflict(field, other string) error {
	return &FieldError{Field: field, Reason: "cannot be used together with " + other + ": use only one of them"}
}

// checkEnum returns an error unless the value is allowed. An empty list allows all values.
func checkEnum(value string, allowed []string) error {
	if len(allowed) == 0 || slices.Contains(allowed, value) {
		return nil
	}
	quoted := make([]string, len(allowed))
	for i, name := range allowed {
		quoted[i] = strconv.Quote(name)
	}
	return reason("must be %s, not %q", joinWords(quoted, "or"), clip(value))
}

// joinWords joins one or more words as in "a, b and c".
func joinWords(words []string, conjunction string) string {
	last := len(words) - 1
	if last == 0 {
		return words[0]
	}
	return strings.Join(words[:last], ", ") + " " + conjunction + " " + words[last]
}

// unknownField returns an error for an unknown field and suggests the most
// similar one.
func unknownField(name string, known []string) error {
	if len(known) == 0 {
		return &FieldError{Field: name, Reason: "unknown field; this object has no fields"}
	}
	if near := Nearest(name, known); near != "" {
		return &FieldError{Field: name, Reason: fmt.Sprintf("unknown field; did you mean %q?", near)}
	}
	return &FieldError{Field: name, Reason: "unknown field; use one of " + strings.Join(known, ", ")}
}

// Nearest returns the known name with the smallest edit distance, or "" if none
// is similar enough to be a misspelling.
func Nearest(name string, known []string) string {
	folded := strings.ReplaceAll(strings.ToLower(name), "-", "_")
	best, at := "", max(2, len(name)/3)+1
	for _, k := range known {
		if d := distance(folded, k); d < at {
			best, at = k, d
		}
	}
	return best
}

// distance returns the Levenshtein distance of two strings.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost++
			}
			diagonal = row[j+1]
			row[j+1] = min(cost, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}

// clip shortens text that an error message quotes.
func clip(s string) string {
	if len(s) > 80 {
		return strings.ToValidUTF8(s[:80], "") + "…"
	}
	return s
}
