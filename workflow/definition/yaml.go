package definition

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
	"go.yaml.in/yaml/v3"
)

// Limits of YAML, in bytes. The library builds a tree of the whole text before anything can be checked.
const (
	MaxYAML = 1 << 20
	// YAMLSize is the memory that a byte of text can need during the conversion.
	YAMLSize = 256
	// aliasGrowth limits how many times larger than the text the JSON can be.
	aliasGrowth = 16
)

// JSON converts YAML to JSON and keeps the order of the fields. Dates remain
// strings.
func JSON(text []byte) ([]byte, error) {
	if len(text) > MaxYAML {
		return nil, &wire.FieldError{Reason: fmt.Sprintf("the body has more than %d KiB of YAML: send a larger definition as JSON", MaxYAML>>10)}
	}
	var doc yaml.Node
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return nil, &wire.FieldError{Reason: "the body is not valid YAML: " + strings.TrimPrefix(err.Error(), "yaml: ") + syntaxAdvice(text)}
	}
	if len(doc.Content) == 0 {
		return nil, &wire.FieldError{Reason: "the body is empty"}
	}
	w := yamlWriter{limit: aliasGrowth*len(text) + 64<<10}
	if err := w.value(doc.Content[0], 0); err != nil {
		return nil, err
	}
	return w.Bytes(), nil
}

// unquotedExpression matches an expression without quotes after the start of a list or an object on the same line.
var unquotedExpression = regexp.MustCompile(`[\[{](.*[,:])?\s*\$\{`)

// syntaxAdvice returns a sentence about the likely cause of a syntax error, or "".
func syntaxAdvice(text []byte) string {
	switch {
	case !bytes.Contains(text, []byte("\n")) && !bytes.HasPrefix(text, []byte("{")):
		return ". It has no line breaks: with curl, use --data-binary instead of -d"
	case unquotedExpression.Match(text):
		return `. Inside […] and {…}, put expressions in quotes, as in ["${params.day}"]`
	}
	return ""
}

type yamlWriter struct {
	bytes.Buffer
	limit int // of the JSON, in bytes
}

var errYAML = errors.New("cannot be written as JSON")

func (w *yamlWriter) value(n *yaml.Node, depth int) error {
	if w.Len() > w.limit || depth > wire.MaxDepth {
		return &wire.FieldError{Reason: fmt.Sprintf("the body is too deeply nested, or its aliases repeat too much, at line %d", n.Line)}
	}
	switch n.Kind {
	case yaml.AliasNode:
		return w.value(n.Alias, depth+1)
	case yaml.MappingNode:
		w.WriteByte('{')
		for i := 0; i+1 < len(n.Content); i += 2 {
			if i > 0 {
				w.WriteByte(',')
			}
			key := n.Content[i]
			if key.Kind != yaml.ScalarNode || key.Tag == "!!merge" {
				return &wire.FieldError{Reason: fmt.Sprintf("line %d: names must be strings. To share fields, use defaults or groups", key.Line)}
			}
			if err := w.plain(key.Value); err != nil {
				return err
			}
			w.WriteByte(':')
			if err := w.value(n.Content[i+1], depth+1); err != nil {
				return err
			}
		}
		w.WriteByte('}')
	case yaml.SequenceNode:
		w.WriteByte('[')
		for i, c := range n.Content {
			if i > 0 {
				w.WriteByte(',')
			}
			if err := w.value(c, depth+1); err != nil {
				return err
			}
		}
		w.WriteByte(']')
	case yaml.ScalarNode:
		return w.scalar(n)
	default:
		return &wire.FieldError{Reason: fmt.Sprintf("line %d: %v", n.Line, errYAML)}
	}
	return nil
}

// number matches numbers that are also valid in JSON.
var number = regexp.MustCompile(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][+-]?[0-9]+)?$`)

// lossyNumber matches the start of numbers such as postal codes and phone numbers. YAML would drop
// their first characters, or read them as octal.
var lossyNumber = regexp.MustCompile(`^(\+|-?0[0-9_])`)

func (w *yamlWriter) scalar(n *yaml.Node) error {
	switch n.Tag {
	case "!!null":
		w.WriteString("null")
		return nil
	case "!!bool", "!!int", "!!float":
		if number.MatchString(n.Value) {
			w.WriteString(n.Value)
			return nil
		}
		if lossyNumber.MatchString(n.Value) {
			const reason = `line %d: %.40s is ambiguous: quote it if it is a string, or write the number without a leading 0 or +`
			return &wire.FieldError{Reason: fmt.Sprintf(reason, n.Line, n.Value)}
		}
		var v any
		if err := n.Decode(&v); err != nil {
			return &wire.FieldError{Reason: fmt.Sprintf("line %d: %v", n.Line, err)}
		}
		if err := w.plain(v); err != nil {
			return &wire.FieldError{Reason: fmt.Sprintf("line %d: %s %v", n.Line, n.Value, errYAML)}
		}
		return nil
	}
	return w.plain(n.Value)
}

func (w *yamlWriter) plain(v any) error {
	b, err := json.Marshal(v)
	w.Write(b)
	return err
}
