package submit

import (
	"math"
	"strconv"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Limits of a call that no option changes.
const (
	MaxKey     = 512 // bytes of an idempotency key, unique key and others
	MaxLabel   = 256 // bytes of a label's name, and of its value
	MaxLabels  = 64
	MinTTL     = time.Second // of results
	maxHeaders = 16 << 10
	minMemory  = 64 << 10
)

// specOf checks the options that calls of the same kind share. The spec is complete: the state
// machine adds no defaults.
func specOf(namespace string, task taskName, c *wire.Call, l *Limits) (queue.Spec, error) {
	s := queue.DefaultSpec(namespace, task.module, task.task)
	s.FullName = task.full
	s.Version = uint32(c.Version)
	s.AckEarly = c.Ack == "early"
	s.IgnoreResult = isTrue(c.IgnoreResult)
	if c.Queue != "" {
		s.Queue = c.Queue
		if !IsName(s.Queue) {
			return s, fieldError("queue", "not a valid queue name: "+NameRules["queue"])
		}
	}
	if c.Priority != nil {
		s.Priority = uint8(*c.Priority)
	}
	if c.MaxDeliveries != nil {
		s.MaxDeliveries = uint16(*c.MaxDeliveries)
	}
	if c.Output != "" {
		s.Output, _ = queue.ParseOutput(c.Output)
	}
	if c.RateLimit != nil {
		s.Rate = queue.Rate{N: c.RateLimit.N, Per: int64(c.RateLimit.Per)}
	}
	for _, set := range [...]func(*queue.Spec, *wire.Call, *Limits) error{setTimeouts, setResources, setRetry, setExpected} {
		if err := set(&s, c, l); err != nil {
			return s, err
		}
	}
	return s, nil
}

// isTrue reports whether an option is set and true.
func isTrue(option *bool) bool { return option != nil && *option }

func setTimeouts(s *queue.Spec, c *wire.Call, l *Limits) error {
	switch {
	case c.Timeout == nil:
	case *c.Timeout == wire.MaxDuration:
		s.Timeout = int64(l.TaskTimeout)
	default:
		if *c.Timeout <= 0 || c.Timeout.Std() > l.TaskTimeout {
			return fieldError("timeout", "must be more than 0 and at most "+wire.Duration(l.TaskTimeout).String()+
				": for more, start windrowd with a larger --max-timeout")
		}
		s.Timeout = int64(*c.Timeout)
	}
	if c.SoftTimeout != nil {
		if *c.SoftTimeout <= 0 || int64(*c.SoftTimeout) >= s.Timeout {
			return fieldError("soft_timeout", "must be more than 0 and less than timeout, "+wire.Duration(s.Timeout).String())
		}
		s.SoftTimeout = int64(*c.SoftTimeout)
	}
	if c.TotalTimeout != nil {
		if *c.TotalTimeout <= 0 {
			return fieldError("total_timeout", "must be more than 0")
		}
		s.TotalTimeout = int64(*c.TotalTimeout)
	}
	if c.CPUTimeout != nil {
		if *c.CPUTimeout <= 0 || c.CPUTimeout.Std() > l.TaskTimeout {
			return fieldError("cpu_timeout", "must be more than 0 and at most "+wire.Duration(l.TaskTimeout).String()+
				": for more, start windrowd with a larger --max-timeout")
		}
		s.CPUTimeout = int64(*c.CPUTimeout)
	}
	if c.ResultTTL != nil {
		if c.ResultTTL.Std() < MinTTL {
			return fieldError("result_ttl", "must be at least 1s: to store no result, set ignore_result")
		}
		s.ResultTTL = int64(*c.ResultTTL)
	}
	return nil
}

func setResources(s *queue.Spec, c *wire.Call, l *Limits) error {
	if c.Memory != nil {
		if *c.Memory < minMemory || int64(*c.Memory) > l.Memory {
			return fieldError("memory", "must be between 64KiB and "+mib(l.Memory)+": for more, start windrowd with a larger --max-memory")
		}
		s.Memory = int64(*c.Memory)
	}
	if c.Pool != "" {
		if !IsName(c.Pool) {
			return fieldError("pool", "not a valid pool name: "+NameRules["pool"])
		}
		s.Pool = c.Pool
	}
	if c.PoolSlots != nil {
		if c.Pool == "" {
			return fieldError("pool_slots", "needs a pool: set pool, too")
		}
		s.PoolSlots = uint32(*c.PoolSlots)
	}
	return nil
}

func mib(n int64) string { return strconv.FormatInt(n>>20, 10) + "MiB" }

func setRetry(s *queue.Spec, c *wire.Call, _ *Limits) error {
	r := c.Retry
	if r == nil {
		return nil
	}
	s.Retry.Given = true
	s.Retry.Max = uint32(r.Max)
	if r.Backoff != nil {
		s.Retry.Backoff = int64(*r.Backoff)
	}
	if r.Factor != nil {
		s.Retry.FactorMil = uint32(math.Round(*r.Factor * 1000))
	}
	if r.MaxBackoff != nil {
		if *r.MaxBackoff == 0 {
			return fieldError("retry.max_backoff", `must be more than 0: to retry without delay, set backoff to 0`)
		}
		s.Retry.MaxBackoff = int64(*r.MaxBackoff)
	}
	switch r.Jitter {
	case "none":
		s.Retry.Jitter = queue.JitterNone
	case "equal":
		s.Retry.Jitter = queue.JitterEqual
	}
	s.Retry.On, s.Retry.NotOn = r.On, r.NotOn
	if err := errorTypes("retry.on", r.On); err != nil {
		return err
	}
	return errorTypes("retry.not_on", r.NotOn)
}

func setExpected(s *queue.Spec, c *wire.Call, _ *Limits) error {
	s.Expected = c.Expected
	return errorTypes("expected", c.Expected)
}

func errorTypes(field string, list []string) error {
	for _, t := range list {
		if t == "" || len(t) > MaxLabel {
			return fieldError(field, "an error type must have 1 to 256 bytes")
		}
	}
	return nil
}

// callOf checks the options that belong to one call. The result lacks id, spec and payload.
func callOf(c *wire.Call) (command.Call, error) {
	var out command.Call
	if c.Countdown != nil && c.ETA != nil {
		return out, fieldError("countdown", "cannot be used together with eta")
	}
	if c.Countdown != nil {
		out.Countdown = int64(*c.Countdown)
	}
	if c.ETA != nil {
		out.ETA = c.ETA.UnixNano()
	}
	if c.Expires != nil {
		if c.Expires.At.IsZero() && c.Expires.In <= 0 {
			return out, fieldError("expires", "must be more than 0: otherwise the task would expire before it starts")
		}
		out.ExpiresIn = int64(c.Expires.In)
		if !c.Expires.At.IsZero() {
			out.ExpiresAt = max(c.Expires.At.UnixNano(), 1)
		}
	}
	out.UniqueKey, out.FairnessKey = c.UniqueKey, c.FairnessKey
	if k := c.ConcurrencyKey; k != nil {
		if k.Key == "" {
			return out, fieldError("concurrency_key", "the key is empty: use a string, or {\"key\": …, \"limit\": …}")
		}
		out.ConcurrencyKey, out.ConcurrencyLimit = k.Key, uint32(max(k.Limit, 1))
	}
	out.Shadow = c.Shadow
	return out, setDebounceAndThrottle(&out, c)
}

// setDebounceAndThrottle checks debounce and throttle, which affect other calls with the same key.
func setDebounceAndThrottle(out *command.Call, c *wire.Call) error {
	if d := c.Debounce; d != nil {
		if d.Key == "" {
			return fieldError("debounce.key", "must have 1 to 512 bytes")
		}
		if d.Wait <= 0 {
			return fieldError("debounce.wait", "must be more than 0: set how long to wait for a newer call")
		}
		out.Debounce = command.Debounce{Key: d.Key, Wait: int64(d.Wait)}
		if d.MaxWait != nil {
			if *d.MaxWait < d.Wait {
				return fieldError("debounce.max_wait", "must not be less than wait")
			}
			out.Debounce.MaxWait = int64(*d.MaxWait)
		}
	}
	if h := c.Throttle; h != nil {
		if h.Key == "" {
			return fieldError("throttle.key", "must have 1 to 512 bytes")
		}
		if h.Every <= 0 {
			return fieldError("throttle.every", "must be more than 0: set the interval in which one call is accepted")
		}
		out.Throttle = command.Throttle{Key: h.Key, Every: int64(h.Every)}
	}
	return nil
}

// resolvedCall is a call after all defaults have been applied. Each option ends up in one of its three parts.
type resolvedCall struct {
	spec    queue.Spec
	call    command.Call
	payload queue.Payload
}

// resolveOptions checks and converts options that belong to no particular call.
func resolveOptions(task taskName, options *wire.Call, defaults *taskDefaults, l *Limits) (*resolvedCall, error) {
	spec, err := specOf(queue.DefaultNamespace, task, options, l)
	if err != nil {
		return nil, err
	}
	call, err := callOf(options)
	if err != nil {
		return nil, err
	}
	payload, err := payloadOf(options, defaults, l)
	return &resolvedCall{spec, call, payload}, err
}
