package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// storySpace is a namespace that random commands do not use.
const storySpace = "story"

// tellStory adds commands that random ones rarely or never contain.
func (w *goldenWriter) tellStory() {
	w.documents()
	w.function()
	s := w.do(&command.OpenSession{Worker: "teller", LockID: "lock", Timeout: 30e9}).Results[0].Session
	w.attempt(&command.OpenSession{Worker: "teller", LockID: "clone"})
	w.do(&command.SetLimit{Session: s, Seq: 1, Running: 2})
	w.ticks(s)
	w.checkpoint(s)
	w.state(s)
	w.children(s)
	w.names(s)
	w.revocations(s)
	w.namespaces()
	w.blobs()
	w.backfill()
	w.quotaWait()
	w.uploads()
	w.refusals()
	w.suspension()
	w.tokens()
}

// tokens revokes a sign-in with the token that its person has created.
func (w *goldenWriter) tokens() {
	w.do(tokenDocument("1", command.TokenAttributes{Name: "ann", Namespaces: []string{storySpace}, SignIn: true}),
		tokenDocument("2", command.TokenAttributes{Name: "ci", Namespaces: []string{storySpace}, Creator: "1", CreatorPerson: "ann"}))
	admin := tokenDocument("admin", command.TokenAttributes{})
	admin.Digest = "aa11"
	w.do(admin)
	w.do(&command.Authorized{Token: "admin", Digest: "aa", Command: &command.Continue{}})
	w.do(&command.RevokeToken{ID: "1"})
	w.attempt(&command.Authorized{Token: "2", Command: &command.RevokeToken{ID: "admin"}})
	w.attempt(&command.RevokeToken{ID: "2"})
}

// do adds an entry of commands that must be accepted.
func (w *goldenWriter) do(cmds ...command.Command) Applied {
	w.t.Helper()
	a := w.attempt(cmds...)
	for i, r := range a.Results {
		if r.Code != command.OK {
			w.t.Fatalf("%T refused: %+v", cmds[i], r)
		}
	}
	return a
}

// attempt adds an entry of commands that may be refused.
func (w *goldenWriter) attempt(cmds ...command.Command) Applied {
	w.now += 1e6
	return w.add(entryOf(w.now, cmds...))
}

func (w *goldenWriter) id() queue.ID {
	w.n++
	return queue.ID{0, 0, 0, 0, 0, 3, 0x70, 0, 0x80, 0, 0, w.n}
}

// calls returns a batch of n tasks.
func (w *goldenWriter) calls(n int) *command.Submit {
	c := &command.Submit{Namespace: storySpace, Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec(storySpace, "mod", "main")}}}
	for range n {
		c.Calls.List = append(c.Calls.List, command.Call{ID: w.id(), Payload: []byte{1, 0}})
	}
	return c
}

func (w *goldenWriter) submit() (queue.ID, Applied) {
	c := w.calls(1)
	return c.Calls.List[0].ID, w.do(c)
}

func (w *goldenWriter) idem(key string) *command.Idempotency {
	return &command.Idempotency{Route: "story", Key: key, Body: [16]byte{1}}
}

// documents creates a document of each kind and deletes those that are not
// needed.
func (w *goldenWriter) documents() {
	w.do(&command.PutDocument{Kind: command.KindModule, Namespace: storySpace, Name: "mod", Digest: "sha256:00",
		Attributes: command.Attributes{Tasks: []string{"main"}}})
	for _, kind := range []string{command.KindModule, command.KindQueue, command.KindPool, command.KindToken, command.KindRoutes, command.KindWorker,
		command.KindAsset,
		command.KindBackfill, command.KindNamespace, command.KindModuleStop, command.KindVariable, command.KindSecret, command.KindConnection,
		command.KindSecretsKey, command.KindRecordKey, command.KindPause} {
		d := &command.PutDocument{Kind: kind, Namespace: storySpace, Name: "short", Digest: "sha256:09", Body: []byte("{}")}
		if kind == command.KindBackfill {
			d.Attributes.Owner, d.IfVersion = storySpace, command.NoVersion
		}
		if kind == command.KindNamespace {
			d.Body = (&command.Namespace{Description: "short"}).Body()
		}
		w.do(d)
		w.do(&command.DeleteDocument{Kind: kind, Namespace: storySpace, Name: "short"})
	}
	w.do(&command.PutDocument{Kind: command.KindWebhook, Namespace: storySpace, Name: "pinged", Body: []byte("{}")},
		&command.PingWebhook{Namespace: storySpace, Name: "pinged", Idem: w.idem("ping")},
		&command.DeleteDocument{Kind: command.KindWebhook, Namespace: storySpace, Name: "pinged"})
	secret := command.Reencrypted{Kind: command.KindSecret, Namespace: storySpace, Name: "key", Version: 1, Body: []byte(`{"sealed":"2"}`)}
	w.do(&command.PutDocument{Kind: secret.Kind, Namespace: secret.Namespace, Name: secret.Name, Body: []byte(`{"sealed":"1"}`)},
		&command.Reencrypt{Documents: []command.Reencrypted{secret}})
}

// ticks lets a task compute the next tick of a schedule: first none, and then a
// time.
func (w *goldenWriter) ticks(s queue.Fence) {
	plan, err := codec.Decode[command.NewRun](planOf("mod"))
	if err != nil {
		w.t.Fatal(err)
	}
	plan.Part.Specs[0].Namespace = storySpace
	w.do(&command.PutDocument{Kind: command.KindSchedule, Namespace: storySpace, Name: "asked", Digest: "1", Body: []byte("{}"),
		Attributes: command.Attributes{RunTemplate: codec.Encode(&plan), NextTickRun: codec.Encode(&plan)}})
	for _, said := range []command.SetNextTick{{Fault: "no time"}, {Next: 2e18}} {
		said.Namespace, said.Name, said.Run = storySpace, "asked", w.id()
		at := w.do(&command.RequestNextTick{Namespace: storySpace, Name: "asked", Version: 1, Run: said.Run, Meta: []byte("{}"),
			Payload: []byte{1, 0}}).Effects.Assigned[0]
		w.do(&command.Complete{Session: s,
			Results: []command.TaskResult{{ID: at.ID, Fence: at.Fence, Outcome: queue.Outcome{OK: true, Result: []byte("1"), Started: 1, Finished: 2}}}})
		w.do(&said)
	}
	w.do(&command.DeleteDocument{Kind: command.KindSchedule, Namespace: storySpace, Name: "asked"})
}

// checkpoint saves a task checkpoint during an attempt and continues the
// backlog.
func (w *goldenWriter) checkpoint(s queue.Fence) {
	_, a := w.submit()
	at := a.Effects.Assigned[0]
	w.do(&command.SaveTaskCheckpoint{ID: at.ID, Fence: at.Fence, Value: []byte("1")}, &command.Continue{Budget: 100})
	w.do(&command.Complete{Session: s,
		Results: []command.TaskResult{{ID: at.ID, Fence: at.Fence, Outcome: queue.Outcome{OK: true, Result: []byte("1"), Started: 1, Finished: 2}}}})
}

// children lets an attempt start a run.
func (w *goldenWriter) children(s queue.Fence) {
	_, a := w.submit()
	at := a.Effects.Assigned[0]
	run, err := codec.Decode[command.NewRun](planOf("mod"))
	if err != nil {
		w.t.Fatal(err)
	}
	run.ID = w.id()
	run.Part.Specs[0].Namespace = storySpace
	o := queue.Outcome{OK: true, Result: []byte("1"), Started: 1, Finished: 2, Children: []queue.ChildRun{{ID: run.ID, Canvas: []byte("{}")}}}
	w.do(&command.Complete{Session: s, Results: []command.TaskResult{{ID: at.ID, Fence: at.Fence, Outcome: o, Runs: []command.NewRun{run}}}})
	replace := queue.Outcome{OK: true, Defer: &queue.Deferral{Wait: []queue.ID{run.ID}, Replace: true}}
	w.do(&command.Complete{Session: s, Results: []command.TaskResult{{ID: at.ID, Fence: at.Fence, Outcome: replace}}}) // too late
}

// suspension lets a node wait for runs, until a person answers it or a signal arrives.
func (w *goldenWriter) suspension() {
	node := step("a")
	node.Decide, node.Starts = workflow.DecideBeforeTask, command.DocumentVersion{Kind: command.KindModule, Name: "mod", Version: 1}
	node.Assignees = []string{"ann"}
	specs := []queue.Spec{queue.DefaultSpec(storySpace, "mod", "main")}
	w.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: storySpace, Name: "waits", Digest: "1", Body: []byte("{}"),
		Workflow: &command.WorkflowOptions{Plan: w.id(), TTL: 1e9}, Graph: &command.GraphPart{Specs: specs, Nodes: []command.GraphNode{node}}})
	run, stage := w.id(), w.id()
	child := command.NewRun{ID: w.id(), Kind: "map", TTL: 1e9, Part: command.GraphPart{Specs: specs, Nodes: []command.GraphNode{step("item")}}}
	w.do(&command.StartRun{Namespace: storySpace, Workflow: "waits", ID: run})
	w.do(&command.Stage{Namespace: storySpace, Stage: stage, Runs: []command.NewRun{child}})
	w.do(&command.Stage{Namespace: storySpace, Stage: stage, Part: 1})
	w.do(&command.Decide{ID: run.Plus(1), Resumes: 1, Suspend: &command.Suspend{Stage: stage, Parts: 2, Wait: []queue.ID{w.id()}, Open: true,
		DecisionState: []byte("{}")}})
	w.do(&command.Answer{Namespace: storySpace, Run: run, Task: run.Plus(1), Result: []byte("1"), By: "ann", Idem: w.idem("answer"),
		Request: command.RequestDigest([]byte("{}"))})
	run, child.ID = w.id(), w.id()
	w.do(&command.StartRun{Namespace: storySpace, Workflow: "waits", ID: run})
	w.do(&command.Decide{ID: run.Plus(1), Resumes: 1, Suspend: &command.Suspend{Runs: []command.NewRun{child}, Open: true, Signal: "go",
		Until: 2e18, OnTimeout: &queue.Outcome{OK: true}}})
	w.do(&command.Answer{Namespace: storySpace, Run: run, Signal: "go", Result: []byte("1")})
	run = w.id()
	w.do(&command.StartRun{Namespace: storySpace, Workflow: "waits", ID: run})
	w.do(&command.Decide{ID: run.Plus(1), Resumes: 1, Suspend: &command.Suspend{Open: true}})
	w.do(&command.Answer{Namespace: storySpace, Run: run, Task: run.Plus(1), By: "ann", Skip: true, Request: command.RequestDigest(nil)})
	run = w.id()
	w.do(&command.StartRun{Namespace: storySpace, Workflow: "waits", ID: run})
	w.do(&command.Decide{ID: run.Plus(1), Resumes: 1,
		Suspend: &command.Suspend{Starts: []command.StartRun{{Namespace: storySpace, Workflow: "waits", ID: w.id()}}}})
	w.do(&command.ControlWorkflowRuns{Namespace: storySpace, Workflow: "waits", Action: command.ActionCancel})
	run = w.id() // the leader's errors can have reasons, too
	w.do(&command.StartRun{Namespace: storySpace, Workflow: "waits", ID: run})
	w.do(&command.Decide{ID: run.Plus(1), Resumes: 1, Outcome: queue.Outcome{Error: queue.NewError(queue.ErrDependency, "replacement_cancelled", run)}})
	run = w.id()
	w.do(&command.StartRun{Namespace: storySpace, Workflow: "waits", ID: run})
	w.attempt(&command.ClearNodes{Namespace: storySpace, ID: run, Nodes: []uint32{0}, Mark: queue.Success, By: "bob"})
	w.do(&command.ClearNodes{Namespace: storySpace, ID: run, Nodes: []uint32{0}, Mark: queue.Success, By: "ann"})
	w.do(&command.ClearNodes{Namespace: storySpace, ID: run, Nodes: []uint32{0}, Ended: endedOf(w.sink, w.m, run), DecisionState: []byte("{}"),
		Code: command.Versions{{Kind: command.KindModule, Name: "mod", Version: 1}}})
	w.do(&command.ControlRun{Namespace: storySpace, ID: run, Action: command.ActionCancel})
}

// names calls a task by its full name, and passes its id on to a second one.
func (w *goldenWriter) names(s queue.Fence) {
	module := &command.PutDocument{Kind: command.KindModule, Namespace: storySpace, Name: "mail", Digest: "sha256:08",
		Attributes: command.Attributes{Tasks: []string{"main", "send_email"}, FullNames: []string{"send_email"}, Parts: []string{"sha256:09"}, SDK: "sha256:0b"}}
	w.do(module)
	other := *module
	other.Name = "other"
	w.attempt(&other) // refused, because the name is taken
	for range 2 {
		c := w.calls(1)
		c.Calls.Specs[0].Module, c.Calls.Specs[0].Task, c.Calls.Specs[0].FullName = "mail", "send_email", true
		c.Calls.List[0].Client = &queue.ClientID{Text: "letter", Reuse: true}
		at := w.do(c).Effects.Assigned[0]
		w.do(&command.Complete{Session: s,
			Results: []command.TaskResult{{ID: at.ID, Fence: at.Fence, Outcome: queue.Outcome{OK: true, Result: []byte("1"), Started: 1, Finished: 2}}}})
	}
}

// revocations revokes a running and a waiting task, and loses their worker.
func (w *goldenWriter) revocations(s queue.Fence) {
	runs, a := w.submit()
	w.submit()
	waits, _ := w.submit()
	w.do(&command.Revoke{Namespace: storySpace, ID: waits, Idem: w.idem("revoke")})
	w.do(&command.Revoke{Namespace: storySpace, ID: runs, Terminate: true})
	w.do(&command.EndSession{Session: s, Begun: []queue.Fence{a.Effects.Assigned[0].Fence}, Reason: "lost"})
}

// namespaces sets quotas, stops a namespace and a module, and resumes them.
func (w *goldenWriter) namespaces() {
	quotas := command.Namespace{Description: "a story"}
	for q := range quotas.Limits {
		quotas.Limits[q] = 1
	}
	space := func(n command.Namespace, paused bool) *command.PutDocument {
		return &command.PutDocument{Kind: command.KindNamespace, Name: storySpace, Body: n.Body(), Attributes: command.Attributes{Paused: paused}}
	}
	module := func(paused bool) *command.PutDocument {
		return &command.PutDocument{Kind: command.KindModuleStop, Namespace: storySpace, Name: "mod", Attributes: command.Attributes{Paused: paused}}
	}
	w.do(space(quotas, false))
	w.attempt(w.calls(3)) // above the quota
	w.do(space(command.Namespace{}, true))
	w.attempt(w.calls(1)) // stopped
	w.do(space(command.Namespace{}, false), module(true))
	w.attempt(w.calls(1))
	w.do(module(false))
	w.submit()
}

// blobs sets the sizes of a module and a task's input. It then exceeds the
// quota.
func (w *goldenWriter) blobs() {
	limit := command.Namespace{}
	limit.Limits[command.QuotaBytes] = 10_000
	w.do(&command.PutDocument{Kind: command.KindNamespace, Name: storySpace, Body: limit.Body()})
	c := w.calls(1)
	c.Calls.List[0].Blobs = []string{"sha256:0a"}
	w.do(c)
	w.do(&command.SizeBlobs{Blobs: []command.BlobSize{{Namespace: storySpace, Digest: "sha256:00", Size: 4000},
		{Namespace: storySpace, Digest: "sha256:0a", Size: 6000}}},
		&command.AppendAudit{Entries: [][]byte{[]byte("{}"), []byte("{}")}})
	w.attempt(w.calls(1)) // above the quota
	w.do(&command.Revoke{Namespace: storySpace, ID: c.Calls.List[0].ID})
	charge := queue.Charge{Bytes: 100, Until: 1 << 62}
	w.do(&command.DeleteFinished{Namespace: storySpace, ReadAfter: 1, Tasks: []command.FinishedTask{{ID: c.Calls.List[0].ID, Attempts: 1, Charge: charge}},
		Runs: []command.FinishedRun{{ID: runNo(250), Charge: charge}}})
	w.submit()
	w.do(&command.DeleteDocument{Kind: command.KindNamespace, Name: storySpace})
}

// backfill controls the runs of a backfill.
func (w *goldenWriter) backfill() {
	plan, err := codec.Decode[command.NewRun](planOf("mod"))
	if err != nil {
		w.t.Fatal(err)
	}
	plan.Part.Specs[0].Namespace = storySpace
	w.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: storySpace, Name: "flow", Digest: "1", Body: []byte("{}"), Graph: &plan.Part,
		Workflow: &command.WorkflowOptions{Plan: w.id(), TTL: 60e9, Leaves: true}})
	for range 2 {
		w.do(&command.StartRun{Namespace: storySpace, Version: 1, Workflow: "flow", ID: w.id(), Meta: []byte("{}"), Backfill: "past", BackfillRuns: 1})
	}
	for _, do := range []command.RunAction{command.ActionPause, command.ActionResume, command.ActionCancel} {
		w.do(&command.ControlWorkflowRuns{Namespace: storySpace, Workflow: "flow", Backfill: "past", Action: do, Idem: w.idem(string('0' + rune(do))),
			Document: &command.PutDocument{Kind: command.KindBackfill, Name: "past", Body: []byte("{}")}})
	}
	w.do(scheduleOf(storySpace, "flow"), &command.ControlWorkflowRuns{Namespace: storySpace, Workflow: "flow", Action: command.ActionResume,
		Schedule: &command.ControlSchedule{Namespace: storySpace, Name: "flow"}})
	w.do(&command.PutDocument{Kind: command.KindModule, Namespace: storySpace, Name: "declares", Digest: "sha256:09", Body: []byte("{}")},
		&command.DeleteDocument{Kind: command.KindModule, Namespace: storySpace, Name: "declares",
			Declared: &command.Declared{Version: 1, Workflows: []string{"gone"}, Schedules: []string{"flow"}}})
}

// quotaWait lets a node wait for the quota for tasks, until it is raised.
func (w *goldenWriter) quotaWait() {
	part := &command.GraphPart{Specs: []queue.Spec{queue.DefaultSpec(storySpace, "mod", "main")}, Nodes: []command.GraphNode{step("map")}}
	part.Nodes[0].Decide = workflow.DecideBeforeTask
	w.do(&command.PutDocument{Kind: command.KindWorkflow, Namespace: storySpace, Name: "crowded", Digest: "1", Body: []byte("{}"), Graph: part,
		Workflow: &command.WorkflowOptions{Plan: w.id(), TTL: 60e9}})
	run := w.id()
	w.do(&command.StartRun{Namespace: storySpace, Workflow: "crowded", ID: run, Meta: []byte("{}")})
	w.limitTasks(50)
	w.do(&command.Decide{ID: run.Plus(1), Resumes: 1, Suspend: &command.Suspend{Tasks: 50, Bytes: 100}})
	w.limitTasks(200)
	w.do(&command.Decide{ID: run.Plus(1), Resumes: 1, Outcome: queue.Outcome{OK: true}})
	w.do(&command.DeleteDocument{Kind: command.KindNamespace, Name: storySpace})
}

func (w *goldenWriter) limitTasks(n int64) {
	set := command.Namespace{}
	set.Limits[command.QuotaTasks] = n
	w.do(&command.PutDocument{Kind: command.KindNamespace, Name: storySpace, Body: set.Body()})
}

// uploads uploads a module with a workflow and a schedule, then without the
// schedule, and in vain.
func (w *goldenWriter) uploads() {
	c := uploadOf("up", 0, w.id())
	c.Schedules = c.Schedules[1:]
	c.Module.Name = "up"
	spec := &c.Workflows[0].Graph.Specs[0]
	spec.Module = "up"
	for _, namespace := range []*string{&c.Module.Namespace, &c.Workflows[0].Namespace, &c.Schedules[0].Namespace, &spec.Namespace} {
		*namespace = storySpace
	}
	w.do(c)
	w.attempt(c)
	c.Previous, c.Schedules = 1, nil
	c.Delete = []command.DeleteDocument{{Kind: command.KindSchedule, Namespace: storySpace, Name: "nightly"}}
	w.do(stagedUpload(c, w.id()))
	w.do(c)
}

// refusals uses missing objects, and reuses an idempotency key for another
// request.
func (w *goldenWriter) refusals() {
	key := w.idem("revoke")
	key.Body = [16]byte{2}
	w.attempt(&command.HandBack{Items: []queue.AssignmentRef{{ID: w.id()}}, To: []queue.Fence{{Index: 1, Ord: 1}}},
		&command.RecordDeliveries{Namespace: storySpace, Name: "none"},
		&command.SaveTaskCheckpoint{ID: w.id()}, &command.ControlSchedule{Namespace: storySpace, Name: "none"},
		&command.Purge{Namespace: storySpace, Queue: "default", Idem: key}, &command.RecordAssetEvent{Namespace: storySpace, Name: "a", Idem: key},
		&command.NoteRun{Namespace: storySpace, Idem: key},
		&command.PutWorkflow{Workflow: command.PutDocument{Kind: command.KindWorkflow, Namespace: storySpace, Name: "none", IfVersion: 9}})
}
