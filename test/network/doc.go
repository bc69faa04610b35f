// Package network counts how often tasks start while links, servers and workers fail. The nodes run with their default
// options, in network namespaces. Run it with make bad-networks.
package network
