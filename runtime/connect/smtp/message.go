package smtp

import (
	"bufio"
	"bytes"
)

// copyMessage copies the text after DATA, with the line that ends it. It returns the errors of from.
// Those of to appear when the caller flushes it.
//
// Only \r\n.\r\n ends a message, and valid messages pass unchanged. Servers disagree whether a single \r
// or \n ends a line. So each becomes \r\n, and a dot beside one is escaped: otherwise a text could end
// its message and send commands.
func copyMessage(to *bufio.Writer, from *bufio.Reader) error {
	for proper := true; ; { // whether the line before has ended with \r\n
		start, err := from.Peek(len(".\r\n")) // the end is still to come
		if err != nil {
			return err
		}
		last := proper && string(start) == ".\r\n"
		if !last && start[0] == '.' && start[1] != '.' && (!proper || start[1] == '\r' || start[1] == '\n') {
			_ = to.WriteByte('.')
		}
		if proper, err = copyLine(to, from); err != nil || last {
			return err
		}
	}
}

// copyLine copies a line, and reports whether it has ended with \r\n.
func copyLine(to *bufio.Writer, from *bufio.Reader) (proper bool, err error) {
	for {
		if _, err := from.Peek(len("\r\n")); err != nil {
			return false, err
		}
		part, _ := from.Peek(from.Buffered()) // cannot fail for buffered bytes
		end := bytes.IndexAny(part[:len(part)-1], "\r\n")
		if end < 0 {
			_, _ = to.Write(part[:len(part)-1])
			_, _ = from.Discard(len(part) - 1)
			continue
		}
		_, _ = to.Write(part[:end])
		_, _ = to.WriteString("\r\n")
		if proper = part[end] == '\r' && part[end+1] == '\n'; proper {
			end++
		}
		_, _ = from.Discard(end + 1)
		return proper, nil
	}
}
