package nethttp

import (
	"net/http"

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest/internal/running"
)

func init() { //nolint:gochecknoinits // the package is imported for this effect
	if t, ok := http.DefaultTransport.(*http.Transport); ok {
		t.DialContext, t.DialTLSContext = running.Dial, running.DialTLS
		t.DisableKeepAlives = true // the worker pools connections, and idle ones would use up the attempt's streams

		t.MaxConnsPerHost = abi.MaxStreams // further requests wait for their turn
	}
}
