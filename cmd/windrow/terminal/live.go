package terminal

import (
	"fmt"
	"io"
	"strings"
)

// Live is a part of a terminal that shows changing text. Each text replaces the one
// before.
type Live struct {
	Out   io.Writer
	lines int // height of the current text
}

// Escape sequences of terminals. Without wrapping, a long line cannot make the text
// higher than its number of lines.
const (
	clearLine = "\x1b[K"
	clearRest = "\x1b[J"
	wrapOff   = "\x1b[?7l"
	wrapOn    = "\x1b[?7h"
)

// Draw replaces the text. It writes everything together, so that nothing flickers.
func (l *Live) Draw(text string) error {
	var b strings.Builder
	b.WriteString(wrapOff)
	if l.lines > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", l.lines)
	}
	b.WriteByte('\r')
	l.lines = 0
	for line := range strings.Lines(text) {
		b.WriteString(strings.TrimSuffix(line, "\n") + clearLine + "\r\n")
		l.lines++
	}
	b.WriteString(clearRest + wrapOn)
	_, err := io.WriteString(l.Out, b.String())
	return err
}
