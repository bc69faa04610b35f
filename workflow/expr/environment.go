package expr

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/ext"
)

// These environments define the variables and functions of expressions. They
// are created once, because that takes longer than evaluating a hundred
// expressions.
var (
	environment = sync.OnceValues(func() (*cel.Env, error) {
		e, err := cel.NewCustomEnv(append(language(), library()...)...)
		if err != nil {
			return nil, err
		}
		return e.Extend(bounded(e)...)
	})
	mappedEnvironment = sync.OnceValues(func() (*cel.Env, error) { return numbered("item") })
	loopedEnvironment = sync.OnceValues(func() (*cel.Env, error) { return numbered("result") })
)

// numbered adds a variable and its index to the environment.
func numbered(name string) (*cel.Env, error) {
	e, err := environment()
	if err != nil {
		return nil, err
	}
	return e.Extend(cel.Variable(name, cel.DynType), cel.Variable("index", cel.IntType))
}

func (s Scope) environment() (*cel.Env, error) {
	switch {
	case s.Mapped:
		return mappedEnvironment()
	case s.Looped:
		return loopedEnvironment()
	}
	return environment()
}

func library() []cel.EnvOption {
	names := cel.MapType(cel.StringType, cel.DynType)
	options := []cel.EnvOption{
		cel.EagerlyValidateDeclarations(true),
		cel.CrossTypeNumericComparisons(true),
		cel.DefaultUTCTimeZone(true),
		cel.OptionalTypes(),
		ext.Strings(), ext.Math(), ext.Lists(ext.ListsMaxRangeSize(maxRange)), ext.Sets(), ext.Regex(),
		ext.Encoders(ext.EncodersVersion(0)), ext.Bindings(), ext.TwoVarComprehensions(),
		cel.Variable("params", names), cel.Variable("tasks", names), cel.Variable("vars", names),
		cel.Variable("run", names),
		cel.Function("strftime",
			cel.MemberOverload("timestamp_strftime", []*cel.Type{cel.TimestampType, cel.StringType}, cel.StringType,
				cel.BinaryBinding(func(t, format ref.Val) ref.Val { return formatted(t, format, types.String("UTC")) })),
			cel.MemberOverload("timestamp_strftime_zone", []*cel.Type{cel.TimestampType, cel.StringType, cel.StringType}, cel.StringType,
				cel.FunctionBinding(func(args ...ref.Val) ref.Val { return formatted(args[0], args[1], args[2]) }))),
		cel.Function("json.encode", cel.Overload("json_encode", []*cel.Type{cel.DynType}, cel.StringType,
			cel.UnaryBinding(encoded))),
		cel.Function("json.parse", cel.Overload("json_parse", []*cel.Type{cel.StringType}, cel.DynType,
			cel.UnaryBinding(parsed))),
	}
	for name, t := range runFields {
		options = append(options, cel.Variable("run."+name, t))
	}
	return options
}

func formatted(t, format, zone ref.Val) ref.Val {
	name := string(as[types.String](zone))
	location, err := time.LoadLocation(name)
	if err != nil {
		return types.NewErr("there is no time zone %q: use a name such as Europe/Berlin", clip(name))
	}
	text, err := strftime(as[types.Timestamp](t).In(location), string(as[types.String](format)))
	if err != nil {
		return types.WrapErr(err)
	}
	return types.String(text)
}

func encoded(v ref.Val) ref.Val {
	var b bytes.Buffer
	if err := write(&b, v, 0); err != nil {
		return types.WrapErr(err)
	}
	return types.String(b.String())
}

func parsed(v ref.Val) ref.Val {
	text := []byte(as[types.String](v))
	if !json.Valid(text) {
		return types.NewErr("json.parse: %q is not valid JSON", clip(string(text)))
	}
	return value(text)
}

// Scope describes the context of an expression in a definition.
type Scope struct {
	// Field is the path of the definition's field with the expression, such as
	// input. Error messages start with it.
	Field string
	// Mapped adds the variables item and index.
	Mapped bool
	// Looped adds the variables result and index: the result of the last
	// iteration and the index of the current one.
	Looped bool
	// Nodes and Params list the existing names. nil allows any name.
	Nodes, Params []string
}

// roots lists the variables for an error message.
func (s Scope) roots() string {
	switch {
	case s.Mapped:
		return "params, run, tasks, vars, item and index"
	case s.Looped:
		return "params, run, tasks, vars, result and index"
	}
	return "params, run, tasks and vars"
}

// choice lists the existing names for an error message.
func choice(names []string) string {
	if len(names) == 0 {
		return ""
	}
	shown := slices.Sorted(slices.Values(names))
	if len(shown) > 8 {
		shown = append(shown[:8], "…")
	}
	return "; there are " + strings.Join(shown, ", ")
}
