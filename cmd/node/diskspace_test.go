package main

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// checking returns a node with the parts that check needs.
func checking(t testing.TB, low bool) *node {
	t.Helper()
	f, err := cluster.OpenFolder(t.TempDir(), "n7")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	n := &node{folder: f}
	n.disk.log, n.disk.node = slog.New(slog.DiscardHandler), "n7"
	n.disk.look = func() (store.Space, error) { return store.Space{Free: 100 << 20, Limit: 512 << 20, Low: low}, nil }
	return n
}

func submitOf(calls int) []byte {
	c := &command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}}
	for i := range calls {
		c.Calls.List = append(c.Calls.List, command.Call{ID: queue.ID{byte(i)}, Payload: (&queue.Payload{Args: []byte(`[1,2,3]`)}).Append(nil)})
	}
	return command.Encode(shard, c)
}

// The leader keeps commands that cannot be applied out of the log. While its
// disk is low, it also refuses new work.
func TestCheck(t *testing.T) {
	damaged := submitOf(1)
	for name, tc := range map[string]struct {
		cmd  []byte
		low  bool
		code command.Code
	}{
		"sound":                     {submitOf(1), false, command.OK},
		"nothing":                   {nil, false, command.CodeVersion},
		"unknown verb":              {[]byte{0, 250}, false, command.CodeVersion},
		"cut off":                   {damaged[:len(damaged)-2], false, command.CodeVersion},
		"another shard":             {command.Encode(3, &command.Continue{}), false, command.CodeVersion},
		"new work on a full disk":   {submitOf(1), true, wire.CodeDiskFull},
		"a key on a full disk":      {submitOf(0), true, command.OK},
		"end of work on a full one": {command.Encode(shard, &command.Revoke{Namespace: "default"}), true, command.OK},
	} {
		r := checking(t, tc.low).check(tc.cmd)
		if r.Code != tc.code || tc.code != command.OK && !strings.Contains(r.Detail, "n7") {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestCheckDiskSpace_letsRunningTasksStoreData(t *testing.T) {
	set := []queue.StateChange{{Key: "a"}}
	for name, tc := range map[string]struct {
		cmd  command.Command
		code command.Code
	}{
		"a task's checkpoint": {&command.SaveTaskCheckpoint{ID: queue.ID{1}}, command.OK},
		"a task's state":      {&command.ChangeState{ID: queue.ID{1}, Changes: set}, command.OK},
		"a user's state":      {&command.ChangeState{Changes: set}, wire.CodeDiskFull},
	} {
		if r := checking(t, true).checkDiskSpace(tc.cmd); r.Code != tc.code {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

// While the disk is low, the leader refuses all of its own new work in a call.
// No tick and no run of a backfill counts as done.
func TestRoomToLead_leavesRunsForLater(t *testing.T) {
	for name, tc := range map[string]struct {
		cmds []command.Command
		want error
	}{
		"a tick":                {[]command.Command{&command.Fire{}}, submit.ErrLowDisk},
		"a backfill":            {[]command.Command{&command.StartRun{}, &command.PutDocument{Kind: command.KindBackfill}}, submit.ErrLowDisk},
		"results":               {[]command.Command{&command.Complete{}, &command.Complete{}}, nil},
		"a map in a run":        {[]command.Command{&command.Stage{}}, nil},
		"a decision of a run's": {[]command.Command{&command.Decide{}}, nil},
	} {
		if err := checking(t, true).checkSpaceToLead(tc.cmds); err != tc.want { //nolint:errorlint // as it is
			t.Errorf("%s: %v, want %v", name, err, tc.want)
		}
		if err := checking(t, false).checkSpaceToLead(tc.cmds); err != nil {
			t.Errorf("%s, with room: %v", name, err)
		}
	}
}

// The node logs once that the disk is low, and once that it is not low any
// more.
func TestDiskWatch_logsChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text bytes.Buffer
		free := int64(1 << 30)
		w := diskWatch{log: slog.New(slog.NewTextHandler(&text, nil)), node: "n7", look: func() (store.Space, error) {
			return store.Space{Free: free, Limit: 512 << 20, Low: free < 512<<20}, nil
		}}
		for _, free = range []int64{1 << 30, 300 << 20, 200 << 20, 100 << 20, 1 << 30, 1 << 30} {
			<-time.After(lookEvery)
			why := w.full()
			if (why != "") != (free < 512<<20) || why != "" && !strings.Contains(why, "512 MiB") {
				t.Errorf("with %s free: %q", mib(free), why)
			}
		}
		if n := strings.Count(text.String(), "\n"); n != 2 {
			t.Errorf("%d lines:\n%s", n, text.String())
		}
	})
}

func BenchmarkCheck(b *testing.B) {
	n, cmd := checking(b, false), submitOf(1)
	for b.Loop() {
		n.check(cmd)
	}
}
