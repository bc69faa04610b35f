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
	for range portCount {
		addr := fmt.Sprintf("127.0.0.1:%d", firstPort+(uint32(os.Getpid())*7919+usedPorts.Add(1))%portCount)
		reservation, err := net.ListenPacket("udp", addr)
		if err != nil {
			continue
		}
		if isFree(addr) {
			t.Cleanup(func() { _ = reservation.Close() })
			return addr
		}
		_ = reservation.Close()
	}
	t.Fatal("no port is free")
	return ""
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
