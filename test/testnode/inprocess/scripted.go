package inprocess

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/test/guests"
)

// Script runs an attempt in place of a guest. It must return when ctx ends, which kills the attempt.
type Script func(ctx context.Context, a *host.Attempt) queue.Outcome

// UseScript replaces the sandboxes of a node that has not started. It then compiles nothing, and
// script runs each attempt at once. A module has the task main, unless it comes from Module.
func (n *Node) UseScript(script Script) *Node {
	n.Parts.Sandboxes = &scripted{script: script, running: map[*host.Attempt]context.CancelCauseFunc{}}
	return n
}

// manifestSection names the section in which Module stores a manifest.
const manifestSection = "inprocess-manifest"

// Module returns a reactor for a node with UseScript. members are those of its manifest, such as
// "tasks":[{"name":"load"}].
func Module(members string) []byte {
	return WithSection(guests.Wasm(guests.Add), manifestSection, fmt.Sprintf(`{"abi":%d,%s}`, abi.Version, members))
}

// WithSection returns a module with a custom section at its end. It changes the digest, but not the behaviour.
func WithSection(module []byte, name, content string) []byte {
	section := append(binary.AppendUvarint(nil, uint64(len(name))), name+content...)
	return slices.Concat(module, binary.AppendUvarint([]byte{0}, uint64(len(section))), section)
}

// scripted implements node.Sandboxes with a Script.
type scripted struct {
	script   Script
	attempts sync.WaitGroup

	mu      sync.Mutex
	running map[*host.Attempt]context.CancelCauseFunc // the cause is the type of the error
}

// Submit implements worker.Host.
func (s *scripted) Submit(a *host.Attempt, done func(host.Result)) {
	ctx, kill := context.WithCancelCause(context.Background())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running[a] = kill
	s.attempts.Go(func() {
		o := s.run(ctx, *a)
		kill(nil)
		s.mu.Lock()
		delete(s.running, a)
		s.mu.Unlock()
		done(host.Result{Began: true, Outcome: o})
	})
}

// run adds to the script's outcome what a sandbox would measure.
func (s *scripted) run(ctx context.Context, a host.Attempt) queue.Outcome {
	var log []byte
	began, forward := time.Now(), a.OnLog
	a.OnLog = func(b []byte) {
		log = append(log, b...)
		forward(b)
	}
	if a.OnBegin != nil {
		a.OnBegin(began)
	}
	o := s.script(ctx, &a)
	if cause := context.Cause(ctx); cause != nil {
		o = queue.Outcome{Error: &queue.Error{Type: cause.Error(), Message: "the attempt was killed"}}
	}
	o.Log, o.LogLen = log[max(0, len(log)-queue.LogTail):], int64(len(log))
	o.Started, o.Finished = began.UnixNano(), time.Now().UnixNano()
	return o
}

// Kill implements worker.Host.
func (s *scripted) Kill(id queue.ID, errType string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for a, kill := range s.running {
		if a.ID == id {
			kill(errors.New(errType))
		}
	}
}

// Close implements node.Sandboxes. The node can start again afterwards.
func (s *scripted) Close(context.Context) error {
	s.mu.Lock()
	for _, kill := range s.running {
		kill(errors.New(queue.ErrWorkerLost))
	}
	s.mu.Unlock()
	s.attempts.Wait()
	return nil
}

// Describe implements upload.Host.
func (*scripted) Describe(_ context.Context, m host.Module) ([]byte, error) {
	module, err := os.ReadFile(m.Path)
	if _, manifest, ok := bytes.Cut(module, []byte(manifestSection)); ok {
		return manifest, nil
	}
	return fmt.Appendf(nil, `{"abi":%d,"tasks":[{"name":"main"}]}`, abi.Version), err
}

// Compile implements upload.Host.
func (*scripted) Compile(context.Context, host.Module) error { return nil }

// PrepareLanguage implements node.Sandboxes.
func (*scripted) PrepareLanguage(context.Context, string) error { return nil }

// Layers implements node.Sandboxes.
func (*scripted) Layers() []string { return nil }

// Drop implements worker.Host. No attempt waits.
func (*scripted) Drop(queue.ID) {}

// TakeBack implements worker.Host. No attempt waits.
func (*scripted) TakeBack(time.Duration) {}

// SetConcurrency implements worker.Host. Only the worker's credit limits the attempts.
func (*scripted) SetConcurrency(int) {}

// Interrupt has no grace period here.
func (s *scripted) Interrupt(id queue.ID) { s.Kill(id, queue.ErrRevoked) }
