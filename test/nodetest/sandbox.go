//go:build !race

package nodetest

import "testing"

// sandboxProgram returns no path, so that the test binary starts itself as a sandbox.
func sandboxProgram(testing.TB) string { return "" }
