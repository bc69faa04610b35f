package wire

import "encoding/json"

// States of a task.
const (
	StatePending        = "pending"
	StateReceived       = "received"
	StateStarted        = "started"
	StateRetry          = "retry"
	StateSuccess        = "success"
	StateFailure        = "failure"
	StateRevoked        = "revoked"
	StateSkipped        = "skipped"
	StateUpstreamFailed = "upstream_failed"
	StateDeferred       = "deferred"
	StateRemoved        = "removed"
)

// Final reports whether a task in this state has ended. A finished task does
// not change any more.
func Final(state string) bool {
	switch state {
	case StateSuccess, StateFailure, StateRevoked, StateSkipped, StateUpstreamFailed, StateRemoved:
		return true
	}
	return false
}

// Task is a task, as GET /v1/tasks/{id} returns it. Lists omit Args, ArgNames, Kwargs,
// Input, Argv, Result, Labels, Headers, Attempts, and all fields about files, variables and exit codes.
// Large inputs and results
// are included like small ones, together with their digest.
type Task struct {
	ID       string `json:"id"`
	ClientID string `json:"client_id,omitempty"` // the id that the client chose
	Task     string `json:"task"`                // "MODULE.TASK", or the task's full name
	Shadow   string `json:"shadow,omitempty"`    // display name that replaces the task's name
	// Arguments shows the arguments to people, such as `customer_id=4711`. It is redacted and can be shortened.
	Arguments string `json:"arguments,omitempty"`
	Module    string `json:"module"`
	Version   uint32 `json:"version"`
	Queue     string `json:"queue"`
	Priority  uint8  `json:"priority"`
	State     string `json:"state"`
	// WaitsFor is the reason why a task waits: "time", "slot", "worker" if none serves its
	// queue, "pool NAME", "concurrency_key KEY", "rate_limit", "max_active_tasks", "paused
	// queue", "paused run", "paused cluster", "stopped module" or "stopped namespace". A deferred task
	// that waits for other work has "runs", or "signal NAME, NAME". A received task has "cold start" while its worker prepares the module.
	WaitsFor string `json:"waits_for,omitempty"`
	// WaitsUntil is the time at which a deferred task continues at the latest, such as the next check of a sensor.
	WaitsUntil Time `json:"waits_until,omitzero"`
	// UnreadSignals lists the names of the signals that the task has not received, oldest first. It stays after the task has ended.
	UnreadSignals []string `json:"unread_signals,omitempty"`
	// IgnoreResult is set if the result is not stored.
	IgnoreResult bool `json:"ignore_result,omitempty"`

	Args        json.RawMessage `json:"args,omitempty"`
	ArgNames    []string        `json:"arg_names,omitempty"` // names of the task's positional parameters, if it has Args
	Kwargs      json.RawMessage `json:"kwargs,omitempty"`
	Input       json.RawMessage `json:"input,omitempty"`
	InputDigest string          `json:"input_digest,omitempty"`
	Argv        []string        `json:"argv,omitempty"` // the program's arguments, without its name
	// InputFiles has the digest for each file of the call.
	InputFiles map[string]string `json:"input_files,omitempty"`
	Outputs    []string          `json:"outputs,omitempty"`    // names and patterns of the files to keep
	Env        map[string]string `json:"env,omitempty"`        // environment variables of the call
	ExitCodes  []int             `json:"exit_codes,omitempty"` // the codes that mean success, unless that is only 0

	// ExitCode is the code with which a finished command has exited.
	ExitCode *int32 `json:"exit_code,omitempty"`
	// Files lists the outputs that a successful task has kept, ordered by name.
	Files []File `json:"files,omitempty"`

	Result       json.RawMessage `json:"result,omitempty"`
	ResultDigest string          `json:"result_digest,omitempty"`
	Error        *Error          `json:"error,omitempty"`

	Attempt  uint32 `json:"attempt"`  // number of attempts so far, including the current one
	Delivery uint32 `json:"delivery"` // number of assignments to a worker that were started, without repeats that cost no delivery
	// RepeatCount is the number of times the task was queued again after a lost attempt. Retries do not count.
	RepeatCount uint32 `json:"repeat_count,omitempty"`
	// Repeats describes the last 20 of these, oldest first.
	Repeats []Repeat `json:"repeats,omitempty"`
	// Resumes is the number of times the task was deferred.
	Resumes uint32 `json:"resumes,omitempty"`

	CreatedAt  Time `json:"created_at"`
	ReadyAt    Time `json:"ready_at,omitzero"` // earliest time at which it can run
	ExpiresAt  Time `json:"expires_at,omitzero"`
	StartedAt  Time `json:"started_at,omitzero"`
	FinishedAt Time `json:"finished_at,omitzero"`
	RemovedAt  Time `json:"removed_at,omitzero"` // when the task is deleted

	// Progress is the latest progress that the current or last attempt
	// reported, as the task wrote it. It can be missing, because progress is
	// not stored durably.
	Progress json.RawMessage `json:"progress,omitempty"`

	Usage  *Usage `json:"usage,omitempty"` // of the last attempt that ended
	Worker string `json:"worker,omitempty"`
	// AnsweredBy is the person who answered the approval, or token:NAME.
	AnsweredBy string `json:"answered_by,omitempty"`
	RunID      string `json:"run_id,omitempty"` // id of the run that the task belongs to
	Cause      string `json:"cause,omitempty"`  // id of the task whose failure prevented this one from running

	Dead bool `json:"dead,omitempty"` // the task is a dead letter
	// RetryOf is the failed task or dead letter that this task runs again. RetriedAs
	// is the task, or the map, that ran this one again.
	RetryOf   string `json:"retry_of,omitempty"`
	RetriedAs string `json:"retried_as,omitempty"`
	Dismissed bool   `json:"dismissed,omitempty"` // a person has dismissed the failure
	// ResumePoint is set for a failed durable function. Its retry needs resume or from_start.
	ResumePoint *ResumePoint `json:"resume_point,omitempty"`
	// WorkflowRun and Node name the step to which a failed task belongs. Lists omit them.
	WorkflowRun string `json:"workflow_run,omitempty"`
	Node        string `json:"node,omitempty"`

	UniqueKey        string `json:"unique_key,omitempty"`
	DebounceKey      string `json:"debounce_key,omitempty"` // set while a newer call can replace this one
	FairnessKey      string `json:"fairness_key,omitempty"`
	ConcurrencyKey   string `json:"concurrency_key,omitempty"`
	ConcurrencyLimit uint32 `json:"concurrency_limit,omitempty"`
	Pool             string `json:"pool,omitempty"`
	PoolSlots        uint32 `json:"pool_slots,omitempty"`

	Labels   map[string]string `json:"labels,omitempty"`
	Redact   []string          `json:"redact,omitempty"` // paths of the arguments that are shown as "***"
	Headers  json.RawMessage   `json:"headers,omitempty"`
	TraceID  string            `json:"trace_id,omitempty"`  // of the OpenTelemetry trace that the task belongs to
	TraceURL string            `json:"trace_url,omitempty"` // page with the trace, if the operator has set --trace-url
	LogBytes int64             `json:"log_bytes,omitempty"`
	Attempts []Attempt         `json:"attempts,omitempty"`
	// History is set for a durable function that has waited. Lists omit it.
	History *TaskHistory `json:"history,omitempty"`
}

// TaskHistory lists the sleeps, signals and children of a durable function.
type TaskHistory struct {
	StartedAt Time               `json:"started_at,omitzero"` // when the function started, before its first wait
	Waits     uint32             `json:"waits"`               // number of all its waits
	Omitted   uint32             `json:"omitted"`             // number of older events that are no longer kept
	Events    []TaskHistoryEvent `json:"events"`              // the last 40, oldest first
}

// TaskHistoryEvent is a wait of a durable function, or the start of some children.
type TaskHistoryEvent struct {
	// Kind is "sleep", "wait_signal", "send_signal", "start_children", "wait_children" or "cancel_child".
	// A wait for several things is named after the one that ended it.
	Kind    string `json:"kind"`
	At      Time   `json:"at"`                // when the wait or the children started
	EndedAt Time   `json:"ended_at,omitzero"` // when the wait ended
	// Outcome is "done", "timeout", "cancelled" or "rejected". It is missing if the wait has not ended.
	Outcome string `json:"outcome,omitempty"`
	Signal  string `json:"signal,omitempty"` // name of the signal
	Runs    uint32 `json:"runs,omitempty"`   // number of children
	RunID   string `json:"run_id,omitempty"` // the first of them
}

// File is an output of a task.
type File struct {
	Name   string `json:"name"`   // path below /tmp
	Size   int64  `json:"size"`   // in bytes
	Digest string `json:"digest"` // with which another call can name the file
}

// Error describes why a task or an attempt failed.
type Error struct {
	Type    string `json:"type"`
	Message string `json:"message"` // for people; its wording can change
	// Reason is a stable code for the exact cause, such as "replacement_failed". Only errors
	// that the cluster itself finds can have one.
	Reason string `json:"reason,omitempty"`
	// Details is an object with the values that belong to the reason. If a component's function has returned an err, "value" has it.
	Details  json.RawMessage `json:"details,omitempty"`
	ExitCode int32           `json:"exit_code,omitempty"`
	Trace    string          `json:"trace,omitempty"`
	// Expected reports whether the call lists the error type as expected.
	Expected bool `json:"expected,omitempty"`
}

// Usage contains the resources that an attempt used.
type Usage struct {
	WallMS      float64 `json:"wall_ms"`
	CPUMS       float64 `json:"cpu_ms"`
	MemoryBytes int64   `json:"memory_bytes"`
}

// Repeat is a lost attempt after which the task was queued again. Its side effects may have happened twice.
type Repeat struct {
	// Cause is "worker_lost", "worker_shutdown", "low_memory", "sandbox_crashed", "storage_failed", or
	// "stopped" if an operator stopped the task's namespace or module.
	Cause   string `json:"cause"`
	Attempt uint32 `json:"attempt"` // number of the attempt
	Worker  string `json:"worker"`  // the worker to which it was assigned
	At      Time   `json:"at"`      // when the task was queued again
	// Started is true if the attempt is known to have started, and false if it may have.
	Started bool `json:"started"`
}

// Attempt is one finished attempt.
type Attempt struct {
	Number     uint32 `json:"number"`
	Worker     string `json:"worker,omitempty"`
	StartedAt  Time   `json:"started_at,omitzero"`
	FinishedAt Time   `json:"finished_at,omitzero"`
	Error      *Error `json:"error,omitempty"`
	Usage      *Usage `json:"usage,omitempty"`
	LogBytes   int64  `json:"log_bytes,omitempty"`
	// Progress is the last progress that the attempt reported, if it was at
	// most 4 KiB.
	Progress json.RawMessage `json:"progress,omitempty"`
}

// Submitted is the response to POST /v1/tasks without ?wait=.
type Submitted struct {
	ID       string `json:"id"`
	ClientID string `json:"client_id,omitempty"` // the id that the client chose
	State    string `json:"state"`
	Task     string `json:"task,omitempty"`
	Queue    string `json:"queue,omitempty"`
}

// Batch is the response to POST /v1/tasks/batch. The ids have the order of the
// calls.
type Batch struct {
	IDs []string `json:"ids"`
}

// RevokeMany is the body of POST /v1/tasks/revoke. It selects the tasks to
// revoke. At least one of Labels, Queue and Task is required.
type RevokeMany struct {
	Labels    map[string]string `json:"labels,omitempty"` // labels that a task must all have
	Queue     string            `json:"queue,omitempty"`
	Task      string            `json:"task,omitempty"`      // "MODULE.TASK", or "MODULE" for all tasks of a module
	States    []string          `json:"states,omitempty"`    // the default is all states of unfinished tasks
	Terminate bool              `json:"terminate,omitempty"` // also stop running tasks
	Limit     int               `json:"limit,omitempty"`     // the default and maximum is 10,000
}

// RevokedMany is the response to a RevokeMany. More reports that further tasks
// match.
type RevokedMany struct {
	Revoked int  `json:"revoked"`
	More    bool `json:"more"`
}

// DeleteTasks is the body of POST /v1/tasks/delete. It selects finished tasks
// to delete. At least one of Labels, Queue, Task and Until is required.
type DeleteTasks struct {
	Labels map[string]string `json:"labels,omitempty"` // labels that a task must all have
	Queue  string            `json:"queue,omitempty"`
	Task   string            `json:"task,omitempty"`   // "MODULE.TASK", or "MODULE" for all tasks of a module
	States []string          `json:"states,omitempty"` // the default is all states of finished tasks
	Until  Time              `json:"until,omitzero"`   // only tasks created before this time
	Limit  int               `json:"limit,omitempty"`  // the default and maximum is 10,000
}

// DeleteRuns is the body of POST /v1/runs/delete. It selects finished runs to
// delete. At least one of Workflow and Until is required.
type DeleteRuns struct {
	Workflow string   `json:"workflow,omitempty"`
	States   []string `json:"states,omitempty"` // the default is all states of finished runs
	Until    Time     `json:"until,omitzero"`   // only runs created before this time
	Limit    int      `json:"limit,omitempty"`  // the default and maximum is 10,000
}

// Deleted is the response to a DeleteTasks or DeleteRuns. More reports that
// further tasks or runs match.
type Deleted struct {
	Deleted int  `json:"deleted"`
	More    bool `json:"more"`
}

// Revoke is the body of POST /v1/tasks/{id}/revoke.
type Revoke struct {
	Terminate bool `json:"terminate,omitempty"` // also stop a running task
}

// TaskUpdate is a piece of log, a progress report or the end of a task, as the
// data of a server-sent event of GET /v1/tasks/{id}/logs?follow=true. The name
// of the event says which fields are set. Its id is the position after it.
type TaskUpdate struct {
	Attempt  uint32          `json:"attempt,omitempty"`
	Text     string          `json:"text,omitempty"`     // "log": a piece of the task's log
	Progress json.RawMessage `json:"progress,omitempty"` // "progress": the latest progress, as the task reported it
	State    string          `json:"state,omitempty"`    // "end": final state of the task
}

// Names of the events of a TaskUpdate.
const (
	UpdateLog      = "log"
	UpdateProgress = "progress"
	UpdateEnd      = "end" // the last event
)

// ResumePoint describes where a failed durable function would continue.
type ResumePoint struct {
	Waited          bool `json:"waited"`           // GET /v1/tasks/{id}/stack shows its last wait
	Committed       bool `json:"committed"`        // it continues after an exactly_once commit that followed its last wait
	StartedChildren bool `json:"started_children"` // the failed attempt has started tasks since that wait
	Until           Time `json:"until,omitzero"`   // until when it can be resumed; absent if it can only start again
}

// RetryOne is the body of POST /v1/tasks/{id}/retry.
type RetryOne struct {
	Version uint32 `json:"version,omitempty"` // of the task's module; the default is the current one
	// Resume continues a durable function from its last wait or commit, with the code that it had.
	Resume bool `json:"resume,omitempty"`
	// FromStart calls a durable function again from its first line, which repeats its finished steps.
	FromStart bool `json:"from_start,omitempty"`
}

// TaskRetry is the response to POST /v1/tasks/{id}/retry. The result of a task never
// changes, so a retry is a new task with the same call.
type TaskRetry struct {
	ID      string `json:"id"`       // id of the new task
	RetryOf string `json:"retry_of"` // id of the failed task
	State   string `json:"state"`
	// Module and Version name the code that the retry runs.
	Module  string `json:"module,omitempty"`
	Version uint32 `json:"version,omitempty"`
	// RunID and Nodes are set for a task of a workflow run. Its step runs again with
	// everything downstream, and ID is the step's next task.
	RunID string   `json:"run_id,omitempty"`
	Nodes []string `json:"nodes,omitempty"`
}

// RetryMany is the body of POST /v1/tasks/retry. It selects failed tasks and dead
// letters that nobody has retried yet, newest first. At least one filter is required.
type RetryMany struct {
	IDs       []string          `json:"ids,omitempty" max:"10000"`
	Cause     string            `json:"cause,omitempty"` // the cause of a group in GET /v1/overview
	Task      string            `json:"task,omitempty"`  // "MODULE.TASK", or "MODULE" for all tasks of a module
	Queue     string            `json:"queue,omitempty"`
	Labels    map[string]string `json:"labels,omitempty"` // labels that a task must all have
	ErrorType string            `json:"error_type,omitempty"`
	Error     string            `json:"error,omitempty"` // a part of the error message
	Since     *Expires          `json:"since,omitempty"` // only tasks that failed after this time, or this long ago
	Until     *Expires          `json:"until,omitempty"` // only tasks that failed before this time
	Limit     int               `json:"limit,omitempty" range:"1,10000" default:"1000"`
	DryRun    bool              `json:"dry_run,omitempty"` // list the tasks without retrying them
	Version   uint32            `json:"version,omitempty"` // of the tasks' module; the default is the current one
	// Resume continues a durable function from its last wait or commit, with the code that it had.
	Resume bool `json:"resume,omitempty"`
	// FromStart calls a durable function again from its first line, which repeats its finished steps.
	FromStart bool `json:"from_start,omitempty"`
}

// RetriedMany is the response to a RetryMany.
type RetriedMany struct {
	Retried int      `json:"retried"` // number of failed tasks in IDs
	IDs     []string `json:"ids"`
	// NewIDs lists the new tasks. Those of workflow runs are not included: Runs
	// lists the runs whose failed steps run again.
	NewIDs  []string `json:"new_ids"`
	Runs    []string `json:"runs"`
	Items   int      `json:"items,omitempty"`   // items of maps that run again, selected or not
	Running int      `json:"running,omitempty"` // steps left out because they still run
	More    bool     `json:"more"`              // further tasks match: repeat the request
}

// Stack is the response to GET /v1/tasks/{id}/stack.
type Stack struct {
	Frames []StackFrame `json:"frames"` // outermost first
}

// StackFrame is a call that has not returned yet.
type StackFrame struct {
	File     string            `json:"file"`
	Line     uint32            `json:"line"`
	Function string            `json:"function"`
	Code     string            `json:"code"`             // text of the line
	Locals   map[string]string `json:"locals,omitempty"` // values of the variables, as short texts
}

// TaskRecord has all that a sandbox needs to repeat an attempt. It contains the secrets that the task has read.
type TaskRecord struct {
	Module  string   `json:"module"`
	Version uint32   `json:"version"`
	Task    string   `json:"task"`
	Argv    []string `json:"argv,omitempty"`
	Memory  int64    `json:"memory"`         // limit in bytes
	Data    string   `json:"data"`           // in base64
	Code    []string `json:"code,omitempty"` // digests of the pieces of a script's code; other tasks run on their module
}
