package command

import "github.com/windrow-dev/windrow/queue"

// ChangeState changes keys of the key-value state, all or none.
type ChangeState struct {
	// Namespace and Task select the keys: those of a task name, such as "orders.sync",
	// or with an empty Task only shared ones.
	Namespace, Task string
	// ID and Fence are set if an attempt changes the state. The keys are then those
	// of its task.
	ID      queue.ID
	Fence   queue.Fence
	Changes []queue.StateChange
	Idem    *Idempotency
}

// StateEntry is a key of the key-value state as readers see it.
type StateEntry struct {
	Task, Key        string // Task is empty for a shared key
	Value            []byte // JSON; nil in lists if it is large
	Size             uint32 // of the value in bytes
	Version          uint64
	Changed, Expires int64 // in Unix nanoseconds; Expires is 0 for never
}

// StateQuery selects keys of a namespace.
type StateQuery struct {
	Namespace           string
	Task                string // empty for shared keys and those of all tasks
	Prefix              string // of the keys
	AfterTask, AfterKey string // the list starts after this key
	Limit               int
}

// SaveTaskCheckpoint saves a task checkpoint during an attempt.
type SaveTaskCheckpoint struct {
	ID    queue.ID
	Fence queue.Fence  // fence of the attempt's assignment
	Value []byte       // JSON; empty deletes the checkpoint
	Idem  *Idempotency // keeps a delayed duplicate from replacing a newer value
}
