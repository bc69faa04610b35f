package sandbox

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// logCopy collects a log like a parent.
type logCopy struct {
	page       *frame.StatusPage
	head, tail []byte
	missing    int64
	cuts       int
}

func (c *logCopy) chunk(p []byte) { c.head = append(c.head, p...) }
func (c *logCopy) keep(p []byte)  { c.page.AppendLog(p) }
func (c *logCopy) cut()           { c.cuts++ }

func (c *logCopy) end(kept, missing int64) {
	_, end := c.page.LogEnd()
	c.tail, c.missing = end[int64(len(end))-kept:], missing
	c.page.ClearLog()
}

// TestLogTail verifies that the log keeps its beginning and its end, whatever
// the size of the writes.
func TestLogTail(t *testing.T) {
	page := testPage()
	defer func() { _ = page.Close() }()
	rapid.Check(t, func(t *rapid.T) {
		var all []byte
		var got *logCopy
		var l log
		limit := rapid.Int64Range(0, 200_000).Draw(t, "limit")
		for range rapid.IntRange(1, 3).Draw(t, "attempts") {
			all, got = nil, &logCopy{page: page}
			l.reset(limit, got)
			for i := range rapid.IntRange(0, 30).Draw(t, "writes") {
				p := bytes.Repeat([]byte{byte('a' + i)}, rapid.IntRange(0, 90_000).Draw(t, "n"))
				all = append(all, p...)
				if n, err := l.Write(p); n != len(p) || err != nil {
					t.Fatal(n, err)
				}
			}
			l.finish()
		}
		if want := all[max(0, len(all)-frame.MaxTail):]; !bytes.Equal(l.last(), want) {
			t.Fatalf("a tail of %d, want %d", len(l.last()), len(want))
		}
		if l.total != int64(len(all)) || !bytes.HasPrefix(all, got.head) || !bytes.HasSuffix(all, got.tail) {
			t.Fatalf("%d and %d bytes are not beginning and end of %d, total %d", len(got.head), len(got.tail), len(all), l.total)
		}
		missing := max(0, int64(len(all))-limit)
		if got.missing != missing || int64(len(got.head)+len(got.tail))+missing != int64(len(all)) || got.cuts != int(min(missing, 1)) {
			t.Fatalf("%d of %d bytes are missing with a limit of %d: %d + %d + %d, %d cuts", missing, len(all), limit, len(got.head), got.missing, len(got.tail), got.cuts)
		}
	})
}

func TestOutput(t *testing.T) {
	stopped := func(f func()) (err error) {
		defer func() { err, _ = recover().(error) }()
		f()
		return nil
	}
	var o output
	write := func(s string) {
		if n, err := o.Write([]byte(s)); err != nil || n != len(s) {
			t.Errorf("%d of %d bytes: %v", n, len(s), err)
		}
	}
	o.reset(4, nil)
	if err := stopped(func() { write("ab"); write("cd") }); err != nil || string(o.b) != "abcd" {
		t.Error(err, o.b)
	}
	if err := stopped(func() { write("e") }); !errors.Is(err, errOutput) {
		t.Error(err)
	}
	o.set([]byte("xy"))
	if string(o.b) != "xy" {
		t.Errorf("%q", o.b)
	}
	if err := stopped(func() { o.set([]byte("12345")) }); !errors.Is(err, errOutput) {
		t.Error(err)
	}
	o.reset(4, &log{})
	write("into the log")
	if len(o.b) != 0 || o.log.total != 12 {
		t.Errorf("%q %d", o.b, o.log.total)
	}
}

func TestInput(t *testing.T) {
	in := input{b: []byte("abc")}
	if b, err := io.ReadAll(&in); err != nil || string(b) != "abc" {
		t.Error(b, err)
	}
}
