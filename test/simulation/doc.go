// Package simulation tests a whole cluster in virtual time: three servers and two workers in one
// testing/synctest bubble. HTTP, Raft, the log, Badger, the leader and the workers are real. The
// network, the clocks, the sandboxes and the faults of disks are simulated.
//
// Clients submit tasks, canvases and workflows, clear steps, upload modules and change keys. Meanwhile
// links are cut, processes killed, disks filled or replaced, and clocks moved. The test checks the promises of
// docs/design/promises.md, that the clients' history is linearizable, and that all work finishes after
// the last fault.
//
//	make simulate SEEDS=300          # seeds 1 to 300
//	make simulate SEED=17 SEEDS=1    # one seed; SIMFLAGS=-logs prints what the nodes log
//
// A seed chooses the faults and the requests, but does not repeat a run exactly: Go's scheduler and Raft's
// random timeouts decide, too. To reproduce a finding, run its seed several times.
//
// A kill keeps all bytes that the process has written, so power cuts are left to package e2e.
package simulation
