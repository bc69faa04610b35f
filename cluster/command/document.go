package command

import (
	"bytes"
	"slices"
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
	Live uint32
	// Workflow is set for workflows only.
	Workflow *WorkflowOptions
}

// Attributes holds the fields of a document that the state machine itself uses.
// All others are in the body.
type Attributes struct {
	Tasks []string // module: its tasks, sorted
	// FullNames lists those tasks of a module that callers name without the module, sorted.
	FullNames []string
	Parts     []string // module: the digests of the blobs that follow its own
	Slots     uint32   // pool: its size; worker: limit of concurrent attempts, 0 for none; built-in tasks: their revision
	Paused    bool     // queue: paused; worker: drained
	RateN     uint32   // queue: limit of RateN starts in RatePer nanoseconds
	RatePer   int64
	DeadTTL   int64 // queue: nanoseconds for which dead letters are stored; 0 for the default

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

func (a *Attributes) write(w *Writer) {
	w.Strings(a.Tasks)
	w.Uint(uint64(a.Slots))
	w.Bool(a.Paused)
	w.Uint(uint64(a.RateN))
	w.Int(a.RatePer)
	w.Int(a.DeadTTL)
	w.Int(a.Next)
	w.Byte(byte(a.Overlap))
	w.Bytes(a.RunTemplate)
	w.Bytes(a.NextTickRun)
	a.Hook.write(w)
}

func (a *Attributes) read(r *Reader) {
	a.Tasks, a.Slots, a.Paused = r.Strings(), r.Uint32(), r.Bool()
	a.RateN, a.RatePer, a.DeadTTL = r.Uint32(), r.Int(), r.Int()
	a.Next, a.Overlap, a.RunTemplate, a.NextTickRun = r.Int(), Overlap(r.Byte()), r.Bytes(), r.Bytes()
	a.Hook.read(r)
}

// writeOwn writes the fields that only one kind has. They are at the end of documents.
func (a *Attributes) writeOwn(w *Writer, kind string) {
	switch {
	case kind == KindModule && len(a.Parts) > 0:
		w.Strings(a.FullNames)
		w.Strings(a.Parts)
	case kind == KindModule && len(a.FullNames) > 0:
		w.Strings(a.FullNames)
	case kind == KindToken:
		a.Token.write(w)
	case kind == KindBackfill:
		w.String(a.Owner)
	}
}

func (a *Attributes) readOwn(r *Reader, kind string) {
	switch {
	case kind == KindModule && r.HasMore():
		if a.FullNames = r.Strings(); r.HasMore() {
			a.Parts = r.Strings()
		}
	case kind == KindToken:
		a.Token.read(r)
	case kind == KindBackfill:
		a.Owner = r.String()
	}
}

// Append appends the encoded document to dst, in the format of stored records.
func (d *Document) Append(dst []byte) []byte {
	w := &Writer{b: dst}
	w.String(d.Kind)
	w.String(d.Namespace)
	w.String(d.Name)
	w.Uint(uint64(d.Version))
	w.String(d.Digest)
	w.Bytes(d.Body)
	d.Attributes.write(w)
	w.Int(d.CreatedAt)
	d.Attributes.writeOwn(w, d.Kind)
	if d.Workflow != nil {
		d.Workflow.write(w)
	}
	return w.b
}

// DecodeDocument decodes the result of Append.
func DecodeDocument(b []byte) (Document, error) {
	r := &Reader{b: b}
	d := Document{Kind: r.String(), Namespace: r.String(), Name: r.String(), Version: r.Uint32(),
		Digest: r.String(), Body: r.Bytes()}
	d.Attributes.read(r)
	d.CreatedAt = r.Int()
	d.Attributes.readOwn(r, d.Kind)
	if r.HasMore() {
		d.Workflow = &WorkflowOptions{}
		d.Workflow.read(r)
	}
	return d, r.Err("document")
}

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

// Write encodes the version.
func (v *DocumentVersion) Write(w *Writer) {
	w.String(v.Kind)
	w.String(v.Name)
	w.Uint(uint64(v.Version))
}

// Read decodes what Write has encoded.
func (v *DocumentVersion) Read(r *Reader) {
	v.Kind, v.Name, v.Version = r.String(), r.String(), r.Uint32()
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

func (c *Reencrypt) write(w *Writer) {
	w.Uint(uint64(len(c.Documents)))
	for i := range c.Documents {
		d := &c.Documents[i]
		w.String(d.Kind)
		w.String(d.Namespace)
		w.String(d.Name)
		w.Uint(uint64(d.Version))
		w.Bytes(d.Body)
	}
}

func (c *Reencrypt) read(r *Reader) {
	c.Documents = readList(r, 5, func() Reencrypted {
		return Reencrypted{Kind: r.String(), Namespace: r.String(), Name: r.String(), Version: r.Uint32(), Body: r.Bytes()}
	})
}
