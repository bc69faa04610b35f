package cluster

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// newRaftLogger returns a logger that writes the messages of Raft and its log
// to the node's own log. Messages about normal operation get the debug level.
func newRaftLogger(log *slog.Logger) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Output: io.Discard, Level: hclog.Off})
	l.RegisterSink(raftSink{log: log, repeats: &logThrottle{seen: map[string]*repeatedMessage{}}})
	return l
}

type raftSink struct {
	log     *slog.Logger
	repeats *logThrottle
}

// Accept implements hclog.SinkAdapter.
func (s raftSink) Accept(_ string, level hclog.Level, msg string, args ...any) {
	to := slog.LevelDebug
	switch level {
	case hclog.Warn:
		to = slog.LevelInfo
	case hclog.Error:
		to = slog.LevelWarn
	}
	if msg == "no known peers, aborting election" { // joinOrBootstrap logs what the server waits for
		to = slog.LevelDebug
	}
	if len(args) == 2 && args[1] == any(raft.ErrNothingNewToSnapshot) {
		to = slog.LevelDebug
	}
	if !s.log.Enabled(context.Background(), to) {
		return
	}
	left := 0
	if to > slog.LevelDebug {
		var due bool
		left, due = s.repeats.due(time.Now(), msg+subject(args))
		if !due {
			return
		}
	}
	attrs := append(make([]any, 0, len(args)+2), "event", msg)
	for i := 0; i+1 < len(args); i += 2 {
		value := args[i+1]
		if f, ok := value.(hclog.Format); ok {
			value = formatted(f)
		}
		attrs = append(attrs, fmt.Sprint(args[i]), value)
	}
	if left > 0 {
		attrs = append(attrs, "repeated", left)
	}
	s.log.Log(context.Background(), to, "raft", attrs...)
}

// subject returns the server that a message of Raft is about, or "".
func subject(args []any) string {
	for i := 0; i+1 < len(args); i += 2 {
		switch args[i] {
		case "peer", "target", "server-id", "from", "candidate":
			return fmt.Sprint(" ", args[i+1])
		}
	}
	return ""
}

// logThrottle reduces messages that Raft repeats several times a second while a
// server is away. The first one is logged immediately and the next one after a
// minute. The pause then doubles up to maxRepeatPause.
type logThrottle struct {
	mu   sync.Mutex
	seen map[string]*repeatedMessage
}

// repeatedMessage is a message about one server.
type repeatedMessage struct {
	last, logged time.Time
	pause        time.Duration
	left         int // number of messages dropped since logged
}

const (
	minRepeatPause = time.Minute
	maxRepeatPause = 15 * time.Minute
	maxRepeats     = 1000
)

// due reports whether to log a message, and how many were dropped before it.
func (r *logThrottle) due(now time.Time, key string) (left int, due bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := r.seen[key]
	if m == nil || now.Sub(m.last) > minRepeatPause { // the problem had ended
		if len(r.seen) >= maxRepeats {
			clear(r.seen)
		}
		r.seen[key] = &repeatedMessage{last: now, logged: now, pause: minRepeatPause}
		return 0, true
	}
	m.last = now
	if now.Sub(m.logged) < m.pause {
		m.left++
		return 0, false
	}
	left, m.left = m.left, 0
	m.logged, m.pause = now, min(2*m.pause, maxRepeatPause)
	return left, true
}

// formatted formats a value that hclog leaves to its sinks.
func formatted(f hclog.Format) string {
	if len(f) == 0 {
		return ""
	}
	format, ok := f[0].(string)
	if !ok {
		return fmt.Sprint(f...)
	}
	return fmt.Sprintf(format, f[1:]...)
}
