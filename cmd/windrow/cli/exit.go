package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"

	"github.com/windrow-dev/windrow/cluster/backup/s3"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Exit codes, which scripts rely on.
const (
	ExitOK          = 0
	ExitFailed      = 1 // the task, or what the command checks, failed
	ExitUsage       = 2
	ExitNotFound    = 3
	ExitRefused     = 4
	ExitUnreachable = 5
	ExitInterrupted = 130 // interrupted by a signal; shells use the same code
)

// Report describes how the program ends after an error.
type Report struct {
	Code    int      // exit code
	Summary string   // first line of the message
	Details []string // further lines, such as a traceback or advice
}

// reporter is an error that chooses its own exit code and message.
type reporter interface {
	error
	Report() Report
}

// usageError is an error in the command line or in a local file that it names.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }

func (e *usageError) Unwrap() error { return e.err }

// Usagef formats an error about a mistake in the command line.
func Usagef(format string, args ...any) error { return &usageError{fmt.Errorf(format, args...)} }

// checkFailed reports that something failed that the command checks. The command itself
// succeeded.
type checkFailed struct{ error }

// Report returns the exit code and the message for the user.
func (e *checkFailed) Report() Report {
	return Report{Code: ExitFailed, Summary: e.Error()}
}

// FailCheck marks err as the failure of something that a command checks, which has the exit code 1.
func FailCheck(err error) error { return &checkFailed{err} }

// AsUsage marks err as a mistake in the command line, which has the exit code 2.
func AsUsage(err error) error { return &usageError{err} }

// Exit prints an error with advice and returns the exit code.
func (a *App) Exit(ctx context.Context, err error) int {
	if err == nil {
		return ExitOK
	}
	report := a.Explain(ctx, err)
	for cause := err; cause != nil; cause = errors.Unwrap(cause) {
		if hinted, ok := cause.(hinter); ok { // the loop unwraps, to find all of them
			report.Details = append(report.Details, hinted.Hints()...)
		}
	}
	a.Note(report.Summary)
	for _, line := range report.Details {
		fmt.Fprintln(a.Err, "  "+terminal.Clean(line))
	}
	return report.Code
}

// hinter is an error that adds advice to the report of the error that it wraps.
type hinter interface {
	Hints() []string
}

// hintedError is an error with additional advice, which is always shown.
type hintedError struct {
	error
	hint string
}

func (e *hintedError) Unwrap() error { return e.error }

func (e *hintedError) Hints() []string { return []string{e.hint} }

// WithHint adds a line of advice to err.
func WithHint(err error, hint string) error { return &hintedError{err, hint} }

// HintIf adds advice to an error response with this code.
func HintIf(err error, code, hint string) error {
	if e, ok := errors.AsType[*windrow.APIError](err); ok && e.Code == code {
		return &hintedError{err, hint}
	}
	return err
}

// Explain returns the report for an error. Commands define their own errors, which report
// themselves. The remaining cases come from the command line, the network and the file system.
func (a *App) Explain(ctx context.Context, err error) Report {
	if own, ok := errors.AsType[reporter](err); ok {
		return own.Report()
	}
	if _, usage := errors.AsType[*usageError](err); usage || !a.started {
		lines := strings.Split(err.Error(), "\n") // several wrong flags have a line each
		return Report{Code: ExitUsage, Summary: lines[0], Details: append(lines[1:], "See `"+a.Path+" --help`.")}
	}
	if ctx.Err() != nil {
		return Report{Code: ExitInterrupted, Summary: "interrupted", Details: a.unknownOutcome(err)}
	}
	if unreachable, ok := errors.AsType[*windrow.UnreachableError](err); ok {
		return Report{
			Code:    ExitUnreachable,
			Summary: fmt.Sprintf("cannot reach %s: %v", strings.Join(unreachable.Servers, ", "), unreachable.Err),
			Details: append(a.unknownOutcome(err), startHint(unreachable.Servers)...),
		}
	}
	if refused, ok := errors.AsType[*windrow.APIError](err); ok {
		return refusal(refused, a.Path)
	}
	return Report{Code: storageExitCode(err), Summary: err.Error()}
}

// storageExitCode returns the exit code for an error of a local file or an object store.
// Any other error counts as a failure to reach something.
func storageExitCode(err error) int {
	if _, local := errors.AsType[*fs.PathError](err); local {
		return ExitUsage
	}
	stored, ok := errors.AsType[*s3.Error](err)
	switch {
	case ok && stored.Status == http.StatusNotFound:
		return ExitNotFound
	case ok && stored.Status >= 400 && stored.Status < 500:
		return ExitRefused
	}
	return ExitUnreachable
}

// refusal returns the exit code and the text for an error response of the
// server.
func refusal(e *windrow.APIError, command string) Report {
	var next []string
	text := e.Title
	if e.Code != "" {
		text += " (" + e.Code + ")"
	}
	if e.Detail != "" {
		next = append(next, strings.Split(strings.TrimSpace(e.Detail), "\n")...)
	}
	if e.Incident != "" {
		next = append(next, "Incident "+e.Incident+" in the node's log.")
	}
	if hint := hintFor(e, command); hint != "" {
		next = append(next, "Next: "+hint)
	}
	switch {
	case windrow.IsNotFound(e):
		return Report{Code: ExitNotFound, Summary: text, Details: next}
	case windrow.IsUnreachable(e):
		return Report{Code: ExitUnreachable, Summary: text, Details: next}
	}
	return Report{Code: ExitRefused, Summary: text, Details: next}
}

// hintFor returns advice for an error response to a command such as "windrow task show".
// It reads only the code and the field, because the wording of the detail can change.
func hintFor(e *windrow.APIError, command string) string {
	switch e.Code {
	case wire.CodeModuleNotFound:
		return "`windrow module list` lists modules, `windrow push PATH` uploads one"
	case wire.CodeTaskNotFound:
		return "`windrow module show NAME` lists a module's tasks; for a workflow, use `windrow workflow run NAME`"
	case wire.CodePoolNotFound, wire.CodePoolTooSmall:
		return "`windrow queue pool list` lists pools, `windrow queue pool set NAME --slots N` creates one"
	case wire.CodeNameTaken:
		return "to update the module that has the name, push the same folder or file as before, or add --name MODULE"
	case wire.CodeModuleInUse:
		return "`windrow task list --task NAME.` lists its tasks, `windrow task revoke ID` revokes one"
	case wire.CodeDuplicate:
		if e.ID != "" {
			return "`windrow task show " + e.ID + "` shows the task that has the key"
		}
	case wire.CodeIdempotency:
		return "repeat exactly the same request, or use another --idempotency-key"
	case wire.CodeIdempotencyFull:
		return "`windrow task submit --batch FILE` sends many calls under one key; keys expire after 24 hours"
	case wire.CodeNotFound:
		return notFoundHint(command)
	case wire.CodeInvalidField:
		return fieldHint(e.Field)
	}
	if windrow.IsUnauthorized(e) {
		return "sign in with `windrow auth login`, or set a token with --token, --token-file or WINDROW_TOKEN; " +
			"the first start of windrowd --auth token writes one into its data directory"
	}
	return ""
}

// notFoundHint returns advice if the object that a command names does not exist.
func notFoundHint(command string) string {
	parent := command[:max(strings.LastIndex(command, " "), 0)]
	return notFoundHints[parent]
}

var notFoundHints = map[string]string{ //nolint:gosec // it contains no credentials
	"windrow asset":          "`windrow asset list` lists assets, `windrow asset emit NAME` creates one",
	"windrow auth token":     "`windrow auth token list` lists tokens",
	"windrow backfill":       "`windrow backfill list` lists backfills",
	"windrow cluster worker": "`windrow cluster worker list` lists workers",
	"windrow connection":     "`windrow connection list` lists connections, `windrow connection set NAME URL` creates one",
	"windrow queue":          "`windrow queue list` lists queues, `windrow queue set NAME` creates one",
	"windrow run":            "for the id of a task, use `windrow task` instead of `windrow run`; `windrow run list` lists runs",
	"windrow schedule":       "`windrow schedule list` lists schedules, `windrow schedule set NAME` creates one",
	"windrow secret":         "`windrow secret list` lists secrets, `windrow secret set NAME` creates one",
	"windrow task":           "for the id of a run, use `windrow run` instead of `windrow task`; `windrow task list` lists tasks",
	"windrow variable":       "`windrow variable list` lists variables, `windrow variable set NAME VALUE` creates one",
	"windrow webhook":        "`windrow webhook list` lists webhooks, `windrow webhook set NAME URL` creates one",
	"windrow workflow":       "`windrow workflow list` lists workflows, `windrow push PATH` uploads those in your code",
}

// fieldHint returns advice for an invalid field with a path such as "args[0].name".
func fieldHint(path string) string {
	if end := strings.IndexAny(path, ".["); end >= 0 {
		path = path[:end]
	}
	switch path {
	case "task":
		return "`windrow module list` lists the tasks; for a workflow, use `windrow workflow run NAME`, or @workflow(schedule=…)"
	case "args", "kwargs", "input", "params":
		return `if a value has the wrong type: values are read as JSON, so write a string as '"123"' and a list as '["a", "b"]'`
	}
	return ""
}

func startHint(servers []string) []string {
	if len(servers) == 1 && servers[0] == windrow.DefaultServer {
		return []string{"Start a node on this machine with `windrow dev` or `windrowd`, or set another node's address with --server or WINDROW_SERVER."}
	}
	return []string{"Check the address (--server, WINDROW_SERVER), or start a node with `windrowd`."}
}

func (a *App) unknownOutcome(err error) []string {
	var u *windrow.UnreachableError
	if !errors.As(err, &u) || !u.Unknown {
		return nil
	}
	switch {
	case u.Key == "":
		return []string{"The request may have been carried out. It is safe to repeat it."}
	case !a.keyed:
		return []string{"The request may have been carried out."}
	}
	return []string{"The request may have been carried out. It is safe to repeat it with --idempotency-key " + u.Key + "."}
}

// WaitError reports that waiting ended before the task or run.
type WaitError struct {
	ID  string
	Run bool
	Err error
}

func (e *WaitError) Error() string { return e.Err.Error() }

func (e *WaitError) Unwrap() error { return e.Err }

// Hints says how to find the task or run again.
func (e *WaitError) Hints() []string {
	switch {
	case windrow.IsNotFound(e.Err):
		return nil
	case e.Run:
		return []string{"The run continues. Follow it: windrow run wait " + e.ID, "Cancel it: windrow run cancel " + e.ID}
	}
	return []string{"The task continues. Wait for it: windrow task wait " + e.ID, "Stop it: windrow task revoke --terminate " + e.ID}
}
