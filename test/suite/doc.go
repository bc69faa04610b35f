// Package suite tests the clients for Go, Python and TypeScript against a real node. It is not part
// of the module sdk, because that must not depend on the server.
//
// With WINDROW_SERVER, TestServer runs the tests of the Go client against any cluster. They need a
// namespace without other activity, and clean nothing up.
package suite
