package wire

// Event is one committed transition, as the data of a server-sent event. The
// name of the server-sent event is Type, and its id is ID, which is the same on
// all nodes.
type Event struct {
	ID        string `json:"id"`                 // position in the stream, INDEX-N; it only increases
	Type      string `json:"type"`               // "task.pending", "task.success", "run.failed" …
	Time      Time   `json:"time"`               // when the transition was committed, by the cluster's clock
	Namespace string `json:"namespace"`          // namespace of the task, run or schedule
	TaskID    string `json:"task_id,omitempty"`  // id of the task
	Task      string `json:"task,omitempty"`     // "MODULE.TASK"
	Shadow    string `json:"shadow,omitempty"`   // display name that replaces the task's name
	Queue     string `json:"queue,omitempty"`    // queue of the task
	RunID     string `json:"run_id,omitempty"`   // id of the run, or of the run that the task belongs to
	Kind      string `json:"kind,omitempty"`     // kind of the run: "chain", "group" …
	Schedule  string `json:"schedule,omitempty"` // name of the schedule
	State     string `json:"state,omitempty"`    // new state of the task or run
	Attempt   uint32 `json:"attempt,omitempty"`  // number of attempts so far, with the current one
	Error     string `json:"error,omitempty"`    // error type
	Subject   string `json:"subject,omitempty"`  // question of an approval, up to 500 bytes
}

// EventReset is the name of an event that tells the client to read the current
// state again, because the server no longer has the events after the requested
// id.
const EventReset = "reset"

// EventSummaryType is the name of the events of GET /v1/events?summary=1s.
const EventSummaryType = "summary"

// EventSummary is the data of an event that replaces all events of an interval.
type EventSummary struct {
	Queues map[string]QueueSummary `json:"queues"` // queues with events
	Tasks  map[string]int          `json:"tasks"`  // number of tasks that ended, by state
	Runs   []string                `json:"runs"`   // ids of runs with events, at most 100
	Index  uint64                  `json:"index"`  // log index of the last event
}

// QueueSummary describes a queue in an EventSummary.
type QueueSummary struct {
	Pending   int `json:"pending"`   // tasks that wait now
	Running   int `json:"running"`   // tasks that run now
	Submitted int `json:"submitted"` // tasks that became ready for their first attempt
	Ended     int `json:"ended"`     // tasks that ended
}
