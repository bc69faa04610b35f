package callargs

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

// TestCallFlags verifies that each flag sets the right field.
func TestCallFlags(t *testing.T) {
	for _, c := range []struct {
		want string
		args []string
	}{
		{`{"task":"m"}`, nil},
		{`{"task":"m","queue":"q","priority":0}`, []string{"--queue", "q", "--priority", "0"}},
		{`{"task":"m","countdown":"1m30s"}`, []string{"--countdown", "90"}},
		{`{"task":"m","eta":"2026-01-31T09:30:00.000000000Z"}`, []string{"--option", "eta=2026-01-31T10:30:00+01:00"}},
		{`{"task":"m","expires":"10m"}`, []string{"--option", "expires=10m"}},
		{`{"task":"m","expires":"2026-01-31T09:30:00.000000000Z"}`, []string{"--option", "expires=2026-01-31T09:30:00Z"}},
		{`{"task":"m","timeout":"30s","soft_timeout":"25s","cpu_timeout":"10s","memory":134217728}`,
			[]string{"--timeout", "30s", "--option", "soft_timeout=25s", "--option", "cpu_timeout=10s", "--memory", "128MiB"}},
		{`{"task":"m","retry":{"max":0}}`, []string{"--retry", "0"}},
		{`{"task":"m","retry":{"max":3,"backoff":"2s","factor":1.5,"max_backoff":"1m","jitter":"none","on":["timeout","trap"],"not_on":["fatal"]}}`,
			[]string{"--retry", "3", "--option", "retry.backoff=2s", "--option", "retry.factor=1.5", "--option", "retry.max_backoff=60s", "--option", "retry.jitter=none",
				"--option", "retry.on=timeout,trap", "--option", "retry.not_on=fatal"}},
		{`{"task":"m","ack":"early","max_deliveries":1}`, []string{"--option", "ack=early", "--option", "max_deliveries=1"}},
		{`{"task":"m","idempotency_key":"i","unique_key":"u"}`, []string{"--idempotency-key", "i", "--option", "unique_key=u"}},
		{`{"task":"m","concurrency_key":"c"}`, []string{"--option", "concurrency_key=c"}},
		{`{"task":"m","concurrency_key":{"key":"c","limit":4}}`, []string{"--option", "concurrency_key=c", "--option", "concurrency_key.limit=4"}},
		{`{"task":"m","fairness_key":"f","rate_limit":"10/s"}`, []string{"--option", "fairness_key=f", "--option", "rate_limit=10/s"}},
		{`{"task":"m","pool":"p","pool_slots":2}`, []string{"--option", "pool=p", "--option", "pool_slots=2"}},
		{`{"task":"m","ignore_result":true,"result_ttl":"1h"}`, []string{"--option", "ignore_result=true", "--option", "result_ttl=1h"}},
		{`{"task":"m","version":2,"labels":{"a":"b","c":"d"}}`, []string{"--version", "2", "--label", "a=b", "--label", "c=d"}},
		{`{"task":"m","headers":{"n":1,"trace":"x"}}`, []string{"--option", "headers.trace=x", "--option", "headers.n=1"}},
		{`{"task":"m","ignore_result":false,"expected":[]}`, []string{"--option", "ignore_result=false", "--option", "expected_errors="}},
		{`{"task":"m","debounce":{"key":"k","wait":"5s"}}`, []string{"--option", "debounce.key=k", "--option", "debounce.wait=5"}},
		{`{"task":"m","unique_key":"007","labels":{"a":"x,\"y\""}}`, []string{"--option", "unique_key=007", "--label", `a=x,"y"`}},
		{`{"task":"m","kwargs":{"b":"","a":1.0}}`, []string{"--kwarg", "b=", "--kwarg", "a=1.0"}},
		{`{"task":"m","input":"","stdin":"raw"}`, []string{"--raw", ""}},
		{`{"task":"m","output":"text"}`, []string{"--stdout", "text"}},
		{`{"task":"m","input":"raw","stdin":"raw"}`, []string{"--raw", "raw"}},
	} {
		var flags Flags
		cmd := &cobra.Command{Use: "test"}
		AddFlags(&cli.App{}, cmd, &flags)
		if err := cmd.ParseFlags(c.args); err != nil {
			t.Errorf("%v: %v", c.args, err)
			continue
		}
		call, err := flags.Call("m", nil)
		if err != nil {
			t.Errorf("%v: %v", c.args, err)
			continue
		}
		got, err := json.Marshal(call)
		if err != nil || string(got) != c.want {
			t.Errorf("%v: %s, %v, want %s", c.args, got, err, c.want)
		}
	}
}

// FuzzCallFlags verifies that the server can decode every call that the flags
// accept.
func FuzzCallFlags(f *testing.F) {
	f.Add("m.t", `{"a": 1}`, "x=1", `"text"`, "30s", "10/s")
	f.Add("m", "1 2", "=", "hello", "-1", "0/s")
	f.Fuzz(func(t *testing.T, task, arg, kwarg, header, countdown, rate string) {
		var flags Flags
		cmd := &cobra.Command{Use: "test"}
		AddFlags(&cli.App{}, cmd, &flags)
		args := []string{"--arg", arg, "--kwarg", kwarg, "--option", "headers.h=" + header, "--countdown", countdown, "--option", "rate_limit=" + rate}
		if cmd.ParseFlags(args) != nil {
			return
		}
		call, err := flags.Call(task, strings.NewReader(""))
		if err != nil {
			return
		}
		if b, err := json.Marshal(call); err != nil || !json.Valid(b) {
			t.Errorf("%q became %s, %v", args, b, err)
		}
	})
}
