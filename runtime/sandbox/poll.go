package sandbox

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/runtime/durable/record"
)

// Numbers from WASI that poll_oneoff needs.
const (
	eventClock   = 0
	eventFdRead  = 1
	eventFdWrite = 2

	clockRealtime = 0

	subscriptionLen = 48
	eventLen        = 32
	maxSubscription = 1024
)

// pollOneoff replaces wazero's function, which refuses absolute times and
// reports every clock as expired. The standard streams are always ready, so a
// poll that includes one does not sleep.
func (r *runner) pollOneoff(_ context.Context, mod api.Module, stack []uint64) {
	in, out, n, count := uint32(stack[0]), uint32(stack[1]), uint32(stack[2]), uint32(stack[3])
	stack[0] = uint64(r.poll(mod.Memory(), in, out, n, count))
}

func (r *runner) poll(mem api.Memory, in, out, n, count uint32) errno {
	if n == 0 || n > maxSubscription {
		return errnoInval
	}
	subs, ok := mem.Read(in, n*subscriptionLen)
	events, ok2 := mem.Read(out, n*eventLen)
	if !ok || !ok2 {
		return errnoFault
	}
	sleep, err := r.shortest(subs)
	if err != success {
		return err
	}
	if sleep > 0 {
		r.sleep(int64(sleep))
	}
	written := uint32(0)
	for i := range n {
		sub := subs[i*subscriptionLen:][:subscriptionLen]
		if sub[8] == eventClock && !r.rung(sub, sleep) {
			continue
		}
		putEvent(events[written*eventLen:][:eventLen], sub)
		written++
	}
	if !mem.WriteUint32Le(count, written) {
		return errnoFault
	}
	return success
}

// shortest returns how long to sleep: until the first clock expires, or 0 if
// the poll includes a stream.
func (r *runner) shortest(subs []byte) (time.Duration, errno) {
	least := time.Duration(-1)
	for ; len(subs) > 0; subs = subs[subscriptionLen:] {
		switch subs[8] {
		case eventClock:
			if w := r.wait(subs); least < 0 || w < least {
				least = w
			}
		case eventFdRead, eventFdWrite:
			if r.descriptors.get(binary.LittleEndian.Uint32(subs[16:])) == nil {
				return 0, errnoBadf
			}
			least = 0
		default:
			return 0, errnoInval
		}
	}
	return least, success
}

// rung reports whether the clock of a subscription has expired after a sleep.
func (r *runner) rung(sub []byte, slept time.Duration) bool {
	if relative(sub) {
		return r.wait(sub) <= slept
	}
	return r.wait(sub) == 0
}

func relative(sub []byte) bool { return binary.LittleEndian.Uint16(sub[40:])&1 == 0 }

// wait returns the time until the clock of a subscription expires.
func (r *runner) wait(sub []byte) time.Duration {
	at := binary.LittleEndian.Uint64(sub[24:])
	if relative(sub) {
		return time.Duration(min(at, 1<<63-1))
	}
	now := r.continuation.log.Number(record.MonotonicClock, r.image.now())
	if binary.LittleEndian.Uint32(sub[16:]) == clockRealtime {
		now = r.continuation.wallClock()
	}
	return max(0, time.Duration(min(at, 1<<63-1))-time.Duration(now))
}

// putEvent writes the event of a subscription. Files are always ready.
func putEvent(event, sub []byte) {
	clear(event)
	copy(event, sub[:8]) // userdata
	event[10] = sub[8]
	if sub[8] == eventClock {
		return
	}
	binary.LittleEndian.PutUint64(event[16:], 1) // minimum number of bytes that are ready
}

// sleep suspends the guest for poll_oneoff, at most until its deadline. It reports
// this to the parent, which lets another attempt compute in the meantime.
func (r *runner) sleep(ns int64) {
	if r.continuation.log.Replaying() {
		return
	}
	r.page.SetWaiting(true)
	time.Sleep(min(time.Duration(ns), r.stop.left())) //nolint:forbidigo // it is what the guest asks for
	r.page.SetWaiting(false)
	r.stop.check()
}
