package simulation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/clock"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/cmd/node/flags"
	"github.com/windrow-dev/windrow/node"
)

// machine has a disk and clocks, and runs one process at a time.
type machine struct {
	world              *world
	name, role         string
	raftAddr, httpAddr string

	// owner is held by the fault that may stop and start the process. A mutex would stop the virtual time.
	owner   chan struct{}
	process atomic.Pointer[process] // nil while none runs
	dataDir string
	starts  int
	boots   int // a process can only prove the end of those since the last one

	wallAhead  atomic.Int64 // nanoseconds
	diskFull   atomic.Bool  // the node notices it before it writes
	writesFail atomic.Bool
}

// process is one life of a node.
type process struct {
	*node.Node
	sockets   *sockets
	sandboxes *sandboxes
	killed    atomic.Bool
	endWatch  context.CancelFunc
}

func (m *machine) start() {
	w := m.world
	args := []string{
		"--data-dir", m.dataDir, "--node-id", m.name, "--role", m.role, "--http-addr", m.httpAddr, "--raft-addr", m.raftAddr,
		"--join", w.join, "--peer-secret-file", w.secretFile, "--concurrency", "6", "--prepare-languages=false", "--min-free-disk", "320MiB",
	}
	if m.role != node.RoleWorker {
		args = append(args, "--bootstrap-expect", "3", "--secrets-key-file", w.secretFile+".key")
	}
	cfg, err := flags.Parse(args...)
	must(err)
	m.starts++
	if w.seed%4 != 0 { // otherwise, the defaults outlast most faults
		cfg.WorkerTimeout = time.Duration(3+(m.starts+int(m.name[1]))%5) * time.Second // servers disagree
		cfg.DrainTimeout = 2 * time.Second
	}
	if w.seed%3 == 0 { // machines change between two versions of the program, as during upgrades
		cfg.Release = fmt.Sprint("v", (m.starts+int(m.name[1]))%2)
	}
	p := &process{sockets: &sockets{net: w.net, machine: m.name}, sandboxes: &sandboxes{all: w.attempts, machine: m.name}}
	level := slog.LevelInfo
	if *showLogs {
		level = slog.LevelDebug
	}
	log := slog.New(slog.NewTextHandler(logWriter{w, p}, &slog.HandlerOptions{Level: level})).With("machine", m.name)
	if p.Node, err = node.Start(context.Background(), cfg, m.parts(p), log); err != nil {
		w.abort("%s does not start: %v", m.name, err)
	}
	var ctx context.Context
	ctx, p.endWatch = context.WithCancel(context.Background())
	w.background.Go(func() {
		if err := p.Wait(ctx); err != nil && ctx.Err() == nil {
			w.abort("%s has failed: %v", m.name, err)
		}
	})
	m.process.Store(p)
}

func (m *machine) parts(p *process) node.Parts {
	booted := time.Now().Add(-time.Hour)
	return node.Parts{
		Network: p.sockets, Sandboxes: p.sandboxes, LockID: fmt.Sprint(m.name, "/", m.boots),
		Clocks: func() clock.Reading {
			return clock.Reading{Boot: int64(time.Since(booted)), Wall: time.Now().UnixNano() + m.wallAhead.Load()}
		},
		FreeSpace: func() (store.Space, error) {
			if m.diskFull.Load() {
				return store.Space{Total: 1 << 40, Limit: 1 << 30, Low: true}, nil
			}
			return store.Space{Free: 1 << 39, Total: 1 << 40, Limit: 1 << 30}, nil
		},
		WriteFault: func() error {
			if m.writesFail.Load() {
				return syscall.ENOSPC
			}
			return nil
		},
		// With such a short log, a server that was away for some seconds needs a snapshot.
		LogSizes: cluster.LogSizes{SnapshotBytes: 48 << 10, TrailingBytes: 16 << 10, CacheBytes: 16 << 10},
		MemTable: 8 << 20, Reserve: -1,
	}
}

// kill works like kill -9. Goroutines cannot be killed, so the old process loses its network and its
// sandboxes, and closes in the background. The next one gets a copy of its files.
func (m *machine) kill() {
	w, p, old := m.world, m.process.Swap(nil), m.dataDir
	m.dataDir = filepath.Join(w.dir, fmt.Sprint(m.name, "-", m.starts))
	w.pausing <- struct{}{}
	synctest.Wait()
	must(copyFolder(m.dataDir, old))
	p.killed.Store(true)
	p.endWatch()
	p.sockets.kill()
	must(p.sandboxes.Close(context.Background()))
	<-w.pausing
	w.background.Go(func() {
		_ = p.Close() // it cannot reach anybody
		must(os.RemoveAll(old))
	})
}

// stop works like SIGTERM.
func (m *machine) stop() error {
	p := m.process.Swap(nil)
	p.endWatch()
	defer p.sockets.kill()
	return p.Close()
}

// ready returns an error unless the machine runs a node that can serve.
func (m *machine) ready() error {
	p := m.process.Load()
	switch {
	case p == nil:
		return errors.New("it is stopped")
	case p.Server() == nil:
		return nil
	}
	return p.Server().Ready()
}

// copyFolder copies a folder with large sparse files.
func copyFolder(to, from string) error {
	return filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		target := filepath.Join(to, strings.TrimPrefix(path, from))
		if err != nil {
			return err
		}
		if entry.IsDir() {
			return os.Mkdir(target, 0o700)
		}
		return copyFile(target, path)
	})
}

func copyFile(to, from string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer target.Close()
	for end := int64(0); ; {
		start, err := source.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, syscall.ENXIO) { // only a hole follows
			size, err := source.Seek(0, io.SeekEnd)
			return errors.Join(err, target.Truncate(size))
		}
		if err == nil {
			end, err = source.Seek(start, unix.SEEK_HOLE)
		}
		if err == nil {
			_, err = io.Copy(io.NewOffsetWriter(target, start), io.NewSectionReader(source, start, end-start))
		}
		if err != nil {
			return err
		}
	}
}

// logWriter receives the log lines of a process until it is killed.
type logWriter struct {
	world *world
	of    *process
}

func (l logWriter) Write(line []byte) (int, error) {
	if !l.of.killed.Load() {
		l.world.log.add(string(line))
	}
	return len(line), nil
}

// journal collects what the nodes log, and what the simulation does.
type journal struct {
	mu    sync.Mutex
	lines []string
}

func (j *journal) add(line string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, line)
	if *showLogs {
		fmt.Print(line)
	}
}

func (j *journal) note(format string, args ...any) {
	j.add(fmt.Sprintf("time=%s SIMULATION %s\n", time.Now().Format("2006-01-02T15:04:05.000Z07:00"), fmt.Sprintf(format, args...)))
}

// with returns the lines that contain a text.
func (j *journal) with(text string) (lines []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, line := range j.lines {
		if strings.Contains(line, text) {
			lines = append(lines, line)
		}
	}
	return lines
}
