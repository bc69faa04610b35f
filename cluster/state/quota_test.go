package state

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// limits sets the quotas of a namespace.
func (r *rig) limits(namespace string, set map[command.Quota]int64) {
	n := command.Namespace{}
	for q, v := range set {
		n.Limits[q] = v
	}
	r.do(&command.PutDocument{Kind: command.KindNamespace, Name: namespace, Body: n.Body()})
}

// module uploads a module to a namespace.
func (r *rig) module(namespace, name string) Applied {
	return r.entry(&command.PutDocument{Kind: command.KindModule, Namespace: namespace, Name: name, Digest: "sha256:" + name,
		Attributes: command.Attributes{Tasks: []string{"main"}}})
}

// in submits a task to a namespace.
func (r *rig) in(namespace string, n byte, change func(*queue.Spec, *command.Call)) Applied {
	spec := queue.DefaultSpec(namespace, "mod", "main")
	call := command.Call{ID: id(n), Payload: (&queue.Payload{}).Append(nil)}
	if change != nil {
		change(&spec, &call)
	}
	return r.entry(&command.Submit{Namespace: namespace, Calls: command.Calls{Specs: []queue.Spec{spec}, List: []command.Call{call}}})
}

// refuses checks the code of a refusal, and that its message names the quota.
func refuses(t *testing.T, a Applied, code command.Code, quota command.Quota) {
	t.Helper()
	if r := a.Results[0]; r.Code != code || !strings.Contains(r.Detail, quota.String()) || !strings.Contains(r.Detail, "windrow namespace set") {
		t.Errorf("got %q %q, want %s for quota %s", r.Code, r.Detail, code, quota)
	}
}

func mapOf(n byte, size uint32) command.NewRun {
	return command.NewRun{ID: runNo(n), Kind: "map", TTL: 1e12, Part: command.GraphPart{
		Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")},
		Nodes: []command.GraphNode{{Node: workflow.Node{Name: "all", Kind: workflow.Map, Size: size, From: workflow.NoNode},
			Call: command.Call{Payload: []byte{1, 0}}}},
		Items: []command.GraphItems{{Node: 0, Values: make([][]byte, size)}}}}
}

// Each quota refuses new work with a code and a hint, does not affect other
// namespaces, and accepts new work once there is room.
func TestQuotas(t *testing.T) {
	r := newRig(t)
	r.module("other", "mod")
	r.limits("default", map[command.Quota]int64{command.QuotaTasks: 3, command.QuotaQueues: 2, command.QuotaKeys: 1, command.QuotaThrottleKeys: 1,
		command.QuotaModules: 1})
	r.submit(1, nil)
	refuses(t, r.entry(&command.Submit{Namespace: "default", Runs: []command.NewRun{mapOf(1, 3)}}), command.CodeQuota, command.QuotaTasks)
	if len(r.m.runTable.byID) != 0 {
		t.Error("a refused run is still there")
	}
	r.do(&command.Submit{Namespace: "default", Runs: []command.NewRun{mapOf(1, 2)}})
	refuses(t, r.submit(2, nil), command.CodeQuota, command.QuotaTasks)
	if a := r.in("other", 3, nil); a.Results[0].Code != command.OK {
		t.Errorf("another namespace is refused: %+v", a.Results[0])
	}
	r.do(&command.Revoke{Namespace: "default", ID: id(1)})
	if a := r.submit(2, nil); a.Results[0].Code != command.OK {
		t.Errorf("refused though there is room again: %+v", a.Results[0])
	}
	r.limits("default", map[command.Quota]int64{command.QuotaQueues: 2, command.QuotaKeys: 1, command.QuotaThrottleKeys: 1, command.QuotaModules: 1})
	queueNamed := func(name string) func(*queue.Spec, *command.Call) {
		return func(s *queue.Spec, _ *command.Call) { s.Queue = name }
	}
	r.submit(4, queueNamed("second"))
	refuses(t, r.submit(5, queueNamed("third")), command.CodeTooManyQueues, command.QuotaQueues)
	throttle := func(key string) func(*queue.Spec, *command.Call) {
		return func(_ *queue.Spec, c *command.Call) { c.Throttle = command.Throttle{Key: key, Every: 1e9} }
	}
	r.submit(6, throttle("a"))
	refuses(t, r.submit(7, throttle("b")), command.CodeThrottleFull, command.QuotaThrottleKeys)
	keyed := func(namespace, key string) Applied {
		return r.entry(&command.RecordAssetEvent{Namespace: namespace, Name: "a", Idem: &command.Idempotency{Route: "r", Key: key}})
	}
	keyed("default", "1")
	refuses(t, keyed("default", "2"), command.CodeIdempotencyFull, command.QuotaKeys)
	if a := keyed("other", "2"); a.Results[0].Code != command.OK {
		t.Errorf("another namespace's key is refused: %+v", a.Results[0])
	}
	refuses(t, r.module("default", "second"), command.CodeQuota, command.QuotaModules)
}

// The size of waiting tasks is limited, and they free the space when they are deleted.
func TestQuotas_bytes(t *testing.T) {
	r := newRig(t)
	r.limits("default", map[command.Quota]int64{command.QuotaBytes: 1000})
	large := func(_ *queue.Spec, c *command.Call) { c.Payload = make([]byte, 600) }
	r.submit(1, large)
	refuses(t, r.submit(2, large), command.CodeQuota, command.QuotaBytes)
	r.reload()
	refuses(t, r.submit(2, large), command.CodeQuota, command.QuotaBytes)
	r.do(&command.Revoke{Namespace: "default", ID: id(1)})
	refuses(t, r.submit(2, large), command.CodeQuota, command.QuotaBytes)
	r.delete(r.deletionOf(1))
	if a := r.submit(2, large); a.Results[0].Code != command.OK {
		t.Errorf("refused though there is room again: %+v", a.Results[0])
	}
}

// The schedules of one namespace leave room for those of others.
func TestQuotas_schedules(t *testing.T) {
	r := newRig(t)
	r.limits("default", map[command.Quota]int64{command.QuotaSchedules: 1})
	put := func(namespace, name string) Applied {
		run := mapOf(1, 1)
		run.Part.Specs[0].Namespace = namespace
		return r.entry(&command.PutDocument{Kind: command.KindSchedule, Namespace: namespace, Name: name, Digest: name, Body: []byte("{}"),
			Attributes: command.Attributes{Next: r.now + 1e12, RunTemplate: codec.Encode(&run)}})
	}
	r.module("other", "mod")
	if a := put("default", "a"); a.Results[0].Code != command.OK {
		t.Fatalf("%+v", a.Results[0])
	}
	refuses(t, put("default", "b"), command.CodeTooManySchedules, command.QuotaSchedules)
	if a := put("other", "b"); a.Results[0].Code != command.OK {
		t.Errorf("%+v", a.Results[0])
	}
}

func long(s *queue.Spec, _ *command.Call) { s.Timeout = 24 * 3600e9 }

// Tasks that may run for a day leave a slot to other namespaces, if there are
// any. Short tasks may use all slots.
func TestSlots_longTasksLeaveSlots(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 4)
	r.module("other", "mod")
	for n := range byte(6) {
		r.in("default", n+1, long)
	}
	if n := r.m.Workers()[0].Outstanding; n != 3 {
		t.Fatalf("%d of 4 slots are used", n)
	}
	a := r.in("other", 10, long)
	if len(a.Effects.Assigned) != 1 {
		t.Fatal("a task of another namespace waits for tasks that run for a day")
	}
	r.complete(s, a.Effects.Assigned[0], done("1"))
	if n := r.m.Workers()[0].Outstanding; n != 3 {
		t.Errorf("%d of 4 slots are used", n)
	}
	r.do(&command.DeleteDocument{Kind: command.KindModule, Namespace: "other", Name: "mod"})
	if n := r.m.Workers()[0].Outstanding; n != 4 {
		t.Errorf("%d of 4 slots are used by the only namespace", n)
	}
}

// Tasks that loop forever leave a slot to other namespaces, whatever their
// timeout is and whatever else their namespace runs. Quick tasks may use all
// slots.
func TestSlots_slowTasksLeaveSlots(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 8)
	r.module("other", "mod")
	r.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "quick", Digest: "sha256:q",
		Attributes: command.Attributes{Tasks: []string{"main"}}})
	used := func() uint32 { return r.m.Workers()[0].Outstanding }
	quick := func(s *queue.Spec, _ *command.Call) { s.Module = "quick" }
	r.complete(s, r.submit(1, quick).Effects.Assigned[0], done("1"))
	for n := range byte(12) {
		r.submit(n+10, nil)
	}
	if used() != 7 {
		t.Fatalf("%d of 8 slots are used by tasks that never end", used())
	}
	r.reload()
	a := r.in("other", 100, nil).Effects.Assigned
	if len(a) != 1 {
		t.Fatal("a task of another namespace waits for tasks that never end")
	}
	r.complete(s, a[0], done("1"))
	r.do(&command.Purge{Namespace: "default", Queue: "default"})
	for _, x := range r.m.Workers() {
		r.do(&command.EndSession{Session: x.Session})
	}
	r.do(&command.Purge{Namespace: "default", Queue: "default"})
	r.reload()
	r.worker("v", 8)
	for n := range byte(12) {
		r.submit(n+30, quick)
	}
	if used() != 8 {
		t.Errorf("%d of 8 slots are used by quick tasks", used())
	}
}

func TestSlots_quota(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 4)
	r.limits("default", map[command.Quota]int64{command.QuotaRunning: 2})
	var given []Assigned
	for n := range byte(4) {
		given = append(given, r.submit(n+1, nil).Effects.Assigned...)
	}
	if len(given) != 2 {
		t.Fatalf("%d tasks run, want 2", len(given))
	}
	if a := r.complete(s, given[0], done("1")); len(a.Effects.Assigned) != 1 {
		t.Errorf("%d tasks begin after an end", len(a.Effects.Assigned))
	}
	r.limits("default", nil)
	if n := r.m.Workers()[0].Outstanding; n != 3 {
		t.Errorf("%d tasks run without a quota, want 3", n)
	}
}

// A stopped namespace or module runs no tasks, keeps the waiting ones and
// refuses new ones, also after a reload. Interrupted tasks start again once it
// is resumed.
func TestStop(t *testing.T) {
	stops := map[string]func(r *rig, stopped bool){
		"namespace": func(r *rig, stopped bool) {
			r.do(&command.PutDocument{Kind: command.KindNamespace, Name: "default", Attributes: command.Attributes{Paused: stopped},
				Body: (&command.Namespace{}).Body()})
		},
		"module": func(r *rig, stopped bool) {
			r.do(&command.PutDocument{Kind: command.KindModuleStop, Namespace: "default", Name: "mod", Attributes: command.Attributes{Paused: stopped}})
		},
	}
	for name, set := range stops {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.module("other", "mod")
			s := r.worker("w", 2)
			ran := r.submit(1, nil).Effects.Assigned[0]
			spawns := r.submit(2, nil).Effects.Assigned[0]
			r.submit(3, nil)
			set(r, true)
			kills := 0
			for _, v := range r.m.Workers() {
				_, k := r.m.Outstanding(v.Session)
				kills += len(k)
			}
			if kills != 2 {
				t.Fatalf("%d attempts are stopped, want 2", kills)
			}
			if a := r.submit(4, nil); !strings.HasSuffix(string(a.Results[0].Code), "_stopped") {
				t.Errorf("new work: %+v", a.Results[0])
			}
			r.complete(s, ran, queue.Outcome{Error: &queue.Error{Type: queue.ErrRevoked}})
			child := mapOf(9, 5)
			r.do(&command.Complete{Session: s,
				Results: []command.TaskResult{{ID: spawns.ID, Fence: spawns.Fence, Outcome: queue.Outcome{OK: true}, Runs: []command.NewRun{child}}}})
			r.reload()
			if a := r.entry(&command.Continue{}); len(a.Effects.Assigned) > 0 || len(r.m.runTable.byID) > 0 {
				t.Fatalf("%d tasks and %d runs begin in a stopped %s", len(a.Effects.Assigned), len(r.m.runTable.byID), name)
			}
			if a := r.in("other", 20, nil); len(a.Effects.Assigned) != 1 {
				t.Error("another namespace has to wait")
			} else {
				r.complete(s, a.Effects.Assigned[0], done("1"))
			}
			if q, _ := r.m.Queue("default", "default"); q.Pending != 3 {
				t.Errorf("%d tasks wait, want 3", q.Pending)
			}
			set(r, false)
			r.entry(&command.Continue{})
			if n := r.m.Workers()[0].Outstanding; n != 2 {
				t.Errorf("%d tasks run after the resume, want 2", n)
			}
		})
	}
}

// A task whose descendants keep starting tasks is stopped by the quota of
// descendants. The same applies if the task is replaced by them.
func TestDescendants_bounded(t *testing.T) {
	for _, replace := range []bool{false, true} {
		t.Run(fmt.Sprint("replace ", replace), func(t *testing.T) {
			r := newRig(t)
			r.limits("default", map[command.Quota]int64{command.QuotaDescendants: 100})
			s := r.worker("w", 1000)
			open := r.submit(1, nil).Effects.Assigned
			made, refused := 0, 0
			for n := 0; len(open) > 0; n++ {
				if n > 1000 {
					t.Fatal("it goes on for ever")
				}
				if n == 20 {
					r.reload()
				}
				child := mapOf(0, 5)
				child.ID = queue.ID{0, 0, 0, 0, byte(n >> 8), byte(n), 0x70, 0, 0x80, 1}
				o := queue.Outcome{OK: true}
				if replace {
					o.Defer = &queue.Deferral{Wait: []queue.ID{child.ID}, Replace: true}
				}
				a := r.do(&command.Complete{Session: s, Results: []command.TaskResult{{ID: open[0].ID, Fence: open[0].Fence, Outcome: o, Runs: []command.NewRun{child}}}})
				open = append(open[1:], a.Effects.Assigned...)
				made += len(a.Effects.Assigned)
				for _, mv := range a.Effects.Transitions {
					if mv.To == queue.Failure && mv.Error == string(command.CodeQuota) {
						refused++
					}
				}
			}
			if made != 100 || refused == 0 {
				t.Errorf("%d descendants, %d refused", made, refused)
			}
		})
	}
}

// spaceCommand stops and resumes namespaces and modules, and sets quotas.
func (g *generator) spaceCommand() command.Command {
	stopped := command.Attributes{Paused: g.pick("stopped", "no", "no", "yes") == "yes"}
	switch g.pick("space", "limits", "limits", "module", "forget", "upload") {
	case "module":
		return &command.PutDocument{Kind: command.KindModuleStop, Namespace: g.namespace(), Name: "mod", Attributes: stopped}
	case "forget":
		return &command.DeleteDocument{Kind: command.KindNamespace, Name: g.namespace()}
	case "upload":
		name := g.pick("module", "second", "third")
		if g.pick("gone", "no", "yes") == "yes" {
			return &command.DeleteDocument{Kind: command.KindModule, Namespace: "third", Name: name}
		}
		return &command.PutDocument{Kind: command.KindModule, Namespace: "third", Name: name, Digest: "sha256:00",
			Attributes: command.Attributes{Tasks: []string{"main"}}}
	}
	n := command.Namespace{}
	for _, q := range []command.Quota{command.QuotaTasks, command.QuotaRunning, command.QuotaBytes, command.QuotaKeys, command.QuotaDescendants} {
		if g.pick("limited", "no", "no", "yes") == "yes" {
			n.Limits[q] = rapid.Int64Range(-1, 30).Draw(g.t, "limit")
		}
	}
	return &command.PutDocument{Kind: command.KindNamespace, Name: g.namespace(), Attributes: stopped, Body: n.Body()}
}

// spacesOf describes the usage of namespaces, and of tasks with their
// descendants.
func spacesOf(m *Machine, b *strings.Builder) {
	for _, v := range m.Namespaces() {
		fmt.Fprintf(b, "namespace %+v\n", v)
	}
	roots := map[queue.ID]bool{}
	for id := range m.runTable.families {
		roots[id] = true
	}
	for _, id := range sortedKeys(roots, queue.ID.Compare) {
		fmt.Fprintf(b, "family %+v\n", *m.runTable.families[id])
	}
}

// A waiting run of a workflow without nodes uses nothing, so its namespace uses only
// the definition.
func TestQuotas_runWithoutTasksUsesNothing(t *testing.T) {
	r := newFlowRig(t, command.WorkflowOptions{})
	r.do(&command.ControlWorkflowRuns{Namespace: "default", Workflow: "etl", Action: command.ActionPause})
	r.start(1)
	r.want(1, workflow.Queued)
	if s := r.m.quotas.Of("default"); s.Amounts != (quota.Amounts{GraphBytes: s.GraphBytes}) {
		t.Errorf("usage %+v", *s)
	}
}
