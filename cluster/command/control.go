package command

import "github.com/windrow-dev/windrow/queue"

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

// NoVersion is the IfVersion of a command that expects no document with its name.
const NoVersion = 1<<32 - 1

// DeleteDocument deletes a document, or only one version of it.
type DeleteDocument struct {
	Kind      string
	Namespace string
	Name      string
	Version   uint32 // 0 for all
}

// Purge revokes all tasks that wait in a queue now.
type Purge struct {
	Namespace string
	Queue     string
	Idem      *Idempotency
}

// SetVersion raises the machine version, once all servers support it.
type SetVersion struct{ Version uint32 }

func (c *Revoke) write(w *Writer) {
	w.String(c.Namespace)
	w.ID(c.ID)
	w.Bool(c.Terminate)
	c.Idem.write(w)
}

func (c *Revoke) read(r *Reader) {
	c.Namespace, c.ID, c.Terminate = r.String(), r.ID(), r.Bool()
	c.Idem = readIdem(r)
}

func (c *PutDocument) write(w *Writer) {
	w.String(c.Kind)
	w.String(c.Namespace)
	w.String(c.Name)
	w.String(c.Digest)
	w.Bytes(c.Body)
	w.Uint(uint64(c.IfVersion))
	w.Strings(c.Blobs)
	c.Attributes.write(w)
	c.Idem.write(w)
	c.Attributes.writeOwn(w, c.Kind)
	if c.Workflow == nil {
		return
	}
	c.Workflow.write(w)
	w.Bool(c.Graph != nil)
	if c.Graph != nil {
		c.Graph.write(w)
	}
	w.ID(c.Stage)
	w.Uint(uint64(c.Parts))
}

func (c *PutDocument) read(r *Reader) {
	c.Kind, c.Namespace, c.Name, c.Digest = r.String(), r.String(), r.String(), r.String()
	c.Body, c.IfVersion, c.Blobs = r.Bytes(), r.Uint32(), r.Strings()
	c.Attributes.read(r)
	c.Idem = readIdem(r)
	c.Attributes.readOwn(r, c.Kind)
	if !r.HasMore() {
		return
	}
	c.Workflow = &WorkflowOptions{}
	c.Workflow.read(r)
	if r.Bool() {
		c.Graph = &GraphPart{}
		c.Graph.read(r)
	}
	c.Stage, c.Parts = r.ID(), r.Uint32()
}

func (c *DeleteDocument) write(w *Writer) {
	w.String(c.Kind)
	w.String(c.Namespace)
	w.String(c.Name)
	w.Uint(uint64(c.Version))
}

func (c *DeleteDocument) read(r *Reader) {
	c.Kind, c.Namespace, c.Name, c.Version = r.String(), r.String(), r.String(), r.Uint32()
}

func (c *Purge) write(w *Writer) {
	w.String(c.Namespace)
	w.String(c.Queue)
	c.Idem.write(w)
}

func (c *Purge) read(r *Reader) {
	c.Namespace, c.Queue = r.String(), r.String()
	c.Idem = readIdem(r)
}

func (c *SetVersion) write(w *Writer) { w.Uint(uint64(c.Version)) }
func (c *SetVersion) read(r *Reader)  { c.Version = r.Uint32() }

// RevokeMany revokes several tasks. The result lists the indexes of tasks that
// no longer exist. It has at most MaxSubmit ids.
type RevokeMany struct {
	Namespace string
	IDs       []queue.ID
	Terminate bool
}

func (c *RevokeMany) write(w *Writer) {
	w.String(c.Namespace)
	w.Bool(c.Terminate)
	w.IDs(c.IDs)
}

func (c *RevokeMany) read(r *Reader) {
	c.Namespace, c.Terminate, c.IDs = r.String(), r.Bool(), r.IDs()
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

func (c *ControlRun) write(w *Writer) {
	w.String(c.Namespace)
	w.ID(c.ID)
	w.Byte(byte(c.Action))
	c.Idem.write(w)
}

func (c *ControlRun) read(r *Reader) {
	c.Namespace, c.ID, c.Action = r.String(), r.ID(), RunAction(r.Byte())
	c.Idem = readIdem(r)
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

func (c *SizeBlobs) write(w *Writer) {
	w.Uint(uint64(len(c.Blobs)))
	for i := range c.Blobs {
		w.String(c.Blobs[i].Namespace)
		w.String(c.Blobs[i].Digest)
		w.Int(c.Blobs[i].Size)
	}
}

func (c *SizeBlobs) read(r *Reader) {
	c.Blobs = readList(r, 3, func() BlobSize { return BlobSize{Namespace: r.String(), Digest: r.String(), Size: r.Int()} })
}

// AppendAudit appends entries to the audit log. The proposer writes their text, and limits its
// length.
type AppendAudit struct{ Entries [][]byte }

// Limits of an AppendAudit command.
const (
	MaxAuditEntries = 200
	MaxAuditEntry   = 4 << 10 // bytes
)

func (c *AppendAudit) write(w *Writer) {
	writeList(w, c.Entries, w.Bytes)
}

func (c *AppendAudit) read(r *Reader) {
	c.Entries = readList(r, 1, r.Bytes)
}
