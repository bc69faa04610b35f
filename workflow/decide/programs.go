package decide

import (
	"fmt"
	"sync"

	"github.com/windrow-dev/windrow/workflow/expr"
)

// Programs caches parsed expressions. Parsing an expression takes longer than
// evaluating it a hundred times. All evaluations of a leader share one cache.
type Programs struct {
	mu    sync.Mutex
	known map[string]any
	size  int // of their texts and programs, in bytes
}

// maxPrograms is the limit in bytes for the memory of the cache.
const maxPrograms = 128 << 20

func (p *Programs) condition(text string, s expr.Scope) (*expr.Expr, error) {
	return once(p, "condition", text, s, func() (*expr.Expr, error) { return expr.ParseCondition(text, s) })
}

func (p *Programs) expression(text string, s expr.Scope) (*expr.Expr, error) {
	return once(p, "expression", text, s, func() (*expr.Expr, error) { return expr.ParseExpr(text, s) })
}

func (p *Programs) template(text []byte, s expr.Scope) (*expr.Template, error) {
	return once(p, "template", string(text), s, func() (*expr.Template, error) { return expr.ParseTemplate(text, s) })
}

// once returns the cached result for a text, or parses the text.
func once[T interface{ Size() int }](p *Programs, kind, text string, s expr.Scope, parse func() (T, error)) (T, error) {
	name := fmt.Sprint(kind, s.Mapped, s.Looped) + "\x00" + s.Field + "\x00" + text
	p.mu.Lock()
	known, ok := p.known[name].(T)
	p.mu.Unlock()
	if ok {
		return known, nil
	}
	made, err := parse()
	if err != nil {
		return made, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	size := len(name) + made.Size()
	p.size += size
	if p.known == nil || p.size > maxPrograms {
		p.known, p.size = map[string]any{}, size
	}
	p.known[name] = made
	return made, nil
}
