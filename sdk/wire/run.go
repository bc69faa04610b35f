package wire

import "encoding/json"

// States of a run.
const (
	RunQueued    = "queued"
	RunRunning   = "running"
	RunSuccess   = "success"
	RunFailed    = "failed"
	RunCancelled = "cancelled"
)

// RunFinal reports whether a run in this state has ended.
func RunFinal(state string) bool {
	return state == RunSuccess || state == RunFailed || state == RunCancelled
}

// MaxRunTasks is the maximum number of tasks in the response for a run. A
// larger run omits them.
const MaxRunTasks = 1000

// Run is a submitted canvas or a run of a workflow, as GET /v1/runs/{id}
// returns it. Lists omit Result and Tasks.
type Run struct {
	ID     string `json:"id"`
	Kind   string `json:"kind"` // "workflow", or for a canvas "task", "chain", "group", "chord", "map", "starmap" or "chunks"
	State  string `json:"state"`
	Paused bool   `json:"paused,omitempty"` // starts no more tasks
	WorkflowRunFields
	// Result is the list of results of a group or a map, otherwise the result
	// of the last task. If it exceeds the size limit of a value, it is omitted
	// and ResultTooLarge is true. Read the results of the tasks instead.
	Result         json.RawMessage `json:"result,omitempty"`
	ResultTooLarge bool            `json:"result_too_large,omitempty"`
	// Error is the error of the first task whose failure made the run fail.
	// Cause is the id of that task.
	Error *Error `json:"error,omitempty"`
	Cause string `json:"cause,omitempty"`
	// FailedNode is the step of a workflow that made the run fail.
	FailedNode string `json:"failed_node,omitempty"`

	// TaskCount is the maximum number of tasks in the run.
	TaskCount uint32 `json:"task_count"`
	// UnfinishedNodes is the number of steps that have not finished.
	UnfinishedNodes uint32 `json:"unfinished_nodes"`
	// Tasks contains the tasks by step, including every item of a map. If the
	// run has more than 1,000 tasks or their JSON is too large, they are
	// omitted and TasksTruncated is true.
	Tasks          map[string]RunTask `json:"tasks,omitempty"`
	TasksTruncated bool               `json:"tasks_truncated,omitempty"`

	Parent string `json:"parent,omitempty"` // task that started the run as its child
	// ParentRun and ParentNode name the map or loop to which a run of the kind "items" belongs.
	ParentRun  string            `json:"parent_run,omitempty"`
	ParentNode string            `json:"parent_node,omitempty"`
	CreatedAt  Time              `json:"created_at"`
	FinishedAt Time              `json:"finished_at,omitzero"`
	RemovedAt  Time              `json:"removed_at,omitzero"` // when the run and its tasks are deleted
	Schedule   string            `json:"schedule,omitempty"`  // schedule that started the run
	Tick       Time              `json:"tick,omitzero"`       // tick of the schedule; omitted if the run was started manually
	Calls      []string          `json:"calls,omitempty"`     // names of the first few tasks, as "MODULE.TASK"
	Modules    []string          `json:"modules,omitempty"`   // code of its tasks, as "MODULE@VERSION"; a finished canvas has none
	Labels     map[string]string `json:"labels,omitempty"`
	TraceID    string            `json:"trace_id,omitempty"`  // of the OpenTelemetry trace that the run belongs to
	TraceURL   string            `json:"trace_url,omitempty"` // page with the trace, if the operator has set --trace-url
}

// WorkflowRunFields contains the fields of a run that only workflow runs have.
type WorkflowRunFields struct {
	Workflow string          `json:"workflow,omitempty"`
	Version  uint32          `json:"version,omitempty"` // version of the workflow; it stays the same during the run
	Type     string          `json:"type,omitempty"`    // "manual", "scheduled", "backfill", "child" or "asset"
	Params   json.RawMessage `json:"params,omitempty"`
	// LogicalDate and the data interval have the same meaning as in Airflow:
	// the run processes the data of this interval.
	LogicalDate       Time   `json:"logical_date,omitzero"`
	DataIntervalStart Time   `json:"data_interval_start,omitzero"`
	DataIntervalEnd   Time   `json:"data_interval_end,omitzero"`
	StartedAt         Time   `json:"started_at,omitzero"`  // when the run left the state queued
	StartedBy         string `json:"started_by,omitempty"` // who started it manually: a person, or token:NAME
	Note              string `json:"note,omitempty"`
	NoteBy            string `json:"note_by,omitempty"`      // the person who wrote the note last, or token:NAME
	NoteVersion       uint32 `json:"note_version,omitempty"` // the number of changes of the note
	Backfill          string `json:"backfill,omitempty"`     // backfill that the run belongs to
	Late              bool   `json:"late,omitempty"`         // the run has missed its deadline
	Timezone          string `json:"timezone,omitempty"`     // of the workflow's current schedule; the default is UTC
	Cleared           bool   `json:"cleared,omitempty"`      // steps were retried or marked; if the run had ended, it has started again
	// Rejected names the approvals that were rejected. The run can still succeed. Finished runs
	// of up to 1,000 tasks have it, in lists with ?modules=true.
	Rejected []string `json:"rejected,omitempty"`
	// Events lists the asset events that triggered the run, oldest first.
	Events []RunEvent `json:"events,omitempty"`
	// Upstream lists the upstream steps of each step that has some, by name. A run
	// with more than 1,000 tasks omits it.
	Upstream map[string][]string `json:"upstream,omitzero"`
}

// RunTask is a task of a run.
type RunTask struct {
	Node   string `json:"node,omitempty"` // omitted if it is the key in the object of tasks
	TaskID string `json:"task_id"`
	Task   string `json:"task"` // "MODULE.TASK"
	State  string `json:"state"`
	// Callback marks a task of link or link_error. Such a task does not affect
	// the state of the run.
	Callback     bool            `json:"callback,omitempty"`
	Attempt      uint32          `json:"attempt"`
	Result       json.RawMessage `json:"result,omitempty"`
	ResultDigest string          `json:"result_digest,omitempty"`
	Error        *Error          `json:"error,omitempty"`
	StartedAt    Time            `json:"started_at,omitzero"`
	FinishedAt   Time            `json:"finished_at,omitzero"`
	Worker       string          `json:"worker,omitempty"`
	AnsweredBy   string          `json:"answered_by,omitempty"` // the person who answered the approval, or token:NAME
	WorkflowTaskFields
}

// WorkflowTaskFields contains the fields of a task that only steps of workflows
// have.
type WorkflowTaskFields struct {
	// WaitsFor is the reason why the step waits: one of a task's reasons, or
	// "upstream", "decision", "answer", "sensor", "signal NAME", "quota tasks", "quota bytes", "turn of the
	// run", "paused run" or "paused workflow".
	WaitsFor string   `json:"waits_for,omitempty"`
	Upstream []string `json:"upstream,omitempty"` // steps that it waits for, at most ten
	// WaitsUntil is the time of a sensor's next check, or at which another wait ends at the latest.
	WaitsUntil Time        `json:"waits_until,omitzero"`
	Sensor     *SensorWait `json:"sensor,omitempty"` // set while a sensor waits
	// Approval is the approval request of a step that waits for a person: subject,
	// form, default and assignees.
	Approval json.RawMessage `json:"approval,omitempty"`
	// Runs lists the child runs of a map, a loop or a child workflow.
	Runs []string `json:"runs,omitempty"`
}

// SensorWait describes a waiting sensor. Without Workflow and Asset, it checks with its task.
type SensorWait struct {
	Workflow  string `json:"workflow,omitempty"` // it waits for a run of this workflow
	Asset     string `json:"asset,omitempty"`    // it waits for an event of this asset
	TimeoutAt Time   `json:"timeout_at,omitzero"`
}

// Started is the response to POST /v1/canvas and POST /v1/workflows/{name}/runs
// without ?wait=, and to requests that control a run.
type Started struct {
	ID     string `json:"id"`
	Kind   string `json:"kind,omitempty"`
	State  string `json:"state"`
	Paused bool   `json:"paused,omitempty"`
}
