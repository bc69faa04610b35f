package command

import (
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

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
