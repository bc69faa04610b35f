package wire

import (
	"math/bits"
	"strings"
)

// one returns an error unless exactly one of the first count names is set.
func one(names []string, count, first int, seen uint64) error {
	var given []string
	for i, n := range names[:count] {
		if seen&(1<<(first+i)) != 0 {
			given = append(given, n)
		}
	}
	switch len(given) {
	case 0:
		return reason("needs one of %s", list(names[:count]))
	case 1:
		return nil
	}
	return &FieldError{Field: given[1], Reason: "cannot be used together with " + given[0] + ": use only one of them"}
}

// list joins names with commas and "and".
func list(names []string) string {
	last := len(names) - 1
	if last == 0 {
		return names[0]
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

var mapFields = []string{"over", "do", "mode", "max_parallel"}

func (s *scanner) dynamicMap(m *DynamicMap) error {
	const such = `{"over": "${…}", "do": {"task": "MODULE.TASK"}}`
	seen, err := s.record(such, mapFields, nil, func(name string) (err error) {
		switch name {
		case "over":
			if c := s.peek(); c != '"' && c != '[' && c != '{' {
				return s.want("a list, or an expression that returns one")
			}
			m.Over, err = s.raw(4)
		case "do":
			err = s.mapBody(&m.Do)
		case "mode":
			m.Mode, err = s.choice("expand", "product", "zip", "concat")
		case "max_parallel":
			m.MaxParallel, err = s.int(1, maxRuns)
		}
		return err
	})
	return needed(seen, err, mapFields[:2], such)
}

// needed returns an error if one of the required fields is missing. These are
// the first fields of names.
func needed(seen uint64, err error, names []string, such string) error {
	for i, name := range names {
		if err == nil && seen&(1<<i) == 0 {
			return &FieldError{Field: name, Reason: "required: set " + such}
		}
	}
	return err
}

func (s *scanner) mapBody(b *MapBody) error {
	return s.callOr(`a call such as {"task": "MODULE.TASK"}, or {"workflow": {"name": "…"}}`, []string{"workflow"}, 1, &b.Call, func(string) error {
		b.Workflow = &ChildWorkflow{}
		return s.childWorkflow(b.Workflow)
	})
}

func (s *scanner) branch(b *Branch) error {
	return s.callOr(`{"choose": "…"}, or a call such as {"task": "MODULE.TASK"}`, []string{"choose"}, 1, &b.Call, func(string) (err error) {
		b.Choose, err = s.expression()
		return err
	})
}

func (s *scanner) shortCircuit(b *ShortCircuit) error {
	return s.callOr(`{"if": "…"}, {"latest": true}, or a call such as {"task": "MODULE.TASK"}`,
		[]string{"if", "latest", "direct"}, 2, &b.Call, func(name string) (err error) {
			switch name {
			case "if":
				b.If, err = s.expression()
			case "latest":
				b.Latest, err = s.bool()
			case "direct":
				b.Direct, err = s.bool()
			}
			return err
		})
}

// callOr decodes an object that is a call or has one of the first count names
// instead.
func (s *scanner) callOr(such string, names []string, count int, into **Call, read func(name string) error) error {
	call := &Call{}
	seen, err := s.record(such, names, call, read)
	if err != nil {
		return err
	}
	other := seen >> kindPlace & (1<<count - 1)
	switch calls := seen & (1<<kindPlace - 1); {
	case calls == 0 && other == 0:
		return reason("must be %s", such)
	case calls == 0:
		return one(names, count, kindPlace, seen)
	case other != 0:
		return &FieldError{Field: names[bits.TrailingZeros64(other)], Reason: "cannot be used together with fields of a call: use " + such}
	case call.Task == "":
		return &FieldError{Field: "task", Reason: "required: set " + such}
	}
	*into = call
	return nil
}

var (
	sensorFields   = []string{"poll", "run", "event", "asset", "every", "timeout", "soft_fail"}
	otherFields    = []string{"workflow", "node", "before", "states"}
	waitFields     = []string{"for", "until"}
	approvalFields = []string{"subject", "form", "default", "timeout", "assignees", "soft_fail"}
	signalFields   = []string{"name", "default", "timeout", "soft_fail"}
	childFields    = []string{"name", "params", "version"}
	loopFields     = []string{"do", "until", "max", "every"}
)

func (s *scanner) sensor(x *Sensor) error {
	seen, err := s.record(`a sensor such as {"poll": {"task": "MODULE.TASK"}, "every": "1m"}`, sensorFields, nil, func(name string) (err error) {
		switch name {
		case "poll":
			x.Poll = &Call{}
			err = s.call(x.Poll, 4)
		case "run":
			x.Run = &OtherRun{}
			err = s.otherRun(x.Run)
		case "event":
			x.Event, err = s.string()
		case "asset":
			x.Asset, err = s.string()
		case "every":
			x.Every, err = some(s.duration())
		case "timeout":
			x.Timeout, err = some(s.duration())
		case "soft_fail":
			x.SoftFail, err = s.bool()
		}
		return err
	})
	if err != nil {
		return err
	}
	return one(sensorFields, 4, 0, seen)
}

func (s *scanner) otherRun(r *OtherRun) error {
	const such = `{"workflow": "…"}`
	seen, err := s.record(such, otherFields, nil, func(name string) (err error) {
		switch name {
		case "workflow":
			r.Workflow, err = s.string()
		case "node":
			r.Node, err = s.string()
		case "before":
			r.Before, err = some(s.duration())
		case "states":
			r.States, err = s.strings(maxTags)
		}
		return err
	})
	return needed(seen, err, otherFields[:1], such)
}

func (s *scanner) wait(w *Wait) error {
	seen, err := s.record(`{"for": "1h"} or {"until": "2027-01-31T09:00:00Z"}`, waitFields, nil, func(name string) (err error) {
		if name == "for" {
			w.For, err = some(s.duration())
			return err
		}
		w.Until, err = s.string()
		return err
	})
	if err != nil {
		return err
	}
	return one(waitFields, 2, 0, seen)
}

func (s *scanner) approval(a *Approval) error {
	_, err := s.record(`an approval such as {"subject": "Publish?", "timeout": "24h"}`, approvalFields, nil, func(name string) (err error) {
		switch name {
		case "subject":
			a.Subject, err = s.string()
		case "form":
			a.Form, err = s.object(4)
		case "default":
			a.Default, err = s.raw(4)
		case "timeout":
			a.Timeout, err = some(s.duration())
		case "assignees":
			a.Assignees, err = s.strings(maxCallbacks)
		case "soft_fail":
			a.SoftFail, err = s.bool()
		}
		return err
	})
	return err
}

func (s *scanner) signal(x *Signal) error {
	const such = `{"name": "…"}`
	seen, err := s.record(such, signalFields, nil, func(name string) (err error) {
		switch name {
		case "name":
			x.Name, err = s.string()
		case "default":
			x.Default, err = s.raw(4)
		case "timeout":
			x.Timeout, err = some(s.duration())
		case "soft_fail":
			x.SoftFail, err = s.bool()
		}
		return err
	})
	return needed(seen, err, signalFields[:1], such)
}

func (s *scanner) childWorkflow(w *ChildWorkflow) error {
	const such = `{"name": "…", "params": {…}}`
	if s.peek() == '"' { // only its name
		name, err := s.string()
		w.Name = name
		return err
	}
	seen, err := s.record(such, childFields, nil, func(name string) (err error) {
		switch name {
		case "name":
			w.Name, err = s.string()
		case "params":
			if c := s.peek(); c != '"' && c != '{' {
				return s.want("an object, or an expression that returns one")
			}
			w.Params, err = s.raw(4)
		case "version":
			w.Version, err = s.int(1, maxVersion)
		}
		return err
	})
	return needed(seen, err, childFields[:1], such)
}

func (s *scanner) loop(l *Loop) error {
	const such = `{"do": {"task": "MODULE.TASK"}, "until": "result.done", "max": 100}`
	seen, err := s.record(such, loopFields, nil, func(name string) (err error) {
		switch name {
		case "do":
			err = s.call(&l.Do, 4)
		case "until":
			l.Until, err = s.expression()
		case "max":
			l.Max, err = s.int(1, maxRuns)
		case "every":
			l.Every, err = some(s.duration())
		}
		return err
	})
	return needed(seen, err, loopFields[:3], such)
}
