package queue

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/internal/codec"
)

// Limits of the arguments that a call passes to its program.
const (
	MaxArgv      = 1000     // number of arguments
	MaxArgvBytes = 32 << 10 // bytes of all arguments together, each with its final NUL
)

// CheckArgv returns an error if a program cannot accept these arguments. The
// error reads well after the name of a field.
func CheckArgv(argv []string) error {
	if len(argv) > MaxArgv {
		return fmt.Errorf("has %d arguments; the limit is %d", len(argv), MaxArgv)
	}
	size := 0
	for i, a := range argv {
		if strings.IndexByte(a, 0) >= 0 {
			return fmt.Errorf("[%d] contains a NUL byte, which ends an argument", i)
		}
		size += len(a) + 1
	}
	if size > MaxArgvBytes {
		return fmt.Errorf("has %d bytes; the limit is %d KiB: pass long values as input", size, MaxArgvBytes>>10)
	}
	return nil
}

// ParseArgv decodes Payload.Argv.
func ParseArgv(b []byte) ([]string, error) {
	if b == nil {
		return nil, nil
	}
	var argv []string
	if err := json.Unmarshal(b, &argv); err != nil {
		return nil, fmt.Errorf("%w: argv: %w", codec.ErrDamaged, err)
	}
	return argv, nil
}
