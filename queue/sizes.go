package queue

// Size limits in bytes. All parts use this table: the API and the leader refuse
// large values early, the state machine refuses what it may not store, and
// workers shorten their reports. The tests of this file prove how the limits
// depend on each other.
//
// Package runtime/frame has the limits of the messages from a guest to its
// host. A test in runtime/host compares them with this table.
const (
	// MaxProposal is the limit for commands that one caller adds to the log together.
	// Nothing larger can be in the log.
	MaxProposal = 1 << 20
	// EntrySize is the size at which a log entry of many callers' commands is full.
	EntrySize = MaxProposal / 4
	// CommandSize is the size that commands should not exceed: callers split larger work
	// into several commands. Envelopes may add a little.
	CommandSize = MaxProposal / 4

	// MaxRecord is the limit for one stored record of the state machine.
	MaxRecord = MaxProposal
	// MaxKey is the limit for the key of a record; the store accepts no longer one.
	MaxKey = 65_000

	// MaxGraphPart is the limit for one stored part of a run's graph.
	MaxGraphPart = MaxProposal * 3 / 4
	// MaxDocument is the limit for one version of a document: a module's description, a
	// workflow, a schedule, routes, a setting.
	MaxDocument = MaxProposal * 3 / 4
	// MaxModuleTasks is the limit for the declarations of a module's tasks as JSON. Its document has them compressed.
	MaxModuleTasks = 4 << 20
	// MaxStagedDocuments is the limit for the workflows and schedules of one upload together, without
	// their graphs. They arrive in several commands, and one log entry stores all of them.
	MaxStagedDocuments = 8 << 20
	// MaxRunMeta is the limit for the parameters, labels and dates of a run.
	MaxRunMeta = CommandSize / 2
	// MaxOpenMeta is the limit for the same of all unfinished runs in a namespace, which
	// every server holds in memory. See CountedMeta.
	MaxOpenMeta = 512 << 20
	// MaxDecisionState is the limit for what the leader stores for a waiting
	// node, for example the subject and the form of an approval request.
	MaxDecisionState = CommandSize
	// MaxSignals is the limit for all signals that a run stores until a node
	// waits for them.
	MaxSignals = MaxProposal / 2
	// MaxNodeNames is the limit for all node names of a workflow together, if
	// nodes depend on past runs. Each run then stores a record with all names.
	MaxNodeNames = MaxProposal / 2

	// MaxInline is the limit for a value in commands and assignments. Larger
	// values are stored as blobs. It applies to arguments, results, answers,
	// checkpoints and state.
	MaxInline = 64 << 10
	// MaxInlineRecord is the same limit for the record of a function, and MaxRecordDigests that for the names of its blobs.
	MaxInlineRecord, MaxRecordDigests = 128 << 10, 16 << 10
	// LogTail is the size of the end of an attempt's log that is sent with its
	// result.
	LogTail = 4 << 10
	// MaxProgress is the limit for the progress report that is stored after an
	// attempt.
	MaxProgress = 4 << 10
	// MaxError is the limit for type, message and trace of an error together.
	MaxError = 64 << 10
	// MaxChildBytes is the limit for the canvases of an attempt's child runs. Above MaxInline, they travel as a blob.
	MaxChildBytes = 64 << 20
	// MaxRequests is the limit for the deferral and the changes of the key-value state of one attempt together.
	MaxRequests = CommandSize
	// MaxOutcome is the limit for the outcome of an attempt, as computed by
	// Outcome.Size.
	MaxOutcome = 2*MaxInline + LogTail + MaxProgress + MaxError + MaxRequests + MaxInline/2 + MaxInlineRecord + MaxRecordDigests + maxArtifacts
	// MaxInlineStdout is the limit for a stdout that is stored in the record of its task.
	MaxInlineStdout = 1 << 10
	// MaxFileName is the limit for the name of a file, with its folders.
	MaxFileName  = 255
	maxArtifacts = MaxInlineStdout + MaxFiles*(MaxFileName+96)
	// ReportSize is the size at which a worker's report is full.
	ReportSize = EntrySize
)

// DecodedSize is the memory that a byte of JSON can need once it is decoded, in bytes.
const DecodedSize = 48

// Limits in entries for lists that are stored in a record of their own.
const (
	// MaxAttempts is the number of stored attempts of a task. Older ones are
	// deleted.
	MaxAttempts = 100
	// MaxFiles is the limit for the files of a call or a run, and for the outputs of a task.
	MaxFiles = 256
	// MaxMapFiles is the limit for the different files that the items of a map read, and for their outputs in an expression.
	MaxMapFiles = 2000
	// MaxCallBlobs is the limit of blobs that a call references: its arguments and its files.
	MaxCallBlobs = 1 + MaxFiles
	// MaxTaskBlobs is the limit of blobs that an unfinished task references. They are those of its call, the arguments,
	// result, stdout and log of each stored attempt, and the files and outputs of the last one.
	MaxTaskBlobs = MaxCallBlobs + 4*MaxAttempts + 2*MaxFiles
	// MaxChildren is the number of child runs that one attempt can request.
	MaxChildren = 10_000
	// MaxFileLayers is the number of attempts that can change the shared files of one run.
	MaxFileLayers = 1000
)

// Size returns an upper bound for the size of an outcome in a command.
func (o *Outcome) Size() int {
	n := outcomeOverhead + len(o.Result) + len(o.Blob) + len(o.Log) + len(o.LogBlob) + len(o.Layer) + len(o.Progress) + 5*len(o.Skip)
	n += o.Artifacts.size()
	n += ChildrenSize(o.Children) + len(o.ChildrenBlob) + len(o.Interruption)
	for i := range o.State {
		n += o.State[i].Size()
	}
	if d := o.Defer; d != nil {
		n += 64 + len(d.State) + 17*len(d.Wait) + textsSize(d.Signals)
		if d.Send != nil {
			n += 32 + len(d.Send.Name) + len(d.Send.Value)
		}
	}
	if r := o.Record; r != nil {
		n += 32 + len(r.Data) + len(r.Blob) + len(r.Base) + textsSize(r.Code)
	}
	if e := o.Error; e != nil {
		n += 64 + len(e.Type) + len(e.Message) + len(e.Trace) + len(e.Value) + len(e.Reason.Code) + len(e.Reason.Details)
	}
	return n
}

// ChildrenSize returns an upper bound for the encoded size of child runs.
func ChildrenSize(children []ChildRun) (n int) {
	for i := range children {
		n += 32 + len(children[i].Canvas)
	}
	return n
}

func textsSize(list []string) (n int) {
	for _, s := range list {
		n += 4 + len(s)
	}
	return n
}

// outcomeOverhead is an upper bound for all numbers and length fields of an
// outcome.
const outcomeOverhead = 160

// CountedMeta returns the bytes with which the metadata of a run counts towards MaxOpenMeta. The
// first KiB is free, because the quota for tasks bounds it.
func CountedMeta(meta []byte) int64 { return int64(max(len(meta)-1<<10, 0)) }
