//go:build race

package inprocess

import (
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
)

// sandboxProgram returns the path of a windrowd without the race detector, for which a sandbox has
// too little address space.
func sandboxProgram(t testing.TB) string {
	t.Helper()
	return testnode.Binary(t)
}
