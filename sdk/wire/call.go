package wire

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
)

// This file declares the options of a call. A field with its tags and its comment is the only declaration of an option:
// decoding, limits, defaults, routes, OpenAPI, the CLI's --option, the types of the SDKs and the docs follow from it.
// docs/design/recipes.md explains how to add one.
//
// Field describes most tags. These are only for options:
//
//	docs:"page.md"  the page in docs/guides/ that explains the option
//	sdk:"-"         the SDKs for writing tasks do not offer the option
//	sdk:"positive"  they reject a duration of 0
//	sdk:"errors"    they treat the strings as error types, so Python accepts exception classes
//
// The first sentence of a comment is the help text of the flag.

// Call submits one task. Only Task is required. An option that is missing, null or an empty string is unset, so its
// default applies. False, 0 and an empty list are values, and override a default.
type Call struct {
	Task string `json:"task,omitempty"` // "MODULE.TASK"

	Args   json.RawMessage `json:"args,omitempty" as:"list"`     // positional arguments
	Kwargs json.RawMessage `json:"kwargs,omitempty" as:"object"` // keyword arguments
	Input  json.RawMessage `json:"input,omitempty"`              // any JSON value, including null, instead of Args and Kwargs

	// Argv lists the arguments for a command after its own name, such as ["--width", "80"]. They can have 32 KiB in
	// total. An empty list overrides the module's default. In workflows, they can contain expressions.
	Argv []string `json:"argv,omitzero" scope:"task" max:"1000" sdk:"-"`
	// Files are the files that the task finds in /tmp, as names with the digests of blobs. A command also receives the
	// one named "stdin" as its stdin.
	Files map[string]string `json:"files,omitempty" scope:"call" max:"256" docs:"files.md"`
	// Outputs lists the files below /tmp to keep, as names or patterns such as *.png. The task fails if a name is missing.
	Outputs []string `json:"outputs,omitzero" scope:"task" max:"256" docs:"files.md#output-files"`
	// Env lists the environment variables of a command. They can have 32 KiB in total.
	Env map[string]string `json:"env,omitzero" scope:"task" max:"256" sdk:"-" docs:"files.md#environment-variables"`
	// ExitCodes lists the exit codes with which a command succeeds.
	ExitCodes []int `json:"exit_codes,omitzero" scope:"task" max:"256" default:"[0]" sdk:"-" docs:"files.md#exit-codes-and-stdout"`

	// Queue is the queue in which the task waits.
	Queue string `json:"queue,omitempty" scope:"task" default:"default"`
	// Priority is the rank of the task in its queue, from 0 to 9, highest first. A waiting task gains one step per minute.
	Priority *int `json:"priority,omitempty" scope:"task" range:"0,9" default:"5"`

	// Countdown is the delay before the task starts, such as 30s.
	Countdown *Duration `json:"countdown,omitempty" scope:"call"`
	// ETA is the earliest start, such as 2026-01-31T09:30:00Z. It cannot be combined with Countdown.
	ETA *Time `json:"eta,omitempty" scope:"call"`
	// Expires is the latest start. After it, the task is revoked with the error type "expired".
	Expires *Expires `json:"expires,omitempty" scope:"task"`

	// Timeout is the time limit of one attempt. The value "max" means the longest one that the cluster allows.
	Timeout *Duration `json:"timeout,omitempty" scope:"task" default:"5m" sdk:"positive"`
	// SoftTimeout is the time after which an attempt is asked to finish. It must be less than Timeout.
	SoftTimeout *Duration `json:"soft_timeout,omitempty" scope:"task" sdk:"positive"`
	// CPUTimeout is the CPU time limit of one attempt. Time spent waiting does not count.
	CPUTimeout *Duration `json:"cpu_timeout,omitempty" scope:"task" sdk:"positive"`
	// TotalTimeout is the time limit of the whole task, including its waits and retries. It counts from the time at which
	// the task is due. When it is over, the task is cancelled, can clean up, and fails with the error type timeout.
	TotalTimeout *Duration `json:"total_timeout,omitempty" scope:"task" sdk:"positive"`
	// Memory is the memory limit of one attempt; Python tasks get 512MiB unless you set it.
	Memory *Size `json:"memory,omitempty" scope:"task" default:"64MiB"`
	// Retry is the number of retries, or a policy that says when a failed attempt is repeated.
	Retry *Retry `json:"retry,omitempty" scope:"task" docs:"tasks.md#retries"`

	// Ack is the moment to acknowledge the task; "early" runs it at most once. If the worker of such a task is lost,
	// the task fails with the error type "worker_lost".
	Ack string `json:"ack,omitempty" scope:"task" enum:"late,early" default:"late"`
	// MaxDeliveries is the number of lost workers or sandboxes after which the task becomes a dead letter.
	MaxDeliveries *int `json:"max_deliveries,omitempty" scope:"task" range:"1,10000" default:"3"`

	// ID is an id of your choice for the task, with up to 255 printable ASCII characters and
	// without "/". All requests accept it instead of the task's own id.
	ID string `json:"id,omitempty" scope:"call" docs:"tasks.md#custom-task-ids"`
	// IdempotencyKey makes the call safe to repeat: for 24 hours, the same key returns the same task. The header
	// Idempotency-Key overrides it.
	IdempotencyKey string `json:"idempotency_key,omitempty" scope:"call" max:"512" docs:"tasks.md#idempotency"`
	// UniqueKey rejects the call while an unfinished task has the same key.
	UniqueKey string `json:"unique_key,omitempty" scope:"call" max:"512" docs:"tasks.md#unique-throttled-and-debounced-tasks"`
	// ConcurrencyKey limits how many tasks with the same key run concurrently. A string is a key with a limit of 1.
	ConcurrencyKey *ConcurrencyKey `json:"concurrency_key,omitempty" scope:"task"`
	// FairnessKey is a key that takes turns with the other keys in the queue. A customer with 100,000 tasks then does
	// not delay the others.
	FairnessKey string `json:"fairness_key,omitempty" scope:"task" max:"512"`
	// Debounce delays the call, and lets a newer call with the same key replace it.
	Debounce *Debounce `json:"debounce,omitempty" scope:"call" docs:"tasks.md#unique-throttled-and-debounced-tasks"`
	// Throttle accepts one call with the same key per interval.
	Throttle *Throttle `json:"throttle,omitempty" scope:"call" docs:"tasks.md#unique-throttled-and-debounced-tasks"`
	// RateLimit limits the starts of this task in the whole cluster, such as 10/s, 100/m, 5/h or 1/90m. The value in
	// the newest call applies.
	RateLimit *Rate `json:"rate_limit,omitempty" scope:"task"`
	// Pool is the pool whose slots the task uses while it runs.
	Pool string `json:"pool,omitempty" scope:"task" docs:"queues.md"`
	// PoolSlots is the number of pool slots that the task uses.
	PoolSlots *int `json:"pool_slots,omitempty" scope:"task" range:"1,2147483647" default:"1"`

	// Link lists the callbacks that run with the task's result.
	Link []Canvas `json:"link,omitzero" scope:"group" max:"1000"`
	// LinkError lists the callbacks that run with the task's error.
	LinkError []Canvas `json:"link_error,omitzero" scope:"group" max:"1000"`

	// IgnoreResult stores the task's state but not its result.
	IgnoreResult *bool `json:"ignore_result,omitempty" scope:"task" default:"false"`
	// ResultTTL is the time for which the finished task is kept. By default, failed tasks are kept for a year.
	ResultTTL *Duration `json:"result_ttl,omitempty" scope:"task" default:"24h" sdk:"positive"`

	// Immutable keeps a call in a canvas from receiving the previous result.
	Immutable bool `json:"immutable,omitempty" scope:"call" default:"false" sdk:"-"`
	// Version is the version of the module, instead of the newest. It is fixed when you submit the task.
	Version int `json:"version,omitempty" scope:"call" range:"1,2147483647"`
	// Labels are your own names and values, by which you can list and revoke tasks.
	Labels map[string]string `json:"labels,omitempty" scope:"task" max:"64" docs:"tasks.md#labels"`
	// Headers are your own values, which are stored with the task.
	Headers json.RawMessage `json:"headers,omitempty" scope:"call" as:"object"`
	// Shadow is the name that lists and events show instead of the task's name.
	Shadow string `json:"shadow,omitempty" alias:"display_name" scope:"call" max:"256"`
	// Redact lists the arguments to hide from readers, such as kwargs.password, args.0 and env.TOKEN.
	Redact []string `json:"redact,omitzero" scope:"task" max:"32" docs:"tasks.md#redaction"`
	// Expected lists the error types to mark as expected. Such an error has "expected": true, so that you can leave it
	// out of alerts.
	Expected []string `json:"expected,omitzero" alias:"expected_errors" scope:"task" max:"100" sdk:"errors"`
	// Stdin is the form in which a command receives Input: "raw" passes a string as plain text, and "base64" passes the
	// decoded bytes.
	Stdin string `json:"stdin,omitempty" scope:"task" enum:"json,raw,base64" default:"json" sdk:"-"`
	// Output is the form in which a command's stdout becomes the result. With "auto", it is JSON if it is valid JSON, and
	// otherwise text; broken JSON is an error. With "file", the result is null, and stdout can have any bytes.
	Output string `json:"output,omitempty" scope:"task" enum:"auto,json,text,base64,file" default:"auto" sdk:"-" docs:"modules.md#malformed-json-output"`
}

// Options returns the options of a call that have at least the given scope.
func Options(scope Scope) []Field {
	return slices.DeleteFunc(FieldsOf(reflect.TypeFor[Call]()), func(f Field) bool { return f.Scope < scope })
}

func (*Call) example() string { return `a call such as {"task": "MODULE.TASK", "args": []}` }

// UnmarshalJSON decodes a call as strictly as [Decode]. A struct that embeds Call needs its own method, because it would
// inherit this one.
func (c *Call) UnmarshalJSON(b []byte) error { return unmarshal(b, c) }

// SetKeys returns the JSON names of the fields that are set. A nil call has none.
func (c *Call) SetKeys() (keys []string) {
	if c == nil {
		return nil
	}
	v := reflect.ValueOf(c).Elem()
	fields := layoutOf(v.Type()).fields
	for i := range fields {
		if !v.FieldByIndex(fields[i].Index).IsZero() {
			keys = append(keys, fields[i].Key)
		}
	}
	return keys
}

// Fill sets the unset options of [ScopeTask] from defaults. Labels and redacted paths are merged.
func (c *Call) Fill(defaults *Call) {
	own := *c
	to, from := reflect.ValueOf(c).Elem(), reflect.ValueOf(defaults).Elem()
	fields := layoutOf(to.Type()).fields
	for i := range fields {
		if fields[i].Scope != ScopeTask {
			continue
		}
		index := fields[i].Index[0]
		if value := from.Field(index); !value.IsZero() && to.Field(index).IsZero() {
			to.Field(index).Set(value)
		}
	}
	c.dropConflictingDefaults(&own)

	for _, path := range defaults.Redact { // hiding one more argument must not reveal the others
		if !slices.Contains(c.Redact, path) {
			c.Redact = append(slices.Clip(c.Redact), path)
		}
	}
	if len(defaults.Labels) > 0 {
		c.Labels = maps.Clone(defaults.Labels)
		maps.Copy(c.Labels, own.Labels)
	}
}

// Overrides returns the keys of the options of [ScopeTask] that the call sets. It leaves out those that only repeat a
// value of defaults, which can be nil, and those that Fill merges.
func (c *Call) Overrides(defaults *Call) (keys []string) {
	own := reflect.ValueOf(c).Elem()
	fields := layoutOf(own.Type()).fields
	for i := range fields {
		f := &fields[i]
		if f.Scope != ScopeTask || own.Field(f.Index[0]).IsZero() {
			continue
		}
		merged := f.Key == "labels" || f.Key == "redact"
		repeated := defaults != nil &&
			reflect.DeepEqual(own.Field(f.Index[0]).Interface(), reflect.ValueOf(defaults).Elem().Field(f.Index[0]).Interface())
		if !merged && !repeated {
			keys = append(keys, f.Key)
		}
	}
	return keys
}

// Unset clears the options with the given keys, and those that depend on them.
func (c *Call) Unset(keys []string) {
	v := reflect.ValueOf(c).Elem()
	for _, f := range layoutOf(v.Type()).fields {
		if slices.Contains(keys, f.Key) {
			v.Field(f.Index[0]).SetZero()
		}
	}
	if slices.Contains(keys, "timeout") {
		c.SoftTimeout = nil
	}
	if c.Pool == "" {
		c.PoolSlots = nil
	}
}

// dropConflictingDefaults takes back the defaults that do not fit what the call has set itself, which is in own.
func (c *Call) dropConflictingDefaults(own *Call) {
	timeoutsConflict := c.Timeout != nil && c.SoftTimeout != nil && *c.SoftTimeout >= *c.Timeout
	if timeoutsConflict && (own.Timeout != nil || own.SoftTimeout != nil) {
		c.Timeout, c.SoftTimeout = own.Timeout, own.SoftTimeout
	}
	if own.Pool != "" { // the default slots belong to the default pool
		c.PoolSlots = own.PoolSlots
	}
	inputIsString := len(c.Input) > 0 && c.Input[0] == '"'
	if !inputIsString {
		c.Stdin = own.Stdin
	}
}

// TaskDefaults holds the options that a module declares for all calls of a task.
type TaskDefaults struct {
	Call `scope:"task"`
}

func (*TaskDefaults) example() string { return `options such as {"timeout": "30s"}` }

// UnmarshalJSON decodes the options as strictly as [Decode].
func (t *TaskDefaults) UnmarshalJSON(b []byte) error { return unmarshal(b, t) }

// Retry defines whether and when a failed attempt is repeated. In JSON, a number is a policy with only Max.
type Retry struct {
	// Max is the number of times that a failed attempt is retried.
	Max int `json:"max" wire:"shorthand" range:"0,1000000" default:"0"`
	// Backoff is the delay before the first retry.
	Backoff *Duration `json:"backoff,omitempty" default:"1s"`
	// Factor is the factor by which the delay grows with each retry.
	Factor *float64 `json:"factor,omitempty" range:"1,1000" default:"2"`
	// MaxBackoff is the longest delay between retries.
	MaxBackoff *Duration `json:"max_backoff,omitempty" default:"10m"`
	// Jitter is the random variation of the delay.
	Jitter string `json:"jitter,omitempty" enum:"full,equal,none" default:"full"`
	// On lists the error types to retry, instead of all except fatal.
	On []string `json:"on,omitempty" max:"100" sdk:"errors"`
	// NotOn lists the error types that are never retried.
	NotOn []string `json:"not_on,omitempty" max:"100" sdk:"errors"`
}

func (*Retry) example() string { return `a policy such as {"max": 3, "backoff": "1s"}` }

// UnmarshalJSON decodes a retry policy or a number of retries.
func (r *Retry) UnmarshalJSON(b []byte) error { return unmarshal(b, r) }

// ConcurrencyKey allows at most Limit tasks with the same key to run
// concurrently. In JSON, a string is a key with a limit of 1.
type ConcurrencyKey struct {
	// Key is a key whose tasks run one at a time, or up to the concurrency limit.
	Key string `json:"key" wire:"shorthand" max:"512"`
	// Limit is the number of tasks with the concurrency key that can run at the same time.
	Limit int `json:"limit,omitempty" range:"1,1000000" default:"1"`
}

func (ConcurrencyKey) example() string { return `a string, or {"key": …, "limit": …}` }

func (k *ConcurrencyKey) decode(d *decoder) error {
	k.Limit = 1
	return d.fields(reflect.ValueOf(k).Elem())
}

// MarshalJSON encodes a key without a limit, or with a limit of 1, as a string.
func (k ConcurrencyKey) MarshalJSON() ([]byte, error) {
	if k.Limit == 0 || k.Limit == 1 {
		return json.Marshal(k.Key)
	}
	type plain ConcurrencyKey
	return json.Marshal(plain(k))
}

// UnmarshalJSON decodes a string or {"key", "limit"}.
func (k *ConcurrencyKey) UnmarshalJSON(b []byte) error { return unmarshal(b, k) }

// Debounce delays a call by Wait. A newer call with the same key replaces it
// and restarts the delay, up to MaxWait after the first call.
type Debounce struct {
	// Key replaces a waiting call that has the same key.
	Key string `json:"key" wire:"required" max:"512"`
	// Wait is the time to wait for a newer call with the debounce key.
	Wait Duration `json:"wait" wire:"required"`
	// MaxWait is the longest time to wait after the first call with the debounce key.
	MaxWait *Duration `json:"max_wait,omitempty"`
}

func (*Debounce) example() string { return `a key and a time such as {"key": "k", "wait": "5s"}` }

// Throttle accepts at most one call with the same key per interval Every. The
// server refuses further calls.
type Throttle struct {
	// Key rejects the call if another one with the same key was accepted recently.
	Key string `json:"key" wire:"required" max:"512"`
	// Every is the interval in which one call with the throttle key is accepted.
	Every Duration `json:"every" wire:"required"`
}

func (*Throttle) example() string { return `a key and a time such as {"key": "k", "every": "1m"}` }
