package state

import (
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
)

// limits holds the limits of a machine that tests change, to reach them with little data. They
// must be the same on all servers.
type limits struct {
	version      uint32 // newest version that the machine supports
	entryBudget  int    // transitions of one Apply
	runBudget    int    // transitions of a run, before other jobs have their turn
	idleVisits   int    // nodes or tasks that cost one transition if a cancelled run has nothing to do for them
	freeResumes  uint32 // deferrals of a task without a minimum pause; a task that polls must leave capacity to others
	blobsPerHold int    // blobs in one retention record for the calls of a run
	deletedNames int    // the oldest ones are forgotten early
	planNodes    int    // in all versions of all workflows; a node takes about 400 bytes on every server
	openMeta     int64  // see queue.MaxOpenMeta
}

func defaultLimits() limits {
	return limits{
		version: Version, entryBudget: maxTransitions, runBudget: 500, idleVisits: entry.SmallSteps, freeResumes: 10, blobsPerHold: 256,
		deletedNames: 100_000, planNodes: 1_000_000, openMeta: queue.MaxOpenMeta,
	}
}
