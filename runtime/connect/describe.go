package connect

import (
	"errors"

	"github.com/windrow-dev/windrow/internal/egress"
)

// Describe explains an error to people who configure connections. Unlike the message of
// Explain, the text can contain addresses and other details.
func Describe(err error) string {
	if errors.Is(err, egress.ErrRefused) {
		return refusedAddress(err)
	}
	if known := Explain(err); known.Message != unexplained && !errors.Is(err, egress.ErrProxy) {
		return known.Message
	}
	return err.Error()
}

// refusedAddress returns the part of an error that names the address and the flag to set.
func refusedAddress(err error) string {
	for {
		inner := errors.Unwrap(err)
		if inner == nil || errors.Is(inner, egress.ErrRefused) && errors.Unwrap(inner) == nil {
			return err.Error()
		}
		err = inner
	}
}
