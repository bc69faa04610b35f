package worker

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/abi"
)

func jobWith(secrets ...string) *job {
	j := &job{}
	known, _ := (*redact.Exact)(nil).With(secrets...)
	j.secrets.Store(known)
	return j
}

func TestUnsentLog_hidesSecretsInAnyPieces(t *testing.T) {
	for _, secret := range []string{"s3cret-of-one-line", "first line\nsecond line\nthird", "-----BEGIN KEY-----\nMC4CAQAwBQYDK2VwBCIEIHs3\n-----END KEY-----\npassword"} {
		text := strings.Repeat("before\n"+secret+" between "+secret+"\n", 3) + secret
		want := strings.ReplaceAll(text, secret, strings.Repeat("*", len(secret)))
		for size := 1; size <= len(text); size++ {
			j, got := jobWith(secret), ""
			for piece := range slices.Chunk([]byte(text), size) {
				j.log = append(j.log, piece...)
				got += string(j.unsentLog(false))
			}
			if got == "" {
				t.Fatalf("pieces of %d bytes: followers receive nothing before the end", size)
			}
			got += string(j.unsentLog(true))
			if got != want {
				t.Fatalf("pieces of %d bytes: followers receive %q", size, got)
			}
		}
	}
}

func TestRemoveSecrets_masksTextsAndRefusesData(t *testing.T) {
	const secret = "s3cret-key"
	j := jobWith(secret, "sandbox")
	for kind, want := range map[string]string{secret: "**********", queue.ErrCrashed: queue.ErrCrashed} {
		o := queue.Outcome{Error: &queue.Error{Type: kind}}
		j.removeSecrets(&o)
		if o.Error.Type != want {
			t.Errorf("the type %s becomes %s", kind, o.Error.Type)
		}
	}
	j.log = []byte("key " + secret + " end")
	o := queue.Outcome{Log: []byte("cret-key end"), Error: &queue.Error{Message: "bad " + secret, Trace: secret}}
	j.removeSecrets(&o)
	if got := string(j.log) + "|" + string(o.Log) + "|" + o.Error.Message + "|" + o.Error.Trace; got != "key ********** end|******** end|bad **********|**********" {
		t.Errorf("got %s", got)
	}
	value := []byte(`"` + secret + `"`)
	for what, o := range map[string]queue.Outcome{
		"the result": {Result: value}, "a call of another task": {Children: []queue.ChildRun{{Canvas: value}}},
		"the state contains": {State: []queue.StateChange{{Key: secret}}}, "the waiting task": {Defer: &queue.Deferral{State: value}},
	} {
		o.OK = true
		j.removeSecrets(&o)
		if o.OK || !strings.Contains(o.Error.Message, what) || dataWithSecret(j.secrets.Load(), &o) != "" {
			t.Errorf("%s: %+v", what, o)
		}
	}
}

// vault answers each host call with its value.
type vault struct {
	mu    sync.Mutex
	value string
	calls int
}

func (v *vault) HandleHostCall(_ context.Context, q *HostCall) (int64, []byte) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.calls++
	if q.Op != abi.OpEnv {
		return 0, []byte(v.value)
	}
	if v.value == "" {
		return abi.CodeRefused, []byte("no secret key")
	}
	data, _ := json.Marshal(Environment{Values: map[string]string{"KEY": v.value}, Secrets: []string{v.value}})
	return 0, data
}

func TestPerformHostCall_storesNoSecret(t *testing.T) {
	w, j := New(Config{HostCalls: &vault{value: "s3cret-key"}, Logger: slog.New(slog.DiscardHandler)}), &job{}
	if code, data := w.performHostCall(t.Context(), j, &HostCall{Op: abi.OpSecret}); code != 0 || string(data) != "s3cret-key" {
		t.Fatalf("%d %s", code, data)
	}
	for op, want := range map[int32]int64{abi.OpKeep: abi.CodeRefused, abi.OpCommit: abi.CodeRefused, abi.OpEmit: abi.CodeRefused, abi.OpStart: abi.CodeRefused, abi.OpHTTP: 0} {
		if code, data := w.performHostCall(t.Context(), j, &HostCall{Op: op, Data: []byte(`["s3cret-key"]`)}); code != want {
			t.Errorf("operation %d: %d %s", op, code, data)
		}
	}
}

// needingEnv has modules whose environment refers to secrets.
type needingEnv struct{ Modules }

func (needingEnv) Local(digest string) (host.Module, bool) {
	return host.Module{Digest: digest, Kind: host.KindScript, NeedsEnv: true}, true
}

func TestEnvironment_isAsNewAsTheAssignment(t *testing.T) {
	playing(t, func(t *testing.T, p *play) {
		v := &vault{value: "first-key"}
		p.set(func() { p.w.cfg.HostCalls, p.w.cfg.Modules = v, needingEnv{} })
		twin := assignment(2, queue.Payload{})
		twin.Fence = queue.Fence{Index: 1, Ord: 1}
		p.push(assignment(1, queue.Payload{}), twin)
		pass(slowness)
		v.mu.Lock()
		v.value = "second-key"
		v.mu.Unlock()
		p.push(assignment(3, queue.Payload{}))
		pass(slowness)
		p.stage.mu.Lock()
		for n, want := range map[int]string{1: "first-key", 2: "first-key", 3: "second-key"} {
			if got := string(p.on[taskID(n)].a.Module.Env.JSON()); got != `{"KEY":"`+want+`"}` {
				t.Errorf("task %d has the environment %s", n, got)
			}
		}
		p.stage.mu.Unlock()
		v.mu.Lock()
		v.value = ""
		if v.calls != 2 {
			t.Errorf("%d requests for two log entries", v.calls)
		}
		v.mu.Unlock()
		p.push(assignment(4, queue.Payload{}))
		pass(slowness)
		if got := p.results(); len(got) != 1 || got[0].Outcome.Error.Message != "no secret key" {
			t.Errorf("without the secret: %+v", got)
		}
	})
}

func TestTruncatedLog_showsNoPartOfASecret(t *testing.T) {
	for _, secret := range []string{"QQQQQQQQQQ", "QQQQ\nQQQQ\nQQQQ"} {
		for cut := range len(secret) {
			j, followed := jobWith(secret), ""
			for _, piece := range []string{"first line of the log\n" + secret[:cut], "\n[windrow:truncated] too long\n",
				"[windrow:truncated] 9 bytes omitted\n", secret[cut:] + "\nand this is the last\n"} {
				j.log = append(j.log, piece...)
				followed += string(j.unsentLog(false))
			}
			j.removeSecrets(&queue.Outcome{})
			followed += string(j.unsentLog(true))
			if strings.Contains(followed+string(j.log), "Q") || !strings.Contains(followed, "[windrow:truncated] 9 bytes") || !strings.HasSuffix(followed, "last\n") {
				t.Fatalf("followers receive %q of %q", followed, j.log)
			}
		}
	}
}
