//go:build !race

package inprocess

import "testing"

// sandboxProgram returns no path, so that the test binary starts itself as a sandbox.
func sandboxProgram(testing.TB) string { return "" }
