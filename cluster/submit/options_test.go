package submit

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// samples has a value for each option that differs from its default.
var samples = map[string]string{
	"argv": `["-v"]`, "queue": `"q"`, "priority": `0`, "countdown": `5`, "eta": `"2030-01-01"`, "expires": `60`,
	"timeout": `60`, "soft_timeout": `10`, "cpu_timeout": `10`, "memory": `"1MiB"`, "retry": `2`, "ack": `"early"`,
	"max_deliveries": `9`, "unique_key": `"u"`, "concurrency_key": `"c"`, "fairness_key": `"f"`,
	"debounce": `{"key":"d","wait":1}`, "throttle": `{"key":"t","every":1}`, "rate_limit": `"1/s"`, "pool": `"other"`,
	"pool_slots": `2`, "ignore_result": `true`, "result_ttl": `60`, "version": `1`, "labels": `{"a":"b"}`,
	"headers": `{"h":1}`, "shadow": `"s"`, "redact": `["input"]`, "expected": `["e"]`, "stdin": `"raw"`, "output": `"text"`,
	"files": `{"a":"sha256:0"}`, "outputs": `["*.png"]`, "env": `{"A":"b"}`, "exit_codes": `[10]`,
	"total_timeout": `600`,
}

// resolveWith resolves a call with some options, which are given as the members of a JSON object.
func resolveWith(t *testing.T, options string) *resolvedCall {
	t.Helper()
	call := wire.Call{Pool: "p", Input: []byte(`"x"`)} // pool_slots and stdin need these
	if err := wire.Decode([]byte("{"+options+"}"), &call); err != nil {
		t.Fatal(err)
	}
	var limits Limits
	limits.defaults()
	r, err := resolveOptions(taskName{}, &call, nil, &limits)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestOptions_reachTheTask(t *testing.T) {
	ofRequestsAndCanvases := []string{"id", "idempotency_key", "link", "link_error", "immutable"}
	for _, o := range wire.Options(wire.ScopeCall) {
		switch {
		case slices.Contains(ofRequestsAndCanvases, o.Key):
		case samples[o.Key] == "":
			t.Errorf("%s has no value in samples: add one to this file", o.Key)
		case reflect.DeepEqual(resolveWith(t, ""), resolveWith(t, fmt.Sprintf("%q:%s", o.Key, samples[o.Key]))):
			t.Errorf("%s has no effect: copy it in specOf, callOf or payloadOf", o.Key)
		}
	}
}

func TestOptions_haveTheirDeclaredDefaults(t *testing.T) {
	check := func(pattern string, fields []wire.Field) {
		for _, f := range fields {
			if f.Default == "" {
				continue
			}
			value := f.Default
			if !json.Valid([]byte(value)) {
				value = strconv.Quote(value)
			}
			unset, set := fmt.Sprintf(pattern, f.Key, "null"), fmt.Sprintf(pattern, f.Key, value)
			if !reflect.DeepEqual(resolveWith(t, unset), resolveWith(t, set)) {
				t.Errorf("the tag of %s says that its default is %s: set the same value in queue.DefaultSpec", f.Key, value)
			}
		}
	}
	check(`%q:%s`, wire.Options(wire.ScopeCall))
	check(`"retry":{%q:%s}`, wire.FieldsOf(reflect.TypeFor[wire.Retry]()))
}

// retryAfterPush submits a call, changes the defaults of its task, and returns the retry and a new call with the same options.
func retryAfterPush(t *testing.T, options, oldDefaults, newDefaults string) (retry, fresh resolvedCall) {
	t.Helper()
	cluster, s := newTestCluster(t)
	first := func(calls *command.Calls) resolvedCall {
		r := resolvedCall{spec: calls.Specs[0], call: calls.List[0]}
		var err error
		if r.payload, err = queue.DecodePayload(r.call.Payload); err != nil {
			t.Fatal(err)
		}
		r.call.ID, r.call.Payload, r.spec.Version = queue.ID{}, nil, 0
		return r
	}
	pushAndCall := func(defaults string) resolvedCall {
		cluster.module("shop", `[{"name":"pay","defaults":{`+defaults+`}}]`)
		call := wire.Call{Task: "shop.pay"}
		if err := wire.Decode([]byte("{"+options+"}"), &call); err != nil {
			t.Fatal(err)
		}
		cmd, err := s.Call(t.Context(), "default", &call)
		if err != nil {
			t.Fatal(err)
		}
		return first(&cmd.Calls)
	}
	old := pushAndCall(oldDefaults)
	old.spec.Version = 1
	fresh = pushAndCall(newDefaults)
	failed := queue.Detail{Payload: old.payload, View: queue.View{
		Spec: old.spec, FairnessKey: old.call.FairnessKey, ConcurrencyKey: old.call.ConcurrencyKey, ConcurrencyLimit: old.call.ConcurrencyLimit,
	}}
	batch := s.RetryBatch(t.Context(), "default")
	if err := batch.AddRetry(&failed, 0, false); err != nil {
		t.Fatal(err)
	}
	return first(&batch.calls), fresh
}

func TestRetry_equalsANewCall(t *testing.T) {
	type change struct{ call, was, now string }
	changes := []change{
		{`"queue":"own"`, `"queue":"a"`, `"queue":"b"`},
		{`"ignore_result":false`, `"ignore_result":true`, `"ignore_result":true,"priority":1`},
		{`"ignore_result":false`, ``, `"ignore_result":true`},
		{`"ack":"late","priority":5`, ``, `"ack":"early","priority":0`},
		{`"timeout":900`, `"timeout":1000,"soft_timeout":800`, `"timeout":2000,"soft_timeout":800`},
		{`"timeout":5`, ``, `"timeout":60,"soft_timeout":30`},
		{`"concurrency_key":"own"`, `"concurrency_key":"a"`, `"concurrency_key":{"key":"b","limit":5}`},
		{`"labels":{"own":"1"}`, `"labels":{"a":"1","b":"1"}`, `"labels":{"a":"2","own":"2"}`},
		{``, `"pool":"p"`, `"pool":"p","pool_slots":2`},
		{``, `"expected":["e"],"fairness_key":"f"`, ``},
	}
	for _, o := range wire.Options(wire.ScopeTask) {
		if o.Key != "expires" && o.Key != "pool_slots" { // a retry does not expire, and slots need a pool
			changes = append(changes, change{now: fmt.Sprintf("%q:%s", o.Key, samples[o.Key])})
		}
	}
	for _, c := range changes {
		if retry, fresh := retryAfterPush(t, c.call, c.was, c.now); !reflect.DeepEqual(retry, fresh) {
			t.Errorf("%+v:\nthe retry is  %+v\na new call is %+v", c, retry, fresh)
		}
	}
}

func TestRetry_keepsArgumentsHidden(t *testing.T) {
	retry, _ := retryAfterPush(t, ``, `"redact":["args.0"]`, `"redact":["args.1"]`)
	if got := string(retry.payload.Redact); got != `["args.0","args.1"]` {
		t.Errorf("the retry hides %s", got)
	}
}
