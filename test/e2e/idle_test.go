package e2e

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/test/testnode"
)

// idleEnv makes this test binary a client that opens idle connections to an
// address. The test uses several processes because of the limit of open files.
const idleEnv = "WINDROW_TEST_IDLE"

// idleSourceEnv is the address from which such a client connects.
const idleSourceEnv = "WINDROW_TEST_IDLE_SOURCE"

// idlePerClient is the number of connections of one such process.
const idlePerClient = 4000

// TestIdle_connectionsDoNotStopANode opens 20,000 idle connections to each
// port.
func TestIdle_connectionsDoNotStopANode(t *testing.T) {
	if addr := os.Getenv(idleEnv); addr != "" {
		openIdle(t, addr)
		return
	}
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || limit.Cur < idlePerClient+100 {
		t.Skipf("this system allows too few open files, raise ulimit -n to %d: %v", idlePerClient+100, err)
	}
	t.Parallel()
	n := testnode.Start(t, "--role", "server")
	cl := n.Client()
	for _, addr := range []string{n.RaftAddr, n.HTTPAddr} {
		begun := time.Now()
		for client := range 5 {
			holdIdle(t, addr, client)
		}
		if !n.Running() {
			t.Fatalf("the node ended:\n%s", n.Log())
		}
		if _, err := cl.Cluster.Get(context.Background()); err != nil {
			t.Errorf("beside idle connections to %s: %v", addr, err)
		}
		t.Logf("%d idle connections to %s within %v", 5*idlePerClient, addr, time.Since(begun))
	}
	if code := n.Stop(); code != 0 {
		t.Errorf("exit code %d", code)
	}
}

// holdIdle starts a process that holds idle connections until the test ends.
func holdIdle(t *testing.T, addr string, client int) {
	t.Helper()
	cmd := exec.Command(os.Args[0], "-test.run=^TestIdle_connectionsDoNotStopANode$", "-test.timeout=5m")
	cmd.Env = append(os.Environ(), idleEnv+"="+addr, idleSourceEnv+"="+idleSource(client))
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = in.Close(); _ = cmd.Wait() })
	var opened string
	if _, err := fmt.Fscanln(out, &opened); err != nil || opened != strconv.Itoa(idlePerClient) {
		t.Fatalf("opened %q of %d connections: %v", opened, idlePerClient, err)
	}
}

// idleSource returns a different loopback address for each client. With a single one, most of its
// ports would be in use, and the kernel would search longer and longer for a free one.
func idleSource(client int) string {
	if runtime.GOOS != "linux" {
		return "127.0.0.1" // the only one of other systems
	}
	return fmt.Sprintf("127.0.0.%d", client+2)
}

func openIdle(t *testing.T, addr string) {
	from := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(os.Getenv(idleSourceEnv))}}
	var conns []net.Conn
	for range idlePerClient {
		c, err := from.DialContext(t.Context(), "tcp", addr)
		if err != nil {
			fmt.Println(len(conns), err)
			return
		}
		conns = append(conns, c)
	}
	fmt.Println(len(conns))
	_, _ = os.Stdin.Read(make([]byte, 1)) // waits until the parent closes the pipe
	for _, c := range conns {
		_ = c.Close()
	}
}
