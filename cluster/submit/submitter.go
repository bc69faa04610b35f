package submit

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Cluster reads the state that this node has applied, and stores large values.
type Cluster interface {
	// Document returns a version of a document, 0 being the newest.
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	// TaskModule returns the module of the task with a full name, or "".
	TaskModule(namespace, fullName string) string
	Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool)
	// ClientTask finds a task by the id that a client chose.
	ClientTask(namespace, id string) (queue.View, bool, error)
	// CatchUp returns once this node has applied everything that was committed before the
	// call.
	CatchUp(ctx context.Context) error
	// Put stores a blob, and returns once a majority of servers has it on disk. If want is
	// not empty, the blob must have this digest.
	Put(ctx context.Context, body io.Reader, want string) (digest string, size int64, err error)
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
}

// Limits holds the limits that operators can change. A value of 0 stands for the default.
type Limits struct {
	Value       int64         // bytes of an input or a blob; 64 MiB by default
	Memory      int64         // bytes of memory for an attempt; 2 GiB by default
	TaskTimeout time.Duration // timeout of an attempt; 24 h by default
	Requests    int64         // bytes of all large requests in memory; 256 MiB by default
}

const defaultTaskTimeout = 24 * time.Hour

func (l *Limits) defaults() {
	l.Value = cmp.Or(l.Value, 64<<20)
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
		UploadQuota: &UploadQuota{quotas: cfg.Cluster}, Memory: &MemoryBudget{max: cfg.Limits.Requests}}
}

// Limits returns the limits with their defaults.
func (s *Submitter) Limits() Limits { return s.limits }
