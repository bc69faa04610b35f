package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestLogsGoOn verifies that no line is lost if the node closes the connection.
func TestLogsGoOn(t *testing.T) {
	var asked []string
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked = append(asked, r.URL.Query().Get("after"))
		n := len(asked)
		fmt.Fprintf(w, "id: 1-%d-w\nevent: log\ndata: {\"attempt\":1,\"text\":\"line %d\\n\"}\n\n", 7*n, n)
		if n == 3 {
			fmt.Fprint(w, "event: end\ndata: {\"state\":\"success\"}\n\n")
		}
	}))
	t.Cleanup(s.Close)
	t.Setenv("WINDROW_SERVER", s.URL)
	o := invoke(t, "", "task", "logs", "-f", clitest.IDA).Want(t, cli.ExitOK)
	if o.Stdout != "line 1\nline 2\nline 3\n" || o.Stderr != "" || strings.Join(asked, " ") != " 1-7-w 1-14-w" {
		t.Errorf("%q, %q, asked after %q", o.Stdout, o.Stderr, asked)
	}
}

// TestGetShowsProgress shows a running task.
func TestGetShowsProgress(t *testing.T) {
	over := make(chan struct{})
	n := inprocess.New(t).UseScript(func(ctx context.Context, a *host.Attempt) queue.Outcome {
		a.OnLog([]byte("begun\n"))
		a.OnProgress([]byte(`{"done":1,"total":2,"note":"mails"}`))
		select {
		case <-over:
		case <-ctx.Done():
		}
		return queue.Outcome{OK: true, Result: []byte("2")}
	})
	n.Start()
	t.Setenv("WINDROW_SERVER", n.URL())
	invoke(t, "", "push", "--name", "bar", wasmFile(t, "noop")).Want(t, cli.ExitOK)
	id := strings.TrimSpace(invoke(t, "", "task", "submit", "bar").Want(t, cli.ExitOK).Stdout)
	testnode.Poll(t, "the progress", func() error {
		if o := invoke(t, "", "task", "show", id).Want(t, cli.ExitOK); !strings.Contains(o.Stdout, "██████████░░░░░░░░░░  50 %  1/2  mails") {
			return errors.New(o.Stdout)
		}
		return nil
	})
	close(over)
	if o := invoke(t, "", "task", "wait", id, "--logs").Want(t, cli.ExitOK); o.Stdout != "2\n" || o.Stderr != "begun\n" {
		t.Errorf("%q %q", o.Stdout, o.Stderr)
	}
}
