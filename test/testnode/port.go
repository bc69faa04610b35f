package testnode

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// Nodes use ports below the range for outgoing connections. Otherwise a connection of another test
// could take a node's port while the node is stopped.
const firstPort, portCount = 10_000, 20_000

var usedPorts atomic.Uint32

// FreeAddr returns a free loopback address, which no other test gets until this one has ended.
//
// The TCP port must stay free for the node. So tests reserve it, also against other processes, by
// holding the UDP port with the same number.
func FreeAddr(t testing.TB) string {
	t.Helper()
	return fmt.Sprint("127.0.0.1:", FreePorts(t, 1))
}

// FreePorts reserves consecutive loopback ports like FreeAddr, and returns the first.
func FreePorts(t testing.TB, count int) int {
	t.Helper()
	for range portCount {
		first := int(firstPort + (uint32(os.Getpid())*7919+usedPorts.Add(uint32(count)))%portCount)
		reserved := 0
		for reserved < count && reserve(t, first+reserved) {
			reserved++
		}
		if reserved == count {
			return first
		}
	}
	t.Fatal("no port is free")
	return 0
}

func reserve(t testing.TB, port int) bool {
	t.Helper()
	addr := fmt.Sprint("127.0.0.1:", port)
	reservation, err := net.ListenPacket("udp", addr)
	if err != nil {
		return false
	}
	t.Cleanup(func() { _ = reservation.Close() })
	return isFree(addr)
}

// isFree reports whether nobody listens on an address. It does not try to listen itself: a process that
// another test forks at that moment would inherit the socket, and block the port until its exec.
func isFree(addr string) bool {
	conn, err := net.DialTimeout("tcp", addr, time.Second)
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}
