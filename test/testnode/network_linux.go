package testnode

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"
)

// Network consists of several hosts on one switch. Each host is a network
// namespace. Tests can disconnect hosts.
type Network struct {
	t      testing.TB
	prefix string
	hosts  int
}

// networks counts the networks of this process, for their names.
var networks atomic.Uint32

// NewNetwork creates a network with the given number of hosts. It skips the
// test if the system does not permit this.
func NewNetwork(t testing.TB, hosts int) *Network {
	t.Helper()
	w := &Network{t: t, prefix: fmt.Sprintf("wr%d-%d", os.Getpid(), networks.Add(1)), hosts: hosts}
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("needs ip: apt-get install iproute2")
	}
	if out, err := exec.Command("ip", "netns", "add", w.name(0)).CombinedOutput(); err != nil {
		t.Skipf("this system cannot create network namespaces, which needs root: %s", strings.TrimSpace(string(out)))
	}
	t.Cleanup(w.remove)
	w.ip("-n", w.name(0), "link", "add", "switch", "type", "bridge")
	w.ip("-n", w.name(0), "link", "set", "switch", "up")
	for i := 1; i <= hosts; i++ {
		w.ip("netns", "add", w.name(i))
		w.ip("-n", w.name(0), "link", "add", w.cable(i), "type", "veth", "peer", "name", "eth0", "netns", w.name(i))
		w.ip("-n", w.name(0), "link", "set", w.cable(i), "master", "switch", "up")
		w.ip("-n", w.name(i), "link", "set", "lo", "up")
		w.ip("-n", w.name(i), "address", "add", w.IP(i)+"/24", "dev", "eth0")
		w.ip("-n", w.name(i), "link", "set", "eth0", "up")
	}
	return w
}

func (w *Network) name(host int) string  { return fmt.Sprintf("%s-%d", w.prefix, host) }
func (w *Network) cable(host int) string { return fmt.Sprintf("cable%d", host) }

// IP returns the address of a host. The first host has the number 1.
func (w *Network) IP(host int) string { return fmt.Sprintf("10.77.0.%d", host) }

func (w *Network) ip(args ...string) {
	w.t.Helper()
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		w.t.Fatalf("ip %s: %v: %s", strings.Join(args, " "), err, out)
	}
}

func (w *Network) remove() {
	for i := range w.hosts + 1 {
		_ = exec.Command("ip", "netns", "delete", w.name(i)).Run() // fails if the namespace was never created
	}
}

// Pull disconnects a host from the network. Plug connects it again.
func (w *Network) Pull(host int) {
	w.t.Helper()
	w.ip("-n", w.name(0), "link", "set", w.cable(host), "down")
}

// Plug undoes Pull.
func (w *Network) Plug(host int) {
	w.t.Helper()
	w.ip("-n", w.name(0), "link", "set", w.cable(host), "up")
}

// Node returns a node on a host. Its clients run on the same host, so that they
// reach it even if the network fails.
func (w *Network) Node(host int, flags ...string) *Node {
	w.t.Helper()
	n := New(w.t, flags...)
	n.HTTPAddr, n.RaftAddr = w.IP(host)+":8080", w.IP(host)+":8090"
	n.Wrap = []string{"ip", "netns", "exec", w.name(host)}
	n.Dial = w.dial
	return n
}

// dial connects from the namespace of the target host.
func (w *Network) dial(ctx context.Context, network, addr string) (net.Conn, error) {
	host := 0
	for i := 1; i <= w.hosts; i++ {
		if strings.HasPrefix(addr, w.IP(i)+":") {
			host = i
		}
	}
	if host == 0 {
		return nil, fmt.Errorf("%s is nobody's address", addr)
	}
	var conn net.Conn
	err := w.inside(host, func() (err error) {
		conn, err = (&net.Dialer{}).DialContext(ctx, network, addr)
		return err
	})
	return conn, err
}

// Listen lets the test itself listen on a port of a host, until it ends.
func (w *Network) Listen(host, port int) (ln net.Listener) {
	w.t.Helper()
	err := w.inside(host, func() (err error) {
		ln, err = net.Listen("tcp", net.JoinHostPort(w.IP(host), strconv.Itoa(port)))
		return err
	})
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = ln.Close() })
	return ln
}

// inside calls open in the namespace of a host, or of the switch for 0. What it opens stays in that namespace.
func (w *Network) inside(host int, open func() error) error {
	there, err := os.Open(filepath.Join("/run/netns", w.name(host)))
	if err != nil {
		return err
	}
	defer there.Close()
	runtime.LockOSThread()
	home, err := os.Open("/proc/thread-self/ns/net")
	if err == nil {
		defer home.Close()
		err = unix.Setns(int(there.Fd()), unix.CLONE_NEWNET)
	}
	if err != nil {
		runtime.UnlockOSThread()
		return fmt.Errorf("enter %s: %w", w.name(host), err)
	}
	err = open()
	if back := unix.Setns(int(home.Fd()), unix.CLONE_NEWNET); back == nil {
		runtime.UnlockOSThread() // otherwise the thread ends with the goroutine
	}
	return err
}
