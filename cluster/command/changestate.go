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
