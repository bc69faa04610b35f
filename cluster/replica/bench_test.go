package replica

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
)

// BenchmarkOverview measures the reads behind GET /v1/overview, with 100,000 finished tasks, of
// which a fifth failed, and 100,000 waiting ones.
func BenchmarkOverview(b *testing.B) {
	const tasks = 100_000
	r, err := Open(Options{Store: store.Options{Dir: b.TempDir()}})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = r.Close() })
	index := uint64(0)
	do := func(c command.Command) command.Result {
		index++
		return r.Apply(index, 1, command.EncodeBatch(1e18, command.Encode(c)))[0]
	}
	do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:00",
		Attributes: command.Attributes{Tasks: []string{"main"}}})
	next := queue.ID{6: 0x70}
	submit := func() {
		calls := command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}
		for range command.MaxSubmit {
			next = next.Plus(1)
			calls.List = append(calls.List, command.Call{ID: next, Payload: (&queue.Payload{}).Append(nil)})
		}
		do(&command.Submit{Namespace: "default", Calls: calls})
	}
	session := do(&command.OpenSession{Worker: "w"}).Session
	do(&command.SetLimit{Session: session, Seq: 1, Running: command.MaxSubmit})
	for range tasks / command.MaxSubmit {
		submit()
		list, _ := r.Machine().Outstanding(session)
		done := &command.Complete{Session: session}
		for i, a := range list {
			o := queue.Outcome{OK: true}
			if i%5 == 0 {
				o = queue.Outcome{Error: &queue.Error{Type: "http", Message: "customer 4711 timed out after 30 s"}}
			}
			done.Results = append(done.Results, command.TaskResult{ID: a.ID, Fence: a.Fence, Outcome: o})
		}
		do(done)
	}
	do(&command.SetLimit{Session: session, Seq: 2})
	for range tasks / command.MaxSubmit {
		submit()
	}
	for b.Loop() {
		causes := map[string]int{}
		if _, err := r.Failures(b.Context(), queue.FailureFilter{Namespace: "default"},
			func(x *queue.FailedTask) bool { causes[x.Cause()]++; return true }); err != nil || len(causes) != 1 {
			b.Fatal(causes, err)
		}
		if _, err := r.History(b.Context(), &history.Query{Namespace: "default", Since: 1e18 - 24*hour, Until: 1e18 + minute, Step: 24 * hour}); err != nil {
			b.Fatal(err)
		}
		if waits := r.Machine().Waits("default"); len(waits) != 1 || waits[0].Count != tasks {
			b.Fatal(waits)
		}
	}
}
