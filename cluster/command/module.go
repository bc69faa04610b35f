package command

// PutModule creates or updates a module together with the workflows and schedules of its
// manifest: all of them, or none.
type PutModule struct {
	// Module, Workflows and Schedules are in one namespace. They need no module and
	// workflow beside those of this command and the existing ones.
	Module    PutDocument
	Workflows []PutDocument
	Schedules []PutDocument
	// Delete lists workflows and schedules that the manifest no longer contains. Those in
	// use stay.
	Delete []DeleteDocument
	// Previous is the newest version of the module that the sender knew, 0 for none. If it
	// is another one, the command is refused, because Delete may be wrong.
	Previous uint32
}

func (c *PutModule) write(w *Writer) {
	writeNested(w, &c.Module)
	for _, list := range [...][]PutDocument{c.Workflows, c.Schedules} {
		w.Uint(uint64(len(list)))
		for i := range list {
			writeNested(w, &list[i])
		}
	}
	w.Uint(uint64(len(c.Delete)))
	for i := range c.Delete {
		c.Delete[i].write(w)
	}
	w.Uint(uint64(c.Previous))
}

func (c *PutModule) read(r *Reader) {
	readNested(r, &c.Module)
	for _, list := range [...]*[]PutDocument{&c.Workflows, &c.Schedules} {
		*list = make([]PutDocument, r.Count(minDocument))
		for i := range *list {
			readNested(r, &(*list)[i])
		}
	}
	c.Delete = make([]DeleteDocument, r.Count(4))
	for i := range c.Delete {
		c.Delete[i].read(r)
	}
	c.Previous = r.Uint32()
}

// minDocument is a lower bound for the encoded size of a PutDocument.
const minDocument = 24

// writeNested writes a command with its length, so that its body can grow at its end.
func writeNested(w *Writer, c Command) {
	inner := &Writer{}
	c.write(inner)
	w.Bytes(inner.b)
}

func readNested(r *Reader, c Command) {
	inner := &Reader{b: r.Bytes()}
	c.read(inner)
	if inner.bad {
		r.Fail()
	}
}

// PutWorkflow creates or updates a workflow together with its schedule, which has the same
// name: both, or none.
type PutWorkflow struct {
	Workflow PutDocument
	// Schedule is nil if the workflow has none. The machine then deletes the present one.
	Schedule *PutDocument
}

func (c *PutWorkflow) write(w *Writer) {
	writeNested(w, &c.Workflow)
	w.Bool(c.Schedule != nil)
	if c.Schedule != nil {
		writeNested(w, c.Schedule)
	}
}

func (c *PutWorkflow) read(r *Reader) {
	readNested(r, &c.Workflow)
	if r.Bool() {
		c.Schedule = &PutDocument{}
		readNested(r, c.Schedule)
	}
}
