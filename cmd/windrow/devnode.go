package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// serverOf returns the URL of the first node that the command line uses.
func serverOf(a *app) string {
	if len(a.servers) == 0 {
		return windrow.DefaultServer
	}
	return a.servers[0]
}

// freeLocalAddress returns the address of the only server if that is on this machine, and nothing listens there.
func freeLocalAddress(ctx context.Context, a *app) (netip.AddrPort, bool) {
	host := strings.TrimSuffix(strings.TrimPrefix(serverOf(a), "http://"), "/")
	address, err := netip.ParseAddrPort(strings.Replace(host, "localhost:", "127.0.0.1:", 1))
	if err != nil || len(a.servers) > 1 || !address.Addr().IsLoopback() {
		return address, false
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address.String())
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return address, errors.Is(err, syscall.ECONNREFUSED)
}

// nodeProgram returns the path of windrowd: beside this program, or else in the PATH.
func nodeProgram() (string, error) {
	self, err := os.Executable()
	if err == nil {
		self, err = filepath.EvalSymlinks(self)
	}
	if path, missing := exec.LookPath(filepath.Join(filepath.Dir(self), "windrowd")); err == nil && missing == nil {
		return path, nil
	}
	return exec.LookPath("windrowd")
}

// Settings of the node that windrow dev starts.
const (
	raftPortOffset = 10 // from the HTTP port, as in the defaults of windrowd
	nodeStopTime   = 5 * time.Second
)

// startNode starts windrowd with its data in the current folder, and waits until it is ready. stop ends it.
func startNode(ctx context.Context, a *app, address netip.AddrPort) (stop func(), err error) {
	program, err := nodeProgram()
	if err != nil {
		return nil, usagef("no node runs at %s, and windrowd is not installed: put it beside windrow, or set WINDROW_SERVER", address)
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	raft := cmp.Or(os.Getenv("WINDROW_RAFT_ADDR"), netip.AddrPortFrom(address.Addr(), address.Port()+raftPortOffset).String())
	//nolint:gosec // the user's own environment gives one argument, and no shell reads it
	node := exec.CommandContext(running, program, "--data-dir", project.NodeData, "--log-level", "warn", "--http-addr", address.String(), "--raft-addr", raft)
	node.Stderr, node.WaitDelay = a.errs, nodeStopTime
	node.Cancel = func() error { return node.Process.Signal(syscall.SIGTERM) }
	if err := node.Start(); err != nil {
		cancel()
		return nil, fmt.Errorf("start a node: %w", err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = node.Wait() // it has printed the reason
	}()
	stop = func() { cancel(); <-ended }
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for !isReady(ctx, address) {
		select {
		case <-tick.C:
		case <-ended:
			stop()
			return nil, usagef("the node has not started: fix the error above, or choose " +
				"other ports with --server http://127.0.0.1:PORT and WINDROW_RAFT_ADDR")
		case <-ctx.Done():
			stop()
			return nil, ctx.Err()
		}
	}
	_ = os.WriteFile(filepath.Join(project.NodeData, ".gitignore"), []byte("*\n"), 0o600) // the node works without it
	a.note("started a node with its data in ./" + project.NodeData + ". It stops with this command")
	a.note("the node also listens on " + raft + ". If you need that port, set WINDROW_RAFT_ADDR to another address")
	return stop, nil
}

func isReady(ctx context.Context, address netip.AddrPort) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address.String()+"/readyz", nil)
	if err != nil {
		return false
	}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
}
