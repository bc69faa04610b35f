package command

import "github.com/windrow-dev/windrow/queue"

// SaveRecord replaces the record of a function during an attempt. Later attempts start with it.
type SaveRecord struct {
	ID     queue.ID
	Fence  queue.Fence
	Record queue.OpaqueRecord
	Idem   *Idempotency // keeps a delayed duplicate from replacing a newer record
}

// SignalTask adds a signal to the inbox of an unfinished task.
type SignalTask struct {
	Namespace string
	ID        queue.ID
	Name      string
	Value     []byte // one JSON text
	Idem      *Idempotency
}
