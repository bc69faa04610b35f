package cli

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// PrintJSON prints a value as JSON: on one line for programs, indented on a
// terminal.
func (a *App) PrintJSON(v any) error {
	b, err := a.encode(v)
	if err != nil {
		return err
	}
	_, err = a.Out.Write(append(b, '\n'))
	return err
}

func (a *App) encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if a.Screen.Terminal {
		e.SetIndent("", "  ")
	}
	if err := e.Encode(v); err != nil {
		return nil, fmt.Errorf("encode the output: %w", err)
	}
	return bytes.TrimRight(b.Bytes(), "\n"), nil
}

// Show prints one object as JSON or as a list of properties.
func (a *App) Show(v any, properties func(*terminal.Fields)) error {
	if a.JSON() {
		return a.PrintJSON(v)
	}
	f := &terminal.Fields{}
	properties(f)
	return f.Write(a.Out, a.Screen)
}

// Say reports a change as a sentence. With JSON output, it prints the object
// instead.
func (a *App) Say(v any, format string, args ...any) error {
	if a.JSON() {
		return a.PrintJSON(v)
	}
	_, err := fmt.Fprintln(a.Out, terminal.Clean(fmt.Sprintf(format, args...)))
	return err
}

// ShowList prints up to limit items, or all if limit is 0. The output is a
// table, or a JSON array with one item per line.
func ShowList[T any](a *App, items iter.Seq2[T, error], limit int, t *terminal.Table, row func(T) []string) error {
	if a.JSON() {
		return writeArray(a, items, limit)
	}
	more := false
	for item, err := range items {
		if err != nil {
			return err
		}
		more = limit > 0 && len(t.Rows) == limit
		if more {
			break
		}
		t.Row(row(item)...)
	}
	a.Empty = len(t.Rows) == 0
	if err := t.Write(a.Out, a.Screen); err != nil {
		return err
	}
	if more {
		a.Remark("More than %d; --limit 0 shows all.", limit)
	}
	return nil
}

// Remark prints a line below a table. It is not part of the output that programs
// read.
func (a *App) Remark(format string, args ...any) {
	fmt.Fprintln(a.Err, terminal.Clean(fmt.Sprintf(format, args...)))
}

func writeArray[T any](a *App, items iter.Seq2[T, error], limit int) error {
	separator := "[\n"
	n, more := 0, false
	for item, err := range items {
		if err != nil {
			return err
		}
		more = limit > 0 && n == limit
		if more {
			break
		}
		b, err := a.encode(item)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(a.Out, "%s%s", separator, b); err != nil {
			return err
		}
		separator = ",\n"
		n++
	}
	end := "\n]\n"
	a.Empty = n == 0
	if a.Empty {
		end = "[]\n"
	}
	_, err := io.WriteString(a.Out, end)
	if more {
		a.Remark("More than %d; --limit 0 shows all.", limit)
	}
	return err
}

// CopyText copies text from a guest and removes control characters for a
// terminal. It writes everything that has arrived before it waits for more.
func CopyText(w io.Writer, r io.Reader, onTerminal bool) error {
	if !onTerminal {
		_, err := io.Copy(w, r)
		return err
	}
	in := bufio.NewReaderSize(r, 32<<10)
	var text []rune
	for {
		c, _, err := in.ReadRune()
		if err == nil {
			text = append(text, c)
		}
		if err != nil || in.Buffered() == 0 {
			if _, werr := io.WriteString(w, terminal.CleanLines(string(text))); werr != nil {
				return werr
			}
			text = text[:0]
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// PrintResult prints the result of a task or run as JSON. With raw, it prints a
// string without quotes.
func (a *App) PrintResult(result json.RawMessage, raw bool) error {
	if len(result) == 0 {
		result = json.RawMessage("null")
	}
	var text string
	if raw && json.Unmarshal(result, &text) == nil {
		_, err := fmt.Fprintln(a.Out, text)
		return err
	}
	return a.PrintJSON(result)
}

// Note prints a line on stderr, because stdout is only for results.
func (a *App) Note(line string) { fmt.Fprintln(a.Err, "windrow: "+terminal.Clean(line)) }

// ShowFindings prints problems and how to fix them.
func ShowFindings(out io.Writer, findings []wire.Finding) {
	for _, f := range findings {
		title := f.Severity
		if f.Node != "" {
			title += " on " + f.Node
		}
		fmt.Fprintf(out, "\n%s: %s\n  %s\n", terminal.Clean(title), terminal.Clean(f.Text), terminal.Clean(f.Fix))
	}
}

// Removed reports that something was deleted, because the API returns no
// content then.
func (a *App) Removed(name, what string) error {
	return a.Say(map[string]any{"name": name, "removed": true}, "deleted %s", what)
}

// Moment formats a time together with the time since then.
func (a *App) Moment(t wire.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05.000 UTC") + " (" + a.Ago(t.Time) + ")"
}

// Ago formats a time relative to now.
func (a *App) Ago(t time.Time) string { return terminal.Ago(a.Now(), t) }
