// Package clock computes the state machine's time T from a node's boot clock and wall clock.
// T never goes back. The section Time of cluster/DESIGN.md explains the rules.
package clock
