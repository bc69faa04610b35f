// Package callargs turns flags into the call of a task, and describes the parameters of tasks and workflows.
package callargs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Flags contains the flags for the options of a call.
type Flags struct {
	args, kwargs []string
	Argv         []string // arguments after -- on the command line; nil without --
	Input, Raw   string

	queue                            string
	priority                         int
	countdown, eta, expires          string
	timeout, softTimeout, cpuTimeout string
	memory                           string
	retry                            int
	backoff, maxBackoff, jitter      string
	factor                           float64
	retryOn, retryNotOn              []string
	ack                              string
	maxDeliveries                    int
	IdempotencyKey, uniqueKey        string
	concurrencyKey                   string
	concurrencyLimit                 int
	fairnessKey, rateLimit           string
	debounce, debounceWait           string
	debounceMaxWait                  string
	throttle, throttleEvery          string
	shadow                           string
	redact, expected                 []string
	pool                             string
	poolSlots                        int
	ignoreResult                     bool
	resultTTL                        string
	version                          int
	labels                           map[string]string
	headers                          []string
	stdout                           string
}

// Add defines the flags. Their names are those of a call's fields, except for
// output: --output is the format in which windrow prints.
func (c *Flags) Add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.SortFlags = false
	f.StringArrayVar(&c.args, "arg", nil, "positional argument `VALUE`, as JSON or as text without quotes; repeatable")
	f.StringArrayVar(&c.kwargs, "kwarg", nil, "keyword argument as `NAME=VALUE`; repeatable")
	f.StringVar(&c.Input, "input", "", "whole input as `JSON`, @FILE to read it from a file, - for standard input")
	f.StringVar(&c.Raw, "raw", "", "`TEXT` to pass to the task's stdin unchanged, @FILE to read it from a file, - for standard input")
	f.StringVar(&c.queue, "queue", "", "`QUEUE` to use (default \"default\")")
	f.IntVar(&c.priority, "priority", 5, "priority `0-9`, highest first")
	f.StringVar(&c.countdown, "countdown", "", "start after this `DURATION`, such as 30s")
	f.StringVar(&c.eta, "eta", "", "start at this `TIME`, such as 2026-01-31T09:30:00Z")
	f.StringVar(&c.expires, "expires", "", "do not start after this `DURATION|TIME`")
	f.StringVar(&c.timeout, "timeout", "", "time limit of one attempt, a `DURATION` (default 5m)")
	f.StringVar(&c.softTimeout, "soft-timeout", "", "ask the task to finish after this `DURATION`")
	f.StringVar(&c.cpuTimeout, "cpu-timeout", "", "limit of the processor time of one attempt, a `DURATION`")
	f.StringVar(&c.memory, "memory", "", "memory limit of one attempt, a `SIZE` (default 64MiB, in Python 512MiB)")
	f.IntVar(&c.retry, "retry", 0, "retry a failed attempt up to `N` times")
	f.StringVar(&c.backoff, "retry-backoff", "", "delay before the first retry, a `DURATION` (default 1s)")
	f.Float64Var(&c.factor, "retry-factor", 2, "factor by which the delay grows with each retry, a `NUMBER`")
	f.StringVar(&c.maxBackoff, "retry-max-backoff", "", "longest delay between retries, a `DURATION` (default 10m)")
	f.StringVar(&c.jitter, "retry-jitter", "", "random variation of the delay, a `KIND`: full, equal or none (default full)")
	f.StringSliceVar(&c.retryOn, "retry-on", nil, "error `TYPES` to retry (default all but fatal)")
	f.StringSliceVar(&c.retryNotOn, "retry-not-on", nil, "error `TYPES` never to retry")
	f.StringVar(&c.ack, "ack", "", "`WHEN` to acknowledge the task: late, or early to run it at most once (default late)")
	f.IntVar(&c.maxDeliveries, "max-deliveries", 3, "dead-letter the task after `N` deliveries to workers")
	f.StringVar(&c.IdempotencyKey, "idempotency-key", "", "idempotency `KEY`: within 24 hours, the same key returns the same task")
	f.StringVar(&c.uniqueKey, "unique-key", "", "reject the call while an unfinished task has this `KEY`")
	f.StringVar(&c.concurrencyKey, "concurrency-key", "", "run tasks with the same `KEY` one at a time")
	f.IntVar(&c.concurrencyLimit, "concurrency-limit", 1, "run up to `N` tasks with the concurrency key at the same time")
	f.StringVar(&c.fairnessKey, "fairness-key", "", "fairness `KEY`: the keys of a queue take turns")
	f.StringVar(&c.debounce, "debounce-key", "", "replace a waiting call with the same `KEY`")
	f.StringVar(&c.debounceWait, "debounce-wait", "", "wait this `DURATION` for a newer call with the debounce key")
	f.StringVar(&c.debounceMaxWait, "debounce-max-wait", "", "wait at most this `DURATION` after the first call with the debounce key")
	f.StringVar(&c.throttle, "throttle-key", "", "reject the call if another one with this `KEY` was accepted recently")
	f.StringVar(&c.throttleEvery, "throttle-every", "", "accept one call with the throttle key per `DURATION`")
	f.StringVar(&c.rateLimit, "rate-limit", "", "start this task at most at this `RATE` in the whole cluster, such as 10/s, 100/m or 5000/h")
	f.StringVar(&c.pool, "pool", "", "`POOL` whose slots the task uses")
	f.IntVar(&c.poolSlots, "pool-slots", 1, "number `N` of pool slots that the task uses")
	f.BoolVar(&c.ignoreResult, "ignore-result", false, "store the task's state but not its result")
	f.StringVar(&c.resultTTL, "result-ttl", "", "keep the result for this `DURATION` (default 24h)")
	f.IntVar(&c.version, "version", 0, "version `N` of the module (default the newest)")
	f.StringVar(&c.shadow, "display-name", "", "`NAME` to show instead of the task's name")
	f.StringSliceVar(&c.redact, "redact", nil, "`PATHS` to show as ***, such as kwargs.password and args.0")
	f.StringSliceVar(&c.expected, "expected-errors", nil, "error `TYPES` to mark as expected")
	f.StringToStringVar(&c.labels, "label", nil, "label as `NAME=VALUE`; repeatable")
	f.StringArrayVar(&c.headers, "header", nil, "header as `NAME=VALUE`; repeatable")
	f.StringVar(&c.stdout, "stdout", "", "`HOW` to turn a command's stdout into the result: auto, json, text or base64 (default auto)")
	f.Lookup("label").DefValue = "" // help would otherwise show "[]"
	cli.Complete(cmd, "ack", "late", "early")
	cli.Complete(cmd, "retry-jitter", "full", "equal", "none")
	cli.Complete(cmd, "stdout", "auto", "json", "text", "base64")
}

// Refuse returns an error if a command that makes no call has the flags of one. advice says what to do.
func (c *Flags) Refuse(cmd *cobra.Command, advice string) (err error) {
	var own cobra.Command
	new(Flags).Add(&own)
	if len(c.Argv) > 0 {
		err = cli.Usagef("the arguments after -- are for a task: %s", advice)
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if own.Flags().Lookup(f.Name) != nil {
			err = cli.Usagef("--%s is for a task: %s", f.Name, advice)
		}
	})
	return err
}

// TakeArgv allows -- and the program's arguments at the end of the command
// line.
func (c *Flags) TakeArgv(cmd *cobra.Command) {
	check, run := cmd.Args, cmd.RunE
	own := func(cmd *cobra.Command, args []string) []string {
		if n := cmd.ArgsLenAtDash(); n >= 0 {
			return args[:n]
		}
		return args
	}
	cmd.Use += " [flags] [-- ARGS]"
	cmd.Args = func(cmd *cobra.Command, args []string) error { return check(cmd, own(cmd, args)) }
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		rest := own(cmd, args)
		if cmd.ArgsLenAtDash() >= 0 {
			c.Argv = append([]string{}, args[len(rest):]...)
		}
		return run(cmd, rest)
	}
}

// Call returns the call that the flags describe. Every error is a usage error
// that names the flag.
func (c *Flags) Call(task string, set *pflag.FlagSet, stdin io.Reader) (wire.Call, error) {
	call := wire.Call{
		Task: task, Queue: c.queue, Ack: c.ack, IdempotencyKey: c.IdempotencyKey, UniqueKey: c.uniqueKey,
		FairnessKey: c.fairnessKey, Pool: c.pool, IgnoreResult: c.ignoreResult, Version: c.version,
		Labels: c.labels, Output: c.stdout, Shadow: c.shadow, Redact: c.redact, Expected: c.expected,
	}
	call.Argv = c.Argv
	changed := func(name string) bool { return set.Changed(name) }
	if changed("priority") {
		call.Priority = &c.priority
	}
	if changed("max-deliveries") {
		call.MaxDeliveries = &c.maxDeliveries
	}
	if changed("pool-slots") {
		call.PoolSlots = &c.poolSlots
	}
	p := &cli.FlagParser{}
	if c.concurrencyKey != "" {
		call.ConcurrencyKey = &wire.ConcurrencyKey{Key: c.concurrencyKey, Limit: c.concurrencyLimit}
	} else if changed("concurrency-limit") {
		p.Add(cli.Usagef("--concurrency-limit needs --concurrency-key"))
	}
	call.Countdown = cli.Optional(p, "countdown", c.countdown, wire.ParseDuration)
	call.ETA = cli.Optional(p, "eta", c.eta, wire.ParseTime)
	call.Expires = cli.Optional(p, "expires", c.expires, wire.ParseExpires)
	call.Timeout = cli.Optional(p, "timeout", c.timeout, wire.ParseDuration)
	call.SoftTimeout = cli.Optional(p, "soft-timeout", c.softTimeout, wire.ParseDuration)
	call.CPUTimeout = cli.Optional(p, "cpu-timeout", c.cpuTimeout, wire.ParseDuration)
	call.Memory = cli.Optional(p, "memory", c.memory, wire.ParseSize)
	c.pace(p, &call)
	call.RateLimit = cli.Optional(p, "rate-limit", c.rateLimit, wire.ParseRate)
	call.ResultTTL = cli.Optional(p, "result-ttl", c.resultTTL, wire.ParseDuration)
	call.Retry = c.policy(p, changed)
	c.values(p, &call, stdin)
	if p.Err != nil {
		return call, p.Err
	}
	return call, check(call)
}

// pace sets the call's debounce and throttle.
func (c *Flags) pace(p *cli.FlagParser, call *wire.Call) {
	wait := cli.Optional(p, "debounce-wait", c.debounceWait, wire.ParseDuration)
	limit := cli.Optional(p, "debounce-max-wait", c.debounceMaxWait, wire.ParseDuration)
	every := cli.Optional(p, "throttle-every", c.throttleEvery, wire.ParseDuration)
	switch {
	case (c.debounce == "") != (c.debounceWait == ""):
		p.Fail("debounce-key", errors.New("must be used together with --debounce-wait"))
	case c.debounceMaxWait != "" && c.debounceWait == "":
		p.Fail("debounce-max-wait", errors.New("needs --debounce-key and --debounce-wait"))
	}
	if (c.throttle == "") != (c.throttleEvery == "") {
		p.Fail("throttle-key", errors.New("must be used together with --throttle-every"))
	}
	if wait != nil {
		call.Debounce = &wire.Debounce{Key: c.debounce, Wait: *wait, MaxWait: limit}
	}
	if every != nil {
		call.Throttle = &wire.Throttle{Key: c.throttle, Every: *every}
	}
}

// policy returns the retry policy, or nil if no retry flag is set, so that the
// default applies.
func (c *Flags) policy(p *cli.FlagParser, changed func(string) bool) *wire.Retry {
	r := &wire.Retry{Max: c.retry, Jitter: c.jitter, On: c.retryOn, NotOn: c.retryNotOn}
	r.Backoff = cli.Optional(p, "retry-backoff", c.backoff, wire.ParseDuration)
	r.MaxBackoff = cli.Optional(p, "retry-max-backoff", c.maxBackoff, wire.ParseDuration)
	if changed("retry-factor") {
		r.Factor = &c.factor
	}
	if changed("retry") {
		return r
	}
	for _, name := range []string{"backoff", "factor", "max-backoff", "jitter", "on", "not-on"} {
		if changed("retry-" + name) {
			p.Fail("retry-"+name, fmt.Errorf("needs --retry N, the number of retries"))
		}
	}
	return nil
}

// values sets the arguments of the call.
func (c *Flags) values(p *cli.FlagParser, call *wire.Call, stdin io.Reader) {
	if c.Input != "" && c.Raw != "" || c.Input+c.Raw != "" && len(c.args)+len(c.kwargs) > 0 {
		p.Add(cli.Usagef("--input, --raw, and --arg with --kwarg cannot be used together"))
		return
	}
	args := make([]string, len(c.args))
	for i, a := range c.args {
		value, ok := cli.JSONOrText(a)
		if !ok {
			p.Add(cli.NotJSON(fmt.Sprintf("--arg number %d", i+1), a))
		} else if cli.NamedValue.MatchString(a) {
			p.Add(cli.Usagef(`--arg number %d has a name: use --kwarg NAME=VALUE, or quote a text, as in '"a=b"'`, i+1))
		}
		args[i] = value
	}
	if len(args) > 0 {
		call.Args = json.RawMessage("[" + strings.Join(args, ",") + "]")
	}
	call.Kwargs = object(p, "kwarg", c.kwargs)
	for i, h := range c.headers {
		c.headers[i] = cli.HeaderPair(h)
	}
	call.Headers = object(p, "header", c.headers)
	switch {
	case c.Input != "":
		text, err := cli.FlagValue("input", c.Input, stdin)
		if err == nil && !json.Valid(text) {
			err = cli.NotJSON("--input", string(text))
		}
		p.Add(err)
		call.Input = text
	case c.Raw != "":
		text, err := cli.FlagValue("raw", c.Raw, stdin)
		p.Add(err)
		call.Input, call.Stdin = windrow.JSON(string(text)), "raw"
		if !utf8.Valid(text) {
			call.Input, call.Stdin = windrow.JSON(text), "base64"
		}
	}
}

// object builds a JSON object from NAME=VALUE pairs in their order.
func object(p *cli.FlagParser, flag string, pairs []string) json.RawMessage {
	if len(pairs) == 0 {
		return nil
	}
	var members []string
	seen := map[string]bool{}
	for _, pair := range pairs {
		name, text, ok := strings.Cut(pair, "=")
		value, valid := cli.JSONOrText(text)
		switch {
		case !ok || name == "":
			p.Add(cli.Usagef("--%s %s: use NAME=VALUE", flag, pair))
		case seen[name]:
			p.Add(cli.Usagef("--%s %s: %s is set twice", flag, pair, name))
		case !valid:
			p.Add(cli.NotJSON("--"+flag+" "+name, text))
		}
		seen[name] = true
		members = append(members, string(windrow.JSON(name))+":"+value)
	}
	return json.RawMessage("{" + strings.Join(members, ",") + "}")
}

// check decodes the call like the server, so that errors name the field before
// anything is sent.
func check(call wire.Call) error {
	b, err := json.Marshal(call)
	if err != nil {
		return cli.AsUsage(err)
	}
	var again wire.Call
	if err := wire.DecodeCall(b, &again); err != nil {
		return cli.AsUsage(err)
	}
	return nil
}

// Submit submits a call from the command line.
func Submit(ctx context.Context, c *windrow.Client, call wire.Call) (*wire.Submitted, error) {
	if len(call.Argv) > 0 {
		if t, err := FindTask(ctx, c, call.Task); err == nil && strings.Contains(string(t.params), `"x-windrow-args"`) {
			return nil, cli.Usagef("%s does not receive the arguments after --: use --arg VALUE or --kwarg NAME=VALUE", call.Task)
		}
	}
	s, err := c.Tasks.Submit(ctx, call)
	if e, ok := errors.AsType[*windrow.APIError](err); ok && e.Code == wire.CodeInvalidField {
		if full := cli.FullTaskName(ctx, c, call.Task); full != call.Task {
			call.Task = full
			return c.Tasks.Submit(ctx, call)
		}
	}
	return s, err
}

// AddFlags adds the flags of a call to a command, with shell completion.
func AddFlags(a *cli.App, cmd *cobra.Command, flags *Flags) {
	flags.Add(cmd)
	flags.TakeArgv(cmd)
	a.CompleteFlag(cmd, "queue", cli.QueueNames)
	a.CompleteFlag(cmd, "pool", cli.PoolNames)
}
