package inprocess

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
)

// Shared is a node that the tests of a package use together, each with a namespace of its own.
// The first test that needs it starts it, and Main stops it.
type Shared struct {
	// New returns the node, which has not started. t lasts until Main ends.
	New func(t testing.TB) *Node

	once       sync.Once
	life       lifetime
	node       *Node
	namespaces atomic.Int64
}

// Get returns the node and a new namespace. The node prints its log at the end if the test fails.
func (s *Shared) Get(t testing.TB) (n *Node, namespace string) {
	t.Helper()
	s.once.Do(func() {
		s.life.TB = t
		n := s.New(&s.life)
		n.Start()
		s.node = n
	})
	if s.node == nil {
		t.Fatal("the shared node did not start")
	}
	t.Cleanup(func() {
		if t.Failed() {
			s.life.failed.Store(true)
		}
	})
	return s.node, fmt.Sprint("test-", s.namespaces.Add(1))
}

// Main runs the tests, and then stops the nodes. Call it in TestMain.
func Main(m *testing.M, nodes ...*Shared) {
	code := m.Run()
	for _, s := range nodes {
		for i := len(s.life.cleanups) - 1; i >= 0; i-- {
			s.life.cleanups[i]()
		}
		if s.life.Failed() {
			code = 1
		}
	}
	os.Exit(code)
}

// lifetime extends the test that starts a shared node to the end of all tests.
type lifetime struct {
	testing.TB
	failed   atomic.Bool
	mu       sync.Mutex
	cleanups []func()
}

// Cleanup implements testing.TB.
func (l *lifetime) Cleanup(f func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cleanups = append(l.cleanups, f)
}

// TempDir implements testing.TB.
func (l *lifetime) TempDir() string {
	dir, err := os.MkdirTemp("", "inprocess")
	if err != nil {
		l.Fatal(err)
	}
	l.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// Failed implements testing.TB.
func (l *lifetime) Failed() bool { return l.failed.Load() }

// Logf implements testing.TB.
func (l *lifetime) Logf(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }

// Errorf implements testing.TB.
func (l *lifetime) Errorf(format string, args ...any) {
	l.failed.Store(true)
	l.Logf(format, args...)
}
