package workerproto

import "github.com/windrow-dev/windrow/queue"

// Code names what a worker must fetch, compile or import before an attempt can start.
// A worker that has done so is warm for that code, and otherwise cold.
type Code struct {
	Namespace, Module string
	Digest            string // of the module
	Saved             string // id of the images on which a durable function resumes; empty for other attempts
}

// WarmCode lists the code for which a worker is warm.
type WarmCode struct{ List []Code }

// ColdAssignment is an assignment whose worker is cold for its code.
type ColdAssignment struct {
	Assignment queue.AssignmentRef
	Code       Code
}

// WarmUp lists the modules that a new worker should prepare, in order.
type WarmUp struct{ Modules []ModuleInUse }

// ModuleInUse is the current version of a module for which another worker is warm.
type ModuleInUse struct {
	Code Code
	SDK  string // as in Assignment
}
