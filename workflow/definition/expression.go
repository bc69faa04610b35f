package definition

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow/expr"
)

// reference lists what an expression or a template refers to.
type reference struct {
	nodes []string
	whole string // the node whose unchanged result is the value
	// plain contains the value of a template without expressions.
	plain json.RawMessage
}

// bare parses an expression. A condition must result in true or false.
func (c *compiler) bare(text string, s expr.Scope, condition bool) (*reference, error) {
	return c.once(fmt.Sprint("bare", condition), text, s, func() (*reference, error) {
		parse := expr.ParseExpr
		if condition {
			parse = expr.ParseCondition
		}
		e, err := parse(text, s)
		if err != nil {
			return nil, err
		}
		return &reference{nodes: e.Nodes()}, nil
	})
}

// template parses a JSON value whose strings can contain expressions.
func (c *compiler) template(value []byte, s expr.Scope) (*reference, error) {
	if !bytes.Contains(value, []byte("${")) && !bytes.Contains(value, []byte(`\u00`)) {
		return &reference{plain: value}, nil
	}
	if r := results(value); r != nil {
		return r, nil
	}
	return c.once("template", string(value), s, func() (*reference, error) {
		t, err := expr.ParseTemplate(value, s)
		if err != nil {
			return nil, err
		}
		r := &reference{nodes: t.Nodes()}
		r.whole, _ = t.Whole()
		if t.Constant() {
			r.plain, err = t.Eval(c.ctx, &expr.Values{})
		}
		return r, err
	})
}

// once parses a text only once, because many nodes of a large definition
// contain the same text.
func (c *compiler) once(kind, text string, s expr.Scope, read func() (*reference, error)) (*reference, error) {
	key := fmt.Sprint(kind, s.Mapped, s.Looped, text)
	if r := c.known[key]; r != nil {
		return r, nil
	}
	r, err := read()
	if f, ok := errors.AsType[*expr.Fault](err); ok {
		reason := f.Reason
		if f.Column > 0 {
			reason += fmt.Sprintf(" (at character %d of the expression's text)", f.Column)
		}
		return nil, &wire.FieldError{Field: f.Field, Reason: reason}
	}
	if err == nil {
		c.known[key] = r
	}
	return r, err
}

// reserved lists the keywords of the expression language. They have another
// meaning in a path.
var reserved = strings.Fields("as break const continue else false for function if import in let loop null package namespace return true var void while")

// results quickly parses a template whose expressions are only paths to task
// results. Most templates have this form. It returns nil for any other
// template.
func results(value []byte) *reference {
	if bytes.Contains(value, []byte(`\u00`)) || bytes.Contains(value, []byte(`}":`)) { // object keys cannot contain expressions
		return nil
	}
	r := &reference{}
	text := string(value)
	for rest := text; ; {
		at := strings.Index(rest, "${")
		if at < 0 {
			return r
		}
		if at > 0 && rest[at-1] == '$' {
			return nil
		}
		inside, after, ok := strings.Cut(rest[at+2:], "}")
		parts := strings.Split(inside, ".")
		if !ok || len(parts) < 3 || parts[0] != "tasks" || parts[2] != "result" {
			return nil
		}
		for _, p := range parts {
			if !word(p) || slices.Contains(reserved, p) {
				return nil
			}
		}
		if !slices.Contains(r.nodes, parts[1]) {
			r.nodes = append(r.nodes, parts[1])
		}
		if text == `"${`+inside+`}"` && len(parts) == 3 {
			r.whole = parts[1]
		}
		rest = after
	}
}

// word reports whether a path can contain s without quotes.
func word(s string) bool {
	for i := range len(s) {
		c := s[i]
		if c != '_' && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (i == 0 || c < '0' || c > '9') {
			return false
		}
	}
	return s != ""
}
