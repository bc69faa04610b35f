// Package terminal formats tables, colours and progress for terminals and pipes. It removes control characters
// from text that comes from tasks, and sends no requests.
package terminal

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

// Screen describes the terminal behind a stream. The zero value describes a pipe
// or a file, whose text has no colours and no limit of its width.
type Screen struct {
	Terminal bool
	colours  bool
	// Size returns the current number of columns and rows.
	Size func() (columns, rows int)
}

// usualColumns and usualRows are used if a terminal does not know its size.
const (
	usualColumns = 80
	usualRows    = 24
)

// NewScreen finds out whether w is a terminal, and whether it shows colours.
func NewScreen(w io.Writer) Screen {
	f, ok := w.(*os.File)
	if !ok || !isatty.IsTerminal(f.Fd()) {
		return Screen{}
	}
	size := func() (columns, rows int) {
		columns, rows, err := term.GetSize(int(f.Fd()))
		if err != nil || columns <= 0 || rows <= 0 {
			return usualColumns, usualRows
		}
		return columns, rows
	}
	return Screen{Terminal: true, colours: os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb", Size: size}
}

// Guard returns the writer for all output to a stream.
func (s Screen) Guard(w io.Writer) io.Writer {
	if !s.Terminal {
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

// Width returns the number of columns, or 0 if there is no limit.
func (s Screen) Width() int {
	if !s.Terminal {
		return 0
	}
	columns, _ := s.Size()
	return columns
}

// Colour is a parameter of the escape sequence that changes the look of text. The
// terminal's theme chooses the actual colours.
type Colour string

const (
	plainText Colour = ""
	Bold      Colour = "1"
	Red       Colour = "31"
	Green     Colour = "32"
	Yellow    Colour = "33"
	cyan      Colour = "36"
	grey      Colour = "90"
)

// Paint colours text if the terminal shows colours.
func (s Screen) Paint(c Colour, text string) string {
	if !s.colours || c == plainText || text == "" {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

// StateName returns the word that is shown for a state. The API calls a failed task "failure", as Celery does.
func StateName(state string) string {
	if state == wire.StateFailure {
		return wire.RunFailed
	}
	return state
}

// stateColours contains the colours of the states of tasks, runs, queues, workers
// and nodes.
var stateColours = map[string]Colour{
	wire.StateSuccess: Green, "ready": Green, "leader": Green,
	wire.StateStarted: cyan, wire.StateReceived: cyan, wire.RunRunning: cyan,
	wire.StateRetry: Yellow, "paused": Yellow, "draining": Yellow, "drained": Yellow, "silent": Yellow, "joining": Yellow, "warning": Yellow,
	wire.StateFailure: Red, wire.RunFailed: Red, "dead": Red, "lost": Red, "unreachable": Red, "error": Red,
	wire.StateRevoked: grey, wire.StateSkipped: grey, wire.StateRemoved: grey, wire.StateUpstreamFailed: grey, wire.RunCancelled: grey, "left": grey,
}

// StateColour returns the colour of a state. After a comma or a space, the text
// can contain details, of which a colour of their own wins: "running, paused".
func StateColour(text string) Colour {
	found := plainText
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" ,()", r) }) {
		if c, ok := stateColours[word]; ok {
			found = c
		}
	}
	return found
}

// TextWidth returns the number of columns that text needs.
func TextWidth(s string) int { return runewidth.StringWidth(s) }

// Cut shortens text to a number of columns.
func Cut(s string, columns int) string { return runewidth.Truncate(s, columns, "…") }
