package expr

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Template is a JSON value whose strings may contain expressions.
type Template struct {
	parts []part
}

// Size returns an estimate of the memory that t uses, in bytes.
func (t *Template) Size() (size int) {
	for _, p := range t.parts {
		size += len(p.json)
		if p.then != nil {
			size += p.then.size
		}
	}
	return size
}

// part is a piece of constant JSON, followed by an expression.
type part struct {
	json []byte
	then *Expr // nil for the last part
	text bool  // the expression is inside a string
}

// ParseTemplate parses a JSON value. A string that consists of one ${…} is
// replaced by the expression's value, of any type. In a longer string, the
// value is inserted as text.
func ParseTemplate(value []byte, s Scope) (*Template, error) {
	if !json.Valid(value) {
		return nil, &Fault{Field: s.Field, Reason: "is not valid JSON"}
	}
	value = bytes.TrimSpace(value)
	if !bytes.Contains(value, []byte("${")) && !bytes.Contains(value, []byte(`\u00`)) {
		return &Template{parts: []part{{json: value}}}, nil
	}
	p := parser{scope: s}
	if err := p.value(value, s.Field, 0); err != nil {
		return nil, err
	}
	p.parts = append(p.parts, part{json: p.json.Bytes()})
	return &Template{parts: p.parts}, nil
}

// parser builds the parts of a template.
type parser struct {
	scope Scope
	json  bytes.Buffer // constant JSON since the last expression
	parts []part
	size  int // of their expressions
}

func (p *parser) value(raw []byte, field string, depth int) error {
	switch raw[0] {
	case '"':
		return p.text(raw, field)
	case '{', '[':
	default:
		p.json.Write(raw)
		return nil
	}
	if depth > maxNested {
		return &Fault{Field: p.scope.Field, Reason: "is nested too deeply"}
	}
	p.json.WriteByte(raw[0])
	i := 0
	err := members(raw, func(key, v []byte) error {
		if i > 0 {
			p.json.WriteByte(',')
		}
		inner := field + "[" + strconv.Itoa(i) + "]"
		i++
		if key != nil {
			name, err := p.key(key, field)
			if err != nil {
				return err
			}
			inner = path(field, name)
		}
		return p.value(v, inner, depth+1)
	})
	p.json.WriteByte(raw[len(raw)-1])
	return err
}

// key writes the key of an object. Keys cannot contain expressions, because two
// of them could return the same key.
func (p *parser) key(raw []byte, field string) (string, error) {
	name, err := unquote(raw)
	if err != nil {
		return "", err
	}
	plain := name
	if strings.Contains(name, "${") {
		list, err := pieces(name, field)
		if err != nil {
			return "", err
		}
		if len(list) != 1 || list[0].expr {
			return "", &Fault{Field: path(field, name), Reason: "a key cannot contain an expression: create the object with one, such as ${ {params.key: 1} }"}
		}
		plain = list[0].text
	}
	writeString(&p.json, plain)
	p.json.WriteByte(':')
	return name, nil
}

func (p *parser) text(raw []byte, field string) error {
	s, err := unquote(raw)
	if err != nil {
		return err
	}
	if !strings.Contains(s, "${") {
		p.json.Write(raw)
		return nil
	}
	list, err := pieces(s, field)
	if err != nil {
		return err
	}
	if len(list) == 1 && list[0].expr {
		return p.expression(list[0], field, false)
	}
	p.json.WriteByte('"')
	for _, one := range list {
		if one.expr {
			if err := p.expression(one, field, true); err != nil {
				return err
			}
			continue
		}
		writeInner(&p.json, one.text)
	}
	p.json.WriteByte('"')
	return nil
}

func (p *parser) expression(one piece, field string, text bool) error {
	if len(p.parts) == MaxExpressions {
		return &Fault{Field: p.scope.Field, Reason: fmt.Sprintf("has more than %d expressions", MaxExpressions)}
	}
	s := p.scope
	s.Field = field
	e, err := parse(one.text, s, one.at)
	if err != nil {
		return err
	}
	p.size += e.size
	if p.size > maxSize {
		return tooLarge(p.scope.Field)
	}
	p.parts = append(p.parts, part{json: bytes.Clone(p.json.Bytes()), then: e, text: text})
	p.json.Reset()
	return nil
}

// writeInner appends s as part of a JSON string.
func writeInner(b *bytes.Buffer, s string) {
	var quoted bytes.Buffer
	writeString(&quoted, s)
	b.Write(quoted.Bytes()[1 : quoted.Len()-1])
}

// path returns the path of an object's field, for example input.rows["two
// words"].
func path(object, name string) string {
	if strings.IndexFunc(name, func(c rune) bool { return !isLetter(c) }) >= 0 || name == "" {
		return object + "[" + strconv.Quote(clip(name)) + "]"
	}
	if object == "" {
		return clip(name)
	}
	return object + "." + clip(name)
}

// Constant reports whether t has no expressions.
func (t *Template) Constant() bool { return len(t.parts) == 1 }

// Whole returns the node whose unchanged result t is, if it is one.
func (t *Template) Whole() (node string, ok bool) {
	node, path, ok := t.Part()
	if len(path) > 0 {
		return "", false
	}
	return node, ok
}

// Part returns the node whose result t is a part of, and the path of field
// names to that part.
func (t *Template) Part() (node string, path []string, ok bool) {
	if len(t.parts) != 2 || t.parts[0].text || len(t.parts[0].json)+len(t.parts[1].json) > 0 {
		return "", nil, false
	}
	e := t.parts[0].then
	return e.whole, e.path, e.whole != ""
}

// Nodes returns the names of the nodes that t uses, sorted.
func (t *Template) Nodes() []string {
	return t.names(func(e *Expr) map[string]bool { return e.nodes })
}

// Vars returns the names of the variables that t uses, sorted.
func (t *Template) Vars() []string {
	return t.names(func(e *Expr) map[string]bool { return e.vars })
}

func (t *Template) names(of func(*Expr) map[string]bool) []string {
	all := map[string]bool{}
	for _, p := range t.parts {
		if p.then != nil {
			maps.Copy(all, of(p.then))
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// Eval returns the JSON value of t for v. Errors of an expression or its values
// are of type *Fault.
func (t *Template) Eval(ctx context.Context, v *Values) ([]byte, error) {
	left, err := budget()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	for _, p := range t.parts {
		b.Write(p.json)
		if p.then == nil {
			break
		}
		result, err := p.then.eval(ctx, v, left)
		if err != nil {
			return nil, err
		}
		if !p.text {
			if err := p.then.write(&b, result); err != nil {
				return nil, err
			}
			continue
		}
		text, err := plainText(result)
		if err == nil && b.Len()+len(text) > MaxResult {
			err = errLarge
		}
		if err != nil {
			return nil, &Fault{Field: p.then.field, Reason: clip(err.Error())}
		}
		writeInner(&b, text)
	}
	return b.Bytes(), nil
}

// IsFault reports whether an evaluation failed because of its expression. The
// node then fails with queue.ErrExpression. All other errors come from the
// functions in Values.
func IsFault(err error) bool {
	_, ok := errors.AsType[*Fault](err)
	return ok
}
