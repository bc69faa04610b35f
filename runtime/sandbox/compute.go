package sandbox

import (
	"github.com/windrow-dev/windrow/runtime/compute"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// compute performs COMPUTE.
func (r *runner) compute(arg []byte) uint64 {
	if !r.script {
		return r.refuse(abi.CodeRefused, "available only to language runtimes")
	}
	result, err := compute.Call(arg)
	r.stop.check()
	if err != nil {
		return r.refuse(abi.CodeArgument, err.Error())
	}
	return r.answer(result)
}
