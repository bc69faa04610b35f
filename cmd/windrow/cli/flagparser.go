package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// FlagParser parses the values of flags and collects the errors of all, so that
// users can correct them together.
type FlagParser struct{ Err error }

// Add records an error, if there is one.
func (p *FlagParser) Add(err error) { p.Err = errors.Join(p.Err, err) }

// Fail records that a flag has an invalid value.
func (p *FlagParser) Fail(flag string, err error) { p.Add(Usagef("--%s: %w", flag, err)) }

// Optional parses the value of a flag. It returns nil if the flag is not set.
func Optional[T any](p *FlagParser, flag, text string, parse func(string) (T, error)) *T {
	if text == "" {
		return nil
	}
	v, err := parse(text)
	if err != nil {
		p.Fail(flag, err)
		return nil
	}
	return &v
}

// Moment parses a time, or a duration before now.
func (p *FlagParser) Moment(flag, text string, now time.Time) time.Time {
	t, err := ParseMoment(flag, text, now)
	p.Add(err)
	return t
}

// OneOf records an error unless the flag has one of the known values.
func (p *FlagParser) OneOf(flag, value string, known []string) {
	if !slices.Contains(known, value) {
		p.Add(Usagef("--%s %s: must be one of %s", flag, value, strings.Join(known, ", ")))
	}
}

// otherStates contains the names of states that tasks and runs call differently.
// Users can use either name for both.
var otherStates = map[string]string{wire.StateFailure: wire.RunFailed, wire.RunFailed: wire.StateFailure,
	wire.RunRunning: wire.StateStarted, wire.RunCancelled: wire.StateRevoked, wire.RunQueued: wire.StatePending, "succeeded": wire.StateSuccess}

// States checks the values of --state.
func (p *FlagParser) States(list, known []string) []string {
	var found []string
	for _, s := range list {
		s = strings.ToLower(s)
		if s == "waiting" { // as the status counts them
			found = append(found, wire.StatePending, wire.StateRetry, wire.StateDeferred)
			if !slices.Contains(known, wire.StatePending) {
				p.Fail("state waiting", errors.New("use queued,running for runs; `windrow status` lists the open approvals"))
			}
			continue
		}
		if other := otherStates[s]; !slices.Contains(known, s) && slices.Contains(known, other) {
			s = other
		}
		p.OneOf("state", s, known)
		found = append(found, s)
	}
	return found
}

// maxPage is the maximum number of entries in a response.
const maxPage = 1000

// PageSize returns how many entries to request for --limit: one more than are
// shown, to find out whether there are more.
func (p *FlagParser) PageSize(limit int) int {
	switch {
	case limit < 0:
		p.Fail(fmt.Sprintf("limit %d", limit), errors.New("use a positive number, or 0 for all"))
	case limit > 0:
		return min(limit+1, maxPage)
	}
	return 0
}

// ParseMoment parses a time, or a duration before now.
func ParseMoment(flag, text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	e, err := wire.ParseExpires(text)
	if err != nil {
		return time.Time{}, Usagef("--%s: %w", flag, err)
	}
	if !e.At.IsZero() {
		return e.At.Time, nil
	}
	return now.Add(-e.In.Std()), nil
}

// PackageFlags says where the wheels of Python packages can come from.
type PackageFlags struct {
	Build []string
	Index string
}

// Add records an error, if there is one.
func (p *PackageFlags) Add(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&p.Build, "build", nil, "build the Python `PACKAGE` if it has no wheel, which runs its code on this machine; repeatable")
	cmd.Flags().StringVar(&p.Index, "wheel-index", "", "`URL` or path of more wheels: pyodide-lock.json, an index or a folder (env WINDROW_WHEEL_INDEX)")
}

var (
	RunStates = []string{wire.RunQueued, wire.RunRunning, wire.RunSuccess, wire.RunFailed, wire.RunCancelled}
	RunKinds  = []string{"workflow", "task", "chain", "group", "chord", "map", "starmap", "chunks", "items"}
)

// TaskStates lists the values of the flag --state for tasks.
var TaskStates = []string{wire.StatePending, wire.StateReceived, wire.StateStarted, wire.StateRetry, wire.StateSuccess,
	wire.StateFailure, wire.StateRevoked, wire.StateSkipped, wire.StateUpstreamFailed, wire.StateDeferred, wire.StateRemoved}
