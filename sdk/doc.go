// Package windrow is the Go client for Windrow clusters. It uploads modules,
// submits tasks, canvases and workflows, waits for results, and manages queues,
// schedules and the cluster itself.
//
//	client, err := windrow.New(windrow.Config{})
//	…
//	total, err := windrow.Run[int](ctx, client, wire.Call{
//		Task: "sums.main", Input: windrow.JSON([]int{1, 2, 3}),
//	})
//
// A [Client] has one field for each resource, as in client.Tasks.Submit and
// client.Runs.Cancel. Requests and responses use the types of package wire, and
// package canvas composes tasks into chains, groups and chords.
//
// A client can know several servers and switches to the next one if a server
// does not answer. It repeats failed requests for up to [Config.RetryFor].
// Every POST carries an idempotency key, so a repeated request never submits a
// task twice. A client always reads its own writes, from any server.
//
// To write the tasks themselves, use package guest. This module depends only on
// the standard library.
package windrow
