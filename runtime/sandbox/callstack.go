package sandbox

import (
	"context"

	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/runtime/record"
)

// callStack saves the Wasm stack of a language runtime at a wait. No runtime allows that yet.
type callStack struct{}

func (*callStack) leave(api.Module) bool { return false }

func (*callStack) saved() (frames []byte, ok bool) { return nil, false }

func (*callStack) resume(context.Context, api.Module, []byte, uint64) (code int32, err error) {
	return 0, record.ErrDamaged
}
