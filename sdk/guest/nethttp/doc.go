// Package nethttp lets http.DefaultClient, http.DefaultTransport and its clones use the task's connections.
//
// windrow push adds it to modules that link net/http. If you build the module yourself, import it:
//
//	import _ "github.com/windrow-dev/windrow/sdk/guest/nethttp"
//
// It has no effect outside a sandbox. In tests, package guesttest does the same.
package nethttp
