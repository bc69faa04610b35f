package wire

import "encoding/json"

// Workflow is one version of a workflow, as GET /v1/workflows/{name} returns
// it.
type Workflow struct {
	Name        string   `json:"name"`
	Version     uint32   `json:"version"` // 0 in the response to a dry run
	Description string   `json:"description,omitempty"`
	Tags        []string `json:"tags,omitempty"`
	Paused      bool     `json:"paused,omitempty"` // starts no more runs
	Module      string   `json:"module,omitempty"` // module that contains the workflow
	// Definition is the definition from the PUT request. Lists omit it.
	Definition json.RawMessage `json:"definition,omitempty"`
	TaskCount  uint32          `json:"task_count"` // number of steps
	// Upstream lists the upstream steps of each step that has some, by name.
	// Callbacks are steps, too. Lists of workflows omit it, and so does a workflow
	// for which it would exceed 4 MiB.
	Upstream  map[string][]string `json:"upstream,omitzero"`
	CreatedAt Time                `json:"created_at,omitzero"`
	// InUseBy counts the unfinished runs of this version.
	InUseBy uint32 `json:"in_use_by,omitempty"`
	// Running counts the running runs, Queued those that wait because of
	// max_active_runs.
	Running uint32 `json:"running,omitempty"`
	Queued  uint32 `json:"queued,omitempty"`
	// NextFires lists the next ticks of its schedule.
	NextFires []Time `json:"next_fires,omitempty"`
	// Versions lists the existing versions in ascending order. Lists of
	// workflows omit it.
	Versions []uint32 `json:"versions,omitempty"`
}

// WorkflowStart is the body of POST /v1/workflows/{name}/runs. It can be {} if
// all parameters have defaults.
type WorkflowStart struct {
	Params json.RawMessage `json:"params,omitempty"`
	// Files has the digest for each file of the run. Steps read them as run.files.
	Files map[string]string `json:"files,omitempty" max:"256"`
	// LogicalDate and the data interval have the same meaning as in Airflow.
	LogicalDate       *Time             `json:"logical_date,omitempty"`
	DataIntervalStart *Time             `json:"data_interval_start,omitempty"`
	DataIntervalEnd   *Time             `json:"data_interval_end,omitempty"`
	Version           int               `json:"version,omitempty"` // 0 means the newest version
	Labels            map[string]string `json:"labels,omitempty"`
	Note              string            `json:"note,omitempty"`
	// Again is the id of an earlier run of the workflow. The new run copies its
	// parameters, files, dates and labels unless they are set. It uses the newest
	// version or the one in Version.
	Again string `json:"again,omitempty"`
	// RerunOf is another name for Again.
	RerunOf        string `json:"rerun_of,omitempty"`
	IdempotencyKey string `json:"idempotency_key,omitempty"`
}

// RunNode is a step of a workflow run, as GET /v1/runs/{id}/tasks/{node}
// returns it.
type RunNode struct {
	RunTask
	After  []string `json:"after"`  // steps that it waits for
	Before []string `json:"before"` // steps that wait for it
	// Earlier lists the step's tasks from before it was cleared, newest first.
	Earlier []Task    `json:"earlier,omitempty"`
	Items   *MapItems `json:"items,omitempty"` // of a map that runs a task for each
}

// MapItems contains the items of a map, including those that it has kept in a repair.
type MapItems struct {
	Total     int `json:"total"`
	Succeeded int `json:"succeeded"`
	Failed    int `json:"failed"`
	// First lists up to 100 items: failed ones first, successful ones last.
	First []MapItem `json:"first"`
}

// MapItem is an item of a map.
type MapItem struct {
	Index int  `json:"index"` // from 0
	Task  Task `json:"task"`  // as in lists of tasks
}

// RunFiles lists the files that the steps of a workflow run share, ordered by their paths.
type RunFiles struct {
	Files []RunFile `json:"files"`
}

// RunFile is a file of a workflow run.
type RunFile struct {
	Path       string `json:"path"`
	Size       int64  `json:"size"` // in bytes
	ModifiedAt Time   `json:"modified_at"`
}

// RunStates contains the state of every step of a workflow run, as GET
// /v1/runs/{id}/states returns it. It is compact, so that you can compare many
// runs of thousands of steps.
type RunStates struct {
	ID      string `json:"id"`
	Version uint32 `json:"version"` // of the workflow
	State   string `json:"state"`   // of the run
	// Nodes lists the names of the steps by state, in the order of the graph.
	// Those that wait for others are "pending".
	Nodes map[string][]string `json:"nodes"`
}

// Clear selects which steps of a run to clear, in addition to the step in the
// path.
type Clear struct {
	Upstream   bool  `json:"upstream,omitempty"`
	Downstream *bool `json:"downstream,omitempty"` // the default is true
	// FailedOnly clears only steps without success, and only such items of a
	// map.
	FailedOnly bool `json:"failed_only,omitempty"`
	// Items clears single items of a map, by index from 0. The other items keep
	// their results.
	Items []uint32 `json:"items,omitempty"`
	// AllItems repeats all items of a map that failed. By default, only items
	// without success run again.
	AllItems bool `json:"all_items,omitempty"`
	// Past and Future also clear the steps in earlier and later runs of the
	// workflow, by logical date.
	Past   bool `json:"past,omitempty"`
	Future bool `json:"future,omitempty"`
	DryRun bool `json:"dry_run,omitempty"` // list the steps without clearing them
	// Version is the version of the workflow's module with which the run continues. The
	// default is the current one.
	Version uint32 `json:"version,omitempty"`
}

// Cleared is the response to a Clear or a Mark.
type Cleared struct {
	ID    string   `json:"id"`
	State string   `json:"state"` // state of the run
	Nodes []string `json:"nodes"` // steps that were cleared or marked, in the order of the graph
	// Runs lists the other runs in which steps were cleared or marked, by
	// logical date.
	Runs []string `json:"runs,omitempty"`
	// Items counts, by step, the tasks of maps that run again if their lists are unchanged.
	Items map[string]int `json:"items,omitempty"`
	// Module and Version name the code with which the run continues after a clear, if the
	// workflow belongs to a module. All other modules have their current versions.
	Module  string `json:"module,omitempty"`
	Version uint32 `json:"version,omitempty"`
}

// RunNote is the body of PUT /v1/runs/{id}/note.
type RunNote struct {
	Note string `json:"note,omitempty"` // at most 4 KiB; an empty note removes it
}

// Mark overrides the state of a step.
type Mark struct {
	State string `json:"state"` // "success", "failure" or "skipped"
}

// WorkflowDiff lists the differences between two versions of a workflow.
type WorkflowDiff struct {
	Name    string           `json:"name"`
	From    uint32           `json:"from"`
	To      uint32           `json:"to"`
	Changes []WorkflowChange `json:"changes"`
}

// WorkflowChange is one field that differs. Old is omitted if the field was
// added, New if it was removed.
type WorkflowChange struct {
	Path string          `json:"path"` // such as "tasks.load.retry.max"
	Old  json.RawMessage `json:"old,omitempty"`
	New  json.RawMessage `json:"new,omitempty"`
}
