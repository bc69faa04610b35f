// Package folder locks a node's data directory, and stores the node's identity in it: its id,
// its cluster, and the incarnation of the directory's contents.
package folder
