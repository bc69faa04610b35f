package command

import "github.com/windrow-dev/windrow/queue"

// SaveRecord replaces the record of a function during an attempt. Later attempts start with it.
type SaveRecord struct {
	ID     queue.ID
	Fence  queue.Fence
	Record queue.Record
}

// SignalTask adds a signal to the inbox of an unfinished task.
type SignalTask struct {
	Namespace string
	ID        queue.ID
	Name      string
	Value     []byte // one JSON text
	Idem      *Idempotency
}

// RestartTask lets a waiting task start at its first line, with the newest version of its module.
type RestartTask struct {
	Namespace string
	ID        queue.ID
	Idem      *Idempotency
}

func (c *SaveRecord) write(w *Writer) {
	w.ID(c.ID)
	w.Fence(c.Fence)
	w.Bytes(c.Record.Append(nil))
}

func (c *SaveRecord) read(r *Reader) { c.ID, c.Fence, c.Record = r.ID(), r.Fence(), *readRecord(r) }

func readRecord(r *Reader) *queue.Record {
	record, err := queue.DecodeRecord(r.Bytes())
	if err != nil {
		r.Fail()
	}
	return &record
}

func (c *SignalTask) write(w *Writer) {
	w.String(c.Namespace)
	w.ID(c.ID)
	w.String(c.Name)
	w.Bytes(c.Value)
	c.Idem.write(w)
}

func (c *SignalTask) read(r *Reader) {
	c.Namespace, c.ID, c.Name, c.Value, c.Idem = r.String(), r.ID(), r.String(), r.Bytes(), readIdem(r)
}

func (c *RestartTask) write(w *Writer) {
	w.String(c.Namespace)
	w.ID(c.ID)
	c.Idem.write(w)
}

func (c *RestartTask) read(r *Reader) { c.Namespace, c.ID, c.Idem = r.String(), r.ID(), readIdem(r) }
