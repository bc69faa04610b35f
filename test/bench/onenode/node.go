//go:build linux

// Package onenode starts a real node for measurements, and reads the resources
// that it uses.
package onenode

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
)

// Node is the windrowd process to measure.
type Node struct {
	URL    string
	Client *windrow.Client

	dir string
	cmd *exec.Cmd
}

// Start starts a node and uploads the guest noop.
func Start(ctx context.Context, bin string) (*Node, error) {
	dir, err := os.MkdirTemp("", "windrow-bench-")
	if err != nil {
		return nil, err
	}
	http, raft := freeAddr(), freeAddr()
	n := &Node{dir: dir, URL: "http://" + http}
	n.cmd = exec.Command(bin, "--data-dir", filepath.Join(dir, "data"), "--http-addr", http, "--raft-addr", raft, "--log-level", "warn")
	n.cmd.Env = append(os.Environ(), "WINDROW_PREPARE_LANGUAGES=false") // it would disturb the measurement
	n.cmd.Stderr = os.Stderr
	if err := n.cmd.Start(); err != nil {
		return nil, err
	}
	if n.Client, err = windrow.New(windrow.Config{Servers: []string{n.URL}}); err == nil {
		_, _, err = n.Client.Modules.Push(ctx, "noop", strings.NewReader(string(guests.Wasm(guests.Noop))))
	}
	for range 20 { // until its sandbox is running
		if err == nil {
			err = n.Run(ctx, canvas.S("noop.main"))
		}
	}
	if err != nil {
		n.Remove()
	}
	return n, err
}

func freeAddr() string {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "127.0.0.1:0"
	}
	defer ln.Close()
	return ln.Addr().String()
}

// Run runs a canvas and waits for its result.
func (n *Node) Run(ctx context.Context, c wire.Canvas) error {
	run, err := n.Client.Runs.SubmitWait(ctx, c)
	if err == nil && run.State != "success" {
		err = fmt.Errorf("it ended as %s", run.State)
	}
	return err
}

// Remove stops the node and deletes its files.
func (n *Node) Remove() {
	if n.cmd.ProcessState == nil {
		_ = n.cmd.Process.Kill()
		_ = n.cmd.Wait()
	}
	_ = os.RemoveAll(n.dir)
}

// Memory returns the resident memory of the process in bytes, without mapped
// files.
func (n *Node) Memory() float64 { return n.proc("status", "RssAnon:") * 1024 }

// Written returns the number of bytes that the process has written to disk, for
// the log and the store.
func (n *Node) Written() float64 { return n.proc("io", "write_bytes:") }

// proc reads a number from a file of the process in /proc.
func (n *Node) proc(file, name string) float64 {
	return Number(fmt.Sprintf("/proc/%d/%s", n.cmd.Process.Pid, file), name)
}

// Number returns the number after a name in a file of lines, or 0.
func Number(file, name string) float64 {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, name); ok {
			if v, err := strconv.ParseFloat(strings.Fields(rest)[0], 64); err == nil {
				return v
			}
		}
	}
	return 0
}

// Main runs the measurement of a command, and cancels its context at a signal.
// If it fails, Main prints the error and exits.
func Main(name string, measure func(context.Context) error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := measure(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, name+":", err)
		os.Exit(1)
	}
}

// Rest waits, to measure an idle node or to pause between two requests.
func Rest(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
