package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestLogs_longOnesKeepBothEnds reads a long log while it grows and afterwards.
func TestLogs_longOnesKeepBothEnds(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t)
	c := n.Client()
	testnode.Push(t, c, guests.Logger)
	id, err := c.Tasks.Submit(t.Context(), wire.Call{Task: "logger.main", Input: json.RawMessage(`100000`)})
	if err != nil {
		t.Fatal(err)
	}
	for _, follow := range []bool{true, false} {
		r, err := c.Tasks.Logs(t.Context(), id.ID, windrow.LogOptions{Follow: follow})
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(r)
		r.Close()
		if text := string(got); err != nil || !strings.HasPrefix(text, "line 1\nline 2\n") || !strings.HasSuffix(text, "\nline 99999\nline 100000\n") ||
			strings.Count(text, " bytes omitted\n") != 1 {
			t.Errorf("follow %v: %d bytes, %v: %.20s … %s", follow, len(got), err, got, got[max(0, len(got)-30):])
		}
	}
}

// TestLongLogIsWhole verifies that a long log is stored completely and can be
// read from every node. Only its end is part of the task's result.
func TestLongLogIsWhole(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	n := inprocess.Start(t, "--role", "server")
	w := inprocess.Start(t, "--role", "worker", "--join", n.URL())
	c := n.Client()
	testnode.Push(t, c, guests.Logger)
	var want strings.Builder
	for i := range 2000 {
		fmt.Fprintf(&want, "line %d\n", i+1)
	}
	id, err := c.Tasks.Submit(ctx, wire.Call{Task: "logger.main", Input: json.RawMessage(`2000`)})
	if err != nil {
		t.Fatal(err)
	}
	for _, asked := range []*testnode.Node{n, w} {
		for _, follow := range []bool{true, false} {
			r, err := asked.Client().Tasks.Logs(ctx, id.ID, windrow.LogOptions{Follow: follow})
			if err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(r)
			r.Close()
			if err != nil || string(got) != want.String() {
				t.Fatalf("follow %v at %s: %d bytes, want %d, %v", follow, asked.URL(), len(got), want.Len(), err)
			}
		}
	}
}
