package node_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

func makeHostCall(a *host.Attempt, op int32, data []byte) {
	replied := make(chan struct{})
	a.OnHostCall(op, data, func(int64, []byte) { close(replied) })
	<-replied
}

// storeSomething leaves 180,000 new bytes, in the way that the task's name says.
func storeSomething(_ context.Context, a *host.Attempt) queue.Outcome {
	value := []byte(`"` + strings.Repeat(a.ID.String(), 5000) + `"`)
	failed := queue.Outcome{Error: &queue.Error{Type: "Failed"}}
	switch a.Task {
	case "result":
		return queue.Outcome{OK: true, Result: value}
	case "output":
		makeHostCall(a, abi.OpOffer, fmt.Appendf(nil, `{"path":"/tmp/out","size":%d}`, len(value)))
		makeHostCall(a, abi.OpShare, value)
	case "log":
		a.OnLog(value)
	case "stdout":
		failed.Artifacts = queue.Artifacts{Stdout: queue.StdoutOwn, StdoutData: value}
	case "record":
		failed.Record = &queue.OpaqueRecord{Data: value}
	}
	return failed
}

func TestAttempts_cannotStoreWithoutLimit(t *testing.T) {
	t.Parallel()
	const quota = 400_000
	n := inprocess.New(t, "--role", "server").UseScript(nil)
	n.Start()
	inprocess.New(t, "--role", "worker", "--join", n.RaftAddr).UseScript(storeSomething).Start()
	alone := inprocess.New(t).UseScript(storeSomething) // the outputs of failed attempts stay on their worker
	alone.Start()
	for kind, n := range map[string]*inprocess.Node{"result": n, "log": n, "stdout": n, "record": n, "output": alone} {
		onDisk := func() (size int64) {
			_ = n.Server().Blobs.Local.List(func(i blob.Info) bool { size += i.Size; return true })
			return size
		}
		c := n.Client().WithNamespace(kind)
		got(c.Namespaces.Update(t.Context(), kind, wire.NamespaceSettings{Quotas: map[string]*int64{"bytes": new(int64(quota))}}))
		if _, _, err := c.Modules.Push(t.Context(), "m", bytes.NewReader(inprocess.Module(`"tasks":[{"name":"`+kind+`"}]`))); err != nil {
			t.Fatal(err)
		}
		before, call := onDisk(), wire.Call{Task: "m." + kind}
		call.Outputs = []string{"*"}
		var last *wire.Task
		for range 7 {
			last = got(c.Tasks.Wait(t.Context(), got(c.Tasks.Submit(t.Context(), call)).ID))
			if err := c.Tasks.Delete(t.Context(), last.ID); err != nil {
				t.Fatal(err)
			}
		}
		if stored := onDisk() - before; stored < quota || stored > 2*quota {
			t.Errorf("%s: %d bytes are on the disk", kind, stored)
		}
		if kind == "result" && (last.Error == nil || last.Error.Type != wire.CodeQuota) {
			t.Errorf("the last task has the error %+v", last.Error)
		}
	}
}

// FuzzHostCall_isBounded makes host calls of the largest size, as a sandbox can that a guest has taken over.
func FuzzHostCall_isBounded(f *testing.F) {
	for op := range uint8(abi.OpMask + 1) {
		f.Add(op, "«a/»")
		f.Add(op, "[«{},»{}]")
	}
	const id = "01940000-0000-7000-8000-000000000000\n"
	for op, texts := range map[int32][]string{
		abi.OpOffer:   {`{"path":"/tmp/«a/»a"}`},
		abi.OpCommit:  {`{"changes":[«{},»{}]}`, `{"id":"«a»","changes":[{"key":"a","add":1}]}`},
		abi.OpStart:   {id + `{"group":[«{},»{}]}`, id + `«{"chain":[»`},
		abi.OpEmit:    {"«a»\n" + `{"asset":"a"}`},
		abi.OpTrigger: {id + `{"workflow":"«a»"}`},
		abi.OpResolve: {`{"host":"«ä.»a"}`, `{"host":"«ä中»"}`},
		abi.OpPresign: {`{"url":"https://«a.»a/"}`},
		abi.OpAPI:     {"GET /v1/tasks?«label=a&»", "POST /v1/state?task=windrow.results\n" + `{"changes":[«{},»{}]}`},
		abi.OpMask:    {`[«"abcdef",»""]`},
	} {
		for _, text := range texts {
			f.Add(uint8(op), text)
		}
	}
	attempts, finish := make(chan *host.Attempt), make(chan struct{})
	n := inprocess.New(f).UseScript(func(_ context.Context, a *host.Attempt) queue.Outcome {
		attempts <- a
		<-finish
		return queue.Outcome{OK: true}
	})
	n.Start()
	module := inprocess.Module(`"tasks":[{"name":"t","capabilities":["api:tasks","workflows","variables"]}]`)
	if _, _, err := n.Client().Modules.Push(f.Context(), "m", bytes.NewReader(module)); err != nil {
		f.Fatal(err)
	}
	c, call := n.Client(), wire.Call{Task: "m.t"}
	call.Outputs = []string{"out"}
	f.Fuzz(func(t *testing.T, op uint8, text string) {
		got(c.Tasks.Submit(t.Context(), call))
		a, data := <-attempts, []byte(peakmem.Inflate(text, frame.MaxHostCall))
		defer func() { finish <- struct{}{} }()
		peakmem.CheckWithin(t, 32<<20, 5*time.Second, func() { makeHostCall(a, int32(op), data) })
	})
}
