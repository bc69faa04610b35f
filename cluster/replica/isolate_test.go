package replica

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
)

// server is a replica with a log that survives its restarts.
type server struct {
	*Replica
	t      *testing.T
	dir    string
	log    [][]byte // starts with entry 1
	heard  []uint64 // indexes of the entries that the observers received
	moves  int
	missed int // number of times that the observers started again
}

func newServer(t *testing.T) *server {
	s := &server{t: t, dir: t.TempDir()}
	s.open()
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func (s *server) open() {
	s.t.Helper()
	var err error
	s.Replica, err = Open(Options{
		Logger: slog.New(slog.DiscardHandler), Isolated: filepath.Join(s.dir, "isolated"), Program: "test",
		Store: store.Options{Dir: filepath.Join(s.dir, "state"), MemTable: 8 << 20, Window: 1 << 40},
		Observers: []*Observer{{Name: "test", Applied: func(index uint64, e *state.Effects) {
			s.heard = append(s.heard, index)
			s.moves += len(e.Transitions)
		}, Missed: func(uint64) { s.missed++ }}},
	})
	if err != nil {
		s.t.Fatal(err)
	}
	s.UseLog(func(index uint64) ([]byte, uint64, error) { return s.log[index-1], 1, nil })
}

// crash loses everything that is in no checkpoint, and applies the log again.
func (s *server) crash() {
	s.t.Helper()
	image := s.t.TempDir()
	if err := os.CopyFS(image, os.DirFS(s.dir)); err != nil {
		s.t.Fatal(err)
	}
	_ = s.Close()
	s.dir = image
	s.open()
	for i, entry := range s.log {
		s.Apply(uint64(i+1), 1, entry)
	}
}

func (s *server) entry(cmds ...command.Command) []command.Result {
	s.t.Helper()
	var encoded [][]byte
	for _, c := range cmds {
		encoded = append(encoded, command.Encode(c))
	}
	b := command.EncodeBatch(1e18+int64(len(s.log)), encoded...)
	return s.raw(b)
}

func (s *server) raw(entry []byte) []command.Result {
	s.log = append(s.log, entry)
	return s.Apply(uint64(len(s.log)), 1, entry)
}

// records returns all keys and values of the state machine.
func (s *server) records() string {
	s.t.Helper()
	if err := s.Checkpoint(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	var b strings.Builder
	err := s.Store().Scan(nil, nil, false, func(k, v []byte) bool {
		if store.IsOwn(k) {
			return true
		}
		b.Write(k)
		b.WriteString("=")
		b.Write(v)
		b.WriteString("\n")
		return true
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return b.String()
}

func variable(name string) *command.PutDocument {
	return &command.PutDocument{Kind: command.KindVariable, Namespace: "default", Name: name}
}

// tooLong is a name that the API refuses and that does not fit into a key of
// the store.
var tooLong = strings.Repeat("x", 70000)

func call(id queue.ID, queueName string) *command.Submit {
	spec := queue.DefaultSpec("default", "mod", "main")
	spec.Queue = queueName
	return &command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{spec},
		List: []command.Call{{ID: id, Payload: (&queue.Payload{}).Append(nil)}}}}
}

var mod = &command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:00",
	Attributes: command.Attributes{Tasks: []string{"main"}}}

// faults holds entries that panic. Each returns the results of its commands.
var faults = map[string]func(*server) []command.Result{
	"while a command is applied": func(s *server) []command.Result {
		return s.entry(variable("a"), variable(tooLong), variable("b"))
	},
	"while a command is decoded": func(s *server) []command.Result {
		return s.raw(command.EncodeBatch(1e18, command.Encode(variable("a")), command.Encode(variable("bad"))[:4], command.Encode(variable("b"))))
	},
}

// TestApply_isolatesWhatPanics checks that the other commands of the entry take
// effect and that observers receive each entry once. Restarts and snapshots
// must keep the isolation.
func TestApply_isolatesWhatPanics(t *testing.T) {
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			s, other, late := newServer(t), newServer(t), newServer(t)
			for _, s := range []*server{s, other} {
				s.entry(mod)
				if s == other { // their checkpoints differ
					s.records()
				}
				s.entry(call(queue.ID{1}, "default"))
				got := fault(s)
				if len(got) != 3 || got[0].Code != command.OK || got[1].Code != command.CodeIsolated || got[2].Code != command.OK {
					t.Fatalf("results %+v", got)
				}
				s.entry(call(queue.ID{2}, "default"))
			}
			if len(s.heard) != 4 || s.moves != 2 {
				t.Errorf("observers heard of entries %v and %d moves", s.heard, s.moves)
			}
			want := s.records()
			if want != other.records() {
				t.Error("two servers differ")
			}
			for _, id := range []queue.ID{{1}, {2}} {
				if _, ok, err := s.TaskState("default", id); !ok || err != nil {
					t.Errorf("task %v: %v %v", id, ok, err)
				}
			}
			other.crash()
			if other.Panics() != 0 || other.records() != want {
				t.Errorf("after a restart: %d panics, or another state", other.Panics())
			}
			var snapshot bytes.Buffer
			if _, _, err := s.WriteSnapshot(t.Context(), &snapshot); err != nil {
				t.Fatal(err)
			}
			if err := late.Restore(&snapshot); err != nil {
				t.Fatal(err)
			}
			if l := late.Machine().Isolated(); late.records() != want || len(l) != 1 || l[0].Index != 3 {
				t.Errorf("a snapshot says %+v, or has another state", l)
			}
			if l := s.Isolated(); len(l) != 1 || len(l[0].Panics) != 1 || !bytes.Equal(l[0].Entry, s.log[2]) || l[0].File == "" {
				t.Errorf("saved: %+v", l)
			}
		})
	}
}

// TestApply_replaysAfterACrash applies the entry again after a restart, because
// no checkpoint contains it. The restart must not panic.
func TestApply_replaysAfterACrash(t *testing.T) {
	s := newServer(t)
	s.entry(variable("a"), variable(tooLong))
	s.crash()
	if s.Panics() != 0 || len(s.Machine().Isolated()) != 1 {
		t.Errorf("%d panics, isolated %+v", s.Panics(), s.Machine().Isolated())
	}
}

// TestCheckpoint_panicIsPutDownToItsEntry uses a record that cannot be written.
// It blocks checkpoints until the entry that created it is isolated.
func TestCheckpoint_panicIsPutDownToItsEntry(t *testing.T) {
	s := newServer(t)
	s.entry(mod)
	s.entry(call(queue.ID{1}, tooLong))
	s.entry(call(queue.ID{2}, "default"))
	if err := s.Checkpoint(t.Context()); !errors.Is(err, store.ErrWriteChanges) {
		t.Fatalf("checkpoint: %v", err)
	}
	s.entry(call(queue.ID{3}, "default"))
	s.records()
	if l := s.Machine().Isolated(); len(l) != 1 || l[0].Index != 2 || s.missed != 1 {
		t.Errorf("isolated %+v", l)
	}
	for id, want := range map[queue.ID]bool{{1}: false, {2}: true, {3}: true} {
		if _, ok, err := s.TaskState("default", id); ok != want || err != nil {
			t.Errorf("task %v: %v %v", id, ok, err)
		}
	}
}

func TestCheckpoint_panicKeepsTheOtherCommands(t *testing.T) {
	s := newServer(t)
	s.entry(mod)
	s.entry(call(queue.ID{1}, "default"), call(queue.ID{2}, tooLong), call(queue.ID{3}, "default"), call(queue.ID{4}, tooLong))
	if err := s.Checkpoint(t.Context()); !errors.Is(err, store.ErrWriteChanges) {
		t.Fatalf("checkpoint: %v", err)
	}
	s.entry(variable("a"))
	for range 2 {
		for id, want := range map[queue.ID]bool{{1}: true, {2}: false, {3}: true, {4}: false} {
			if _, ok, err := s.TaskState("default", id); ok != want || err != nil {
				t.Errorf("task %v: %v %v", id, ok, err)
			}
		}
		s.crash()
	}
}

func TestApply_survivesMorePanicsThanItHasFiles(t *testing.T) {
	s := newServer(t)
	for range maxIsolatedFiles + 5 {
		s.entry(variable(tooLong))
	}
	s.records()
	s.entry(variable(tooLong))
	if files, _ := os.ReadDir(filepath.Join(s.dir, "isolated")); len(files) != maxIsolatedFiles+1 || len(s.Machine().Isolated()) != maxIsolatedFiles+6 {
		t.Errorf("%d files for %d entries", len(files), len(s.Machine().Isolated()))
	}
}

// TestApply_otherVersionStops checks that the server stops. If it ignored the
// command, its state would differ.
func TestApply_otherVersionStops(t *testing.T) {
	for name, entry := range map[string][]byte{
		"verb":    command.EncodeBatch(1e18, []byte{250, 0}),
		"version": command.EncodeBatch(1e18, command.Encode(&command.SetVersion{Version: state.Version + 1})),
		"format":  {99},
		"field":   command.EncodeBatch(1e18, append(command.Encode(&command.Continue{})[:1], 0x40, 1)),
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			s.entry(mod)
			defer func() {
				if err, _ := recover().(error); !errors.Is(err, command.ErrNewer) {
					t.Errorf("panic %v", err)
				}
				if len(s.Isolated()) != 0 || s.AppliedIndex() != 1 {
					t.Error("the entry was passed over")
				}
			}()
			s.raw(entry)
		})
	}
}
