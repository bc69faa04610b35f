package command

import (
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// Revoke revokes a waiting task. With Terminate it also stops a running one.
type Revoke struct {
	Namespace string
	ID        queue.ID
	Terminate bool
	Idem      *Idempotency
}

// PutDocument creates or updates the document with this kind, namespace and
// name. Kinds with versions get a new version, unless Digest is that of the
// newest one.
type PutDocument struct {
	Kind      string
	Namespace string
	Name      string
	Digest    string // identifies the content; for modules their sha256
	Body      []byte // JSON; checked before the command was proposed
	// IfVersion refuses the command unless it is the newest version. 0 skips
	// this check. A module then gets a new version even if its content is the
	// same.
	IfVersion uint32
	// Blobs lists the digests that the document references.
	Blobs      []string
	Attributes Attributes
	Idem       *Idempotency
	// Workflow and its graph are set for workflows. The graph is either in
	// Graph or in the stage with this id and number of parts.
	Workflow *WorkflowOptions
	Graph    *GraphPart
	Stage    queue.ID
	Parts    uint32
}

// FinishDecoding checks the body of a namespace. Otherwise a server that does not know one of
// its quotas would go on with the default limits.
func (c *PutDocument) FinishDecoding() error {
	if c.Kind != KindNamespace || len(c.Body) == 0 {
		return nil
	}
	_, err := codec.Decode[Namespace](c.Body)
	return err
}

// NoVersion is the IfVersion of a command that expects no document with its name.
const NoVersion = 1<<32 - 1

// DeleteDocument deletes a document, or only one version of it.
type DeleteDocument struct {
	Kind      string
	Namespace string
	Name      string
	Version   uint32 // 0 for all
	// Declared is set for a module, to delete its workflows and schedules with it: all of them, or nothing.
	Declared *Declared
	Idem     *Idempotency
}

// Declared names what the manifest of a module's version declares.
type Declared struct {
	Version              uint32 // the command is refused unless this is the newest one
	Workflows, Schedules []string
}

// Purge revokes all tasks that wait in a queue now.
type Purge struct {
	Namespace string
	Queue     string
	Idem      *Idempotency
}

// SetVersion raises the machine version, once all servers support it.
type SetVersion struct{ Version uint32 }

// RevokeMany revokes several tasks. The result lists the indexes of tasks that
// no longer exist. It has at most MaxSubmit ids.
type RevokeMany struct {
	Namespace string
	IDs       []queue.ID
	Terminate bool
}

// RunAction is a control action on runs.
type RunAction uint8

// Control actions.
const (
	ActionCancel RunAction = iota + 1
	ActionPause            // start no new tasks
	ActionResume
)

// ControlRun cancels, pauses or resumes an unfinished run.
type ControlRun struct {
	Namespace string
	ID        queue.ID
	Action    RunAction
	Idem      *Idempotency
}

// SizeBlobs records the sizes of blobs that namespaces reference, so that they
// count towards QuotaBytes. The state machine itself sees only their digests.
// Blobs that are no longer referenced are ignored.
type SizeBlobs struct{ Blobs []BlobSize }

// BlobSize is the uncompressed size of a blob in bytes.
type BlobSize struct {
	Namespace, Digest string
	Size              int64
}

// MaxBlobSizes is the limit of sizes in one command.
const MaxBlobSizes = 500

// AppendAudit appends entries to the audit log. The proposer writes their text, and limits its
// length.
type AppendAudit struct{ Entries [][]byte }

// Limits of an AppendAudit command.
const (
	MaxAuditEntries = 200
	MaxAuditEntry   = 4 << 10 // bytes
)

// DeleteFinished deletes finished tasks and runs before they expire. The
// proposer has checked that they have finished. Unfinished ones are refused by
// their index, tasks before runs. A command has at most MaxSubmit tasks and
// runs.
type DeleteFinished struct {
	Namespace string
	Tasks     []FinishedTask
	Runs      []FinishedRun
	ReadAfter uint64 // a log index that the proposer had applied before it read their charges
}

// FinishedTask identifies a task that belongs to no run. Attempts is the number
// of its attempts.
type FinishedTask struct {
	ID       queue.ID
	Attempts uint32
	Charge   queue.Charge
}

// FinishedRun identifies one step of deleting a run. Each step releases the
// blobs of DeleteStep tasks, and the first one also deletes the run's records.
// Tasks is the largest number of tasks that the run could have.
type FinishedRun struct {
	ID       queue.ID
	Tasks    uint32
	Step     uint32
	Workflow bool // it is a workflow run, which can be reopened, or has the items of one
	Charge   queue.Charge
}

// DeleteStep is the number of a run's tasks that one command handles.
const DeleteStep = 10_000

// Steps returns the number of commands that are needed to delete a run.
func (r *FinishedRun) Steps() uint32 { return r.Tasks/DeleteStep + 1 }

// DismissFailures marks failures as needing no attention. The proposer has checked that they belong
// to its namespace. A command has at most MaxSubmit ids.
type DismissFailures struct {
	Namespace string
	IDs       []queue.ID // of failed tasks, and of runs that have exceeded their timeout
}
