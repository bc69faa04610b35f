package submit

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/workflow"
)

// Cluster reads the state that this node has applied, and stores large values.
type Cluster interface {
	// Document returns a version of a document, 0 being the newest.
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	// Documents returns the newest versions of up to limit documents whose names follow after.
	Documents(kind, namespace, after string, limit int) []command.Document
	// TaskModule returns the module of the task with a full name, or "".
	TaskModule(namespace, fullName string) string
	Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool)
	// ClientTask finds a task by the id that a client chose.
	ClientTask(namespace, id string) (queue.View, bool, error)
	// RunExists reports whether any namespace has a run with this id, ended or not.
	RunExists(id queue.ID) (bool, error)
	// CatchUp returns once this node has applied everything that was committed before the
	// call.
	CatchUp(ctx context.Context) error
	// Put stores a blob, and returns once a majority of servers has it on disk. If want is
	// not empty, the blob must have this digest.
	Put(ctx context.Context, body io.Reader, want string) (digest string, size int64, err error)
	Blobs
	Quotas
}

// Quotas reads what a namespace has used of its quotas.
type Quotas interface {
	Namespace(name string) command.NamespaceView
	// BlobCounted reports whether a blob counts towards a namespace's quota.
	BlobCounted(namespace, digest string) bool
}

// Config configures a Submitter. Cluster and Log are required.
type Config struct {
	Cluster Cluster
	Log     *slog.Logger
	Limits  Limits
	// Builtin makes sure that the cluster has the module of a built-in task. It
	// returns false if there is no such task. Without it, there are none.
	Builtin func(ctx context.Context, task string) (bool, error)
	// UploadedElsewhere reports whether another server knows of a recent upload. It can be nil.
	UploadedElsewhere func(ctx context.Context, namespace, digest string) bool
}

// Limits holds the limits that operators can change. A value of 0 stands for the default.
type Limits struct {
	Value       int64         // bytes of an input; 64 MiB by default
	Files       int64         // bytes of the files of a request; 1 GiB by default
	Memory      int64         // bytes of memory for an attempt; 2 GiB by default
	TaskTimeout time.Duration // timeout of an attempt; 24 h by default
	Requests    int64         // bytes of all large requests in memory; 256 MiB by default
}

const defaultTaskTimeout = 24 * time.Hour

func (l *Limits) defaults() {
	l.Value = cmp.Or(l.Value, 64<<20)
	l.Files = cmp.Or(l.Files, 1<<30)
	l.Memory = cmp.Or(l.Memory, 2<<30)
	l.TaskTimeout = cmp.Or(l.TaskTimeout, defaultTaskTimeout)
	l.Requests = cmp.Or(l.Requests, 256<<20)
}

// Submitter creates commands. It is safe for concurrent use.
type Submitter struct {
	// UploadQuota refuses blobs of namespaces without room.
	UploadQuota *UploadQuota
	// Memory limits the memory of large requests.
	Memory *MemoryBudget

	cluster      Cluster
	log          *slog.Logger
	limits       Limits
	builtin      func(ctx context.Context, task string) (bool, error)
	taskDefaults taskDefaultsCache
	routes       taskRouteCache
	// checking has one element while large arguments are checked.
	checking chan struct{}
}

// New creates a Submitter.
func New(cfg Config) *Submitter {
	cfg.Limits.defaults()
	if cfg.Builtin == nil {
		cfg.Builtin = func(context.Context, string) (bool, error) { return false, nil }
	}
	return &Submitter{cluster: cfg.Cluster, log: cfg.Log, limits: cfg.Limits, builtin: cfg.Builtin, checking: make(chan struct{}, 1),
		UploadQuota: &UploadQuota{quotas: cfg.Cluster, elsewhere: cfg.UploadedElsewhere}, Memory: &MemoryBudget{max: cfg.Limits.Requests}}
}

// Limits returns the limits with their defaults.
func (s *Submitter) Limits() Limits { return s.limits }

// Proposer adds commands to the log, all in one entry, and returns their results once they are
// applied. After an error, it is unknown whether they took effect.
type Proposer interface {
	Propose(ctx context.Context, cmds ...command.Command) ([]command.Result, error)
}

// ErrNoRoom is the error of a Proposer that refuses new work because the disk or the memory is nearly full.
// The commands took no effect. Propose them again later.
var ErrNoRoom = errors.New("low disk space or memory")

// ProposeAll proposes commands in order, in as many entries as their sizes require. After an
// error, it returns the results of the entries before.
func ProposeAll(ctx context.Context, p Proposer, cmds []command.Command) ([]command.Result, error) {
	var all []command.Result
	for len(cmds) > 0 {
		n, size := 0, 0
		for n < min(len(cmds), command.MaxSubmit) {
			size += command.SizeOf(cmds[n])
			if n > 0 && size > queue.CommandSize {
				break
			}
			n++
		}
		results, err := p.Propose(ctx, cmds[:n]...)
		all = append(all, results...)
		if err != nil {
			return all, err
		}
		cmds = cmds[n:]
	}
	return all, nil
}

// Sender describes the client of a request that changes something.
type Sender struct {
	// Namespace is that of the request, if it has one. Uploaded blobs count towards its quota.
	Namespace string
	// Token and Digest are those of a command.Authorized. They are empty without authentication.
	Token, Digest string
	// NoBuiltin forbids calls of built-in tasks, whose arguments are code, such as SQL.
	NoBuiltin bool
	// TestsConnections allows calls of ConnectionTest.
	TestsConnections bool
}

// ConnectionTest is the built-in task that tests a connection. Only servers call it, because it brings the
// credentials to a worker whichever modules the connection allows.
const ConnectionTest = queue.Builtin + ".test_connection"

type senderKey struct{}

// WithSender returns the context for all work of a request.
func WithSender(ctx context.Context, s Sender) context.Context {
	return context.WithValue(ctx, senderKey{}, s)
}

// SenderOf returns the sender of a request. It is zero for the node's own work.
func SenderOf(ctx context.Context) Sender {
	s, _ := ctx.Value(senderKey{}).(Sender)
	return s
}

// lastID is the time in the newest id of this process, as queue.NewID takes it.
var lastID atomic.Uint64

// NewID returns a new id. Each id of a process is greater than the one before: they contain the
// time in units of 1/4096 ms, as method 3 of RFC 9562, section 6.2.
func NewID() queue.ID { return queue.NewID(nextStamp(), rand.Uint64()) }

// NewRunID returns a new id for a run. Its last four bytes are zero.
func NewRunID() queue.ID { return queue.NewRunID(nextStamp(), rand.Uint64()) }

func nextStamp() uint64 {
	now := time.Now().UnixNano()
	stamp := uint64(now/1e6)<<12 | uint64(now%1e6)*4096/1e6
	for {
		last := lastID.Load()
		if at := max(stamp, last+1); lastID.CompareAndSwap(last, at) {
			return at
		}
	}
}

// TraceOfRun returns the place in a trace that a run's metadata carry.
func TraceOfRun(meta []byte) tracing.Context {
	if !tracing.Mentioned(meta) {
		return tracing.Context{}
	}
	var m struct {
		Trace json.RawMessage `json:"trace"`
	}
	if json.Unmarshal(meta, &m) != nil {
		return tracing.Context{}
	}
	return tracing.FromHeaders(m.Trace)
}

// TraceRun returns the metadata of a run that starts from a template, so that the run continues a
// trace.
func TraceRun(meta []byte, at tracing.Context) []byte {
	var all map[string]json.RawMessage
	if at.IsZero() || json.Unmarshal(meta, &all) != nil || all == nil {
		return meta
	}
	all["trace"] = at.Headers()
	out, err := json.Marshal(all)
	if err != nil {
		return meta
	}
	return out
}
