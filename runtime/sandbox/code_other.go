//go:build !linux

package sandbox

import (
	"errors"

	"github.com/tetratelabs/wazero"
)

// shareCode only exists on Linux. On other systems, each sandbox has its own copy.
func shareCode(wazero.CompiledModule, string) error { return errors.ErrUnsupported }
