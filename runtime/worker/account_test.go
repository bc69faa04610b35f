package worker

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// silentServer answers no host call, and needs a second to give one up.
type silentServer struct{}

func (silentServer) HandleHostCall(ctx context.Context, _ *HostCall) (int64, []byte) {
	<-ctx.Done()
	pass(time.Second)
	return abi.CodeRefused, nil
}

// begin starts the attempt of the first task.
func (p *play) begin(calls HostCallHandler) *host.Attempt {
	p.set(func() { p.w.cfg.HostCalls = calls })
	p.push(assignment(1, queue.Payload{}))
	pass(time.Second)
	p.stage.mu.Lock()
	defer p.stage.mu.Unlock()
	return p.on[taskID(1)].a
}

func TestHostCall_endsWithItsAttemptAndKeepsItsSlot(t *testing.T) {
	playing(t, func(t *testing.T, p *play) {
		p.begin(silentServer{}).OnHostCall(abi.OpKept, nil, func(int64, []byte) {})
		p.Kill(taskID(1), queue.ErrTimeout)
		for want := range 2 {
			pass(700 * time.Millisecond)
			if got := len(p.results()); got != want {
				t.Errorf("%d results, want %d", got, want)
			}
		}
	})
}

func TestReserve_outageCostsNoResult(t *testing.T) {
	playing(t, func(t *testing.T, p *play) {
		p.begin(silentServer{})
		p.ok(1, strings.Repeat("1", queue.MaxInline+1))
		pass(2 * reserveWithin)
		if got := p.results(); len(got) != 1 || got[0].Outcome.Blob == "" {
			t.Errorf("got %+v", got)
		}
	})
}

func TestMasking_waitsOnlyForItsNamespace(t *testing.T) {
	playing(t, func(t *testing.T, p *play) {
		a := p.begin(silentServer{})
		a.OnHostCall(abi.OpMask, []byte(`"s3cret"`), func(int64, []byte) {})
		pass(time.Second)
		releaseOwn, _ := p.w.turns.Take(t.Context(), spec.Namespace)
		releaseOther, _ := p.w.turns.Take(t.Context(), "other")
		defer releaseOther()
		a.OnLog([]byte("a s3cret\n")) // neither blocks the host
		a.OnProgress([]byte(`"s3cret"`))
		p.ok(1, `"s3cret"`)
		pass(time.Second)
		if len(p.results()) > 0 {
			t.Error("the search has taken no turn")
		}
		releaseOwn()
		pass(time.Second)
		if o := p.results()[0].Outcome; string(o.Log)+string(o.Progress)+string(o.Result) != "a ******\n"+`"******""s3cret"` {
			t.Errorf("got %s %s %s", o.Log, o.Progress, o.Result)
		}
	})
}
