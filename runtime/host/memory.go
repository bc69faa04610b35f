package host

import (
	"cmp"
	"runtime"
	"slices"
)

// mayBegin reports whether another attempt can start in a child that adds the
// given amount of memory, in bytes. It retires idle children to make room, but
// not keep.
func (l *loop) mayBegin(more int64, keep *child) bool {
	working, young := l.starting, l.starting
	for _, c := range l.children {
		if len(c.sent) == 0 {
			continue
		}
		working++
		if !c.page.Waiting() && l.headTime(c) < turn {
			young++
		}
	}
	if working >= l.concurrency || young >= runtime.NumCPU() {
		return false
	}
	return l.fits(more, keep) || working == 0
}

// fits reports whether the given amount of memory is available, in bytes. It
// retires idle children other than keep to make room.
func (l *loop) fits(more int64, keep *child) bool {
	out, ok := l.evictable(more, keep)
	if ok {
		for _, c := range out {
			l.retire(c)
		}
	}
	return ok
}

// evictable returns the idle children that must end to free the given amount of
// memory, longest idle first. It also reports whether that is enough.
func (l *loop) evictable(more int64, keep *child) (out []*child, ok bool) {
	total := more + int64(l.starting)*(DefaultMemoryLimit+childOverhead)
	var idle []*child
	for _, c := range l.children {
		total += c.reserve()
		if len(c.sent) == 0 && c.ready && c.dying == "" && c != keep {
			idle = append(idle, c)
		}
	}
	slices.SortFunc(idle, func(a, b *child) int { return cmp.Compare(a.idle, b.idle) })
	for total > l.memory || len(idle) > maxIdle {
		if len(idle) == 0 {
			return nil, false
		}
		total -= idle[0].reserve()
		out, idle = append(out, idle[0]), idle[1:]
	}
	return out, true
}

// overhead returns the memory of a child in addition to the linear memory of its
// attempts, in bytes. loaded is what the process uses after it has loaded the module. The
// compiled code of a large module has more than 60 MiB.
func overhead(loaded int64) int64 { return max(childOverhead, loaded) }

// reserve returns the memory that counts for a child, in bytes.
func (c *child) reserve() int64 {
	if len(c.sent) > 0 {
		return c.memory + overhead(c.loaded)
	}
	if c.dying != "" {
		return 0
	}
	return max(c.resident, childOverhead/2)
}

// memoryUse returns the memory of a child's process in bytes. All children of a
// language runtime map the same files, whose memory the kernel can take back. So
// they do not count.
func (c *child) memoryUse() int64 {
	all, files := c.residentBytes()
	if c.language != nil {
		all -= files
	}
	return all
}
