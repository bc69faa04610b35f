package wire

import "encoding/json"

// Module is one version of an uploaded module.
type Module struct {
	Name      string           `json:"name"`
	Version   uint32           `json:"version"`
	Digest    string           `json:"digest"` // "sha256:…", of its bytes without the parts
	Size      int64            `json:"size"`   // in bytes, with the parts
	Kind      string           `json:"kind"`   // "command", "reactor" or "script"
	Tasks     []ModuleTask     `json:"tasks"`
	Workflows []ModuleWorkflow `json:"workflows"`
	Schedules []ModuleWorkflow `json:"schedules,omitempty"`
	// Component is set for a WebAssembly component.
	Component bool `json:"component,omitempty"`
	// Warnings lists lines of the code that behave differently in a sandbox, such as
	// "job.py:12: …".
	Warnings []string `json:"warnings,omitempty"`
	// ImportErrors lists the files of a DAG folder that are broken. The module contains
	// the workflows of all other files.
	ImportErrors []ImportError `json:"import_errors,omitempty"`
	// Import says what the files of a DAG folder have read at the upload. Lists of
	// modules omit it.
	Import    *ModuleImport `json:"import,omitempty"`
	CreatedAt Time          `json:"created_at,omitzero"`
	// PushedBy is the person or the token that has created this version, if the node knows it.
	PushedBy string `json:"pushed_by,omitempty"`
	// Commit is the state of the source code, as the upload has reported it.
	Commit *Commit `json:"commit,omitempty"`
	// RollbackOf is set if a rollback has created this version. It is the version that
	// first had this code.
	RollbackOf uint32 `json:"rollback_of,omitempty"`
	// Language is the language of a script module, such as "python". For others,
	// Language and Toolchain come from the module's producers section.
	Language  string   `json:"language,omitempty"`
	Toolchain string   `json:"toolchain,omitempty"`
	Features  []string `json:"features,omitempty"` // proposals beyond Wasm 1.0 that the module uses
	Imports   []string `json:"imports,omitempty"`  // such as "wasi_snapshot_preview1.fd_write"
	MemoryMin Size     `json:"memory_min,omitempty"`
	MemoryMax Size     `json:"memory_max,omitempty"`
	// Env contains the environment variables of a script module that refer to
	// secrets or variables, with the references instead of the values.
	Env map[string]string `json:"env,omitempty"`
	// Network lists the public hosts that all tasks of the module ask for.
	Network []string `json:"network,omitempty"`
	// OptionalHosts lists the hosts that the module's tasks can do without. Trying
	// one without a connection is an ordinary error, and does not fail the attempt.
	OptionalHosts []string `json:"optional_hosts,omitempty"`
	// SDK is the digest of the Python or JavaScript SDK that a script module runs with. A version keeps the
	// SDK that has accepted it, also after an upgrade of the cluster. Uploading the module again gives it the current one.
	SDK string `json:"sdk,omitempty"`
	// Parts lists the installed packages at the end of a source archive. The cluster
	// stores each one once. Lists of modules omit it.
	Parts []Blob `json:"parts,omitempty"`
	// InUseBy counts the references of unfinished tasks and runs to this version. A run can have several.
	InUseBy uint32 `json:"in_use_by,omitempty"`
	// Stopped reports whether the module is stopped, so that none of its tasks
	// run. Lists omit it.
	Stopped bool `json:"stopped,omitempty"`
	// Versions lists the existing versions in ascending order. Lists of modules
	// omit it.
	Versions []uint32 `json:"versions,omitempty"`
	// History describes this version and those before it, newest first, at most 20. Lists
	// of modules omit it.
	History []ModuleVersion `json:"history,omitempty"`
	// Changes compares an upload or a rollback with the version before. Only their
	// responses contain it.
	Changes []ModuleChange `json:"changes,omitempty"`
}

// Commit is a commit in the repository of a module's source code.
type Commit struct {
	ID       string `json:"id"`
	Author   string `json:"author,omitempty"`
	Subject  string `json:"subject,omitempty"`  // the first line of its message
	Modified bool   `json:"modified,omitempty"` // the upload had changes that were not committed
}

// ModuleVersion says where a version of a module comes from. Its fields are those of Module.
type ModuleVersion struct {
	Version    uint32  `json:"version"`
	CreatedAt  Time    `json:"created_at,omitzero"`
	PushedBy   string  `json:"pushed_by,omitempty"`
	Commit     *Commit `json:"commit,omitempty"`
	RollbackOf uint32  `json:"rollback_of,omitempty"`
	InUseBy    uint32  `json:"in_use_by,omitempty"`
}

// Values of ModuleChange.Change.
const (
	ChangeAdded   = "added"
	ChangeChanged = "changed"
	ChangeRemoved = "removed"
	ChangeMissing = "missing"
	ChangeBroken  = "broken"
)

// ModuleChange is one effect of an upload.
type ModuleChange struct {
	// Change is "added", "changed" or "removed". It is "missing" for something that a task
	// needs, and "broken" for something outside the module that calls a removed task.
	Change string `json:"change"`
	Kind   string `json:"kind"` // "task", "workflow", "schedule", "connection" or "secret"
	Name   string `json:"name"`
	// Details lists the differences or the reasons, as texts for people.
	Details []string `json:"details,omitempty"`
}

// Rollback is the body of POST /v1/modules/{name}/rollback.
type Rollback struct {
	Version uint32 `json:"version"` // whose code becomes current
}

// ImportError says why a file of a DAG folder, or one of its workflows, was not stored.
type ImportError struct {
	File string `json:"file"`           // such as "dags/sales.py"
	Line int    `json:"line,omitempty"` // from 1
	// Workflow is set if only this workflow or schedule of the file is broken.
	Workflow string `json:"workflow,omitempty"`
	Message  string `json:"message"`
	Trace    string `json:"trace,omitempty"`
	// Kept lists the workflows and schedules that continue with their last good version.
	Kept []string `json:"kept,omitempty"`
}

// ModuleImport describes the import of a DAG folder.
type ModuleImport struct {
	// ID differs for each upload, because the same files can then define other workflows.
	ID string `json:"id"`
	// Variables and Connections list the names that files read while they are imported.
	Variables   []string `json:"variables,omitempty"`
	Connections []string `json:"connections,omitempty"`
}

// ModuleTask is a task that a module declares.
type ModuleTask struct {
	Name string `json:"name"`
	// FullName is set if callers use only the name, without the module: send_email
	// instead of MODULE.send_email. The name is then unique in the namespace.
	FullName     bool            `json:"full_name,omitempty"`
	Description  string          `json:"description,omitempty"` // declared by the module
	Params       json.RawMessage `json:"params,omitempty"`      // JSON Schema of the arguments
	Result       json.RawMessage `json:"result,omitempty"`      // JSON Schema of the result; only compared between versions
	Defaults     json.RawMessage `json:"defaults,omitempty"`
	Capabilities []string        `json:"capabilities,omitempty"`
	// OnRetry and OnFailure are tasks of the same module, such as ".alert". They
	// run after an attempt that was ended from outside, for example by a timeout:
	// OnRetry if the task is tried again, otherwise OnFailure.
	OnRetry   string `json:"on_retry,omitempty"`
	OnFailure string `json:"on_failure,omitempty"`
}

// CallName returns the name by which the task of a module is called.
func (t *ModuleTask) CallName(module string) string {
	if t.FullName {
		return t.Name
	}
	return module + "." + t.Name
}

// ModuleWorkflow is a workflow or a schedule that a module contains.
type ModuleWorkflow struct {
	Name string `json:"name"`
	// File and Line say where a DAG folder defines it.
	File string `json:"file,omitempty"`
	Line int    `json:"line,omitempty"`
	// Digest is set if each attempt imports the file again. The attempt fails if the
	// definition then has another digest.
	Digest string `json:"digest,omitempty"`
	// ModuleVersion is set if the file is broken. It is the earlier version of the module
	// whose tasks the workflow runs.
	ModuleVersion uint32 `json:"module_version,omitempty"`
	// Definition is the declaration in the module. Only requests contain it:
	// GET /v1/workflows/{name} and /v1/schedules/{name} return the resulting
	// definition.
	Definition json.RawMessage `json:"definition,omitempty"`
}
