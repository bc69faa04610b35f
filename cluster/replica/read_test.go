package replica

import (
	"encoding/json"
	"flag"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/workflow"
)

var stories = flag.Int("stories", 20, "how often TestReads_seeOneIndex repeats its story")

// story is a log in which every kind of object changes.
type story struct {
	*graphRig
	single, chain, flow queue.ID
}

func newStory(t *testing.T) *story {
	s := &story{graphRig: newGraphRig(t), single: queue.ID{5: 6, 6: 0x70, 8: 0x80}, chain: queue.ID{5: 7, 6: 0x70, 8: 0x80}}
	s.flow = queue.ID{5: 9, 6: 0x70, 8: 0x80, 11: 1}
	return s
}

func (s *story) tell() {
	short, long := queue.Outcome{OK: true, Result: []byte("6")}, queue.Outcome{OK: true, Result: []byte(`"` + strings.Repeat("x", 3000) + `"`)}
	failed := queue.Outcome{Error: &queue.Error{Type: "ValueError", Message: "no"}}
	call := command.Call{ID: s.single, Client: &queue.ClientID{Text: "mine"}, Payload: (&queue.Payload{Args: []byte("[1]")}).Append(nil)}
	specs := []queue.Spec{queue.DefaultSpec("default", "mod", "main")}
	s.do(&command.Submit{Namespace: "default", Calls: command.Calls{Specs: specs, List: []command.Call{call}}})
	assigned, _ := s.Machine().Task(s.single)
	s.do(&command.SaveTaskCheckpoint{ID: s.single, Fence: assigned.Fence, Value: []byte("1")})
	s.end(s.single, long)

	s.begin(task(workflow.NoNode, 0), task(0, workflow.InputFirstArg, 0), task(1, workflow.InputFirstArg, 1))
	s.end(s.chain.Plus(1), long)
	s.end(s.chain.Plus(2), short)
	s.end(s.chain.Plus(3), short)

	s.graphRig.flow(command.WorkflowOptions{}, task(workflow.NoNode, 0), task(0, workflow.InputWhole, 0))
	s.end(s.flow.Plus(1), failed)
	for _, result := range []queue.Outcome{short, long} {
		s.clear(0, 1)
		for node := range uint32(2) {
			g, err := s.Graph(s.flow)
			if err != nil {
				s.t.Fatal(err)
			}
			s.end(g.Task(s.flow, node), result)
		}
	}

	for _, value := range [][]byte{long.Result, short.Result, slices.Concat(long.Result, []byte(" ")), nil} {
		s.do(&command.ChangeState{Namespace: "default", Changes: []queue.StateChange{{Key: "k", Shared: true, Value: value, Delete: value == nil}}})
		s.do(&command.RecordAssetEvent{Namespace: "default", Name: "a"})
	}
}

// clear runs nodes of the ended workflow run again.
func (s *story) clear(nodes ...uint32) {
	p, _, err := s.RunProgress("default", s.flow)
	if err != nil {
		s.t.Fatal(err)
	}
	ended := &command.EndedRun{Record: p.Record}
	for _, n := range p.Nodes {
		ended.Nodes = append(ended.Nodes, command.NodeEnd{State: n.State, Cause: n.Cause, Clears: n.Clears})
	}
	s.do(&command.ClearNodes{Namespace: "default", ID: s.flow, Nodes: nodes, Ended: ended})
}

// reads returns functions that each read one object, by name.
func (s *story) reads() map[string]func() []any {
	all := func(v ...any) []any { return v }
	ctx, ns := s.t.Context(), "default"
	reads := map[string]func() []any{
		"client task": func() []any { return all(s.ClientTask(ns, "mine")) },
		"checkpoint":  func() []any { return all(s.TaskCheckpoint(s.single, queue.Fence{Index: 6})) },
		"state key":   func() []any { return all(s.StateEntry(ns, "", "k")) },
		"state keys":  func() []any { return all(s.StateEntries(&command.StateQuery{Namespace: ns, Limit: 9})) },
		"asset":       func() []any { return all(s.AssetEvents(workflow.AssetName{Namespace: ns, Name: "a"}, 9)) },
		"runs":        func() []any { return all(s.Runs(ctx, workflow.Filter{Namespace: ns, Limit: 9})) },
		"run states":  func() []any { return all(s.RunStates(ns, "etl")) },
		"run by date": func() []any { return all(s.RunFor(ns, "etl", 1)) },
		"progress":    func() []any { return all(s.RunProgress(ns, s.flow)) },
		"node state":  func() []any { return all(s.NodeState(s.flow, 1)) },
		"node result": func() []any { return all(s.NodeResult(s.flow, 1)) },
		"succeeded":   func() []any { return all(s.Succeeded(s.chain)) },
		"history": func() []any {
			return all(s.History(ctx, &history.Query{Namespace: ns, Since: 1e18 - minute, Until: 1e18 + minute, Step: minute}))
		},
		"tasks": func() []any {
			list, next, err := s.Tasks(ctx, queue.Filter{Namespace: ns, Limit: 99})
			for i := range list {
				list[i].RetriedAs = queue.ID{} // a list adds this afterwards
			}
			return all(list, next, err)
		},
	}
	for name, run := range map[string]queue.ID{"chain": s.chain, "workflow run": s.flow} {
		reads[name] = func() []any { return all(s.Run(ns, run)) }
		reads[name+" in detail"] = func() []any { return all(s.RunDetail(ns, run, 9)) }
		reads["tasks of "+name] = func() []any { return all(s.RunTasks(ns, run, 0, 9)) }
	}
	for _, id := range []queue.ID{s.single, s.chain.Plus(2), s.chain.Plus(3), s.flow.Plus(2)} {
		reads["state of task "+id.String()] = func() []any { return all(s.TaskState(ns, id)) }
		reads["task "+id.String()] = func() []any {
			d, ok, err := s.Task(ns, id)
			if !d.Run.IsZero() {
				d.Payload = queue.Payload{} // it is assembled afterwards
			}
			return all(d, ok, err)
		}
	}
	return reads
}

// describe returns the results of a read as a text.
func describe(results []any) string {
	if err, ok := results[len(results)-1].(error); ok {
		return fmt.Sprint("error: ", err)
	}
	text, err := json.Marshal(results)
	return fmt.Sprint(string(text), err)
}

// TestReads_seeOneIndex reads every kind of object while it changes. Each result must equal what
// the same read returns between two entries, at an index that was current during the read.
func TestReads_seeOneIndex(t *testing.T) {
	calm := newStory(t)
	existed := map[string][]string{} // by read and index
	record := func() {
		for name, read := range calm.reads() {
			for len(existed[name]) <= int(calm.index) {
				existed[name] = append(existed[name], describe(read()))
			}
		}
	}
	record()
	calm.applied = record
	calm.tell()

	for i := 0; i < *stories && !t.Failed(); i++ {
		t.Run("", func(t *testing.T) {
			s := newStory(t)
			var done atomic.Bool
			var readers sync.WaitGroup
			defer readers.Wait()
			defer done.Store(true)
			for name, read := range s.reads() {
				readers.Go(func() {
					for !done.Load() {
						from := s.AppliedIndex()
						got := describe(read())
						if to := s.AppliedIndex(); !slices.Contains(existed[name][from:to+1], got) {
							t.Errorf("%s, read from index %d to %d:\n%.2000s\nbefore: %.2000s\nafter: %.2000s", name, from, to, got, existed[name][from], existed[name][to])
							return
						}
						runtime.Gosched()
					}
				})
			}
			s.applied = runtime.Gosched
			s.tell()
		})
	}
}
