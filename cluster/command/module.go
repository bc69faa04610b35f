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

// PutWorkflow creates or updates a workflow together with its schedule, which has the same
// name: both, or none.
type PutWorkflow struct {
	Workflow PutDocument
	// Schedule is nil if the workflow has none. The machine then deletes the present one.
	Schedule *PutDocument
}
