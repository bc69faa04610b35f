package testnode

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// Link carries the Ethernet frames between a host and the switch through the test's process, which delays, limits or
// drops them. So the nodes use real TCP on a bad line, also where the kernel has no netem.
type Link struct {
	quality        atomic.Pointer[Quality]
	sent, received atomic.Int64
}

// Quality describes a link. The zero value is a perfect one.
type Quality struct {
	RoundTrip     time.Duration
	BitsPerSecond int64 // in each direction; 0 for no limit
	// Away drops all packets without notice, like a failure behind a router.
	Away bool
}

// routerQueue is the time for which a frame can wait for a limited link. Further ones are dropped.
const routerQueue = 100 * time.Millisecond

// Link puts a link between a host and the switch.
func (w *Network) Link(host int) *Link {
	w.t.Helper()
	bridge := fmt.Sprintf("link%d", host)
	w.ip("-n", w.name(0), "link", "add", bridge, "up", "type", "bridge")
	w.ip("-n", w.name(0), "link", "set", w.cable(host), "master", bridge)
	near, far := w.tap(bridge+"near", bridge), w.tap(bridge+"far", "switch")
	l := &Link{}
	l.Set(Quality{})
	go l.carry(near, far, &l.sent)
	go l.carry(far, near, &l.received)
	return l
}

// tap adds a port to a bridge. Each read or write of the file is one frame.
func (w *Network) tap(name, bridge string) (file *os.File) {
	w.t.Helper()
	err := w.inside(0, func() error {
		request, err := unix.NewIfreq(name)
		if err != nil {
			return err
		}
		fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC|unix.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		request.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
		file = os.NewFile(uintptr(fd), name)
		w.t.Cleanup(func() { _ = file.Close() })
		return err
	})
	if err != nil {
		w.t.Fatalf("create a tap device: %v", err)
	}
	w.ip("-n", w.name(0), "link", "set", name, "master", bridge, "up")
	return file
}

// Set changes the quality for the following frames.
func (l *Link) Set(q Quality) { l.quality.Store(&q) }

// Sent returns the bytes that the host has put on the link, including headers and dropped frames.
func (l *Link) Sent() int64 { return l.sent.Load() }

// flyingFrame is a frame on its way.
type flyingFrame struct {
	data    []byte
	arrival time.Time
}

// carry passes frames in one direction, until from is closed.
func (l *Link) carry(from, to *os.File, count *atomic.Int64) {
	flying := make(chan flyingFrame, 4096)
	defer close(flying)
	go func() {
		for f := range flying {
			<-time.After(time.Until(f.arrival))
			_, _ = to.Write(f.data) // a network can lose frames
		}
	}()
	var busyUntil time.Time
	for buf := make([]byte, 1<<16); ; {
		n, err := from.Read(buf)
		if err != nil {
			return
		}
		count.Add(int64(n))
		q, now := l.quality.Load(), time.Now()
		queued := max(busyUntil.Sub(now), 0)
		if (q.Away || queued > routerQueue) && !isARP(buf[:n]) {
			continue
		}
		if q.BitsPerSecond > 0 {
			queued += time.Duration(8*n) * time.Second / time.Duration(q.BitsPerSecond)
		}
		busyUntil = now.Add(queued)
		flying <- flyingFrame{bytes.Clone(buf[:n]), busyUntil.Add(q.RoundTrip / 2)}
	}
}

// isARP reports whether a frame resolves an address, which a router would answer itself.
func isARP(frame []byte) bool {
	const typeAt = 12 // after the two addresses
	return len(frame) >= typeAt+2 && binary.BigEndian.Uint16(frame[typeAt:]) == unix.ETH_P_ARP
}
