package wire

// RestorePart is the size in bytes of the parts in which a restore uploads the state.
// Servers accept them even if their limits for values and modules are lower.
const RestorePart = 16 << 20

// Backup describes a backup of a cluster.
type Backup struct {
	CreatedAt Time   `json:"created_at"`
	Node      string `json:"node"`              // id of the server that wrote it
	Version   string `json:"version,omitempty"` // of its windrowd binary
	// StateMachineVersion is the version that the cluster ran. Older versions of
	// windrowd cannot restore the backup.
	StateMachineVersion uint32 `json:"state_machine_version"`
	// SecretsKeys lists the ids of the keys that encrypt its secrets. The keys
	// themselves are never in a backup.
	SecretsKeys []string `json:"secrets_keys,omitempty"`
	// Size is the approximate size in bytes before compression.
	Size int64 `json:"size,omitempty"`
	// MissingBlobs lists referenced blobs that no server had any more.
	MissingBlobs []string `json:"missing_blobs,omitempty"`
}

// RestoreCheck is the body of POST /v1/restore/check.
type RestoreCheck struct {
	Backup  Backup   `json:"backup"`
	Blobs   []string `json:"blobs,omitempty"` // digests, at most 10,000
	Replace bool     `json:"replace,omitempty"`
}

// RestoreMissing is the response to POST /v1/restore/check.
type RestoreMissing struct {
	Missing []string `json:"missing"` // those blobs that must be uploaded
}

// Restore is the body of POST /v1/restore.
type Restore struct {
	Backup Backup `json:"backup"`
	// State lists the digests of uploaded blobs that contain the state, in this
	// order.
	State []string `json:"state"`
	// Replace allows a restore into a cluster that is in use. All its data is
	// replaced.
	Replace bool `json:"replace,omitempty"`
}
