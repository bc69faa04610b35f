package command

import (
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// Since returns the first machine version that supports a command. During an
// upgrade, an older server would stop at an unknown command. If it did not know
// all fields, it would apply the command differently.
func Since(c Command) uint32 {
	switch c := c.(type) {
	case *Continue:
		if c.Budget > 0 {
			return 2
		}
	case *OpenSession:
		if len(c.Namespaces) > 0 {
			return 2
		}
	case *PutDocument:
		if c.Kind == KindNamespace || c.Kind == KindModuleStop || c.Kind == KindModule && c.Namespace == "" || len(c.Attributes.FullNames) > 0 ||
			c.Graph != nil && slices.ContainsFunc(c.Graph.Nodes, func(n GraphNode) bool { return n.Past.Waits() }) {
			return 2
		}
	case *Complete:
		if slices.ContainsFunc(c.Results, func(r TaskResult) bool { return len(r.Outcome.State) > 0 }) {
			return 2
		}
	}
	if since := verbs[verbOf(c)].since; since > 1 || !hasNewCalls(c) {
		return since
	}
	return 2
}

// hasNewCalls reports whether a command contains a spec with a CPUTimeout, or a call with an
// id that the client chose.
func hasNewCalls(c Command) bool {
	switch c := c.(type) {
	case *Submit:
		return areNewCalls(&c.Calls) || slices.ContainsFunc(c.Runs, isNewRun)
	case *Stage:
		return areNewCalls(&c.Calls) || slices.ContainsFunc(c.Runs, isNewRun)
	case *Complete:
		return slices.ContainsFunc(c.Results, func(r TaskResult) bool { return slices.ContainsFunc(r.Runs, isNewRun) })
	case *Decide:
		return c.Suspend != nil && slices.ContainsFunc(c.Suspend.Runs, isNewRun)
	case *PutDocument:
		return c.Graph != nil && slices.ContainsFunc(c.Graph.Specs, specLimitsCPU) ||
			isNewTemplate(c.Attributes.RunTemplate) || isNewTemplate(c.Attributes.NextTickRun)
	}
	return false
}

func specLimitsCPU(s queue.Spec) bool { return s.CPUTimeout != 0 }

func areNewCalls(c *Calls) bool {
	return slices.ContainsFunc(c.Specs, specLimitsCPU) || slices.ContainsFunc(c.List, func(x Call) bool { return x.Client != nil })
}

func isNewRun(x NewRun) bool {
	return slices.ContainsFunc(x.Part.Specs, specLimitsCPU) || slices.ContainsFunc(x.Part.Nodes, func(n GraphNode) bool { return n.Call.Client != nil })
}

func isNewTemplate(template []byte) bool {
	if len(template) == 0 {
		return false
	}
	x, err := DecodeRunTemplate(template)
	return err == nil && isNewRun(x)
}

// controls lists the kinds of documents with which users control existing work.
// They can be changed even if the disk is nearly full: pausing a queue may
// help.
var controls = map[string]bool{KindQueue: true, KindPool: true, KindWorker: true, KindToken: true, KindNamespace: true, KindModuleStop: true}

// IsNewWork reports whether a command brings new work or new data.
func IsNewWork(c Command) bool {
	switch c := c.(type) {
	case *Submit: // an empty one only stores an idempotency key, for a request that may end work
		return len(c.Calls.List)+len(c.Runs) > 0
	case *PutDocument:
		return !controls[c.Kind] && (c.Kind != KindBackfill || c.IfVersion == 0) // later versions pause or cancel it
	case *ChangeState:
		return slices.ContainsFunc(c.Changes, func(x queue.StateChange) bool { return !x.Delete })
	}
	return verbs[verbOf(c)].newWork
}
