package expr

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/interpreter"
)

// Expr is a parsed expression. Several goroutines may evaluate it concurrently.
type Expr struct {
	field   string
	at      place
	ast     *cel.Ast
	program cel.Program
	nodes   map[string]bool
	vars    map[string]bool
	whole   string   // the node whose result it is a part of
	path    []string // the path to that part; empty for the whole result
	size    int
}

// Size returns an estimate of the memory that e uses, in bytes.
func (e *Expr) Size() int { return e.size }

// ParseExpr parses a bare expression, as in the field choose.
func ParseExpr(text string, s Scope) (*Expr, error) {
	e, err := parse(text, s, place{})
	fault, ok := errors.AsType[*Fault](err)
	if ok && strings.HasPrefix(fault.Reason, "syntax error") && strings.Contains(text, "${") {
		fault.Reason = "takes a bare expression: remove the ${ and }, as in params.size > 3"
	}
	return e, err
}

// ParseCondition parses a bare expression that returns true or false, as in the
// field when.
func ParseCondition(text string, s Scope) (*Expr, error) {
	e, err := ParseExpr(text, s)
	if err != nil {
		return nil, err
	}
	if t := e.ast.OutputType(); t.Kind() != types.BoolKind && t.Kind() != types.DynKind {
		return nil, &Fault{Field: s.Field, Reason: fmt.Sprintf("has the type %s: it must be true or false", t)}
	}
	return e, nil
}

func parse(text string, s Scope, at place) (*Expr, error) {
	env, err := s.environment()
	if err != nil {
		return nil, fmt.Errorf("prepare expressions: %w", err)
	}
	if strings.TrimSpace(text) == "" {
		return nil, at.fault(s.Field, 1, 0, "the expression is empty")
	}
	parsed, issues := env.Parse(text)
	if issues.Err() != nil {
		return nil, worst(issues, text, s, at)
	}
	tree := parsed.NativeRep()
	found := refer(tree.Expr(), s)
	var checked *cel.Ast
	fault := found.fault
	if fault == nil {
		untypeVariables(tree)
		checked, issues = env.Check(parsed)
		if issues.Err() != nil {
			return nil, worst(issues, text, s, at)
		}
		fault = compared(checked)
	}
	if fault != nil {
		l := tree.SourceInfo().GetStartLocation(fault.id)
		return nil, at.fault(s.Field, l.Line(), max(l.Column(), 0), fault.reason)
	}
	size := len(s.Field) + len(text) + nodeSize*int(ast.MaxID(tree)) + found.patterns
	if size > maxSize {
		return nil, tooLarge(s.Field)
	}
	program, err := env.Program(checked, limits()...)
	if err != nil {
		return nil, &Fault{Field: s.Field, Reason: clip(err.Error())}
	}
	e := &Expr{field: s.Field, at: at, ast: checked, program: program, nodes: found.nodes, vars: found.vars, size: size}
	e.whole, e.path = partOf(tree.Expr())
	return e, nil
}

// Nodes returns the names of the nodes that e uses, sorted.
func (e *Expr) Nodes() []string { return slices.Sorted(maps.Keys(e.nodes)) }

// Vars returns the names of the variables that e uses, sorted.
func (e *Expr) Vars() []string { return slices.Sorted(maps.Keys(e.vars)) }

// Eval returns the value of e as JSON. Errors of the expression or its values
// are of type *Fault.
func (e *Expr) Eval(ctx context.Context, v *Values) ([]byte, error) {
	left, err := budget()
	if err != nil {
		return nil, err
	}
	result, err := e.eval(ctx, v, left)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if err := e.write(&b, result); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// EvalBool returns the value of e, which must be true or false.
func (e *Expr) EvalBool(ctx context.Context, v *Values) (bool, error) {
	left, err := budget()
	if err != nil {
		return false, err
	}
	result, err := e.eval(ctx, v, left)
	if err != nil {
		return false, err
	}
	if b, ok := result.(types.Bool); ok {
		return bool(b), nil
	}
	text, err := plainText(result)
	if err != nil {
		text = "something else"
	}
	return false, &Fault{Field: e.field, Reason: fmt.Sprintf("is %s: it must be true or false", clip(text))}
}

func (e *Expr) eval(ctx context.Context, v *Values, left *cost.Tracker) (ref.Val, error) {
	v.failed = nil
	frame, err := interpreter.NewExecutionFrame(v)
	if err != nil {
		return nil, err
	}
	defer frame.Close()
	if err := frame.SetContext(ctx, checkEvery); err != nil {
		return nil, err
	}
	frame.SetCostTracker(left)
	result, _, err := e.program.Eval(frame)
	switch {
	case v.failed != nil:
		return nil, v.failed
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil:
		return nil, e.mistake(err)
	}
	return result, nil
}

func (e *Expr) write(b *bytes.Buffer, v ref.Val) error {
	err := write(b, v, 0)
	if err == nil && b.Len() > MaxResult {
		err = errLarge
	}
	if err != nil {
		return &Fault{Field: e.field, Reason: clip(err.Error())}
	}
	return nil
}
