package expr

import (
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// references collects the nodes and variables that an expression uses. They
// must be known before the evaluation, so computed names are refused.
type references struct {
	scope       Scope
	nodes, vars map[string]bool
	patterns    int // memory of the constant patterns, in bytes
	fault       *wrong
}

// wrong is an error at a node of the syntax tree.
type wrong struct {
	id     int64
	reason string
}

// nodeFields lists the fields of a node.
var nodeFields = []string{"result", "state", "error", "files", "stdout", "exit_code"}

func refer(tree ast.Expr, s Scope) *references {
	r := &references{scope: s, nodes: map[string]bool{}, vars: map[string]bool{}}
	r.visit(tree)
	return r
}

func (r *references) refuse(e ast.Expr, format string, args ...any) {
	if r.fault == nil {
		r.fault = &wrong{e.ID(), fmt.Sprintf(format, args...)}
	}
}

func (r *references) visit(e ast.Expr) {
	if of, name, ok := member(e); ok {
		switch root(of) {
		case "vars":
			r.vars[name] = true
			return
		case "tasks":
			r.refuse(e, "a task has a result, a state and an error: use %s.result", path("tasks", name))
			return
		case "run":
			if _, known := runFields[name]; !known {
				r.refuse(e, "run has no %s%s", clip(name), choice(runNames()))
			}
			return
		case "params":
			if r.scope.Params != nil && !slices.Contains(r.scope.Params, name) {
				r.refuse(e, "there is no parameter %s%s", clip(name), choice(r.scope.Params))
			}
			return
		}
		if tasks, node, ok := member(of); ok && root(tasks) == "tasks" {
			r.node(e, node, name)
			return
		}
	}
	switch name := root(e); name {
	case "tasks":
		r.refuse(e, `name one task: tasks.STEP.result, or tasks["my-step"].result`)
	case "vars":
		r.refuse(e, `name one variable: vars.NAME, or vars["my-name"]`)
	}
	r.within(e)
}

func (r *references) node(e ast.Expr, node, field string) {
	switch {
	case !slices.Contains(nodeFields, field):
		r.refuse(e, "a task has result, state, error, files, stdout and exit_code, but no %s: use %s.result.%[1]s for a part of its result",
			clip(field), path("tasks", node))
	case r.scope.Nodes != nil && !slices.Contains(r.scope.Nodes, node):
		r.refuse(e, "there is no task %s%s", clip(node), choice(r.scope.Nodes))
	}
	r.nodes[node] = true
}

// within visits the parts of an expression.
func (r *references) within(e ast.Expr) {
	switch e.Kind() {
	case ast.SelectKind:
		r.visit(e.AsSelect().Operand())
	case ast.CallKind:
		c := e.AsCall()
		if c.FunctionName() == operators.Subtract {
			r.dashed(c.Args()[0], c.Args()[1])
		}
		r.pattern(c)
		if c.IsMemberFunction() {
			r.visit(c.Target())
		}
		for _, a := range c.Args() {
			r.visit(a)
		}
	case ast.ListKind:
		for _, v := range e.AsList().Elements() {
			r.visit(v)
		}
	case ast.MapKind:
		for _, entry := range e.AsMap().Entries() {
			r.visit(entry.AsMapEntry().Key())
			r.visit(entry.AsMapEntry().Value())
		}
	case ast.StructKind:
		r.refuse(e, "there is no type %s: write an object as {\"key\": value}", clip(e.AsStruct().TypeName()))
	case ast.ComprehensionKind:
		c := e.AsComprehension()
		for _, name := range []string{c.IterVar(), c.IterVar2(), c.AccuVar()} {
			if slices.Contains([]string{"params", "run", "tasks", "vars"}, name) {
				r.refuse(e, "%s is a reserved word: use another name for this variable", name)
			}
		}
		for _, part := range []ast.Expr{c.IterRange(), c.AccuInit(), c.LoopCondition(), c.LoopStep(), c.Result()} {
			r.visit(part)
		}
	default: // identifiers and literals
	}
}

// dashed finds tasks.my-node, which CEL parses as a subtraction.
func (r *references) dashed(left, right ast.Expr) {
	if of, name, ok := member(left); ok && root(of) == "tasks" {
		for {
			of, _, ok := member(right)
			if !ok {
				break
			}
			right = of
		}
		if rest := root(right); rest != "" {
			r.refuse(left, `for a name with a "-" use brackets: tasks["%s-%s"]`, clip(name), clip(rest))
		}
	}
}

// pattern checks a constant regular expression.
func (r *references) pattern(c ast.CallExpr) {
	args := c.Args()
	switch name := c.FunctionName(); {
	case name == "matches" && len(args) > 0:
		args = args[len(args)-1:]
	case c.IsMemberFunction() && root(c.Target()) == "regex" && len(args) > 1:
		args = args[1:]
	default:
		return
	}
	if args[0].Kind() != ast.LiteralKind {
		return
	}
	if text, ok := args[0].AsLiteral().(types.String); ok {
		if _, err := instructions(string(text)); err != nil {
			r.refuse(args[0], "'%s' is not a valid regular expression: %s", clip(string(text)), strings.TrimPrefix(err.Error(), "error parsing regexp: "))
			return
		}
		r.patterns += patternSize(string(text))
	}
}

// member splits of.name, of["name"] and their optional forms.
func member(e ast.Expr) (of ast.Expr, name string, ok bool) {
	switch e.Kind() {
	case ast.SelectKind:
		return e.AsSelect().Operand(), e.AsSelect().FieldName(), true
	case ast.CallKind:
		switch c := e.AsCall(); c.FunctionName() {
		case operators.Index, operators.OptIndex, operators.OptSelect:
			if key := c.Args()[1]; key.Kind() == ast.LiteralKind {
				name, ok := key.AsLiteral().(types.String)
				return c.Args()[0], string(name), ok
			}
		}
	default:
	}
	return nil, "", false
}

// root returns the name of an identifier, or "".
func root(e ast.Expr) string {
	if e.Kind() != ast.IdentKind {
		return ""
	}
	return strings.TrimPrefix(e.AsIdent(), ".")
}

// whole returns the node if an expression is exactly tasks.NODE.result.
func whole(e ast.Expr) (string, bool) {
	of, field, ok := member(e)
	if !ok || field != "result" || optional(e) || optional(of) {
		return "", false
	}
	tasks, node, ok := member(of)
	return node, ok && root(tasks) == "tasks"
}

// partOf returns the node and the field names if an expression is a part of a
// node's result, such as tasks.a.result.rows.
func partOf(e ast.Expr) (node string, path []string) {
	for {
		if node, ok := whole(e); ok {
			slices.Reverse(path)
			return node, path
		}
		of, name, ok := member(e)
		if !ok || optional(e) {
			return "", nil
		}
		e, path = of, append(path, name)
	}
}

// optional reports whether an expression uses has() or a form that returns an
// optional value.
func optional(e ast.Expr) bool {
	if e.Kind() == ast.CallKind {
		return e.AsCall().FunctionName() != operators.Index
	}
	return e.Kind() == ast.SelectKind && e.AsSelect().IsTestOnly()
}

// compared finds == and != between types that can never be equal, such as a
// time and a string.
func compared(checked *cel.Ast) *wrong {
	var fault *wrong
	tree := checked.NativeRep()
	ast.PostOrderVisit(tree.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.CallKind || fault != nil {
			return
		}
		if f := e.AsCall().FunctionName(); f == operators.Equals || f == operators.NotEquals {
			a, b := tree.GetType(e.AsCall().Args()[0].ID()), tree.GetType(e.AsCall().Args()[1].ID())
			if !alike(a, b) {
				fault = &wrong{e.ID(), typeNames.Replace(fmt.Sprintf("%s compares the types %s and %s, which are never equal", called(f), a, b))}
			}
		}
	}))
	return fault
}

// alike reports whether values of two types can be equal.
func alike(a, b *cel.Type) bool {
	numeric := func(t *cel.Type) bool {
		return t.Kind() == types.IntKind || t.Kind() == types.UintKind || t.Kind() == types.DoubleKind
	}
	absent := func(t *cel.Type) bool { return t.Kind() == types.NullTypeKind }
	bothNumeric := numeric(a) && numeric(b)
	assignable := a.IsAssignableType(b) || b.IsAssignableType(a)
	return bothNumeric || assignable || absent(a) || absent(b)
}
