package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
)

// printJSON prints a value as JSON: on one line for programs, indented on a
// terminal.
func (a *app) printJSON(v any) error {
	b, err := a.encode(v)
	if err != nil {
		return err
	}
	_, err = a.out.Write(append(b, '\n'))
	return err
}

func (a *app) encode(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if a.screen.terminal {
		e.SetIndent("", "  ")
	}
	if err := e.Encode(v); err != nil {
		return nil, fmt.Errorf("encode the output: %w", err)
	}
	return bytes.TrimRight(b.Bytes(), "\n"), nil
}

// show prints one object as JSON or as a list of properties.
func (a *app) show(v any, properties func(*fields)) error {
	if a.json() {
		return a.printJSON(v)
	}
	f := &fields{}
	properties(f)
	return f.write(a.out, a.screen)
}

// say reports a change as a sentence. With JSON output, it prints the object
// instead.
func (a *app) say(v any, format string, args ...any) error {
	if a.json() {
		return a.printJSON(v)
	}
	_, err := fmt.Fprintln(a.out, clean(fmt.Sprintf(format, args...)))
	return err
}

// showList prints up to limit items, or all if limit is 0. The output is a
// table, or a JSON array with one item per line.
func showList[T any](a *app, items iter.Seq2[T, error], limit int, t *table, row func(T) []string) error {
	if a.json() {
		return writeArray(a, items, limit)
	}
	more := false
	for item, err := range items {
		if err != nil {
			return err
		}
		if more = limit > 0 && len(t.rows) == limit; more {
			break
		}
		t.row(row(item)...)
	}
	a.empty = len(t.rows) == 0
	if err := t.write(a.out, a.screen); err != nil {
		return err
	}
	if more {
		a.remark("More than %d; --limit 0 shows all.", limit)
	}
	return nil
}

// remark prints a line below a table. It is not part of the output that programs
// read.
func (a *app) remark(format string, args ...any) {
	fmt.Fprintln(a.errs, clean(fmt.Sprintf(format, args...)))
}

func writeArray[T any](a *app, items iter.Seq2[T, error], limit int) error {
	separator := "[\n"
	n, more := 0, false
	for item, err := range items {
		if err != nil {
			return err
		}
		if more = limit > 0 && n == limit; more {
			break
		}
		b, err := a.encode(item)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(a.out, "%s%s", separator, b); err != nil {
			return err
		}
		separator = ",\n"
		n++
	}
	end := "\n]\n"
	if a.empty = n == 0; a.empty {
		end = "[]\n"
	}
	_, err := io.WriteString(a.out, end)
	if more {
		a.remark("More than %d; --limit 0 shows all.", limit)
	}
	return err
}

// copyText copies text from a guest and removes control characters for a
// terminal. It writes everything that has arrived before it waits for more.
func copyText(w io.Writer, r io.Reader, terminal bool) error {
	if !terminal {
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
			if _, werr := io.WriteString(w, cleanLines(string(text))); werr != nil {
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
