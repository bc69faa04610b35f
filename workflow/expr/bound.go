package expr

import (
	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/decls"
	"cel.dev/cel-go/common/functions"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"
	"errors"
	"math"
	"regexp"
	"regexp/syntax"
	"strings"
)

const (
	// MaxText is the limit for the length of an expression in characters.
	MaxText = 10_000
	// MaxExpressions is the limit of expressions in a template.
	MaxExpressions = 1000
	// MaxResult is the limit in bytes for the result of a template, and so for
	// the input of a task.
	MaxResult = 64 << 20

	// maxSize is the limit in bytes for the memory of a parsed expression or template.
	maxSize = 32 << 20
	// nodeSize is the memory for a node of the syntax tree, with its part of the program.
	nodeSize = 500
	// maxCost is the limit for the work of an evaluation in CEL's cost units.
	// It allows about a million steps, which take less than a second.
	maxCost = 2_000_000
	// maxRegex is the limit for the size of a compiled regular expression.
	maxRegex = 1000
	maxRange = 100_000
	// checkEvery is the number of loop iterations between two checks of the
	// context.
	checkEvery = 100
	// maxSteps is the limit for single calls whose work grows with the product
	// of their arguments' sizes.
	maxSteps = 200_000_000
)

// untypeVariables gives the type dyn to the variables of macros. Otherwise each .map(x, {x: x})
// would double the size of a type, and checking twenty of them would never end.
func untypeVariables(tree *ast.AST) {
	factory, id := ast.NewExprFactory(), ast.MaxID(tree)
	untyped := func(e ast.Expr) ast.Expr {
		for of, ok := e, true; ok; of, _, ok = member(of) {
			if of.Kind() == ast.IdentKind { // a part of a variable has a small type
				return e
			}
		}
		id++
		return factory.NewCall(id, overloads.TypeConvertDyn, e)
	}
	ast.PostOrderVisit(tree.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.ComprehensionKind {
			return
		}
		c := e.AsComprehension()
		over, first := c.IterRange(), c.AccuInit()
		if c.IterVar() == "#unused" { // cel.bind and optMap keep their variable in the accumulator
			first = untyped(first)
		} else {
			over = untyped(over)
		}
		e.SetKindCase(factory.NewComprehensionTwoVar(e.ID(), over, c.IterVar(), c.IterVar2(), c.AccuVar(), first, c.LoopCondition(), c.LoopStep(), c.Result()))
	}))
}

// sizes makes values count in bytes. Otherwise a value that contains itself a
// hundred times on each of ten levels would count as small, and comparing it
// would never end.
func sizes() []types.SizeCalculatorOption {
	return []types.SizeCalculatorOption{
		types.SizeCalculatorStringUnitLength(1),
		types.SizeCalculatorMaxDepth(maxNested),
		types.SizeCalculatorMaxTraversal(maxCost),
	}
}

// limits returns the limits of a program, except for its work, which budget
// limits.
func limits() []cel.ProgramOption {
	return []cel.ProgramOption{
		cel.InterruptCheckFrequency(checkEvery),
		cel.OptimizeRegex(literalPattern),
		cel.MemoryTracking(
			types.MemoryTrackerSizeCalculator(scale),
			// A loop that builds a value adds to it step by step. Measuring it
			// after each step would make the loop's time quadratic.
			types.MemoryTrackerSampleInterval(1000)),
		cel.MemoryLimit(MaxResult),
	}
}

// budget returns the work limit for a template, which all its expressions
// share. As an option of the program, it would apply to each expression
// separately and need 20 KiB for each.
func budget() (*cost.Tracker, error) {
	return cost.NewTracker(meter{}, cost.TrackerLimit(maxCost))
}

// meter computes the cost of calls. The library's own costs apply only if the
// types of all arguments are known. For JSON values they are not.
type meter struct{}

// constant lists the functions whose cost does not depend on the size of their
// arguments.
var constant = map[string]bool{
	"type": true, "dyn": true, "or": true, "orValue": true, "value": true, "hasValue": true,
	"optional.of": true, "optional.ofNonZeroValue": true, "optional.none": true, "first": true, "last": true,
	operators.Index: true, operators.OptIndex: true, operators.OptSelect: true, operators.Conditional: true,
	operators.LogicalAnd: true, operators.LogicalOr: true, operators.LogicalNot: true, operators.NotStrictlyFalse: true,
}

// CallCost returns the cost in CEL's units. One unit is about one step, or ten
// bytes to read.
func (meter) CallCost(function, _ string, args []ref.Val, result ref.Val) *uint64 {
	units := 1.0
	switch {
	case constant[function], function == operators.In && args[1].Type() == types.MapType:
	case (function == operators.Add || function == "size") && !isText(args[0]):
	default:
		units += bulk(result) / 10
		for _, a := range args {
			units += bulk(a) / 10
		}
		if work, ok := steps[function]; ok {
			units += work(args) / 100
		}
	}
	return new(uint64(min(units, maxCost+1)))
}

// steps estimates the work of a call, or the size of its result, before the
// call. The library counts the cost only afterwards, and these calls might
// never end.
var steps = map[string]func(args []ref.Val) float64{
	"indexOf":               product,
	"lastIndexOf":           product,
	"replace":               replaced,
	"regex.replace":         func(args []ref.Val) float64 { return max(found(args), replaced(args)) },
	"join":                  joined,
	"distinct":              func(args []ref.Val) float64 { return count(args[0]) * bulk(args[0]) },
	"hasOnly":               product,
	"hasAny":                product,
	"hasAll":                product,
	"hasExactly":            product,
	"sort":                  sorted,
	"@sortByAssociatedKeys": sorted,
	"matches":               matched,
	"regex.extract":         matched,
	"regex.extractAll":      found,
	"sets.contains":         product,
	"sets.equivalent":       product,
	"sets.intersects":       product,
}

// product is for functions that compare each element of one argument with the
// whole other one.
func product(args []ref.Val) float64 { return count(args[0]) * bulk(args[1]) }

func replaced(args []ref.Val) float64 { return (bulk(args[0]) + 1) * (bulk(args[2]) + 1) }

func joined(args []ref.Val) float64 {
	if len(args) == 1 {
		return 0 // the result is not larger than the list, which was already counted
	}
	return count(args[0]) * bulk(args[1])
}

// found is for functions that return all matches, each of which takes memory.
func found(args []ref.Val) float64 { return 100 * matched(args) }

func isText(v ref.Val) bool { return v.Type() == types.StringType || v.Type() == types.BytesType }

func sorted(args []ref.Val) float64 {
	n := count(args[0])
	return 8 * n * math.Log2(n+1)
}

// matched is for regular expressions. In the worst case, each instruction runs
// for each byte.
func matched(args []ref.Val) float64 {
	pattern, _ := args[1].(types.String)
	n, err := instructions(string(pattern))
	if err != nil {
		return math.Inf(1)
	}
	return bulk(args[0]) * float64(n)
}

// instructions returns the size of a compiled regular expression.
func instructions(pattern string) (int, error) {
	if len(pattern) > maxRegex {
		return 0, errPattern
	}
	n, err := types.RegexProgramSize(pattern)
	if err == nil && n > maxRegex {
		err = errPattern
	}
	return n, err
}

// patternSize returns an upper bound for the bytes of a valid pattern once it is compiled. An
// instruction can have thousands of characters, such as that for \pL.
func patternSize(pattern string) (size int) {
	tree, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return 0
	}
	program, err := syntax.Compile(tree.Simplify())
	if err != nil {
		return 0
	}
	for i := range program.Inst {
		size += 128 + 8*len(program.Inst[i].Rune)
	}
	return size
}

// tooLarge returns the error for an expression or a template above maxSize.
func tooLarge(field string) *Fault {
	return &Fault{Field: field, Reason: "has too many or too large expressions: shorten them and their patterns, or compute the value in a task"}
}

var errPattern = errors.New("it is too large")

// literalPattern compiles a constant pattern only once.
var literalPattern = &interpreter.RegexOptimization{
	Function: "matches", RegexIndex: 1,
	Factory: func(call interpreter.InterpretableCall, pattern string) (interpreter.InterpretableCall, error) {
		n, err := instructions(pattern)
		if err != nil {
			return nil, err
		}
		compiled, err := regexp.Compile(pattern)
		if err != nil {
			return nil, err
		}
		match := func(args ...ref.Val) ref.Val { return matches(args[0], n, compiled) }
		return interpreter.NewCall(call.ID(), call.Function(), call.OverloadID(), call.Args(), match), nil
	},
}

// matchesAny matches a pattern that is known only during the evaluation.
func matchesAny(text, pattern ref.Val) ref.Val {
	p, ok := pattern.(types.String)
	if !ok {
		return types.MaybeNoSuchOverloadErr(pattern)
	}
	n, err := instructions(string(p))
	if err != nil {
		return types.NewErr("'%s' is not a valid regular expression: %v", clip(string(p)), err)
	}
	compiled, err := regexp.Compile(string(p))
	if err != nil {
		return types.WrapErr(err)
	}
	return matches(text, n, compiled)
}

func matches(text ref.Val, n int, pattern *regexp.Regexp) ref.Val {
	s, ok := text.(types.String)
	switch {
	case !ok:
		return types.MaybeNoSuchOverloadErr(text)
	case len(s)*n > maxSteps:
		return excessive("matches")
	}
	return types.Bool(pattern.MatchString(string(s)))
}

func excessive(function string) ref.Val {
	return types.NewErr("%s takes too long here: use a task for this work", strings.TrimPrefix(function, "@"))
}

// count returns the number of elements of a list, or the number of bytes of a
// string.
func count(v ref.Val) float64 {
	if l, ok := v.(traits.Lister); ok {
		if n, ok := l.Size().(types.Int); ok {
			return float64(n)
		}
	}
	return bulk(v)
}

var scale = types.NewSizeCalculator(sizes()...)

// bulk returns the size of a value in bytes.
func bulk(v ref.Val) float64 {
	switch v := v.(type) {
	case types.Int, types.Double, types.Bool:
		return 1
	case types.String:
		return float64(len(v))
	}
	return float64(scale.AggregateSize(v))
}

// bounded wraps the functions in steps with a check of their work.
func bounded(e *cel.Env) []cel.EnvOption {
	options := []cel.EnvOption{
		cel.ParserExpressionSizeLimit(MaxText),
		cel.ExpressionNodeLimit(MaxText),
		cel.ParserRecursionLimit(100),
	}
	for name, work := range steps {
		f := e.Functions()[name]
		if f.HasSingletonBinding() {
			continue // cannot be replaced, but sorting always ends soon
		}
		bindings, err := f.Bindings()
		if err != nil {
			return []cel.EnvOption{func(*cel.Env) (*cel.Env, error) { return nil, err }}
		}
		var guarded []cel.FunctionOpt
		for _, o := range f.OverloadDecls() {
			for _, b := range bindings {
				if b.Operator == o.ID() {
					guarded = append(guarded, declared(o, guard(name, work, b)))
				}
			}
		}
		options = append(options, cel.Function(name, guarded...))
	}
	return options
}

func declared(o *decls.OverloadDecl, binding ...cel.OverloadOpt) cel.FunctionOpt {
	if o.IsMemberFunction() {
		return cel.MemberOverload(o.ID(), o.ArgTypes(), o.ResultType(), binding...)
	}
	return cel.Overload(o.ID(), o.ArgTypes(), o.ResultType(), binding...)
}

func guard(name string, work func([]ref.Val) float64, f *functions.Overload) cel.OverloadOpt {
	excess := func(args ...ref.Val) ref.Val {
		if work(args) > maxSteps {
			return excessive(name)
		}
		return nil
	}
	switch {
	case f.Unary != nil:
		return cel.UnaryBinding(func(v ref.Val) ref.Val {
			if err := excess(v); err != nil {
				return err
			}
			return f.Unary(v)
		})
	case f.Binary != nil:
		return cel.BinaryBinding(func(a, b ref.Val) ref.Val {
			if err := excess(a, b); err != nil {
				return err
			}
			return f.Binary(a, b)
		})
	}
	return cel.FunctionBinding(func(args ...ref.Val) ref.Val {
		if err := excess(args...); err != nil {
			return err
		}
		return f.Function(args...)
	})
}
