package node

import "github.com/windrow-dev/windrow/node/hostcalls"

// Calls returns the host calls of a server.
func (n *Node) Calls() *hostcalls.Service { return n.calls }
