package canon

import "slices"

// Resource makes a struct a resource of the host. Embed it as the first field, with the resource's name as its tag:
//
//	type pollable struct {
//		canon.Resource `wit:"wasi:io/poll#pollable"`
//	}
//
// If the struct has a method Drop, that is called when the guest drops the handle.
type Resource struct {
	parent   *Resource
	children int
}

// Child returns the Resource for an object that the guest must drop before r.
func (r *Resource) Child() Resource {
	r.children++
	return Resource{parent: r}
}

func (r *Resource) resource() *Resource { return r }

type hostObject interface{ resource() *Resource }

// handleCost is charged for each entry of the table, in bytes. It also covers the fixed size of a host object.
const handleCost = 512

type handle struct {
	resource string     // empty if the entry is free
	object   hostObject // nil for a resource of the guest
	number   uint32     // represents a resource of the guest
}

// handleTable numbers handles from 1, and reuses the most recently freed number first. The guest owns all of them,
// because the host never lends it one.
type handleTable struct {
	entries []handle
	free    []uint32
}

func (t *handleTable) clone() handleTable {
	return handleTable{slices.Clone(t.entries), slices.Clone(t.free)}
}

func (t *handleTable) add(h handle, owner Guest) uint32 {
	if last := len(t.free) - 1; last >= 0 {
		index := t.free[last]
		t.entries[index-1], t.free = h, t.free[:last]
		return index
	}
	owner.Charge(handleCost)
	t.entries = append(t.entries, h)
	return uint32(len(t.entries))
}

func (t *handleTable) get(index uint32, resource string) handle {
	if index == 0 || int(index) > len(t.entries) || t.entries[index-1].resource != resource {
		Trapf("%d is not a handle of %s", index, resource)
	}
	return t.entries[index-1]
}

func (t *handleTable) remove(index uint32, resource string) handle {
	h := t.get(index, resource)
	if h.object != nil {
		r := h.object.resource()
		if r.children > 0 {
			Trapf("a %s is still in use: drop its streams and pollables first", resource)
		}
		if r.parent != nil {
			r.parent.children--
		}
	}
	t.entries[index-1], t.free = handle{}, append(t.free, index)
	return h
}
