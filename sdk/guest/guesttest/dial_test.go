package guesttest_test

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
	"github.com/windrow-dev/windrow/sdk/guest/guesttest"
)

// greet sends a name to a system in two connections, and returns the responses.
var _ = guest.Handle("greet", func(ctx *guest.Context, name string) (string, error) {
	var work sync.WaitGroup
	out := make([]string, 2)
	for i := range out {
		conn, err := ctx.Dial("greeter")
		if err != nil {
			return "", err
		}
		defer conn.Close()
		work.Go(func() {
			if _, err := io.WriteString(conn, name+"\n"); err == nil {
				b, _ := io.ReadAll(conn)
				out[i] = string(b)
			}
		})
	}
	work.Wait()
	return strings.Join(out, ", "), nil
}, guest.Connections("greeter"))

// patience waits for a system that never responds, until a deadline.
var _ = guest.Handle("patience", func(ctx *guest.Context, _ string) (bool, error) {
	conn, err := ctx.Dial("greeter")
	if err != nil {
		return false, err
	}
	if err := conn.SetDeadline(time.Now().Add(10 * time.Millisecond)); err != nil {
		return false, err
	}
	_, err = conn.Read(make([]byte, 1))
	late := errors.Is(err, os.ErrDeadlineExceeded)
	_ = conn.Close()
	_, err = conn.Read(make([]byte, 1))
	return late && errors.Is(err, net.ErrClosed), nil
})

// greeter returns a system that greets after it has received a line.
func greeter() (net.Conn, error) {
	ours, theirs := net.Pipe()
	go func() {
		defer theirs.Close()
		line, err := bufio.NewReader(theirs).ReadString('\n')
		if err == nil {
			_, _ = io.WriteString(theirs, "Hello, "+strings.TrimSpace(line))
		}
	}()
	return ours, nil
}

func TestDial(t *testing.T) {
	systems := guesttest.Dial(map[string]func() (net.Conn, error){"greeter": greeter})
	a := guesttest.Run(t, "greet", "Ada", systems)
	if got := guesttest.Output[string](t, a); got != "Hello, Ada, Hello, Ada" {
		t.Error(got)
	}
	a = guesttest.Run(t, "patience", "", systems)
	if !guesttest.Output[bool](t, a) {
		t.Error("the connection has no deadline, or can be used after Close")
	}
	a = guesttest.Run(t, "greet", "Ada", guesttest.Dial(nil))
	if a.Failure == nil || !strings.Contains(a.Failure.Message, "guesttest.Dial") {
		t.Errorf("%+v", a.Failure)
	}
}

// order saves the number from the other system, so that no later attempt orders
// again.
var _ = guest.Handle("order", func(ctx *guest.Context, item string) (string, error) {
	var number string
	if ok, err := ctx.LoadCheckpoint(&number); ok || err != nil {
		return number, err
	}
	r, err := ctx.HTTP("shop").Post("/orders", item)
	if err != nil {
		return "", err
	}
	if err := r.JSON(&number); err != nil {
		return "", err
	}
	return number, ctx.Checkpoint(number)
}, guest.Connections("shop"))

func TestHTTPAndKept(t *testing.T) {
	shop := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.URL.Path != "/orders" || r.Header.Get("Content-Type") != "application/json" || string(body) != `"tea"` {
			w.WriteHeader(http.StatusTeapot)
		}
		_, _ = io.WriteString(w, `"4711"`)
	})
	a := guesttest.Run(t, "order", "tea", guesttest.HTTP(map[string]http.Handler{"shop": shop}))
	if got := guesttest.Output[string](t, a); got != "4711" || string(a.Checkpoint) != `"4711"` {
		t.Errorf("%s, and it keeps %s", got, a.Checkpoint)
	}
	again := guesttest.Run(t, "order", "tea", guesttest.WithCheckpoint(a.Checkpoint))
	if got := guesttest.Output[string](t, again); got != "4711" {
		t.Error(got)
	}
	a = guesttest.Run(t, "order", "coffee", guesttest.HTTP(map[string]http.Handler{"shop": shop}))
	if !a.FailedWith("http_status") {
		t.Errorf("%+v", a.Failure)
	}
	a = guesttest.Run(t, "order", "tea", guesttest.HTTP(nil))
	if a.Failure == nil || !strings.Contains(a.Failure.Message, "no connection") {
		t.Errorf("%+v", a.Failure)
	}
	if got := guesttest.Manifest(t).Task("order").Capabilities; len(got) != 1 || got[0] != "connection:shop" {
		t.Errorf("capabilities %v", got)
	}
}
