package wire

// RetryOne is the body of POST /v1/tasks/{id}/retry.
type RetryOne struct {
	Version uint32 `json:"version,omitempty"` // of the task's module; the default is the current one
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
