package main

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/mattn/go-isatty"
	"github.com/mattn/go-runewidth"
	"golang.org/x/term"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// screen describes the terminal behind a stream. The zero value describes a pipe
// or a file, whose text has no colours and no limit of its width.
type screen struct {
	terminal bool
	colours  bool
	// size returns the current number of columns and rows.
	size func() (columns, rows int)
}

// usualColumns and usualRows are used if a terminal does not know its size.
const (
	usualColumns = 80
	usualRows    = 24
)

func newScreen(w io.Writer) screen {
	f, ok := w.(*os.File)
	if !ok || !isatty.IsTerminal(f.Fd()) {
		return screen{}
	}
	size := func() (columns, rows int) {
		columns, rows, err := term.GetSize(int(f.Fd()))
		if err != nil || columns <= 0 || rows <= 0 {
			return usualColumns, usualRows
		}
		return columns, rows
	}
	return screen{terminal: true, colours: os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb", size: size}
}

// guard returns the writer for all output to a stream.
func (s screen) guard(w io.Writer) io.Writer {
	if !s.terminal {
		return w
	}
	return &terminalWriter{to: w}
}

// terminalWriter is the last defence for text that nobody has cleaned, and the only one for JSON.
// It writes the control characters that this program never uses as escapes of JSON, such as \u009b.
// Only sequences that begin with ESC [ pass.
type terminalWriter struct {
	to io.Writer

	mu      sync.Mutex
	pending byte // ESC or the first byte of a C1 character, until the next byte is known
}

// Write implements io.Writer.
func (w *terminalWriter) Write(p []byte) (int, error) {
	const escape, c1 = 0x1b, 0xc2
	w.mu.Lock()
	defer w.mu.Unlock()
	out := make([]byte, 0, len(p)+1)
	for _, b := range p {
		before := w.pending
		w.pending = 0
		switch {
		case before == c1 && b >= 0x80 && b < 0xa0:
			out = fmt.Appendf(out, `\u%04x`, b)
			continue
		case before == escape && b != '[':
			out = append(out, `\u001b`...)
		case before != 0:
			out = append(out, before)
		}
		if b == escape || b == c1 {
			w.pending = b
		} else {
			out = append(out, b)
		}
	}
	if _, err := w.to.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}

// width returns the number of columns, or 0 if there is no limit.
func (s screen) width() int {
	if !s.terminal {
		return 0
	}
	columns, _ := s.size()
	return columns
}

// colour is a parameter of the escape sequence that changes the look of text. The
// terminal's theme chooses the actual colours.
type colour string

const (
	plainText colour = ""
	bold      colour = "1"
	red       colour = "31"
	green     colour = "32"
	yellow    colour = "33"
	cyan      colour = "36"
	grey      colour = "90"
)

// paint colours text if the terminal shows colours.
func (s screen) paint(c colour, text string) string {
	if !s.colours || c == plainText || text == "" {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

// stateName returns the word that is shown for a state. The API calls a failed task "failure", as Celery does.
func stateName(state string) string {
	if state == wire.StateFailure {
		return wire.RunFailed
	}
	return state
}

// stateColours contains the colours of the states of tasks, runs, queues, workers
// and nodes.
var stateColours = map[string]colour{
	wire.StateSuccess: green, "ready": green, "leader": green,
	wire.StateStarted: cyan, wire.StateReceived: cyan, wire.RunRunning: cyan,
	wire.StateRetry: yellow, "paused": yellow, "draining": yellow, "drained": yellow, "silent": yellow, "joining": yellow, "warning": yellow,
	wire.StateFailure: red, wire.RunFailed: red, "dead": red, "lost": red, "unreachable": red, "error": red,
	wire.StateRevoked: grey, wire.StateSkipped: grey, wire.StateRemoved: grey, wire.StateUpstreamFailed: grey, wire.RunCancelled: grey, "left": grey,
}

// stateColour returns the colour of a state. After a comma or a space, the text
// can contain details, of which a colour of their own wins: "running, paused".
func stateColour(text string) colour {
	found := plainText
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,()", r) }) {
		if c, ok := stateColours[word]; ok {
			found = c
		}
	}
	return found
}

// textWidth returns the number of columns that text needs.
func textWidth(s string) int { return runewidth.StringWidth(s) }

// cut shortens text to a number of columns.
func cut(s string, columns int) string { return runewidth.Truncate(s, columns, "…") }
