package command

import (
	"bytes"
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// Kinds of documents.
const (
	KindModule   = "module"
	KindQueue    = "queue"
	KindPool     = "pool"
	KindToken    = "token"
	KindSchedule = "schedule"
	KindRoutes   = "routes" // the only document with this name in a namespace
	KindWorker   = "worker" // named by the node's id, without a namespace
	KindWebhook  = "webhook"
	KindWorkflow = "workflow"
	KindAsset    = "asset"    // a user's description; the machine stores the events
	KindBackfill = "backfill" // named by its id, without a namespace

	KindNamespace  = "namespace"   // named by the namespace, without a namespace itself; Paused stops it
	KindModuleStop = "module_stop" // named by the module; Paused stops the module
	KindPause      = "pause"       // the only document has no name; a restore adds it, and no work starts until it is deleted

	KindSecretsKey = "secrets_key" // the only document names the key that encrypts secrets; see SecretsKeyName
	KindRecordKey  = "record_key"  // a Secret with the key that encrypts the records of a namespace's functions

	KindVariable   = "variable"
	KindSecret     = "secret"
	KindConnection = "connection"
)

// SecretsKeyName is the name of the document of kind KindSecretsKey, which has no
// namespace. Its digest is the id of the key.
const SecretsKeyName = "active"

// IsSetting reports whether a kind is a setting: a variable, secret or
// connection. Users may have thousands of them. Their number and size are
// limited.
func IsSetting(kind string) bool {
	return kind == KindVariable || kind == KindSecret || kind == KindConnection
}

// Document is a stored version of a document.
type Document struct {
	Kind, Namespace, Name string
	Version               uint32
	Digest                string
	Body                  []byte // JSON; see Variable
	Attributes            Attributes
	CreatedAt             int64 // machine time
	// Live is the number of unfinished tasks or runs that use this version.
	Live uint32 `codec:"-"`
	// Workflow is set for workflows only.
	Workflow *WorkflowOptions
}

// Attributes holds the fields of a document that the state machine itself uses.
// All others are in the body.
type Attributes struct {
	Tasks []string // module: its tasks, sorted
	// FullNames lists those tasks of a module that callers name without the module, sorted.
	FullNames   []string
	Parts       []string // module: the digests of the blobs that follow its own
	SDK         string   // script module: the digest of the blob with its SDK
	Revision    uint32   // module of the built-in tasks: see builtin.Revision
	PoolSlots   uint32   // pool: its size
	Concurrency uint32   // worker: limit of concurrent attempts, 0 for none
	Paused      bool     // queue: paused; worker: drained
	RateN       uint32   // queue: limit of RateN starts in RatePer nanoseconds
	RatePer     int64
	DeadTTL     int64 // queue: nanoseconds for which dead letters are stored; 0 for the default

	Next        int64   // schedule: the next tick, 0 for none
	Overlap     Overlap // schedule
	RunTemplate []byte  // schedule: the encoded run that each tick starts, a NewRun without an id
	NextTickRun []byte  // schedule: the encoded run that computes the next tick, if it has one

	Hook HookFilter // webhook; Paused also stops it

	Token TokenAttributes // token
	Owner string          // backfill: the namespace whose limits apply. Later versions keep it
}

// HasFullName reports whether callers name a task without the module.
func (a *Attributes) HasFullName(task string) bool { return slices.Contains(a.FullNames, task) }

// Variable is the content of a variable's document.
type Variable struct {
	Value       []byte // JSON without white space between its tokens
	Description string
}

// Body encodes the variable: the value, and if there is a description, a line
// break and the description. JSON without white space contains no line break,
// so readers can find the value without a parser.
func (v *Variable) Body() []byte {
	if v.Description == "" {
		return v.Value
	}
	return append(append(append(make([]byte, 0, len(v.Value)+1+len(v.Description)), v.Value...), '\n'), v.Description...)
}

// VariableOf decodes the result of Body. The value aliases body.
func VariableOf(body []byte) Variable {
	value, about, _ := bytes.Cut(body, []byte{'\n'})
	return Variable{Value: value, Description: string(about)}
}

// DocumentVersion names a version of a module or a workflow.
type DocumentVersion struct {
	Kind, Name string
	Version    uint32 // 0 for the newest
}

// Versions lists the code that a run keeps. If a name occurs twice, the first entry counts.
type Versions []DocumentVersion

// Of returns the version of a module or a workflow, or 0 if it is not in the list.
func (list Versions) Of(kind, name string) uint32 {
	for _, v := range list {
		if v.Kind == kind && v.Name == name {
			return v.Version
		}
	}
	return 0
}

// Reencrypt replaces the encrypted secrets in documents, after the key of the
// cluster has changed. The documents keep their versions, because their content
// stays the same. It ignores documents that have changed in the meantime.
type Reencrypt struct{ Documents []Reencrypted }

// Reencrypted is the new body of a secret, connection or webhook.
type Reencrypted struct {
	Kind, Namespace, Name string
	Version               uint32
	Body                  []byte // JSON
}

// MaxReencrypted is the limit of documents in one Reencrypt.
const MaxReencrypted = 100

// KindsWithSecrets are the kinds of documents that can contain encrypted secrets.
var KindsWithSecrets = []string{KindSecret, KindConnection, KindWebhook, KindRecordKey}

// PutModule creates or updates a module together with the workflows and schedules of its
// manifest: all of them, or none.
type PutModule struct {
	// Module, Workflows and Schedules are in one namespace. They need no module and
	// workflow beside those of this command and the existing ones.
	Module    PutDocument
	Workflows []PutDocument
	Schedules []PutDocument
	// Delete lists workflows and schedules that the manifest no longer contains. Those in
	// use stay.
	Delete []DeleteDocument
	// Previous is the newest version of the module that the sender knew, 0 for none. If it
	// is another one, the command is refused, because Delete may be wrong.
	Previous uint32
	// Stage has further workflows and schedules in this number of Parts, if they do not fit the command.
	Stage queue.ID
	Parts uint32
}

// PutWorkflow creates or updates a workflow together with its schedule, which has the same
// name: both, or none.
type PutWorkflow struct {
	Workflow PutDocument
	// Schedule is nil if the workflow has none. The machine then deletes the present one.
	Schedule *PutDocument
}
