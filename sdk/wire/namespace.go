package wire

// Namespace is a namespace with its quotas.
type Namespace struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	Stopped     bool   `json:"stopped"`
	// Quotas are keyed by name: tasks, running, bytes, schedules,
	// idempotency_keys, throttle_keys, queues, module_versions, descendants,
	// state_keys, state_bytes, definition_bytes.
	Quotas map[string]Quota `json:"quotas"`
	// Network lists the public hosts that its tasks can ask for.
	Network []string `json:"network,omitempty"`
	// NodeIdentity reports whether its connections to AWS can use the identity of the workers.
	NodeIdentity bool `json:"node_identity,omitempty"`
	// More reports that a stop with revoke left unfinished work. Repeat the
	// request.
	More bool `json:"more,omitempty"`
}

// Quota limits how much of a resource a namespace can use.
type Quota struct {
	Limit *int64 `json:"limit"`          // null means no limit
	Used  *int64 `json:"used,omitempty"` // omitted if the limit applies to each task or run
	Set   bool   `json:"set,omitempty"`  // true if the limit differs from the default
}

// NamespaceSettings is the body of PUT /v1/namespaces/{name}. Omitted settings
// stay unchanged.
type NamespaceSettings struct {
	Description *string `json:"description,omitempty"`
	// Quotas sets limits by name: null restores the default, -1 removes the
	// limit.
	Quotas map[string]*int64 `json:"quotas,omitempty"`
	// Network sets the hosts of the public internet that tasks can ask for: "public"
	// for all, names, and patterns such as *.example.com. [] allows none, which is
	// the default.
	Network []string `json:"network,omitzero"`
	// NodeIdentity lets connections to AWS use the identity of the workers, such as
	// the role of their instance.
	NodeIdentity *bool `json:"node_identity,omitempty"`
}

// NamespaceStop is the body of POST /v1/namespaces/{name}/stop.
type NamespaceStop struct {
	// Revoke also revokes the waiting tasks and cancels the unfinished runs.
	Revoke bool `json:"revoke,omitempty"`
}
