package wire

import "encoding/json"

// MaxOverviewEntries limits each list of an Overview.
const MaxOverviewEntries = 50

// Overview is the response to GET /v1/overview. It answers whether anything is
// wrong in a namespace. Each list has at most 50 entries, the most important first.
type Overview struct {
	Since     Time            `json:"since"`
	Until     Time            `json:"until"`
	Ended     OverviewEnded   `json:"ended"` // number of tasks that ended in this time
	Waiting   int             `json:"waiting"`
	Running   int             `json:"running"`
	Dead      int             `json:"dead"`     // dead letters that can be replayed
	Problems  []SystemProblem `json:"problems"` // errors first
	Failures  []FailureGroup  `json:"failures"` // open failures of any age by cause, newest first
	Waits     []WaitGroup     `json:"waits"`    // waiting tasks by reason, largest group first
	Approvals []OpenApproval  `json:"approvals"`
	Next      []NextStart     `json:"next"` // soonest first, at most 20
	// FailuresTruncated is set if there are more failed tasks or causes than
	// Failures contains.
	FailuresTruncated bool `json:"failures_truncated"`
}

// OverviewEnded counts finished tasks by state.
type OverviewEnded struct {
	Success int64 `json:"success"`
	Failure int64 `json:"failure"`
	Revoked int64 `json:"revoked"`
}

// SystemProblem is something that is wrong with the cluster, or with an object in it.
type SystemProblem struct {
	Severity string `json:"severity"` // "error" or "warning"
	Text     string `json:"text"`
	About    string `json:"about"` // "node", "disk", "worker", "queue", "webhook", "schedule" or "backfill"
	Name     string `json:"name"`
}

// FailureGroup contains the failed tasks that have the same cause. A failure is open until it is retried, dismissed
// or deleted. Workflow runs that have exceeded their timeout form groups without Task and TaskID.
type FailureGroup struct {
	// Cause identifies the group: the same task and error type, and a message that
	// differs only in numbers and ids. POST /v1/tasks/retry and GET /v1/tasks accept it.
	Cause     string `json:"cause"`
	Task      string `json:"task"`
	Error     *Error `json:"error"` // of the newest task
	Count     int    `json:"count"`
	Retryable int    `json:"retryable"` // tasks that nobody has retried or dismissed
	FirstAt   Time   `json:"first_at"`
	LastAt    Time   `json:"last_at"`
	TaskID    string `json:"task_id"` // the newest task
	// Workflow, Node and RunID describe the newest task, if it belongs to a run.
	Workflow    string `json:"workflow,omitempty"`
	Node        string `json:"node,omitempty"`
	RunID       string `json:"run_id,omitempty"`
	LogicalDate Time   `json:"logical_date,omitzero"` // of that run
	Timezone    string `json:"timezone,omitempty"`    // of the workflow's schedule; the default is UTC
}

// Dismiss is the body of POST /v1/tasks/dismiss. It needs either IDs or Cause.
type Dismiss struct {
	IDs   []string `json:"ids,omitempty"`   // of failed tasks, at most 10,000
	Cause string   `json:"cause,omitempty"` // from GET /v1/overview
	// LastAt omits the failures of the cause after this time, which the person has not seen.
	LastAt Time `json:"last_at,omitzero"`
}

// Dismissed is the response to POST /v1/tasks/dismiss.
type Dismissed struct {
	Dismissed int  `json:"dismissed"`
	More      bool `json:"more"` // other failures can match: repeat the request
}

// WaitGroup contains the waiting tasks of a queue that wait for the same thing.
type WaitGroup struct {
	// Reason is that of the tasks, without the name of a pool or key: see `waits_for`.
	Reason string `json:"reason"`
	Name   string `json:"name,omitempty"`  // of the pool, the key, or the queue or task with the rate limit
	Queue  string `json:"queue,omitempty"` // omitted if the tasks are in several queues
	Count  int    `json:"count"`
	Since  Time   `json:"since,omitzero"` // when the first of them was ready
	// ClearsIn is the time that the rate limit needs for all of them.
	ClearsIn Duration `json:"clears_in,omitempty"`
	Text     string   `json:"text"`
}

// OpenApproval is a node of a workflow run that waits for a person.
type OpenApproval struct {
	RunID       string `json:"run_id"`
	Workflow    string `json:"workflow"`
	Node        string `json:"node"`
	Subject     string `json:"subject"`
	LogicalDate Time   `json:"logical_date,omitzero"` // of the run
	Timezone    string `json:"timezone,omitempty"`    // of the workflow's schedule; the default is UTC
	// Approval is the approval request: subject, form, default and assignees.
	Approval  json.RawMessage `json:"approval,omitempty"`
	Since     Time            `json:"since,omitzero"`
	ExpiresAt Time            `json:"expires_at,omitzero"`
}

// NextStart is the next tick of a schedule.
type NextStart struct {
	At       Time   `json:"at"`
	Schedule string `json:"schedule"`
	Workflow string `json:"workflow,omitempty"`
	Task     string `json:"task,omitempty"`
}

// Stats is the response to GET /v1/stats: what the tasks of a namespace did over
// time. Every server has the same numbers, and they survive restarts.
type Stats struct {
	Since Time `json:"since"`
	Until Time `json:"until"`
	// Step is the length of a bucket. It can be longer than requested, because
	// single minutes are kept for only 2 days.
	Step   Duration     `json:"step"`
	Groups []StatsGroup `json:"groups"` // ordered by name
}

// StatsGroup contains the numbers of one task, of one queue, or of all tasks.
type StatsGroup struct {
	Name string `json:"name"` // name of the task or the queue; empty without ?by=
	// Total covers the whole time.
	Total StatsBucket `json:"total"`
	// Buckets are in the order of time. Those in which nothing happened are omitted.
	Buckets []StatsBucket `json:"buckets"`
}

// StatsBucket contains the numbers of a period.
type StatsBucket struct {
	At        Time  `json:"at,omitzero"` // start of the period; omitted in a total
	Submitted int64 `json:"submitted"`   // accepted tasks
	Success   int64 `json:"success"`
	Failure   int64 `json:"failure"` // failed tasks, including dead letters
	Revoked   int64 `json:"revoked"`
	Retries   int64 `json:"retries"` // attempts after which the task was retried
	Dead      int64 `json:"dead"`    // tasks that became dead letters
	// WaitMS is the time from when a task was ready until its attempt started.
	WaitMS *StatsTimes `json:"wait_ms,omitempty"`
	// RunMS is the run time of attempts that ended in the period.
	RunMS *StatsTimes `json:"run_ms,omitempty"`
	// BusyMS is the sum of these run times. Divided by the step, it is the average
	// number of used slots.
	BusyMS float64 `json:"busy_ms"`
}

// StatsTimes describes how a time is distributed, in milliseconds. The percentiles
// are accurate to about 10 %.
type StatsTimes struct {
	P50 float64 `json:"p50"`
	P95 float64 `json:"p95"`
	Max float64 `json:"max"`
}
