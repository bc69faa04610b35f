package python

import (
	"testing"

	"github.com/windrow-dev/windrow/internal/node/nodetest"
)

// TestAccess tests what tasks can ask for, on one node.
func TestAccess(t *testing.T) {
	n := nodetest.Start(t)
	t.Run("secrets", func(t *testing.T) { checkSecrets(t, n) })
}
