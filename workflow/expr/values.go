package expr

import (
	"maps"
	"slices"
	"time"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// Values holds the values that expressions can use. All JSON in it must be
// valid. It caches what was fetched, so one Values serves all expressions of a
// node and all items of a map. It is not safe for concurrent use.
type Values struct {
	Params []byte // a JSON object
	Run    Run
	// Node returns a node's state and its error as JSON, or nil for none.
	// Result returns its result, or nil for null, as for skipped nodes. Both
	// are called only for nodes that an expression uses, and at most once for
	// each.
	Node   func(name string) (state string, fault []byte, err error)
	Result func(name string) ([]byte, error)
	// Artifact returns the field files, stdout or exit_code of a node as JSON, in the same way.
	Artifact func(name, field string) ([]byte, error)
	// Var returns a variable's value, or nil if it does not exist.
	Var func(name string) ([]byte, error)
	// Latest reports whether the run's schedule has had no later tick. If it is
	// nil, run.is_latest is true.
	Latest func() (bool, error)

	item   ref.Val
	index  int
	known  map[string]ref.Val
	failed error
}

// Run holds the fields of the variable run. A zero time becomes null.
type Run struct {
	ID, Workflow, Type, State                       string
	Version                                         uint64
	LogicalDate, DataIntervalStart, DataIntervalEnd time.Time
	// Events holds the asset events that started the run, as a JSON list. nil
	// means an empty list.
	Events []byte
	// Files has the digest for each file of the run, as a JSON object. nil means none.
	Files []byte
}

// runFields maps the fields of run to their types.
var runFields = map[string]*cel.Type{
	"id": cel.StringType, "workflow": cel.StringType, "type": cel.StringType, "version": cel.IntType, "state": cel.StringType,
	"logical_date": cel.TimestampType, "data_interval_start": cel.TimestampType, "data_interval_end": cel.TimestampType,
	"is_latest": cel.BoolType, "events": cel.ListType(cel.DynType), "files": cel.MapType(cel.StringType, cel.StringType),
}

func runNames() []string { return slices.Sorted(maps.Keys(runFields)) }

func (r *Run) field(name string) (ref.Val, bool) {
	at := func(t time.Time) ref.Val {
		if t.IsZero() {
			return types.NullValue
		}
		return types.Timestamp{Time: t.UTC()}
	}
	switch name {
	case "id":
		return types.String(r.ID), true
	case "workflow":
		return types.String(r.Workflow), true
	case "type":
		return types.String(r.Type), true
	case "version":
		return types.Int(r.Version), true
	case "state":
		return types.String(r.State), true
	case "logical_date":
		return at(r.LogicalDate), true
	case "data_interval_start":
		return at(r.DataIntervalStart), true
	case "data_interval_end":
		return at(r.DataIntervalEnd), true
	case "events":
		if r.Events == nil {
			return value([]byte("[]")), true
		}
		return value(r.Events), true
	case "files":
		if r.Files == nil {
			return value([]byte("{}")), true
		}
		return value(r.Files), true
	}
	return nil, false
}

// At returns the same values with a map's item, or the result of a loop's last
// iteration, and its index.
func (v *Values) At(item []byte, index int) *Values {
	if v.known == nil {
		v.known = map[string]ref.Val{}
	}
	next := *v
	next.item, next.index = value(item), index
	return &next
}

// once returns a cached value, or calls read and caches its result.
func (v *Values) once(name string, read func() ref.Val) ref.Val {
	if v.known == nil {
		v.known = map[string]ref.Val{}
	}
	known, ok := v.known[name]
	if !ok {
		known = read()
		if v.failed == nil {
			v.known[name] = known
		}
	}
	return known
}

// json converts a value that may be missing. It stores an error in v, so that
// the evaluation fails whatever the expression does with the value.
func (v *Values) json(raw []byte, err error) ref.Val {
	switch {
	case err != nil:
		v.failed = err
		return types.WrapErr(err)
	case raw == nil:
		return types.NullValue
	}
	return value(raw)
}

// ResolveName returns a variable to the library.
func (v *Values) ResolveName(name string) (any, bool) {
	switch name {
	case "params":
		return v.once(name, func() ref.Val {
			if v.Params == nil {
				return value([]byte("{}"))
			}
			return value(v.Params)
		}), true
	case "tasks":
		return lookup(v.node), true
	case "vars":
		return lookup(v.variable), true
	case "run":
		fields := map[string]any{}
		for name := range runFields {
			fields[name], _ = v.run(name)
		}
		return types.NewStringInterfaceMap(types.DefaultTypeAdapter, fields), true
	case "item", "result":
		return v.item, v.item != nil
	case "index":
		return types.Int(v.index), v.item != nil
	}
	if len(name) > 4 && name[:4] == "run." {
		return v.run(name[4:])
	}
	return nil, false
}

func (v *Values) run(field string) (ref.Val, bool) {
	if field != "is_latest" {
		return v.Run.field(field)
	}
	return v.once("run.is_latest", func() ref.Val {
		if v.Latest == nil {
			return types.True
		}
		latest, err := v.Latest()
		if err != nil {
			return v.json(nil, err)
		}
		return types.Bool(latest)
	}), true
}

// Parent returns nil. The library requires the method.
func (v *Values) Parent() cel.Activation { return nil }

func (v *Values) node(name string) (ref.Val, bool) {
	return lookup(func(field string) (ref.Val, bool) {
		switch field {
		case "files", "stdout", "exit_code":
			return v.once(field+" "+name, func() ref.Val { return v.json(v.Artifact(name, field)) }), true
		case "result":
			return v.once("result "+name, func() ref.Val { return v.json(v.Result(name)) }), true
		}
		state := v.once("state "+name, func() ref.Val {
			state, fault, err := v.Node(name)
			text := v.json([]byte(`""`), err)
			if err == nil {
				text = types.String(state)
				v.once("error "+name, func() ref.Val { return v.json(fault, nil) })
			}
			return text
		})
		if field == "error" && !types.IsError(state) {
			return v.known["error "+name], true
		}
		return state, field == "state" || types.IsError(state)
	}), true
}

func (v *Values) variable(name string) (ref.Val, bool) {
	found := v.once("var "+name, func() ref.Val {
		raw, err := v.Var(name)
		if err == nil && raw == nil {
			return nil
		}
		return v.json(raw, err)
	})
	return found, found != nil
}
