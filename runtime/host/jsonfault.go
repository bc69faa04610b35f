package host

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// jsonFault returns the syntax error in an output, or nil if it is one valid
// JSON text.
func jsonFault(body []byte) *json.SyntaxError {
	if json.Valid(body) {
		return nil
	}
	var fault *json.SyntaxError
	errors.As(json.Unmarshal(body, &struct{}{}), &fault)
	return fault
}

// notJSON returns the error message for an output with a syntax error.
func notJSON(body []byte, fault *json.SyntaxError) error {
	if name := notFinite(body, fault); name != "" {
		return fmt.Errorf("the output is not valid JSON: byte %d starts %s, which JSON does not support. Use null instead", fault.Offset, name)
	}
	if at(body, fault) == '\'' {
		return fmt.Errorf(
			"the output is not valid JSON: byte %d starts a string in single quotes, but JSON requires double quotes. In Python, use json.dumps", fault.Offset)
	}
	return fmt.Errorf("the output is not valid JSON: %w (byte %d)", fault, fault.Offset)
}

// meantAsJSON reports whether an invalid output was clearly meant as JSON and
// not as text. It looks for an object with a quoted name, a list with a fault
// after its first item, and NaN or Infinity, which Python writes. Treating
// these as a string would only make the next task fail. Several JSON texts in
// sequence count as text.
func meantAsJSON(body []byte, fault *json.SyntaxError) bool {
	if strings.HasSuffix(fault.Error(), "after top-level value") {
		return false
	}
	switch body[0] {
	case '{':
		return hasName(body[1:])
	case '[':
		valid := body[:before(body, fault)]
		begun := bytes.IndexByte(valid, ',') > 0 || notFinite(body, fault) != "" || at(body, fault) == '\''
		return begun && (body[len(body)-1] == ']' || len(valid) >= len(body)-1)
	}
	name := notFinite(body, fault)
	return name != "" && string(bytes.TrimPrefix(body, []byte("-"))) == name
}

// before returns the number of valid bytes before a fault.
func before(body []byte, fault *json.SyntaxError) int {
	return int(min(max(fault.Offset-1, 0), int64(len(body))))
}

// at returns the byte at a fault, or 0 at the end.
func at(body []byte, fault *json.SyntaxError) byte {
	if n := before(body, fault); n < len(body) {
		return body[n]
	}
	return 0
}

// hasName reports whether the text starts with a quoted name and a colon.
func hasName(b []byte) bool {
	b = bytes.TrimLeft(b, " \t\r\n")
	if len(b) == 0 || b[0] != '"' && b[0] != '\'' {
		return false
	}
	for i := 1; i < len(b); i++ {
		switch b[i] {
		case '\\':
			i++
		case b[0]:
			return bytes.HasPrefix(bytes.TrimLeft(b[i+1:], " \t\r\n"), []byte(":"))
		}
	}
	return false
}

// notFinite returns the name of the number at a fault if JSON does not support
// it, otherwise "".
func notFinite(body []byte, fault *json.SyntaxError) string {
	rest := body[before(body, fault):]
	for _, name := range [...]string{"NaN", "Infinity"} {
		if bytes.HasPrefix(rest, []byte(name)) {
			return name
		}
	}
	return ""
}
