package guesttest

import (
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest"
)

// WithSecret sets a secret of the namespace.
func WithSecret(name, value string) Option { return func(h *host) { h.secrets[name] = value } }

// WithVariable sets a variable of the namespace.
func WithVariable(name string, value any) Option {
	return func(h *host) { h.variables[name] = mustJSON(value) }
}

// secret returns a secret that the task declares.
func (h *host) secret(name string) ([]byte, error) {
	value, ok := h.secrets[name]
	switch {
	case !slices.Contains(h.capabilities, "secret:"+name):
		return nil, &guest.HostError{Code: abi.CodeRefused, Message: fmt.Sprintf("the task does not name secret %q: add guest.Secrets(%q) to it", name, name)}
	case !ok:
		return nil, &guest.HostError{Code: abi.CodeRefused, Message: "this test has no secret " + name + ": add guesttest.WithSecret"}
	}
	return []byte(value), nil
}
