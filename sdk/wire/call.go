package wire

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
)

// Call submits one task. Only Task is required. The client omits nil, empty and
// zero fields, and the server applies their defaults.
type Call struct {
	Task string `json:"task"` // "MODULE.TASK"

	// Args and Kwargs, or Input, are the arguments of the task. Nil means not
	// set. Only Input can be the JSON value null.
	Args   json.RawMessage `json:"args,omitempty"`   // a JSON array
	Kwargs json.RawMessage `json:"kwargs,omitempty"` // a JSON object
	Input  json.RawMessage `json:"input,omitempty"`  // any JSON value

	// Argv contains the program's arguments, without its name. An empty list
	// overrides the module's default with no arguments.
	Argv []string `json:"argv,omitzero"`

	Queue    string `json:"queue,omitempty"`
	Priority *int   `json:"priority,omitempty"` // 0–9; 9 runs first

	Countdown *Duration `json:"countdown,omitempty"`
	ETA       *Time     `json:"eta,omitempty"`
	Expires   *Expires  `json:"expires,omitempty"`

	// Timeout ends an attempt. "max" is the longest one that the cluster allows.
	Timeout     *Duration `json:"timeout,omitempty"`
	SoftTimeout *Duration `json:"soft_timeout,omitempty"`
	CPUTimeout  *Duration `json:"cpu_timeout,omitempty"` // processor time of an attempt
	Memory      *Size     `json:"memory,omitempty"`      // of an attempt; the default is 64 MiB, in Python 512 MiB
	Retry       *Retry    `json:"retry,omitempty"`

	Ack           string `json:"ack,omitempty"` // "late" or "early"
	MaxDeliveries *int   `json:"max_deliveries,omitempty"`

	// ID is an id of your choice for the task, with up to 255 printable ASCII characters and
	// without "/". All requests accept it instead of the task's own id.
	ID             string          `json:"id,omitempty"`
	IdempotencyKey string          `json:"idempotency_key,omitempty"`
	UniqueKey      string          `json:"unique_key,omitempty"`
	ConcurrencyKey *ConcurrencyKey `json:"concurrency_key,omitempty"`
	FairnessKey    string          `json:"fairness_key,omitempty"`
	Debounce       *Debounce       `json:"debounce,omitempty"`
	Throttle       *Throttle       `json:"throttle,omitempty"`
	RateLimit      *Rate           `json:"rate_limit,omitempty"`
	Pool           string          `json:"pool,omitempty"`
	PoolSlots      *int            `json:"pool_slots,omitempty"`

	// Link runs with the task's result, LinkError with its error.
	Link      []Canvas `json:"link,omitempty"`
	LinkError []Canvas `json:"link_error,omitempty"`

	IgnoreResult bool      `json:"ignore_result,omitempty"`
	ResultTTL    *Duration `json:"result_ttl,omitempty"`

	Immutable bool              `json:"immutable,omitempty"`
	Version   int               `json:"version,omitempty"` // version of the module; 0 means the newest
	Labels    map[string]string `json:"labels,omitempty"`
	Headers   json.RawMessage   `json:"headers,omitempty"` // a JSON object
	Shadow    string            `json:"shadow,omitempty"`  // display name that replaces the task's name
	// Redact lists paths such as "args.0" and "kwargs.password". Readers of the
	// task see "***" instead of these arguments.
	Redact []string `json:"redact,omitempty"`
	// Expected lists error types that are marked as expected when the task
	// fails with them.
	Expected []string `json:"expected,omitempty"`
	Stdin    string   `json:"stdin,omitempty"`  // "json", "raw" or "base64"
	Output   string   `json:"output,omitempty"` // "auto", "json", "text" or "base64"
}

// callFields lists the fields of a call, to suggest one if a name is
// misspelled.
var callFields = []string{"task", "args", "kwargs", "input", "queue", "priority", "countdown", "eta",
	"expires", "timeout", "soft_timeout", "memory", "retry", "ack", "max_deliveries", "idempotency_key",
	"unique_key", "concurrency_key", "fairness_key", "rate_limit", "pool", "pool_slots", "link",
	"link_error", "ignore_result", "result_ttl", "immutable", "version", "labels", "headers", "stdin", "output",
	"debounce", "throttle", "shadow", "redact", "expected", "argv", "cpu_timeout", "id"}

// UnmarshalJSON decodes a call strictly. It refuses unknown and repeated
// fields, values of the wrong type, and JSON nested deeper than MaxDepth.
func (c *Call) UnmarshalJSON(b []byte) error {
	return DecodeCall(bytes.Clone(b), c)
}

// DecodeCall works like UnmarshalJSON without copying: Args, Kwargs, Input and
// Headers alias b. It validates all of b.
func DecodeCall(b []byte, c *Call) error {
	s := scanner{b: b}
	if err := s.utf8(); err != nil {
		return err
	}
	*c = Call{}
	if err := s.call(c, 0); err != nil {
		return err
	}
	return s.end()
}

// Fill sets the unset options of a call from d. It ignores options that belong
// to a single call: task, arguments, times, keys and links.
func (c *Call) Fill(d *Call) {
	fill(&c.Queue, d.Queue)
	fill(&c.Priority, d.Priority)
	fill(&c.Expires, d.Expires)
	if c.SoftTimeout == nil && d.SoftTimeout != nil && (c.Timeout == nil || *d.SoftTimeout < *c.Timeout) {
		c.SoftTimeout = d.SoftTimeout
	}
	if c.Timeout == nil && d.Timeout != nil && (c.SoftTimeout == nil || *c.SoftTimeout < *d.Timeout) {
		c.Timeout = d.Timeout
	}
	fill(&c.CPUTimeout, d.CPUTimeout)
	fill(&c.Memory, d.Memory)
	fill(&c.Retry, d.Retry)
	fill(&c.Ack, d.Ack)
	fill(&c.MaxDeliveries, d.MaxDeliveries)
	fill(&c.ConcurrencyKey, d.ConcurrencyKey)
	fill(&c.FairnessKey, d.FairnessKey)
	fill(&c.RateLimit, d.RateLimit)
	if c.Pool == "" && c.PoolSlots == nil {
		c.PoolSlots = d.PoolSlots
	}
	fill(&c.Pool, d.Pool)
	c.IgnoreResult = c.IgnoreResult || d.IgnoreResult
	fill(&c.ResultTTL, d.ResultTTL)
	fill(&c.Output, d.Output)
	if c.Redact == nil {
		c.Redact = d.Redact
	}
	for _, path := range d.Redact { // hiding one more argument must not reveal the others
		if !slices.Contains(c.Redact, path) {
			c.Redact = append(slices.Clip(c.Redact), path)
		}
	}
	if c.Expected == nil {
		c.Expected = d.Expected
	}
	if c.Argv == nil {
		c.Argv = d.Argv
	}
	if c.Stdin == "" && len(c.Input) > 0 && c.Input[0] == '"' {
		c.Stdin = d.Stdin
	}
	if len(d.Labels) > 0 {
		labels := make(map[string]string, len(d.Labels)+len(c.Labels))
		maps.Copy(labels, d.Labels)
		maps.Copy(labels, c.Labels)
		c.Labels = labels
	}
}

func fill[T comparable](v *T, d T) {
	var zero T
	if *v == zero {
		*v = d
	}
}
