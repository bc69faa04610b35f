// Package definition compiles the definition of a workflow to the nodes of a
// graph. It reports errors with the path of the invalid field. It does not know
// which tasks exist and does not check the arguments of their calls; package
// submit does.
package definition
