// Package expr evaluates the expressions in workflow definitions. There are
// bare expressions, as in the fields when and choose, and templates, which are
// JSON values whose strings may contain ${…}. The language is CEL; see
// docs/reference/expressions.md.
//
// ParseExpr and ParseTemplate find all errors that do not depend on a run:
// wrong syntax, wrong types and unknown names. They also return the nodes and
// variables that an expression uses. Values then provides the values for an
// evaluation and fetches only those that are needed.
//
// Any user who may write workflows can write expressions, and the cluster's
// leader evaluates them in its own process. So bound.go limits the time, memory
// and result size of an evaluation. Exceeding a limit is a Fault, like any
// other error in an expression. Errors that are not Faults come from the
// functions in Values.
//
// The state machine never evaluates expressions, because results may depend on
// the version of the CEL library.
package expr
