package definition

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
	"github.com/windrow-dev/windrow/workflow/expr"
)

// kind reads the fields that decide the kind of the node.
func (r *reader) kind() error {
	var err error
	var field string
	switch n := r.n; {
	case n.Map != nil:
		field, err = "map", r.dynamicMap(n.Map)
	case n.Branch != nil:
		field, err = "branch", r.branch(n.Branch)
	case n.ShortCircuit != nil:
		field, err = "short_circuit", r.shortCircuit(n.ShortCircuit)
	case n.Sensor != nil:
		field, err = "sensor", r.sensor(n.Sensor)
	case n.Wait != nil:
		field, err = "wait", r.wait(n.Wait)
	case n.Approve != nil:
		field, err = "approve", r.approve(n.Approve)
	case n.Signal != nil:
		field, err = "signal", r.signal(n.Signal)
	case n.Workflow != nil:
		field, err = "workflow", r.workflow(n.Workflow)
	case n.Loop != nil:
		field, err = "loop", r.loop(n.Loop)
	default:
		r.own(&n.Call, "")
		return nil
	}
	if err == nil && r.s.Call.Task == "" {
		return r.builtin(field)
	}
	return inKind(field, err)
}

// inKind puts the kind before the path of an invalid field. Errors in
// expressions already contain it.
func inKind(kind string, err error) error {
	f, ok := errors.AsType[*wire.FieldError](err)
	if !ok || f.Field == kind || strings.HasPrefix(f.Field, kind+".") {
		return err
	}
	return wire.InField(kind, err)
}

func (r *reader) dynamicMap(m *wire.DynamicMap) error {
	over, err := r.template("map.over", m.Over)
	if err != nil {
		return err
	}
	if over.plain != nil && over.plain[0] == '"' {
		return wrong("over", `is a string: use an expression such as "${tasks.STEP.result}", or a list`)
	}
	out := &dag.Map{Over: m.Over, Mode: m.Mode, MaxParallel: uint32(m.MaxParallel), SkipIfEmpty: m.SkipIfEmpty}
	s := r.c.scope("map.do")
	s.Mapped = true
	switch w := m.Do.Workflow; {
	case w != nil:
		s.Field += ".workflow.params"
		if err := r.child(w, s); err != nil {
			return err
		}
		out.Do, err = json.Marshal(struct {
			Workflow dag.Workflow `json:"workflow"`
		}{dag.Workflow{Name: w.Name, Version: uint32(w.Version), Params: w.Params}})
	default:
		out.Do, err = r.repeated(m.Do.Call, s)
	}
	r.rules().Map = out
	return err
}

// repeated returns the call that a map makes for each item, or a loop for each
// turn. It contains all options of the node and its groups.
func (r *reader) repeated(c *wire.Call, s expr.Scope) (json.RawMessage, error) {
	field := s.Field
	call := *c
	r.fill(&call)
	if err := checkFileNames(&call); err != nil {
		return nil, wire.InField(field, err)
	}
	templates := map[string]json.RawMessage{"args": c.Args, "input": c.Input, "kwargs": c.Kwargs}
	for _, option := range programOptionsOf(&call, &dag.Arguments{}) {
		templates[option.name] = option.template()
	}
	for name, value := range templates { // order: a fault of any will do
		if value == nil {
			continue
		}
		s.Field = field + "." + name
		if _, err := r.refer(r.c.template(value, s)); err != nil {
			return nil, err
		}
	}
	if c.Link != nil || c.LinkError != nil {
		return nil, wrong(field+".link", "set link and link_error on the step itself: they run once, after all of its tasks")
	}
	r.s.Files = constantFiles(call.Files)
	call.Link, call.LinkError = nil, nil
	r.s.Repeats = &call
	text, err := json.Marshal(&call)
	r.c.repeated += len(text)
	if r.c.repeated > maxRepeated {
		return nil, wrong("do", fmt.Sprintf("the calls of all maps and loops have more than %d MiB with their defaults: use smaller ones", maxRepeated>>20))
	}
	return text, err
}

// maxRepeated limits the calls that the maps and loops of a definition repeat, in bytes.
const maxRepeated = 16 << 20

func (r *reader) branch(b *wire.Branch) error {
	r.rules().Branch = &dag.Branch{Choose: b.Choose}
	if b.Call != nil {
		r.resultCall(b.Call, "branch")
		return nil
	}
	return r.bare("branch.choose", b.Choose)
}

func (r *reader) shortCircuit(b *wire.ShortCircuit) error {
	r.rules().Branch = &dag.Branch{Choose: b.If, Short: true, Direct: b.Direct}
	switch {
	case b.Latest:
		r.s.Rules.Branch.Choose = "run.is_latest"
	case b.Call != nil:
		r.resultCall(b.Call, "short_circuit")
	case b.If != "":
		return r.bare("short_circuit.if", b.If)
	}
	return nil
}

// resultCall sets the call of a node whose result the leader evaluates.
func (r *reader) resultCall(c *wire.Call, field string) {
	r.own(c, field)
	r.s.Ask = workflow.DecideAfterTask
}

func (r *reader) sensor(x *wire.Sensor) error {
	p := &dag.Poll{Every: nanos(x.Every), Timeout: nanos(x.Timeout), SoftFail: x.SoftFail, Asset: x.Asset}
	r.rules().Poll = p
	switch o := x.Run; {
	case x.Poll != nil:
		r.resultCall(x.Poll, "sensor.poll")
	case o != nil:
		if o.Node != "" && !IsNode(o.Node) {
			return wrong("run.node", "is not a valid step name")
		}
		p.Run = &dag.OtherRun{Workflow: o.Workflow, Node: o.Node, Before: nanos(o.Before), States: o.States}
	}
	return nil
}

// nanos returns an optional duration in nanoseconds.
func nanos(d *wire.Duration) int64 {
	if d == nil {
		return 0
	}
	return int64(*d)
}

func (r *reader) wait(w *wire.Wait) error {
	r.rules().Wait = &dag.Wait{For: nanos(w.For)}
	if w.Until == "" {
		return nil
	}
	text, err := json.Marshal(w.Until)
	if err != nil {
		return err
	}
	r.s.Rules.Wait.Until = text
	t, err := r.template("wait.until", text)
	if err == nil && t.plain != nil {
		_, err = wire.ParseTime(w.Until)
		err = wire.InField("until", err)
	}
	return err
}

func (r *reader) approve(a *wire.Approval) error {
	answer := &dag.ExternalInput{Form: a.Form, Default: a.Default, Timeout: nanos(a.Timeout), Assignees: a.Assignees, SoftFail: a.SoftFail}
	r.rules().Answer, r.s.succeedsIfRejected = answer, true
	if a.Subject != "" {
		text, err := json.Marshal(a.Subject)
		if err != nil {
			return err
		}
		answer.Subject = text
		if _, err := r.template("approve.subject", text); err != nil {
			return err
		}
	}
	var form *schema.Schema
	var err error
	if a.Form != nil {
		form, err = schema.Compile(a.Form)
		if err != nil {
			return wrong("form", err.Error())
		}
		r.s.succeedsIfRejected = form.HasProperty("approved")
	}
	if err := r.checkDefault(a.Default, a.Timeout); err != nil {
		return err
	}
	if a.Default != nil {
		answer.Default, err = CheckAnswer("default", form, a.Default)
	}
	return err
}

// checkDefault returns an error for a default that can never apply.
func (r *reader) checkDefault(byDefault []byte, timeout *wire.Duration) error {
	if byDefault != nil && timeout == nil {
		return wrong("default", "is used after the timeout: set timeout, too")
	}
	if len(byDefault) > queue.MaxInline {
		return wrong("default", fmt.Sprintf("has %d KiB; the limit is %d KiB", len(byDefault)>>10, queue.MaxInline>>10))
	}
	return nil
}

func (r *reader) signal(x *wire.Signal) error {
	r.rules().Answer = &dag.ExternalInput{Signal: x.Name, Default: x.Default, Timeout: nanos(x.Timeout), SoftFail: x.SoftFail}
	if !IsSignal(x.Name) {
		return wrong("name", "is not a valid signal name: use up to 128 of A-Z, a-z, 0-9, _, ., : and -")
	}
	return r.checkDefault(x.Default, x.Timeout)
}

// IsSignal reports whether s is a valid name of a signal.
func IsSignal(s string) bool {
	return s != "" && len(s) <= 128 && word("_"+strings.NewReplacer("-", "_", ".", "_", ":", "_").Replace(s))
}

func (r *reader) workflow(w *wire.ChildWorkflow) error {
	r.rules().Workflow = &dag.Workflow{Name: w.Name, Version: uint32(w.Version), Params: w.Params}
	return r.child(w, r.c.scope("workflow.params"))
}

// child checks the parameters of a child workflow.
func (r *reader) child(w *wire.ChildWorkflow, s expr.Scope) error {
	if w.Name == "" {
		return wrong(strings.TrimSuffix(s.Field, "params")+"name", "is required: use the name of a workflow")
	}
	r.s.Child = w
	if w.Params == nil {
		return nil
	}
	_, err := r.refer(r.c.template(w.Params, s))
	return err
}

func (r *reader) loop(l *wire.Loop) error {
	s := r.c.scope("loop.do")
	s.Looped = true
	do, err := r.repeated(&l.Do, s)
	if err != nil {
		return err
	}
	r.rules().Loop = &dag.Loop{Do: do, Until: l.Until, Max: uint32(l.Max), Every: nanos(l.Every)}
	s.Field = "loop.until"
	_, err = r.refer(r.c.bare(l.Until, s, true))
	return err
}
