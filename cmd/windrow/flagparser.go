package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// flagParser parses the values of flags and collects the errors of all, so that
// users can correct them together.
type flagParser struct{ err error }

func (p *flagParser) add(err error) { p.err = errors.Join(p.err, err) }

func (p *flagParser) fail(flag string, err error) { p.add(usagef("--%s: %w", flag, err)) }

// optional parses the value of a flag. It returns nil if the flag is not set.
func optional[T any](p *flagParser, flag, text string, parse func(string) (T, error)) *T {
	if text == "" {
		return nil
	}
	v, err := parse(text)
	if err != nil {
		p.fail(flag, err)
		return nil
	}
	return &v
}

// moment parses a time, or a duration before now.
func (p *flagParser) moment(flag, text string, now time.Time) time.Time {
	t, err := parseMoment(flag, text, now)
	p.add(err)
	return t
}

func (p *flagParser) oneOf(flag, value string, known []string) {
	if !slices.Contains(known, value) {
		p.add(usagef("--%s %s: must be one of %s", flag, value, strings.Join(known, ", ")))
	}
}

// pairs parses the NAME=VALUE pairs of a flag. Without any, it returns otherwise.
func (p *flagParser) pairs(flag string, list []string, otherwise map[string]string) map[string]string {
	if len(list) == 0 {
		return otherwise
	}
	all := map[string]string{}
	for _, pair := range list {
		if flag == "header" {
			pair = headerPair(pair)
		}
		name, value, ok := strings.Cut(pair, "=")
		if _, twice := all[name]; twice {
			p.add(usagef("--%s: %s is set twice", flag, name))
		} else if !ok || name == "" {
			p.add(usagef("--%s %q: use NAME=VALUE", flag, pair))
		}
		all[name] = value
	}
	return all
}

// otherStates contains the names of states that tasks and runs call differently.
// Users can use either name for both.
var otherStates = map[string]string{wire.StateFailure: wire.RunFailed, wire.RunFailed: wire.StateFailure,
	wire.RunRunning: wire.StateStarted, wire.RunCancelled: wire.StateRevoked, wire.RunQueued: wire.StatePending, "succeeded": wire.StateSuccess}

// states checks the values of --state.
func (p *flagParser) states(list, known []string) []string {
	var found []string
	for _, s := range list {
		if s = strings.ToLower(s); s == "waiting" { // as the status counts them
			if found = append(found, wire.StatePending, wire.StateRetry, wire.StateDeferred); !slices.Contains(known, wire.StatePending) {
				p.fail("state waiting", errors.New("use queued,running for runs; `windrow status` lists the open approvals"))
			}
			continue
		}
		if other := otherStates[s]; !slices.Contains(known, s) && slices.Contains(known, other) {
			s = other
		}
		p.oneOf("state", s, known)
		found = append(found, s)
	}
	return found
}

// maxPage is the maximum number of entries in a response.
const maxPage = 1000

// pageSize returns how many entries to request for --limit: one more than are
// shown, to find out whether there are more.
func (p *flagParser) pageSize(limit int) int {
	switch {
	case limit < 0:
		p.fail(fmt.Sprintf("limit %d", limit), errors.New("use a positive number, or 0 for all"))
	case limit > 0:
		return min(limit+1, maxPage)
	}
	return 0
}

// parseMoment parses a time, or a duration before now.
func parseMoment(flag, text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	e, err := wire.ParseExpires(text)
	if err != nil {
		return time.Time{}, usagef("--%s: %w", flag, err)
	}
	if !e.At.IsZero() {
		return e.At.Time, nil
	}
	return now.Add(-e.In.Std()), nil
}
