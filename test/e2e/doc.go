// Package e2e contains the end-to-end tests. They start real nodes and use
// their HTTP API, as users do, and cause the faults that users' nodes can have.
// The promises that they test are in docs/design/promises.md.
package e2e
