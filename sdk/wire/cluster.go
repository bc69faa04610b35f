package wire

// Worker is the open session of a worker, or the last one of a lost worker.
type Worker struct {
	ID          string   `json:"id"` // id of its node
	Session     string   `json:"session"`
	Queues      []string `json:"queues"`               // if empty, the worker serves all queues
	Namespaces  []string `json:"namespaces,omitempty"` // if empty, the worker serves all namespaces
	Labels      []string `json:"labels"`
	Concurrency uint32   `json:"concurrency"` // maximum number of concurrent attempts
	Prefetch    uint32   `json:"prefetch"`
	Outstanding uint32   `json:"outstanding"` // assigned tasks that have not ended
	// Limit overrides the concurrency that the worker was started with; 0 means
	// no override.
	Limit uint32 `json:"limit,omitempty"`
	// MaxConcurrency is the highest possible concurrency: --max-concurrency, or
	// the number that fits into --memory.
	MaxConcurrency uint32 `json:"max_concurrency,omitempty"`
	// Drained reports whether the worker gets no new tasks until it is resumed.
	Drained     bool   `json:"drained,omitempty"`
	State       string `json:"state"` // "ready", "silent", "draining", "drained" or "lost"
	ConnectedAt Time   `json:"connected_at"`
	// LostAt is the time at which the worker was lost. Lists contain lost workers for a
	// day, or until they return.
	LostAt Time `json:"lost_at,omitzero"`
	// MissingLayers lists essential sandbox layers that the worker's system
	// lacks, such as "seccomp". Such a worker runs with --allow-weak-sandbox or
	// not on Linux.
	MissingLayers []string `json:"missing_layers,omitempty"`
	MachineUsage
}

// WorkerLimit is the body of POST /v1/workers/{id}/concurrency.
type WorkerLimit struct {
	Limit *uint32 `json:"limit"` // 0 restores the concurrency that the worker was started with
}

// Cluster lists the nodes of the cluster and its leader.
type Cluster struct {
	Leader string `json:"leader"` // id of a node; empty while there is no leader
	Term   uint64 `json:"term"`
	Index  uint64 `json:"index"` // last log index that the responding node has applied
	Node   string `json:"node"`  // id of the responding node
	Nodes  []Node `json:"nodes"`
	// StateMachineVersion is the version that the cluster runs. The leader
	// raises it once all servers support a newer one.
	StateMachineVersion uint32 `json:"state_machine_version,omitempty"`
	// IsolatedEntries lists log entries with a part that made the state machine
	// panic and was skipped, oldest first. Please report them.
	IsolatedEntries []IsolatedEntry `json:"isolated_entries,omitempty"`
}

// IsolatedEntry is a log entry with a part that made the state machine panic.
// All servers skip that part.
type IsolatedEntry struct {
	Index uint64 `json:"index"`
	At    Time   `json:"at"`
	// Panic is the message of the panic. It is empty if the panic did not
	// happen on the responding node.
	Panic string `json:"panic,omitempty"`
	// File is the path of that node's copy of the entry, for a bug report.
	File string `json:"file,omitempty"`
}

// Node is a node of the cluster.
type Node struct {
	ID       string `json:"id"`
	Role     string `json:"role"`  // "server" or "worker"; "all" is both
	State    string `json:"state"` // "leader", "follower", "joining", "unreachable", "left"
	Voter    bool   `json:"voter"`
	HTTPAddr string `json:"http_addr"`
	RaftAddr string `json:"raft_addr"`
	Version  string `json:"version,omitempty"` // of its windrowd binary
	Index    uint64 `json:"index,omitempty"`   // last log index that it has applied, as far as known
	// StateMachineVersion is the newest version of the state machine that its
	// windrowd supports.
	StateMachineVersion uint32 `json:"state_machine_version,omitempty"`
	// Problem explains what is wrong with the server's state: it differs from
	// the majority's, or servers differ and there is no majority.
	Problem string `json:"problem,omitempty"`
	MachineUsage
}

// MachineUsage describes how busy the machine of a node is. Unknown values are omitted.
type MachineUsage struct {
	CPUPercent     float64 `json:"cpu_percent,omitempty"`     // of all processors together
	MemoryBytes    int64   `json:"memory_bytes,omitempty"`    // used by all processes
	DiskFreeBytes  int64   `json:"disk_free_bytes,omitempty"` // on the disk with the data of the node
	DiskTotalBytes int64   `json:"disk_total_bytes,omitempty"`
}

// Diagnosis lists what is wrong with the nodes of a cluster.
type Diagnosis struct {
	Nodes    []string  `json:"nodes"`    // ids of the nodes that were examined
	Findings []Finding `json:"findings"` // errors first
}

// Finding is a problem of a node or of the whole cluster.
type Finding struct {
	Severity string `json:"severity"`       // "error" if something fails or data is at risk, else "warning"
	Node     string `json:"node,omitempty"` // empty for the whole cluster
	// About is "backup", "certificate", "clock", "cluster", "connection", "disk", "limits",
	// "sandbox", "secrets", "security" or "version".
	About string `json:"about"`
	Text  string `json:"text"`
	Fix   string `json:"fix"`
}

// Severities of findings.
const (
	SeverityError   = "error"
	SeverityWarning = "warning"
)

// Join is the body of POST /v1/cluster/join.
type Join struct {
	ID       string `json:"id"`
	HTTPAddr string `json:"http_addr"`
	RaftAddr string `json:"raft_addr"`
	Role     string `json:"role,omitempty"`
	Version  string `json:"version,omitempty"`
}

// Transfer is the body of POST /v1/cluster/transfer. Without To, the leader
// chooses its successor.
type Transfer struct {
	To string `json:"to,omitempty"`
}

// Blob is the response to PUT /v1/blobs/{digest}.
type Blob struct {
	Digest string `json:"digest"`
	Size   int64  `json:"size"`
}
