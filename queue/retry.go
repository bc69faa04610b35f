package queue

import "slices"

// Retry is the retry policy for failed attempts. Durations are nanoseconds. It
// works like Celery's `retry_backoff` options, with a configurable Factor and
// three kinds of Jitter.
type Retry struct {
	// Given is false if the call set no policy. Then only attempts that ask for
	// a retry are retried, up to ImplicitRetries times. They ask with exit code
	// 75 or with a retryable error.
	Given      bool
	Max        uint32 // retries after the first attempt
	Backoff    int64  // delay before the first retry
	FactorMil  uint32 // growth of the delay per retry, in thousandths: 2000 doubles it
	MaxBackoff int64  // longest delay
	Jitter     Jitter
	On         []string // retried error types; empty means all types except fatal
	NotOn      []string // error types that are never retried; takes precedence over On
}

// Jitter randomizes the delay, so that attempts that failed together are not
// retried together.
type Jitter uint8

// Kinds of jitter. JitterNone keeps the delay. JitterFull draws from [0,
// delay], as Celery does. JitterEqual draws from [delay/2, delay].
const (
	JitterFull Jitter = iota
	JitterNone
	JitterEqual
)

// ImplicitRetries is the limit of retries if the call set no policy.
const ImplicitRetries = 3

// DefaultRetry returns the policy of a call that sets none.
func DefaultRetry() Retry {
	return Retry{Backoff: 1e9, FactorMil: 2000, MaxBackoff: 600e9}
}

// Allows reports whether an attempt that failed with e is retried. retries is
// the number of earlier retries.
func (r Retry) Allows(e *Error, retries uint32) bool {
	if e.Type == ErrFatal || e.Type == ErrRevoked || e.Type == ErrExpired {
		return false
	}
	asked := e.Retry != nil && *e.Retry || e.Type == ErrExitCode && e.ExitCode == ExitTempFail
	if e.Retry != nil && !*e.Retry {
		return false
	}
	if !r.Given {
		return asked && retries < ImplicitRetries
	}
	if retries >= r.Max || slices.Contains(r.NotOn, e.Type) {
		return false
	}
	return asked || len(r.On) == 0 || slices.Contains(r.On, e.Type)
}

// Delay returns the delay in nanoseconds before retry number n, which counts
// from 1. The caller supplies the random number, so that all servers compute
// the same delay.
func (r Retry) Delay(n uint32, random uint64) int64 {
	d := max(r.Backoff, 0)
	limit := r.MaxBackoff
	if limit <= 0 {
		limit = 600e9
	}
	factor := int64(max(r.FactorMil, 1000))
	for i := uint32(1); i < n && d < limit; i++ {
		if factor == 1000 {
			break
		}
		if d > limit/factor*1000 {
			d = limit
			break
		}
		d = d/1000*factor + d%1000*factor/1000
	}
	d = min(d, limit)
	switch r.Jitter {
	case JitterFull:
		return int64(random % uint64(d+1))
	case JitterEqual:
		return d/2 + int64(random%uint64(d-d/2+1))
	default:
		return d
	}
}

// Repeats reports whether a call that failed with e starts again at its first line. A durable call has finished steps,
// which only its own code may decide to repeat.
func (r Retry) Repeats(e *Error, retries uint32, durable bool) bool {
	return r.Allows(e, retries) && (!durable || e.Restart)
}

// OutageBackoff returns the policy with which a task waits for an exactly_once database. Its delays add up to at least an hour.
func OutageBackoff() Retry {
	return Retry{Max: 128, Backoff: 250e6, FactorMil: 2000, MaxBackoff: 60e9, Jitter: JitterEqual}
}
