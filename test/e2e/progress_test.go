package e2e

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// reporter is a part of sharedGuest that reports progress every 20 ms. Its last report
// immediately follows another one.
const reporter = `package main

import (
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
)

var _ = guest.Handle("steps", func(ctx *guest.Context, n int) (int, error) {
	for i := range n {
		if i%10 == 0 {
			ctx.Log.Info("step", "n", i)
		}
		if err := ctx.Progress(guest.Steps{Done: i, Total: n}); err != nil {
			return 0, err
		}
		time.Sleep(20 * time.Millisecond)
	}
	_ = ctx.Progress(guest.Steps{Done: n, Total: n, Note: "nearly"})
	return n, ctx.Progress(guest.Steps{Done: n, Total: n, Note: "over"})
})
`

// TestProgressIsSeenEverywhere reads the progress of a running task from every
// node, by polling and by following. The last report must still exist
// afterwards.
func TestProgressIsSeenEverywhere(t *testing.T) {
	t.Parallel()
	cluster := inprocess.NewCluster(t, 3)
	c := cluster.Client()
	if _, _, err := c.Modules.PushFile(t.Context(), "reporter", sharedGuest(t)); err != nil {
		t.Fatal(err)
	}
	// This one does not end before every node has shown it.
	s, err := c.Tasks.Submit(t.Context(), wire.Call{Task: "reporter.steps", Input: json.RawMessage("1000000")})
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range cluster.Nodes {
		own := n.Client()
		var got *wire.Task
		testnode.Poll(t, "progress at "+n.URL(), func() (err error) {
			if got, err = own.Tasks.Get(t.Context(), s.ID); err == nil && got.Progress == nil {
				err = fmt.Errorf("none: %+v", got)
			}
			return err
		})
		if got.State != wire.StateStarted || got.StartedAt.IsZero() || !strings.HasPrefix(string(got.Progress), `{"done":`) {
			t.Errorf("at %s: %s since %s, %s", n.URL(), got.State, got.StartedAt, got.Progress)
		}
		listed := 0
		for one, err := range own.Tasks.List(t.Context(), windrow.TaskFilter{}) {
			if err != nil {
				t.Fatal(err)
			}
			listed++
			if one.State != wire.StateStarted || one.Progress != nil {
				t.Errorf("in the list at %s: %s, %s", n.URL(), one.State, one.Progress)
			}
		}
		if listed != 1 {
			t.Errorf("%d tasks in the list at %s", listed, n.URL())
		}
	}
	if _, err := c.Tasks.Revoke(t.Context(), s.ID, true); err != nil {
		t.Fatal(err)
	}
	if s, err = c.Tasks.Submit(t.Context(), wire.Call{Task: "reporter.steps", Input: json.RawMessage("40")}); err != nil {
		t.Fatal(err)
	}
	const last = `{"done":40,"total":40,"note":"over"}`
	for _, n := range cluster.Nodes {
		var text, end string
		var told []string
		for news, err := range n.Client().Tasks.Follow(t.Context(), s.ID, windrow.LogOptions{}) {
			if err != nil {
				t.Fatal(err)
			}
			text, end = text+news.Text, news.State
			if news.Progress != nil {
				told = append(told, string(news.Progress))
			}
		}
		if strings.Count(text, "msg=step") != 4 || end != wire.StateSuccess || len(told) == 0 || told[len(told)-1] != last {
			t.Errorf("followed at %s: %q, %q, %s", n.URL(), text, told, end)
		}
		got, err := n.Client().Tasks.Wait(t.Context(), s.ID)
		if err != nil || string(got.Progress) != last || len(got.Attempts) != 1 || string(got.Attempts[0].Progress) != last {
			t.Errorf("afterwards at %s: %s, %+v, %v", n.URL(), got.Progress, got.Attempts, err)
		}
	}
}

// TestFollowOutlivesItsNode follows a task while the node that serves the
// stream dies, and then the leader. Every line and the end must arrive exactly
// once.
func TestFollowOutlivesItsNode(t *testing.T) {
	t.Parallel()
	cluster := testnode.NewCluster(t, 3, "--role", "server")
	cluster.AddWorker()
	c := cluster.Client()
	if _, _, err := c.Modules.PushFile(t.Context(), "reporter", sharedGuest(t)); err != nil {
		t.Fatal(err)
	}
	// Three servers tolerate the loss of one, so each is restarted before the
	// next one is killed.
	for _, victim := range []*testnode.Node{cluster.Follower(), cluster.Leader()} {
		s, err := c.Tasks.Submit(t.Context(), wire.Call{Task: "reporter.steps", Input: json.RawMessage("300")})
		if err != nil {
			t.Fatal(err)
		}
		servers := []string{victim.URL()}
		for _, n := range cluster.Others(victim) {
			servers = append(servers, n.URL())
		}
		own, err := windrow.New(windrow.Config{Servers: servers})
		if err != nil {
			t.Fatal(err)
		}
		defer own.Close()
		var text, last, end string
		killed := false
		for news, err := range own.Tasks.Follow(t.Context(), s.ID, windrow.LogOptions{}) {
			if err != nil {
				t.Fatal(err)
			}
			text, end = text+news.Text, news.State
			if news.Progress != nil {
				last = string(news.Progress)
			}
			if !killed && strings.Contains(text, "n=10\n") {
				killed = true
				victim.Kill()
			}
		}
		for n := 0; n < 300; n += 10 {
			if line := fmt.Sprintf("msg=step n=%d\n", n); strings.Count(text, line) != 1 {
				t.Errorf("%q comes %d times in %q", line, strings.Count(text, line), text)
			}
		}
		if !killed || end != wire.StateSuccess || last != `{"done":300,"total":300,"note":"over"}` {
			t.Errorf("killed %v, ended with %q, told %s last", killed, end, last)
		}
		victim.Start()
		cluster.WaitCaughtUp(victim)
	}
}
