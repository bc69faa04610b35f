package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
)

// logText collects the lines of a log.
type logText struct {
	mu    sync.Mutex
	lines []string
}

func (l *logText) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, string(line))
	return len(line), nil
}

// has reports whether one line contains all words.
func (l *logText) has(words ...string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.lines, func(line string) bool {
		return !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(line, w) })
	})
}

// mustWait waits until a server without a cluster logs a warning with all
// words. The server must neither be admitted nor stop.
func (s *server) mustWait(words ...string) {
	s.t.Helper()
	eventually(s.t, fmt.Sprintf("%s warns %q", s.ID(), words), func() bool {
		if s.admitted.Load() || s.Err() != nil {
			s.t.Fatalf("%s does not wait: admitted %v, error %v", s.ID(), s.admitted.Load(), s.Err())
		}
		return s.warnings.has(words...)
	})
}
