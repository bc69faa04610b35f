package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/windrow-dev/windrow/api/streams"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// fake is a node that stores everything in maps. It imitates the state machine
// closely enough to test the API alone.
type fake struct {
	following atomic.Int32 // logs that TaskLog follows

	mu    sync.Mutex
	index uint64
	now   int64
	tasks map[queue.ID]*fakeTask
	order []queue.ID
	docs  map[string][]command.Document
	state map[fakeStateKey]command.StateEntry
	idem  map[string]fakeIdem
	stage map[queue.ID][]command.Calls
	runs  []*fakeRun
	onWay map[queue.ID][]*fakeRun // by stage
	blobs map[string][]byte
	ahead []queue.Range // tasks of runs that do not exist yet

	events   []streams.Event   // returned by FollowEvents
	gone     string            // id after which events are missing
	log      string            // written by TaskLog
	offered  []wire.ModuleTask // tasks of uploaded modules, besides main
	brings   wire.Module       // workflows and schedules of uploaded modules
	more     chan string       // further log text for a reader that follows
	failWith error             // returned by Propose
	given    func(queue.ID) (queue.Payload, error)
	notReady error //
	lowDisk  string
	joined   []wire.Join //
	removed  []string    //
	moved    []string    //
	workers  []queue.WorkerView
	synced   []Consistency // requested consistency levels
	proposed []command.Command
	keep     bool // append commands to proposed
	restored int  // number of restores
	waiting  atomic.Int32
	clock    fakeClock // stores its schedules
	audit    [][]byte
	lags     bool // Sync never reaches an index
	flows    fakeFlows
	overview fakeOverview
	tallies  map[string]map[workflow.RunState]int // of backfills
}

type fakeIdem struct {
	body [16]byte
	ids  []queue.ID
}

func (f *fake) CatchUp(ctx context.Context) error {
	_, err := f.Sync(ctx, 0, Linearizable)
	return err
}

func newFake() *fake {
	f := &fake{now: 1_700_000_000e9, tasks: map[queue.ID]*fakeTask{}, docs: map[string][]command.Document{}, state: map[fakeStateKey]command.StateEntry{}, idem: map[string]fakeIdem{},
		stage: map[queue.ID][]command.Calls{}, onWay: map[queue.ID][]*fakeRun{}, blobs: map[string][]byte{}, more: make(chan string)}
	f.put(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "etl", Digest: "sha256:" + strings.Repeat("0", 64),
		Body: []byte(`{"kind":"reactor","size":9}`), Attributes: command.Attributes{Tasks: []string{"load", "main"}}})
	return f
}

func (f *fake) Propose(ctx context.Context, c command.Command) (command.Result, uint64, error) {
	if err := ctx.Err(); err != nil {
		return command.Result{}, 0, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failWith != nil {
		return command.Result{}, 0, f.failWith
	}
	// A command that cannot be encoded and decoded must not be accepted.
	c, err := command.Decode(bytes.Clone(command.Encode(0, c)))
	if err != nil {
		return command.Result{}, 0, err
	}
	if n := command.SizeOf(c); n > queue.MaxProposal { // the log has the same limit
		return command.Result{}, 0, submit.Refuse(wire.CodeTooLarge, "a command of %d bytes", n)
	}
	if f.keep {
		f.proposed = append(f.proposed, c)
	}
	f.index++
	f.now += 1e6
	r := f.apply(c)
	return r, f.index, nil
}

func (f *fake) apply(c command.Command) command.Result {
	if r, ok := f.clock.apply(f.index, f.now, c); ok {
		return r
	}
	if r, ok := f.applyFlow(c); ok {
		return r
	}
	switch c := c.(type) {
	case *command.AppendAudit:
		f.audit = append(f.audit, c.Entries...)
		return command.Result{}
	case *command.ChangeState:
		return f.once(c.Namespace, c.Idem, func() command.Result { return f.changeState(c) })
	case *command.Submit:
		return f.submit(c.Namespace, []command.Calls{c.Calls}, c.Runs, nil, c.Idem)
	case *command.Stage:
		if int(c.Part) != len(f.stage[c.Stage]) {
			return command.Result{Code: command.CodeStage, Detail: "parts out of order"}
		}
		f.stage[c.Stage] = append(f.stage[c.Stage], c.Calls)
		if r, ok := f.replay(c.Namespace, c.Idem); ok {
			return r
		}
		return f.stageRuns(c)
	case *command.SubmitStaged:
		if int(c.Parts) != len(f.stage[c.Stage]) {
			return command.Result{Code: command.CodeStage, Detail: "parts are missing"}
		}
		return f.submit(c.Namespace, f.stage[c.Stage], nil, f.onWay[c.Stage], c.Idem)
	case *command.ControlRun:
		return f.once(c.Namespace, c.Idem, func() command.Result { return f.control(c) })
	case *command.RevokeMany:
		var out command.Result
		for i, id := range c.IDs {
			if r := f.revoke(&command.Revoke{Namespace: c.Namespace, ID: id, Terminate: c.Terminate}); r.Code != command.OK {
				out.Refused = append(out.Refused, uint32(i))
			}
		}
		return out
	case *command.DeleteFinished:
		return f.deleteFinished(c)
	case *command.Revoke:
		return f.once(c.Namespace, c.Idem, func() command.Result { return f.revoke(c) })
	case *command.PutDocument:
		return f.once(c.Namespace, c.Idem, func() command.Result { return f.put(c) })
	case *command.PutModule: // the state machine would refuse all of it together
		r := f.apply(&c.Module)
		for _, list := range [][]command.PutDocument{c.Workflows, c.Schedules} {
			for i := range list {
				f.index++
				f.apply(&list[i])
			}
		}
		for i := range c.Delete {
			f.index++
			f.apply(&c.Delete[i])
		}
		return r
	case *command.PutWorkflow:
		r := f.apply(&c.Workflow)
		f.index++
		if c.Schedule != nil {
			f.apply(c.Schedule)
		} else {
			f.apply(&command.DeleteDocument{Kind: command.KindSchedule, Namespace: c.Workflow.Namespace, Name: c.Workflow.Name})
		}
		return r
	case *command.DeleteDocument:
		return f.remove(c)
	case *command.Purge:
		return f.once(c.Namespace, c.Idem, func() command.Result { return f.purge(c) })
	}
	panic(fmt.Sprintf("unexpected command %T", c))
}

// replay returns the result of an earlier request with the same idempotency
// key.
func (f *fake) replay(namespace string, idem *command.Idempotency) (command.Result, bool) {
	if idem == nil {
		return command.Result{}, false
	}
	e, ok := f.idem[namespace+"|"+idem.Route+"|"+idem.Key]
	if ok && e.body != idem.Body {
		return command.Result{Code: command.CodeIdempotency, Detail: "another body"}, true
	}
	return command.Result{Replayed: ok, IDs: e.ids}, ok
}

func (f *fake) Answered(namespace string, idem *command.Idempotency) (command.Result, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.replay(namespace, idem)
}

func (f *fake) once(namespace string, idem *command.Idempotency, do func() command.Result) command.Result {
	if r, known := f.replay(namespace, idem); known {
		return r
	}
	r := do()
	if idem != nil && r.Code == command.OK {
		f.idem[namespace+"|"+idem.Route+"|"+idem.Key] = fakeIdem{idem.Body, nil}
	}
	return r
}

func (f *fake) Index() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.index
}

func (f *fake) Sync(ctx context.Context, minIndex uint64, level Consistency) (uint64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if minIndex > f.index || f.lags && minIndex > 0 {
		return 0, context.DeadlineExceeded
	}
	if level != Stale || minIndex > 0 {
		f.synced = append(f.synced, level)
	}
	return f.index, ctx.Err()
}

func (f *fake) Workers() []queue.WorkerView { return f.workers }

func (f *fake) Status(context.Context) (wire.Cluster, error) {
	return wire.Cluster{Leader: "n1", Term: 2, Node: "n1", Nodes: []wire.Node{{ID: "n1", Role: "all", State: "leader", Voter: true}}}, nil
}

// SecretsKeys implements nodes.Backend.
func (f *fake) SecretsKeys(context.Context) (wire.SecretsKeys, error) {
	return wire.SecretsKeys{Active: "5f1d9a0c77b2", Keys: []wire.SecretsKey{{ID: "5f1d9a0c77b2", Secrets: 3}, {ID: "08c1e2a4f6d9", MissingOn: []string{"n2"}}}}, nil
}

// RotateSecretsKey implements nodes.Backend.
func (f *fake) RotateSecretsKey(context.Context) error { return nil }

// DeleteSecretsKey implements nodes.Backend.
func (f *fake) DeleteSecretsKey(context.Context, string) error { return nil }

func (f *fake) Diagnose(context.Context) wire.Diagnosis {
	return wire.Diagnosis{Nodes: []string{"n1"}, Findings: []wire.Finding{{Severity: wire.SeverityWarning, Node: "n1", About: "disk", Text: "The disk is slow.", Fix: "Use another one."}}}
}

func (f *fake) Join(ctx context.Context, j wire.Join) (wire.Cluster, error) {
	f.joined = append(f.joined, j)
	return f.Status(ctx)
}

func (f *fake) Transfer(_ context.Context, to string) error {
	if to == "nobody" {
		return ErrNotFound
	}
	f.moved = append(f.moved, to)
	return nil
}

func (f *fake) Remove(_ context.Context, node string) error {
	if node == "boom" {
		return errors.New("secret of the node")
	}
	if node == "panic" {
		panic("secret of the node")
	}
	f.removed = append(f.removed, node)
	return nil
}

func (f *fake) Ready() error { return f.notReady }

func (f *fake) LowDisk() string { return f.lowDisk }

func (f *fake) WriteMetrics(w io.Writer) error {
	_, err := io.WriteString(w, "windrow_up 1\n")
	return err
}

func (f *fake) NewestEvent() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.events) == 0 {
		return "0-0"
	}
	return f.events[len(f.events)-1].ID
}

// FollowEvents calls fn for the stored events and then waits.
func (f *fake) FollowEvents(ctx context.Context, after string, fn func(*streams.Event) error, idle func() error) error {
	f.mu.Lock()
	list, gone := f.events, f.gone
	f.mu.Unlock()
	if gone != "" && after == gone {
		return streams.ErrEventsGone
	}
	from := 0
	for i := range list {
		if list[i].ID == after {
			from = i + 1
		}
	}
	for i := range list[from:] {
		if err := fn(&list[from+i]); err != nil {
			return err
		}
	}
	if err := idle(); err != nil {
		return err
	}
	<-ctx.Done()
	return ctx.Err()
}
