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

func (c *ChangeState) write(w *Writer) {
	w.String(c.Namespace)
	w.String(c.Task)
	w.ID(c.ID)
	w.Fence(c.Fence)
	writeStateChanges(w, c.Changes)
	c.Idem.write(w)
}

func (c *ChangeState) read(r *Reader) {
	c.Namespace, c.Task, c.ID, c.Fence = r.String(), r.String(), r.ID(), r.Fence()
	c.Changes = readStateChanges(r)
	c.Idem = readIdem(r)
}

func writeStateChanges(w *Writer, list []queue.StateChange) {
	w.Uint(uint64(len(list)))
	for i := range list {
		c := &list[i]
		w.String(c.Key)
		w.Bool(c.Shared)
		w.Bytes(c.Value)
		w.Int(c.Add)
		w.Bool(c.Delete)
		w.Int(c.TTL)
		w.Bool(c.Checked)
		w.Uint(c.Version)
	}
}

func readStateChanges(r *Reader) []queue.StateChange {
	n := r.Count(8)
	if n == 0 {
		return nil
	}
	list := make([]queue.StateChange, n)
	for i := range list {
		list[i] = queue.StateChange{Key: r.String(), Shared: r.Bool(), Value: r.Bytes(), Add: r.Int(), Delete: r.Bool(),
			TTL: r.Int(), Checked: r.Bool(), Version: r.Uint()}
	}
	return list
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
	Fence queue.Fence // fence of the attempt's assignment
	Value []byte      // JSON; empty deletes the checkpoint
}

func (c *SaveTaskCheckpoint) write(w *Writer) {
	w.ID(c.ID)
	w.Fence(c.Fence)
	w.Bytes(c.Value)
}

func (c *SaveTaskCheckpoint) read(r *Reader) { c.ID, c.Fence, c.Value = r.ID(), r.Fence(), r.Bytes() }
