package schema

import (
	"errors"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// The library collects an error for each evaluation that fails, and cannot be told to stop. So a
// check that could need much memory uses a copy of the schema in which each evaluation reports to a
// limiter.

// Limits of one check.
const (
	// smallCheck is the memory in bytes up to which a check needs no limiter.
	smallCheck = 2 << 20
	// maxHeld limits the memory of the errors that the library holds, in bytes.
	maxHeld = 8 << 20
	// maxEvaluations limits the time to a few seconds.
	maxEvaluations = 8 << 20
)

// MaxMemory is the most memory that compiling a schema, or checking a value, needs besides the
// decoded value, in bytes.
const MaxMemory = 96 << 20

// largeSlots limits how many large checks and compilations run concurrently. It belongs to the
// process, as the memory does.
var largeSlots = make(chan struct{}, 2)

// takeSlot waits for one of largeSlots.
func takeSlot() (release func()) {
	largeSlots <- struct{}{}
	return func() { <-largeSlots }
}

// errorSize estimates the memory of an error at a depth of the value, with its later message.
func errorSize(depth int) int { return 512 + 16*depth }

// errorsSize estimates the memory of one error for each part of a value.
func errorsSize(v any, depth int) int {
	n := errorSize(depth)
	switch v := v.(type) {
	case []any:
		for _, e := range v {
			n += errorsSize(e, depth+1)
		}
	case map[string]any:
		for _, e := range v {
			n += errorsSize(e, depth+1)
		}
	}
	return n
}

// tooExpensive is the reason of a check that ended without a result.
const tooExpensive = "is too large to check against this schema: use less data, or fewer anyOf, oneOf and contains"

// limiter checks one value at a time against its own copy of a schema.
type limiter struct {
	root *jsonschema.Schema

	lenient     bool
	held        int // bytes
	evaluations int
	// optional is the number of open evaluations whose failure need not make the value invalid.
	optional int
	certain  *jsonschema.ValidationError // the first error outside of those
}

// newLimiter changes a compiled schema, which nothing else may use.
func newLimiter(root *jsonschema.Schema) *limiter {
	l := &limiter{root: root}
	var all []*jsonschema.Schema
	_ = collect(root, map[*jsonschema.Schema]bool{}, &all) // it has succeeded for the original
	optional := map[*jsonschema.Schema]bool{}
	for _, s := range all {
		for _, list := range [...][]*jsonschema.Schema{s.AnyOf, s.OneOf, {s.Not, s.If, s.Contains, s.PropertyNames}} {
			for _, o := range list {
				optional[o] = true
			}
		}
	}
	for _, s := range all {
		e := &evaluation{limiter: l, schema: *s, optional: optional[s]}
		*s = jsonschema.Schema{DraftVersion: s.DraftVersion, Location: s.Location, Extensions: []jsonschema.SchemaExt{e}}
	}
	return l
}

// stopped is the value of the panic that ends a check.
type stopped struct{}

// validate returns the error of the library. If the check has reached a limit, complete is false,
// and err is the first error that makes the value invalid, or nil.
func (l *limiter) validate(v any, lenient bool) (complete bool, err error) {
	*l = limiter{root: l.root, lenient: lenient}
	defer func() {
		r := recover()
		if r != nil && r != (stopped{}) {
			panic(r)
		}
		if r != nil && l.certain != nil {
			err = l.certain
		}
		l.certain = nil
	}()
	err = l.root.Validate(v)
	return true, err
}

// evaluation takes the place of one schema.
type evaluation struct {
	limiter  *limiter
	schema   jsonschema.Schema
	optional bool
}

// Validate implements jsonschema.SchemaExt.
func (e *evaluation) Validate(ctx *jsonschema.ValidatorContext, v any) {
	l := e.limiter
	before, tracked := l.held, 0
	if e.schema.UnevaluatedItems != nil || e.schema.UnevaluatedProperties != nil {
		tracked = trackingSize(v) * evaluationsOf(&e.schema)
	}
	l.charge(tracked)
	if e.optional {
		l.optional++
		defer func() { l.optional-- }()
	}
	fault, failed := errors.AsType[*jsonschema.ValidationError](ctx.Validate(&e.schema, v, nil))
	if !failed {
		l.held = before
		return
	}
	ctx.AddErr(fault)
	if l.certain == nil && l.optional == 0 && (!l.lenient || allowing(fault) != nil) {
		l.certain = fault
	}
	faults := 1 + namesIn(fault)
	for _, c := range fault.Causes {
		faults += namesIn(c)
	}
	l.charge(faults*errorSize(len(fault.InstanceLocation)) - tracked)
}

// charge counts a step with its memory, and ends the check if it has reached a limit.
func (l *limiter) charge(bytes int) {
	l.held += bytes
	l.evaluations++
	if l.held > maxHeld || l.evaluations > maxEvaluations {
		panic(stopped{})
	}
}

// trackingSize estimates the memory with which one evaluation tracks the unevaluated parts of a value.
func trackingSize(v any) int {
	list, _ := v.([]any)
	object, _ := v.(map[string]any)
	return 64 * (len(list) + len(object))
}

// evaluationsOf returns the longest chain of schemas that apply to the same value.
func evaluationsOf(s *jsonschema.Schema) (n int) {
	for _, next := range here(s) {
		if e, ok := next.Extensions[0].(*evaluation); ok {
			n = max(n, evaluationsOf(&e.schema))
		}
	}
	return n + 1
}

// namesIn returns the number of fields or items that an error lists.
func namesIn(e *jsonschema.ValidationError) int {
	switch k := e.ErrorKind.(type) {
	case *kind.Required:
		return len(k.Missing)
	case *kind.DependentRequired:
		return len(k.Missing)
	case *kind.Dependency:
		return len(k.Missing)
	case *kind.AdditionalProperties:
		return len(k.Properties)
	case *kind.MinContains:
		return len(k.Got)
	case *kind.MaxContains:
		return len(k.Got)
	}
	return 0
}

// check checks a decoded value. The error is a *wire.FieldError.
func (s *Schema) check(field string, v any) error {
	if s.cost*errorsSize(v, 0) <= smallCheck {
		return s.explain(s.compiled.Validate(v), field, v)
	}
	defer takeSlot()()
	l, ok := s.limiters.Get().(*limiter)
	if !ok {
		doc, err := decode(s.raw)
		if err != nil {
			return err
		}
		root, err := compile(doc)
		if err != nil {
			return err
		}
		l = newLimiter(root)
	}
	defer s.limiters.Put(l)
	complete, err := l.validate(v, s.lenient)
	err = s.explain(err, field, v)
	if complete {
		return err
	}
	if f, ok := errors.AsType[*wire.FieldError](err); ok {
		f.Reason += "\nand many more"
		return f
	}
	return wrong(field, tooExpensive)
}

// explain converts an error of the library.
func (s *Schema) explain(err error, field string, v any) error {
	fault, ok := errors.AsType[*jsonschema.ValidationError](err)
	if !ok {
		return err
	}
	if s.lenient {
		fault = allowing(fault)
		if fault == nil {
			return nil
		}
	}
	return explain(fault, v, field)
}
