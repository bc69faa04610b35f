package canon

import (
	"fmt"
	"math"
	"slices"

	"github.com/windrow-dev/windrow/runtime/component/wit"
)

// Guest is an instance of a fused module. Its methods panic to end the attempt.
type Guest interface {
	// Memory returns the linear memory. The slice is valid until the next Invoke.
	Memory() []byte
	// Invoke calls a core export. The stack has its arguments, and receives its results.
	Invoke(name string, stack []uint64)
	// Charge counts bytes that the host holds for the guest against its memory limit. A negative number releases them.
	Charge(bytes int64)
}

// Instance holds the state of the canonical ABI for one guest.
type Instance struct {
	guest          Guest
	handles, image handleTable
	// confined is set while realloc or post-return runs. They must not call the host, which is in the middle of a value.
	confined bool
}

// NewInstance returns an instance without handles.
func NewInstance(guest Guest) *Instance { return &Instance{guest: guest} }

// Capture keeps the handles that the guest's initialization has created. It returns false if one refers to a resource
// of the host, which cannot outlive its attempt.
func (in *Instance) Capture() bool {
	if slices.ContainsFunc(in.handles.entries, func(h handle) bool { return h.object != nil }) {
		return false
	}
	in.image = in.handles.clone()
	return true
}

// Reset begins an attempt, with the captured handles or with none.
func (in *Instance) Reset(fromImage bool) {
	if !fromImage {
		in.image = handleTable{}
	}
	in.handles, in.confined = in.image.clone(), false
	in.guest.Charge(handleCost * int64(len(in.handles.entries)))
}

// Call calls an export. write stores its arguments in a record, and can cancel the call with an error. read receives
// the result, which is valid until it returns.
func (in *Instance) Call(e *Export, write, read func(Value) error) error {
	c := &call{Instance: in, realloc: e.Realloc}
	stack := make([]uint64, wit.MaxFlatParams)
	args := c.flat(e.Type.Params, stack)
	if e.Type.ParamsInMemory() {
		args = c.at(args.Type, c.allocate(args.Type, 1))
		stack[0] = uint64(args.address)
	}
	if err := write(args); err != nil {
		return err
	}
	in.guest.Invoke(e.Core, stack)
	result := c.flat(e.Type.Result, stack)
	if e.Type.ResultInMemory() {
		result = c.at(result.Type, uint32(stack[0]))
	}
	err := read(result)
	if e.PostReturn != "" {
		in.invokeConfined(e.PostReturn, stack)
	}
	return err
}

func (in *Instance) invokeConfined(name string, stack []uint64) {
	in.confined = true
	in.guest.Invoke(name, stack)
	in.confined = false
}

// Link returns the implementation of a core import. It reads its arguments from the stack, and leaves its result there.
func (in *Instance) Link(i Import, host Functions) (func(stack []uint64), error) {
	var function hostFunction
	if i.Operation == CallHost {
		if host[i.Name] == nil {
			return nil, fmt.Errorf("the host has no function %s", i.Name)
		}
		function = newHostFunction(host[i.Name])
	}
	return func(stack []uint64) {
		if in.confined && i.Operation != ReadGuest {
			Trapf("realloc and post-return cannot call the host, but have used %s", i.Name)
		}
		switch i.Operation {
		case CallHost:
			function.serve(&call{Instance: in, realloc: i.Realloc}, stack)
		case DropHost:
			if d, ok := in.handles.remove(uint32(stack[0]), i.Name).object.(interface{ Drop() }); ok {
				d.Drop()
			}
		case NewGuest:
			stack[0] = uint64(in.handles.add(handle{resource: i.Name, number: uint32(stack[0])}, in.guest))
		case ReadGuest:
			stack[0] = uint64(in.handles.get(uint32(stack[0]), i.Name).number)
		case DropGuest:
			stack[0] = uint64(in.handles.remove(uint32(stack[0]), i.Name).number)
		}
	}, nil
}

// call is one call between the host and the guest, in either direction.
type call struct {
	*Instance
	realloc string
	copied  int64 // bytes that are charged until it returns
}

func (c *call) flat(t *wit.Type, slots []uint64) Value { return Value{Type: t, call: c, slots: slots} }

func (c *call) at(t *wit.Type, address uint32) Value {
	c.check(address, t, 1)
	return Value{Type: t, call: c, address: address}
}

// check traps unless an address is valid for an array.
func (c *call) check(address uint32, element *wit.Type, n uint32) {
	if address%element.Align != 0 {
		Trapf("the component has passed an unaligned pointer")
	}
	if uint64(address)+uint64(element.Size)*uint64(n) > uint64(len(c.guest.Memory())) {
		Trapf("the component has passed a pointer or a length that is out of bounds")
	}
}

// allocate asks the guest for room for an array.
func (c *call) allocate(element *wit.Type, n int) uint32 {
	size := uint64(element.Size) * uint64(n)
	if size > math.MaxUint32 {
		Trapf("a list of %d elements does not fit into a 32-bit memory", n)
	}
	stack := []uint64{0, 0, uint64(element.Align), size}
	c.invokeConfined(c.realloc, stack)
	c.check(uint32(stack[0]), element, uint32(n))
	return uint32(stack[0])
}

func (c *call) charge(size int) {
	c.guest.Charge(int64(size))
	c.copied += int64(size)
}
