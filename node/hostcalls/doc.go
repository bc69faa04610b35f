// Package hostcalls performs the host calls of tasks that need the cluster, credentials or the network.
//
//	sandbox ──▶ Handler ──▶ external system
//	               │
//	             Client ──▶ Service, on any server
//
// The Handler runs on the node that runs the task, and opens its connections. Before each one, it asks a server
// for a grant, which contains the credentials. No other node carries the task's bytes, so an open connection
// survives the loss of all servers. A server answers only the worker to which the attempt is assigned.
//
// The Client repeats a request until a server answers or the attempt ends. A try that it has given up can still
// reach the log, even after later calls of the same attempt:
//
//  1. The task saves checkpoint 1. Server A receives the call and pauses.
//  2. The client repeats the call on server B. The task then saves checkpoint 2.
//  3. Server A continues, and proposes checkpoint 1.
//
// So every write needs an idempotency key, even one that merely sets a value.
package hostcalls
