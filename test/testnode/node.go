// Package testnode starts and stops real windrowd processes for tests, and
// provides clients for them. Package inprocess starts the same nodes without a process.
// It never sleeps: it polls for a visible change until a deadline.
package testnode

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/compiled"
)

// patience is the time limit for polling. Only a test that fails waits so long, but one that passes
// can need more than a minute if other programs use the machine, too.
const patience = 3 * time.Minute

// Node is a windrowd process, or a node in this process. It keeps its folder and its addresses across
// restarts.
type Node struct {
	t        testing.TB
	Dir      string
	HTTPAddr string
	RaftAddr string
	Scheme   string // "http" or "https"
	Flags    []string
	Token    string // administrator's token for clients
	CAFile   string // certificate authority that clients trust
	Env      []string
	// DefaultTimeouts starts the node without shortTimeouts. Cluster.AddWorker passes it on from the first server.
	DefaultTimeouts bool
	// Dial connects clients to the node. Nil means the default.
	Dial func(ctx context.Context, network, addr string) (net.Conn, error)
	// Program is the path of windrowd. If it is empty, Binary is used.
	Program string
	// Wrap is a command that runs windrowd, such as ip netns exec.
	Wrap []string
	// Run runs the node until ctx ends, instead of a process. Package inprocess sets it.
	Run func(ctx context.Context, args []string, log io.Writer) error

	process   *os.Process // nil with Run
	terminate func()
	log       *logFile
	done      chan struct{} // nil before the first start
	exitCode  int           // valid once done is closed
	mustFail  bool          // the test has called WaitFailure since the last start

	mu        sync.Mutex
	impatient *windrow.Client
	http      *http.Client
}

// New returns a node that has not been started.
func New(t testing.TB, flags ...string) *Node {
	t.Helper()
	n := &Node{t: t, Dir: t.TempDir(), HTTPAddr: FreeAddr(t), RaftAddr: FreeAddr(t), Scheme: "http", Flags: flags}
	t.Cleanup(n.cleanup)
	return n
}

// Start creates and starts a node.
func Start(t testing.TB, flags ...string) *Node {
	t.Helper()
	n := New(t, flags...)
	n.Start()
	return n
}

// shortTimeouts keep tests quick that kill or stop nodes. Node.Flags override them.
var shortTimeouts = []string{"--worker-timeout=5s", "--drain-timeout=18s"}

// Args returns the arguments with which the node starts.
func (n *Node) Args() []string {
	args := append([]string{"--data-dir", n.DataDir(), "--http-addr", n.HTTPAddr, "--raft-addr", n.RaftAddr}, n.Flags...)
	if !n.DefaultTimeouts {
		args = slices.Concat(shortTimeouts, args)
	}
	if !checkout.Prepared() {
		args = append(args, "--allow-weak-sandbox")
	}
	return args
}

// Launch starts the node without waiting for it.
func (n *Node) Launch() {
	n.t.Helper()
	n.log, n.mustFail = &logFile{}, false
	launch := n.launchProcess
	if n.Run != nil {
		launch = n.launchHere
	}
	wait, done := launch(n.Args()), make(chan struct{})
	n.done = done
	go func() {
		n.exitCode = wait()
		close(done)
	}()
}

// launchProcess starts windrowd, and returns a function that waits for its exit code.
func (n *Node) launchProcess(args []string) (wait func() int) {
	n.t.Helper()
	program := n.Program
	if program == "" {
		program = Binary(n.t)
	}
	args = slices.Concat(n.Wrap, []string{program}, args)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = n.Dir
	cmd.Env = slices.Concat(os.Environ(), Env(n.t), n.Env)
	cmd.Stdout, cmd.Stderr = n.log, n.log
	if err := cmd.Start(); err != nil {
		n.t.Fatalf("start windrowd: %v", err)
	}
	n.process, n.terminate = cmd.Process, func() { _ = cmd.Process.Signal(syscall.SIGTERM) }
	return func() int {
		_ = cmd.Wait()
		return cmd.ProcessState.ExitCode()
	}
}

// Env returns the variables with which Binary compiles only what it needs and no other test has compiled.
func Env(t testing.TB) []string {
	t.Helper()
	return []string{"WINDROW_PREPARE_LANGUAGES=false", "WINDROW_TEST_COMPILED=" + string(compiled.Open(t))}
}

// launchHere is like launchProcess, with Run.
func (n *Node) launchHere(args []string) (wait func() int) {
	n.t.Helper()
	if len(n.Env) > 0 || len(n.Wrap) > 0 || n.Program != "" {
		n.t.Fatal(needsProcess)
	}
	ctx, cancel := context.WithCancel(context.Background())
	n.terminate = cancel
	return func() int {
		defer cancel()
		if err := n.Run(ctx, args, n.log); err != nil {
			fmt.Fprintln(n.log, "windrowd:", err)
			return 1
		}
		return 0
	}
}

const needsProcess = "this needs a process: start the node with package testnode instead of inprocess"

// DataDir returns the node's data folder.
func (n *Node) DataDir() string { return filepath.Join(n.Dir, "data") }

// Start starts the process and waits until it is ready.
func (n *Node) Start() {
	n.t.Helper()
	n.Launch()
	n.WaitReady()
}

// WaitReady waits until the node reports that it is ready.
func (n *Node) WaitReady() {
	n.t.Helper()
	Poll(n.t, "windrowd to be ready", func() error {
		select {
		case <-n.done:
			n.t.Fatalf("windrowd ended instead of becoming ready:\n%s", n.Log())
		default:
		}
		if !strings.Contains(n.Log(), "msg=ready") {
			return errors.New(n.Log())
		}
		return nil
	})
}

// ReadyOrEnd waits until the node is ready or has ended. It reports whether it
// has ended, with the exit code.
func (n *Node) ReadyOrEnd() (code int, ended bool) {
	n.t.Helper()
	Poll(n.t, "windrowd to be ready or to end", func() error {
		switch {
		case !n.Running():
			ended = true
		case !strings.Contains(n.Log(), "msg=ready"):
			return errors.New(n.Log())
		}
		return nil
	})
	if ended {
		return n.Wait(), true
	}
	return 0, false
}

// Kill sends SIGKILL and waits for the end of the process.
func (n *Node) Kill() {
	n.t.Helper()
	n.signal(syscall.SIGKILL)
	n.Wait()
}

// Running reports whether the process is running.
func (n *Node) Running() bool {
	if n.done == nil {
		return false
	}
	select {
	case <-n.done:
		return false
	default:
		return true
	}
}

// Stop sends SIGTERM, waits for the end of the process and returns its exit
// code.
func (n *Node) Stop() int {
	n.t.Helper()
	n.Terminate()
	return n.Wait()
}

// Pause sends SIGSTOP.
func (n *Node) Pause() { n.signal(syscall.SIGSTOP) }

// Resume sends SIGCONT.
func (n *Node) Resume() { n.signal(syscall.SIGCONT) }

func (n *Node) signal(s syscall.Signal) {
	n.t.Helper()
	if n.process == nil {
		n.t.Fatal(needsProcess)
	}
	_ = n.process.Signal(s)
}

// Terminate sends SIGTERM without waiting.
func (n *Node) Terminate() { n.terminate() }

// Wait waits for the end of the node, and returns its exit code.
func (n *Node) Wait() int {
	n.t.Helper()
	select {
	case <-n.done:
	case <-time.After(patience):
		n.t.Fatalf("windrowd did not end by itself:\n%s", n.Log())
	}
	return n.exitCode
}

// WaitFailure waits for the end of the node, and fails the test unless the node has failed and logged reason.
func (n *Node) WaitFailure(reason string) {
	n.t.Helper()
	n.mustFail = true
	if code := n.Wait(); code != 1 || !strings.Contains(n.Log(), reason) {
		n.t.Fatalf("exit code %d, want 1 and %q:\n%s", code, reason, n.Log())
	}
}

// Pid returns the process id.
func (n *Node) Pid() int {
	n.t.Helper()
	if n.process == nil {
		n.t.Fatal(needsProcess)
	}
	return n.process.Pid
}

// Log returns the output of the process since its last start.
func (n *Node) Log() string { return n.log.String() }

// URL returns the node's HTTP address.
func (n *Node) URL() string { return n.Scheme + "://" + n.HTTPAddr }

// Client returns a client for this node only.
func (n *Node) Client() *windrow.Client {
	n.t.Helper()
	return n.dial(windrow.Config{Servers: []string{n.URL()}})
}

// Impatient returns a client that does not repeat requests. It is the same one
// for each call.
func (n *Node) Impatient() *windrow.Client {
	n.t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.impatient == nil {
		n.impatient = n.dial(windrow.Config{Servers: []string{n.URL()}, RetryFor: -1})
	}
	return n.impatient
}

// Client returns a client for the given URLs.
func Client(t testing.TB, urls ...string) *windrow.Client {
	t.Helper()
	return dial(t, windrow.Config{Servers: urls})
}

// dial returns a client with this node's token and transport.
func (n *Node) dial(config windrow.Config) *windrow.Client {
	n.t.Helper()
	config.Token, config.Transport = n.Token, n.transport()
	return dial(n.t, config)
}

func dial(t testing.TB, config windrow.Config) *windrow.Client {
	t.Helper()
	c, err := windrow.New(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// Push uploads guests of test/guests under their names.
func Push(t testing.TB, c *windrow.Client, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, _, err := c.Modules.Push(context.Background(), name, strings.NewReader(string(guests.Wasm(name)))); err != nil {
			t.Fatalf("push %s: %v", name, err)
		}
	}
}

func (n *Node) cleanup() {
	if n.done == nil {
		return
	}
	if n.process != nil {
		_ = n.process.Kill()
	} else {
		n.terminate()
	}
	// A node in this process would wait for its attempts. And sandboxes that outlive a killed
	// node, which other tests check, would slow down those that follow.
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for ended := false; !ended; {
		select {
		case <-n.done:
			ended = true
		case <-tick.C:
		}
		for _, pid := range n.Children() {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	}
	if n.process == nil && n.exitCode != 0 && !n.mustFail {
		n.t.Errorf("the node at %s has failed, or could not be closed", n.HTTPAddr)
	}
	if n.t.Failed() {
		n.t.Logf("log of %s:\n%s", n.HTTPAddr, n.Log())
	}
}

// Poll calls try until it returns no error. It asks less often as time passes, because each call
// takes processor time from the nodes.
func Poll(t testing.TB, what string, try func() error) {
	t.Helper()
	const minPause, maxPause = 5 * time.Millisecond, 50 * time.Millisecond
	tick := time.NewTicker(minPause)
	defer tick.Stop()
	for began := time.Now(); ; <-tick.C {
		err := try()
		if err == nil {
			return
		}
		waited := time.Since(began)
		if waited > patience {
			t.Fatalf("waited %v for %s: %v", patience, what, err)
		}
		tick.Reset(min(max(waited/10, minPause), maxPause))
	}
}

// logFile collects the output of a process.
type logFile struct {
	mu sync.Mutex
	b  strings.Builder
}

var _ io.Writer = (*logFile)(nil)

// Write implements io.Writer.
func (l *logFile) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *logFile) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}
