package e2e

import (
	"os"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
)

// TestMain runs more tests concurrently than there are processors, unless
// -parallel is set, because these tests mostly wait. Tests that measure or load
// the machine do not run in parallel.
func TestMain(m *testing.M) {
	testnode.SetParallel(2)
	os.Exit(m.Run())
}
