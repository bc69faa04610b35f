package command

import "github.com/windrow-dev/windrow/internal/codec"

// Quota is a kind of resource that is limited for each namespace.
type Quota uint8

// Quotas. Their numbers are stored. A new one is a new field of Namespace, and needs a case in Since.
const (
	QuotaTasks           Quota = iota // unfinished tasks, and all tasks of unfinished runs
	QuotaRunning                      // concurrent attempts
	QuotaBytes                        // size of the records of tasks and runs, finished or not, and of all blobs
	QuotaSchedules                    // schedules
	QuotaKeys                         // known idempotency keys
	QuotaThrottleKeys                 // known throttle keys
	QuotaQueues                       // queues
	QuotaModules                      // versions of modules
	QuotaDescendants                  // tasks that one task or run starts, directly or indirectly
	QuotaStateKeys                    // keys of the key-value state
	QuotaStateBytes                   // size of these keys and their values
	QuotaDefinitionBytes              // size of all versions of workflows, and of the manifests of modules
	Quotas                            // number of quotas
)

// quotas holds the names that users see and the default limits. 0 means no
// limit.
var quotas = [Quotas]struct {
	name     string
	standard int64
}{
	QuotaTasks:           {"tasks", 2_000_000},
	QuotaRunning:         {"running", 0},
	QuotaBytes:           {"bytes", 128 << 30},
	QuotaSchedules:       {"schedules", 5_000},
	QuotaKeys:            {"idempotency_keys", 4_500_000},
	QuotaThrottleKeys:    {"throttle_keys", 900_000},
	QuotaQueues:          {"queues", 10_000},
	QuotaModules:         {"module_versions", 5_000},
	QuotaDescendants:     {"descendants", 250_000},
	QuotaStateKeys:       {"state_keys", 100_000},
	QuotaStateBytes:      {"state_bytes", 1 << 30},
	QuotaDefinitionBytes: {"definition_bytes", 256 << 20},
}

// String returns the name that users see.
func (q Quota) String() string { return quotas[q].name }

// Default returns the limit of a namespace that sets none. 0 means no limit.
func (q Quota) Default() int64 { return quotas[q].standard }

// Limits holds a value for each quota.
type Limits [Quotas]int64

// Namespace is the body of a namespace's document.
type Namespace struct {
	Description string
	Limits      Limits // 0 for the default, -1 for no limit
	Access
}

// Access is what the administrator of the cluster allows a namespace outside of it.
type Access struct {
	Network      []string // hosts of the public internet; see wire.NetworkAllows
	NodeIdentity bool     // connections can use the servers' own identity at AWS
}

// Of returns the limit for a quota, 0 for none.
func (l *Limits) Of(q Quota) int64 {
	switch {
	case l[q] < 0:
		return 0
	case l[q] == 0:
		return q.Default()
	}
	return l[q]
}

// Body encodes the document's body.
func (n *Namespace) Body() []byte { return codec.Encode(n) }

// NamespaceOf decodes a body. It returns the defaults if the body is empty or damaged.
func NamespaceOf(body []byte) Namespace {
	if len(body) == 0 {
		return Namespace{}
	}
	n, _ := codec.Decode[Namespace](body)
	return n
}

// NamespaceView is a namespace as readers see it.
type NamespaceView struct {
	Name        string
	Description string
	Stopped     bool
	Limits      Limits // as they were set; see Limits.Of
	Used        Limits // 0 for descendants, which are counted for each task and run separately
	Access
}

// HardLimit returns the bytes at which even running tasks can store no more values, for a limit of QuotaBytes. The quota
// itself stops only new work, so that accepted tasks can finish.
func HardLimit(quota int64) int64 { return 2 * min(quota, 1<<62-1) }
