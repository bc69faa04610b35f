package definition

import "github.com/windrow-dev/windrow/sdk/wire"

// Lint refuses a definition that can run, but probably does not mean what its author intends. nodes is the result of Compile.
//
// It applies only to new definitions, whereas a rollback compiles a stored one again. So every check that a later release
// adds belongs here: Compile must keep accepting what it has accepted once.
func Lint(d *wire.WorkflowDefinition, nodes []Node) error {
	if err := checkParamsSchema(d.Params); err != nil {
		return err
	}
	return checkApprovals(nodes)
}
