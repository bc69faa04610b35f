package relay

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
)

func TestSkipTo(t *testing.T) {
	marker := []byte("MARKER")
	for _, left := range []int{0, 5, beforeBytes, bufferBytes - 3, 10 * bufferBytes} {
		sent := strings.Repeat("x", left) + "MARKER\r\n"
		for name, r := range map[string]io.Reader{"whole": strings.NewReader(sent), "parts": iotest.HalfReader(strings.NewReader(sent))} {
			before, after, err := SkipTo(marker, r)
			rest, _ := io.ReadAll(r)
			if err != nil || string(after)+string(rest) != "\r\n" || len(before) < min(left, beforeBytes) {
				t.Errorf("%d, %s: %d bytes before, %q after, %v", left, name, len(before), after, err)
			}
		}
	}
	if _, _, err := SkipTo(marker, strings.NewReader(strings.Repeat("x", 2*skipBytes))); !errors.Is(err, errLongAnswer) {
		t.Errorf("too many bytes: %v", err)
	}
}

func TestCopy_keepsBytesThatArriveInParts(t *testing.T) {
	var sent []byte
	for i := 0; len(sent) < 5*bufferBytes; i++ {
		sent = fmt.Appendf(sent, "%d,", i)
	}
	for _, size := range []int{7, 1000, bufferBytes - 1, bufferBytes + 1, len(sent)} {
		guest, host := net.Pipe()
		var writer sync.WaitGroup
		writer.Go(func() {
			for part := range slices.Chunk(sent, size) {
				_, _ = guest.Write(part)
			}
			_ = guest.Close()
		})
		var system bytes.Buffer
		r := New(host)
		r.Out.Reset(struct{ io.Writer }{&system}) // without ReadFrom, as a connection with TLS
		err := errors.Join(r.Copy(5), r.Copy(int64(len(sent)-5)), r.Out.Flush())
		if err != nil || !bytes.Equal(system.Bytes(), sent) {
			t.Errorf("parts of %d bytes: the system has received other bytes, %v", size, err)
		}
		if err := r.Copy(1); !errors.Is(err, ErrUnfinished) {
			t.Errorf("after the end: %v", err)
		}
		writer.Wait()
	}
}

// relayed returns a relay that sends lines, the guest's end and the system's end.
func relayed(ctx context.Context) (guest, system net.Conn, result chan error) {
	guest, host := net.Pipe()
	system, out := net.Pipe()
	r := New(host)
	result = make(chan error, 1)
	go func() {
		result <- r.Run(ctx, out, func() error {
			for {
				if more, err := r.Next(); !more {
					return err
				}
				line, err := r.In.ReadBytes('\n')
				if err != nil {
					return ErrUnfinished
				}
				r.Expect()
				_, _ = r.Out.Write(line)
			}
		})
	}()
	return guest, system, result
}

func TestRun(t *testing.T) {
	for name, test := range map[string]struct {
		act  func(guest, system net.Conn, end func())
		want error
	}{
		"guest leaves between commands": {func(guest, _ net.Conn, _ func()) { _ = guest.Close() }, nil},
		"guest leaves in a command": {func(guest, _ net.Conn, _ func()) {
			_, _ = guest.Write([]byte("half"))
			_ = guest.Close()
		}, ErrUnfinished},
		"guest does not wait": {func(guest, system net.Conn, _ func()) {
			_, _ = guest.Write([]byte("a\n"))
			_, _ = io.ReadFull(system, make([]byte, 2))
			_ = guest.Close()
		}, ErrUnanswered},
		"guest reads the answer": {func(guest, system net.Conn, _ func()) {
			_, _ = guest.Write([]byte("a\n"))
			_, _ = io.ReadFull(system, make([]byte, 2))
			go func() { _, _ = system.Write([]byte("b")) }()
			_, _ = io.ReadFull(guest, make([]byte, 1))
			_ = guest.Close()
		}, nil},
		"system leaves": {func(_, system net.Conn, _ func()) { _ = system.Close() }, io.EOF},
		"task ends":     {func(_, _ net.Conn, end func()) { end() }, nil},
		"task ends in a command": {func(guest, system net.Conn, end func()) {
			_, _ = guest.Write([]byte("a\n"))
			_, _ = io.ReadFull(system, make([]byte, 2))
			end()
		}, ErrUnanswered},
	} {
		ctx, end := context.WithCancel(t.Context())
		guest, system, result := relayed(ctx)
		test.act(guest, system, end)
		if err := <-result; !errors.Is(err, test.want) || (err == nil) != (test.want == nil) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
		if _, err := guest.Write([]byte("x")); err == nil {
			t.Errorf("%s: the guest's stream is open", name)
		}
		end()
		_, _ = guest.Close(), system.Close()
	}
}

// TestRun_carriesMuch sends more than fits into the buffers, both ways at once.
func TestRun_carriesMuch(t *testing.T) {
	guest, system, result := relayed(t.Context())
	line := append(bytes.Repeat([]byte("x"), 10_000), '\n')
	go func() { _, _ = io.Copy(system, system) }() // an echo
	go func() {
		for range 100 {
			_, _ = guest.Write(line)
		}
	}()
	for range 100 {
		got := make([]byte, len(line))
		if _, err := io.ReadFull(guest, got); err != nil || !bytes.Equal(got, line) {
			t.Fatal(err)
		}
	}
	_ = guest.Close()
	if err := <-result; err != nil {
		t.Error(err)
	}
}

// TestRun_sendsWholeCommands checks that nothing of a command is left when the guest ends
// the connection with its next one.
func TestRun_sendsWholeCommands(t *testing.T) {
	_, host := net.Pipe()
	system, out := net.Pipe()
	sent := make(chan []byte, 1)
	go func() {
		b, _ := io.ReadAll(system)
		sent <- b
	}()
	r := New(host)
	command := bytes.Repeat([]byte("x"), bufferBytes+1)
	err := r.Run(t.Context(), out, func() error {
		_, first := r.Out.Write(command[:10])
		_, second := r.Out.Write(command[10:])
		return errors.Join(first, second)
	})
	_ = out.Close()
	if got := <-sent; err != nil || len(got) != len(command) {
		t.Errorf("the system received %d of %d bytes, %v", len(got), len(command), err)
	}
}
