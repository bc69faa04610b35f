// Package decide computes the leader's decisions about the nodes of a running
// workflow. They depend on the node's definition and on the results of its
// upstream nodes. The result depends only on the Input, whose Lookup fetches
// what an expression uses. The package proposes nothing.
package decide
