package node

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"runtime"
	"time"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/blob/transfer"
	"github.com/windrow-dev/windrow/cluster/journal"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/node/backups"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/connectiontest"
	"github.com/windrow-dev/windrow/node/guard"
	"github.com/windrow-dev/windrow/node/hostcalls"
	"github.com/windrow-dev/windrow/node/keys"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/node/workerscope"
	"github.com/windrow-dev/windrow/workflow/decide"
)

func (n *Node) openReplica(context.Context) (err error) {
	// The store writes a last checkpoint to the journal, so it must close first.
	n.onClose("events", func() error {
		if n.journal == nil {
			return nil
		}
		return n.journal.Close()
	})
	n.replica, err = replica.Open(replica.Options{
		Logger: n.log, Values: n.blobs, MaxValue: n.cfg.MaxValue, ItemTasks: decide.ItemTasks,
		Store: store.Options{
			Dir: n.folder.Path("state"), Logger: n.log, Failed: n.fail,
			LowBytes: n.cfg.MinFreeBytes, LowPercent: n.cfg.MinFreePercent, MemTable: n.parts.MemTable, Reserve: n.parts.Reserve,
		},
		Observers: n.observers(), Panicked: n.metrics.Panicked, Restored: func() { n.leader.Restart() },
		Loaded: n.loaded, Isolated: n.folder.Path("isolated"), Program: n.cfg.Release,
	})
	if err != nil {
		return fmt.Errorf("open the state machine: %w", err)
	}
	n.onClose("state", n.replica.Close)
	n.server = server.New(server.Config{
		ID: n.folder.NodeID(), Replica: n.replica, Blobs: n.blobs, Net: n.net, Disk: n.disk, Guarded: n.cfg.Auth != "off", Log: n.log,
		Memory: resources.NewMemory(n.cfg.heapLimit(), resources.LiveHeap, n.log),
	})
	limits := submit.Limits{Value: n.cfg.MaxValue, Files: n.cfg.MaxFiles, Memory: n.cfg.MaxMemory, TaskTimeout: n.cfg.MaxTimeout}
	uploads := blobs.Uploads{Net: n.net, Others: n.otherServers}
	n.submitter = submit.New(submit.Config{Cluster: n.server, Log: n.log, Builtin: n.installBuiltin, Limits: limits, UploadedElsewhere: uploads.Elsewhere})
	uploads.Serve(n.submitter.UploadQuota.Has)
	n.scopes = workerscope.New(n.server, n.submitter.UploadQuota, n.otherServers)
	n.net.Serve(peer.ToWorkers, transfer.Kind) // a worker node serves no blobs, because it cannot tell who may read them
	n.net.Handle(transfer.Kind, func(ctx context.Context, s peer.Stream) {
		transfer.Serve(ctx, s, n.blobs.Replicator, n.cfg.maxBlob(), n.scopes)
	})
	n.journal, err = journal.Open(journal.Options{Dir: n.folder.Path("events"), Logger: n.log}, n.replica.AppliedIndex())
	return err
}

// heapLimit returns the size of the heap from which a server refuses new work, in bytes.
func (c *Config) heapLimit() int64 {
	var sandboxes int64
	if c.Role != RoleServer {
		sandboxes = c.sandboxMemory()
	}
	return resources.HeapLimit(resources.TotalMemory(os.DirFS("/")), sandboxes)
}

// sandboxMemory returns the memory that all sandboxes can take together, in bytes.
func (c *Config) sandboxMemory() int64 {
	return cmp.Or(c.Memory, resources.TotalMemory(os.DirFS("/"))/2)
}

// loaded is called when a state machine was loaded, at start or from another node.
func (n *Node) loaded(index uint64, m *state.Machine) {
	m.Fault = n.parts.CommandFault
	n.blobs.Want(m.Blobs()...)
	if n.journal != nil {
		n.journal.Restart(index)
	}
}

// observers returns the parts of the node that receive the effects of log entries.
func (n *Node) observers() []*replica.Observer {
	return []*replica.Observer{
		{Name: "metrics", Applied: func(_ uint64, e *state.Effects) { n.count(e) }},
		{
			Name:    "events",
			Applied: func(index uint64, e *state.Effects) { n.journal.Append(index, n.replica.Time(), e.Transitions) },
			Missed:  func(index uint64) { n.journal.Restart(index) },
			BeforeCheckpoint: func() {
				if j := n.journal; j != nil {
					j.Checkpoint()
				}
			},
		},
		{Name: "blobs", Applied: func(_ uint64, e *state.Effects) {
			if len(e.Blobs) > 0 {
				n.blobs.Want(e.Blobs...)
			}
		}},
		{
			Name:    "leader",
			Applied: func(_ uint64, e *state.Effects) { n.leader.Applied(e) },
			Missed:  func(uint64) { n.leader.Restart() },
		},
	}
}

func (n *Node) openCluster(context.Context) (err error) {
	var machine resources.Machine
	n.keys = keys.NewManager(n.server, n.secrets, n.folder.Path())
	n.cluster, err = n.server.Start(cluster.Config{
		Folder: n.folder, RaftAddr: n.cfg.AdvertiseRaft, HTTPAddr: n.cfg.httpAddr(), Role: n.cfg.Role, Program: n.cfg.Release,
		Join: n.cfg.Join, BootstrapExpect: n.cfg.BootstrapExpect, Resolve: n.resolve, Explain: n.explain,
		Usage: func() cluster.Usage { return machine.Usage(n.disk.Space(), n.server.Memory.Heap()) }, ClockJumped: n.leader.ClockChanged,
		Clocks: n.parts.Clocks, WriteFault: n.parts.WriteFault, LogSizes: n.parts.LogSizes, TimeoutFactor: n.cfg.TimeoutFactor,
		CatchUp: func(ctx context.Context) {
			n.keys.CatchUp(ctx, n.otherServers)
			n.server.FetchMissingBlobs(ctx)
		},
	})
	if err != nil {
		return err
	}
	n.voting.Store(n.cluster)
	n.onCloseWithin("cluster node", n.cluster.Shutdown)
	return nil
}

// openServices opens the parts that need a running cluster node. Until then, other nodes that call
// them get an error and try again.
func (n *Node) openServices(ctx context.Context) (err error) {
	n.net.HandleCall(callObserved, n.taskReader().answerObserved)
	n.keys.Serve()
	n.calls = hostcalls.NewService(n.server, n.submitter, n.secrets, n.tracer,
		hostcalls.Peers{CanReference: n.scopes.CanReference, Others: n.otherServers, RotateSecretsKey: n.keys.RotateSecretsKey, LacksKeys: n.keys.LacksKeys})
	n.onClose("host calls", n.calls.Close)
	n.tester = &connectiontest.Tester{Server: n.server, Submitter: n.submitter}
	cfg := backups.Config{Dir: n.cfg.BackupDir, Every: n.cfg.BackupEvery, Keep: n.cfg.BackupKeep, Release: n.cfg.Release, Cluster: n.folder.Cluster}
	if n.backups, err = backups.New(cfg, n.server, n.keys); err != nil {
		return err
	}
	n.runUntilClose(ctx, "scheduled backups", n.backups.RunScheduled)
	if n.cfg.Auth == "off" {
		return nil
	}
	if n.guard, err = guard.New(n.server, n.folder.Path(), n.cfg.AdminTokenHash, n.cfg.MetricsTokenFile); err != nil {
		return err
	}
	n.run(func() { n.guard.StoreUse(ctx) })
	return nil
}

// memoryCheckEvery is the interval for checking whether the node can free memory.
const memoryCheckEvery = 10 * time.Second

// watchMemory returns memory to the system. It releases the pages of the database's
// files all the time. When no entry was applied for a while, it also collects garbage
// and frees the disk space of expired records.
func (n *Node) watchMemory(ctx context.Context) error {
	n.run(func() {
		tick := time.NewTicker(memoryCheckEvery)
		defer tick.Stop()
		seen, least := n.replica.AppliedIndex(), uint64(0) // starting leaves garbage, too
		for {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return
			}
			n.disk.Space() // logs a low disk even without requests
			if n.server.Memory.Heap().Low() {
				runtime.GC() // only a collection shows that there is room again
			}
			n.replica.Store().Trim()
			now := n.replica.AppliedIndex()
			if idle := now == seen; idle {
				n.replica.Store().Compact()
				n.cluster.TrimLog()
				least = resources.FreeGarbage(least)
			}
			seen = now
		}
	})
	return nil
}
