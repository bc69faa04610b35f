package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// paceOf names the record that stores whether the last attempt of a task was
// quick. task has the form "MODULE.TASK".
func paceOf(namespace, task string) limit.Name {
	return limit.Name{Kind: limit.Pace, Namespace: namespace, Name: task}
}

// learnPace records whether an attempt was quick. An attempt that fails quickly
// is ignored, because it says nothing about normal attempts.
func (m *Machine) learnPace(t *task, o *queue.Outcome) {
	quick, was := o.Usage.WallNanos < match.Quick, t.spec.pace.Limit == 1
	if quick == was || quick && !o.OK {
		return
	}
	t.spec.pace.Limit = 0
	if quick {
		t.spec.pace.Limit = 1
	}
	m.LimiterChanged(t.spec.pace)
}

// forgetTaskLimits forgets the rate limits and the pace of a deleted module's
// tasks, except for tasks that another version still has.
func (m *Machine) forgetTaskLimits(d *command.Document) {
	if d.Kind != command.KindModule {
		return
	}
	left := m.catalog.Get(catalog.Key{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name}).Versions
	for _, task := range d.Attributes.Tasks {
		if slices.ContainsFunc(left, func(o *command.Document) bool { return slices.Contains(o.Attributes.Tasks, task) }) {
			continue
		}
		pace := paceOf(d.Namespace, d.Name+"."+task)
		m.forgetLimiter(pace)
		pace.Kind = limit.Rate
		m.forgetLimiter(pace)
	}
}

// forgetLimiter deletes a limiter that nothing refers to.
func (m *Machine) forgetLimiter(n limit.Name) {
	l := m.limits.Get(n)
	if l == nil {
		return
	}
	if timer := m.timers.rates.of[l]; timer != nil {
		m.timers.rates.remove(timer)
	}
	m.limits.Forget(n)
	m.dirty.dropLimiter(l)
}
