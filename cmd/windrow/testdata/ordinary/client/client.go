// Package client copies the default transport while it is initialized. Its path sorts before those of the SDK.
package client

import "net/http"

// API is a client with a transport of its own.
var API = &http.Client{Transport: http.DefaultTransport.(*http.Transport).Clone()}
