package guest

import (
	"errors"
	"fmt"
	"log/slog"
	"time"
)

// Option is a setting of a task: a default option for its calls, or a
// description in the manifest.
type Option interface{ apply(*settings) }

// option implements Option with a function.
type option func(*settings)

func (o option) apply(s *settings) { o(s) }

// settings is the result of a task's options.
type settings struct {
	description  string
	capabilities []string
	open         bool
	level        slog.Level
	defaults     map[string]any // options of a call, by their names in JSON
	faults       []error
}

// setDefault returns an option that sets a default for the task's calls. Most functions that use it are generated from
// wire.Call; see option_gen.go.
func setDefault(name string, value any) Option {
	return option(func(s *settings) {
		if s.defaults == nil {
			s.defaults = map[string]any{}
		}
		s.defaults[name] = value
	})
}

// wrong returns an option that records an error, which Manifest reports.
func wrong(format string, args ...any) Option {
	return option(func(s *settings) { s.faults = append(s.faults, fmt.Errorf(format, args...)) })
}

func setInRange[T int | float64](name string, n, lowest, highest T) Option {
	if n < lowest || n > highest {
		return wrong("%s is %v, but must be from %v to %v", name, n, lowest, highest)
	}
	return setDefault(name, n)
}

func setDuration(name string, d time.Duration) Option { return setDefault(name, d.String()) }

func setPositiveDuration(name string, d time.Duration) Option {
	if d <= 0 {
		return wrong("%s is %s, but must be more than 0", name, d)
	}
	return setDuration(name, d)
}

func setSize(name string, bytes int64) Option {
	if bytes <= 0 {
		return wrong("%s is %d, but must be more than 0 bytes", name, bytes)
	}
	return setDefault(name, bytes)
}

// addStrings returns an option that extends a list. Without values the list is empty, which overrides an inherited one.
func addStrings(name string, values []string) Option {
	return option(func(s *settings) {
		list, ok := s.defaults[name].([]string)
		if !ok {
			list = []string{}
		}
		setDefault(name, append(list, values...)).apply(s)
	})
}

// Description describes the task for people.
func Description(text string) Option { return option(func(s *settings) { s.description = text }) }

// Capabilities lists the capabilities that the task needs. Its namespace must
// grant them.
func Capabilities(names ...string) Option {
	return option(func(s *settings) { s.capabilities = append(s.capabilities, names...) })
}

// AllowUnknown accepts properties that the input's structs do not define. By
// default, a call with such a property is refused at submission, because it is
// probably misspelled.
func AllowUnknown() Option { return option(func(s *settings) { s.open = true }) }

// LogLevel sets the lowest level that Context.Log writes. The default is
// slog.LevelInfo.
func LogLevel(level slog.Level) Option { return option(func(s *settings) { s.level = level }) }

// ConcurrencyKey limits how many tasks with the same key run concurrently.
func ConcurrencyKey(key string, limit int) Option {
	if limit < 1 {
		return wrong("the limit of the concurrency key is %d, but must be at least 1", limit)
	}
	return setDefault("concurrency_key", map[string]any{"key": key, "limit": limit})
}

// Pool uses the given number of a pool's slots while the task runs.
func Pool(name string, slots int) Option {
	if slots < 1 {
		return wrong("pool_slots is %d, but must be at least 1", slots)
	}
	return option(func(s *settings) {
		setDefault("pool", name).apply(s)
		setDefault("pool_slots", slots).apply(s)
	})
}

// Label adds a label to the task. Lists of tasks can be filtered by it.
func Label(key, value string) Option {
	return option(func(s *settings) {
		labels, ok := s.defaults["labels"].(map[string]string)
		if !ok {
			labels = map[string]string{}
			setDefault("labels", labels).apply(s)
		}
		labels[key] = value
	})
}

// Policy defines whether and when a failed attempt is retried. As an option, it
// is the task's default.
type Policy struct {
	Max        int           // number of retries after the first attempt
	Backoff    time.Duration // delay before the first retry; 0 means the default of 1s
	NoBackoff  bool          // retry without a delay
	Factor     float64       // factor by which the delay grows with each retry
	MaxBackoff time.Duration
	Jitter     string   // "full", "equal" or "none"
	On         []string // error types to retry; empty means all
	NotOn      []string // error types that are never retried
}

func (p Policy) apply(s *settings) {
	if p.Max < 0 || p.Backoff < 0 || p.MaxBackoff < 0 || p.Factor < 0 {
		s.faults = append(s.faults, fmt.Errorf("the retry policy has a negative number"))
	}
	if p.NoBackoff && p.Backoff != 0 {
		s.faults = append(s.faults, errors.New("the retry policy has both Backoff and NoBackoff: use one of them"))
	}
	setDefault("retry", p).apply(s)
}

// MarshalJSON omits zero fields, for which a call has defaults.
func (p Policy) MarshalJSON() ([]byte, error) {
	w := struct {
		Max        int      `json:"max"`
		Backoff    string   `json:"backoff,omitempty"`
		Factor     float64  `json:"factor,omitempty"`
		MaxBackoff string   `json:"max_backoff,omitempty"`
		Jitter     string   `json:"jitter,omitempty"`
		On         []string `json:"on,omitempty"`
		NotOn      []string `json:"not_on,omitempty"`
	}{Max: p.Max, Factor: p.Factor, Jitter: p.Jitter, On: p.On, NotOn: p.NotOn}
	if p.Backoff > 0 || p.NoBackoff {
		w.Backoff = p.Backoff.String()
	}
	if p.MaxBackoff > 0 {
		w.MaxBackoff = p.MaxBackoff.String()
	}
	return encode(w)
}
