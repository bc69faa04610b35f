package schema

import (
	"errors"
	"regexp"
	"regexp/syntax"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// Limits of regular expressions. A short one can need much memory, such as a{1000}.
const (
	maxPattern      = 4 << 10 // bytes of text
	maxPatternsSize = 4 << 20 // bytes of memory
)

var errLargePattern = errors.New("the patterns are too large: use fewer or shorter ones, with smaller numbers in {}")

// patterns compiles the regular expressions of one schema, and later the values with the format regex.
type patterns struct {
	known map[string]*regexp.Regexp // nil once the schema is compiled
	size  int                       // of those, in bytes
}

// compile implements jsonschema.RegexpEngine.
func (p *patterns) compile(text string) (jsonschema.Regexp, error) {
	if r := p.known[text]; r != nil {
		return r, nil
	}
	if len(text) > maxPattern {
		return nil, errLargePattern
	}
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, err
	}
	size := p.size + programSize(tree)
	if size > maxPatternsSize {
		return nil, errLargePattern
	}
	r, err := regexp.Compile(text)
	if err == nil && p.known != nil {
		p.known[text], p.size = r, size
	}
	return r, err
}

// programSize estimates the memory of a compiled expression, in bytes.
func programSize(r *syntax.Regexp) int {
	size := 64 + 4*len(r.Rune)
	if r.Op == syntax.OpLiteral {
		size = 64 * len(r.Rune)
	}
	for _, sub := range r.Sub {
		size += programSize(sub)
	}
	if r.Op == syntax.OpRepeat && len(r.Sub[0].Rune) > 2 && r.Sub[0].Op == syntax.OpCharClass { // the copies share the class
		return size + 128*max(r.Min, r.Max)
	}
	if r.Op == syntax.OpRepeat {
		size *= max(r.Min, r.Max, 1)
	}
	return size
}
