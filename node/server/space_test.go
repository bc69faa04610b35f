package server

import (
	"log/slog"
	"math"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// checking returns a server with the parts that check needs.
func checking(t testing.TB, low bool) *Server {
	t.Helper()
	r, err := replica.Open(replica.Options{Store: store.Options{Dir: t.TempDir(), Reserve: -1}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	space := func() (store.Space, error) { return store.Space{Free: 100 << 20, Limit: 512 << 20, Low: low}, nil }
	return New(Config{ID: "n7", Replica: r, Memory: memoryAt(0), Disk: resources.NewDisk("n7", space, slog.New(slog.DiscardHandler))})
}

func submitOf(calls int) []byte {
	c := &command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}}
	for i := range calls {
		c.Calls.List = append(c.Calls.List, command.Call{ID: queue.ID{byte(i)}, Payload: (&queue.Payload{Args: []byte(`[1,2,3]`)}).Append(nil)})
	}
	return command.Encode(c)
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
		"new work on a full disk":   {submitOf(1), true, wire.CodeDiskFull},
		"a key on a full disk":      {submitOf(0), true, command.OK},
		"end of work on a full one": {command.Encode(&command.Revoke{Namespace: "default"}), true, command.OK},
	} {
		r := checking(t, tc.low).check(tc.cmd)
		if r.Code != tc.code || tc.code != command.OK && !strings.Contains(r.Detail, "n7") {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestCheckSpace_letsRunningTasksStoreData(t *testing.T) {
	set := []queue.StateChange{{Key: "a"}}
	for name, tc := range map[string]struct {
		cmd  command.Command
		code command.Code
	}{
		"a task's checkpoint": {&command.SaveTaskCheckpoint{ID: queue.ID{1}}, command.OK},
		"a task's state":      {&command.ChangeState{ID: queue.ID{1}, Changes: set}, command.OK},
		"a user's state":      {&command.ChangeState{Changes: set}, wire.CodeDiskFull},
	} {
		if r := checking(t, true).checkSpace(tc.cmd); r.Code != tc.code {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

// While the disk is low, the leader refuses all of its own new work in a call.
// No tick and no run of a backfill counts as done.
func TestCheckSpaceToLead_leavesRunsForLater(t *testing.T) {
	for name, tc := range map[string]struct {
		cmds []command.Command
		want error
	}{
		"a tick":                {[]command.Command{&command.Fire{}}, submit.ErrNoRoom},
		"a backfill":            {[]command.Command{&command.StartRun{}, &command.PutDocument{Kind: command.KindBackfill}}, submit.ErrNoRoom},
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

func BenchmarkCheck(b *testing.B) {
	n, cmd := checking(b, false), submitOf(1)
	for b.Loop() {
		n.check(cmd)
	}
}

// memoryAt returns a heap that is filled to a percentage of its limit.
func memoryAt(percent int64) *resources.Memory {
	return resources.NewMemory(100<<20, func() int64 { return percent << 20 }, slog.New(slog.DiscardHandler))
}

func TestCheckSpace_letsAcceptedWorkDrainWhileMemoryIsLow(t *testing.T) {
	runs := []command.NewRun{{}}
	for name, tc := range map[string]struct {
		cmd         command.Command
		refusedFrom int64 // percent of the limit
	}{
		"a client's run": {&command.Authorized{Command: &command.Submit{Runs: runs}}, 100},
		"a tick":         {&command.Fire{}, 100},
		"a task's run":   {&command.Submit{Runs: runs, Holder: queue.ID{1}}, 125},
		"a signal":       {&command.Authorized{Command: &command.SignalTask{}}, 125},
		"a result":       {&command.Complete{}, math.MaxInt64},
		"a purge":        {&command.Purge{}, math.MaxInt64},
	} {
		s := checking(t, false)
		for _, percent := range []int64{99, 100, 124, 125} {
			s.Memory = memoryAt(percent)
			if r := s.checkSpace(tc.cmd); (r.Code == wire.CodeMemoryFull) != (percent >= tc.refusedFrom) {
				t.Errorf("%s at %d%%: %+v", name, percent, r)
			}
		}
	}
}

func TestCheckSpace_namesTheSmallestServer(t *testing.T) {
	s := checking(t, false)
	full := cluster.Usage{HeapBytes: 2, HeapLimit: 1}
	s.lowFollower.Store(lowFollower([]cluster.Member{
		{ID: "small", State: cluster.MemberFollower, Usage: full},
		{ID: "gone", State: cluster.MemberUnreachable, Usage: full},
	}))
	if r := s.check(submitOf(1)); r.Code != wire.CodeMemoryFull || !strings.Contains(r.Detail, "server small") {
		t.Errorf("%+v", r)
	}
}
