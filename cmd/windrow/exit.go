package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"strings"

	"github.com/windrow-dev/windrow/cluster/backup/s3"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// Exit codes, which scripts rely on.
const (
	exitOK          = 0
	exitFailed      = 1 // the task, or what the command checks, failed
	exitUsage       = 2
	exitNotFound    = 3
	exitRefused     = 4
	exitUnreachable = 5
	exitInterrupted = 130 // interrupted by a signal; shells use the same code
)

// exitReport describes how the program ends after an error.
type exitReport struct {
	code    int      // exit code
	summary string   // first line of the message
	details []string // further lines, such as a traceback or advice
}

// reporter is an error that chooses its own exit code and message.
type reporter interface {
	error
	Report() exitReport
}

// usageError is an error in the command line or in a local file that it names.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

// usagef formats an error about a mistake in the command line.
func usagef(format string, args ...any) error { return &usageError{fmt.Errorf(format, args...)} }

// checkFailed reports that something failed that the command checks. The command itself
// succeeded.
type checkFailed struct{ error }

// Report returns the exit code and the message for the user.
func (e *checkFailed) Report() exitReport {
	return exitReport{code: exitFailed, summary: e.Error()}
}

// failCheck marks err as the failure of something that a command checks, which has the exit code 1.
func failCheck(err error) error { return &checkFailed{err} }

// asUsage marks err as a mistake in the command line, which has the exit code 2.
func asUsage(err error) error { return &usageError{err} }

// taskFailed reports that a task failed. The command itself succeeded.
type taskFailed struct {
	id, state, kind, message string
	retriedAs                string // id of the task that runs it again
	// local marks a task that ran without a node. id is then the name of the
	// task. log reports that there is a log that was not shown.
	local, log bool
}

// Report returns the exit code and the message for the user.
func (e *taskFailed) Report() exitReport {
	return exitReport{code: exitFailed, summary: e.Error(), details: e.next()}
}

// next returns commands that show more details.
func (e *taskFailed) next() []string {
	switch {
	case e.retriedAs != "":
		return []string{"It was retried as a new task. Wait for that one: windrow task wait " + e.retriedAs}
	case !e.local:
		return []string{"Show its log: windrow task logs " + e.id, "Show the task: windrow task get " + e.id}
	case e.log:
		return []string{"To show its log, add --logs"}
	}
	return nil
}

func (e *taskFailed) Error() string {
	s := fmt.Sprintf("task %s: %s", e.id, stateName(e.state))
	if e.kind != "" {
		s += " (" + e.kind + ")"
	}
	if e.message != "" {
		s += ": " + e.message
	}
	return s
}

// exit prints an error with advice and returns the exit code.
func (a *app) exit(ctx context.Context, err error) int {
	if err == nil {
		return exitOK
	}
	report := a.explain(ctx, err)
	for cause := err; cause != nil; cause = errors.Unwrap(cause) {
		if hinted, ok := cause.(hinter); ok { //nolint:errorlint // the loop unwraps, to find all of them
			report.details = append(report.details, hinted.Hints()...)
		}
	}
	a.note(report.summary)
	for _, line := range report.details {
		fmt.Fprintln(a.errs, "  "+clean(line))
	}
	return report.code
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

func (e *hintedError) Unwrap() error   { return e.error }
func (e *hintedError) Hints() []string { return []string{e.hint} }

// withHint adds a line of advice to err.
func withHint(err error, hint string) error { return &hintedError{err, hint} }

// hintIf adds advice to an error response with this code.
func hintIf(err error, code, hint string) error {
	if e, ok := errors.AsType[*windrow.APIError](err); ok && e.Code == code {
		return &hintedError{err, hint}
	}
	return err
}

// explain returns the report for an error. Commands define their own errors, which report
// themselves. The remaining cases come from the command line, the network and the file system.
func (a *app) explain(ctx context.Context, err error) exitReport {
	if own, ok := errors.AsType[reporter](err); ok {
		return own.Report()
	}
	if _, usage := errors.AsType[*usageError](err); usage || !a.started {
		lines := strings.Split(err.Error(), "\n") // several wrong flags have a line each
		return exitReport{code: exitUsage, summary: lines[0], details: append(lines[1:], "See `"+a.path+" --help`.")}
	}
	if ctx.Err() != nil {
		return exitReport{code: exitInterrupted, summary: "interrupted", details: a.unknownOutcome(err)}
	}
	if unreachable, ok := errors.AsType[*windrow.UnreachableError](err); ok {
		return exitReport{
			code:    exitUnreachable,
			summary: fmt.Sprintf("cannot reach %s: %v", strings.Join(unreachable.Servers, ", "), unreachable.Err),
			details: append(a.unknownOutcome(err), startHint(unreachable.Servers)...),
		}
	}
	if refused, ok := errors.AsType[*windrow.APIError](err); ok {
		return refusal(refused)
	}
	return exitReport{code: storageExitCode(err), summary: err.Error()}
}

// storageExitCode returns the exit code for an error of a local file or an object store.
// Any other error counts as a failure to reach something.
func storageExitCode(err error) int {
	if _, local := errors.AsType[*fs.PathError](err); local {
		return exitUsage
	}
	stored, ok := errors.AsType[*s3.Error](err)
	switch {
	case ok && stored.Status == http.StatusNotFound:
		return exitNotFound
	case ok && stored.Status >= 400 && stored.Status < 500:
		return exitRefused
	}
	return exitUnreachable
}

// refusal returns the exit code and the text for an error response of the
// server.
func refusal(e *windrow.APIError) exitReport {
	var next []string
	text := e.Title
	if e.Code != "" {
		text += " (" + e.Code + ")"
	}
	if e.Detail != "" {
		next = append(next, strings.Split(strings.TrimSpace(withCommands(e.Detail)), "\n")...)
	}
	if e.Incident != "" {
		next = append(next, "Incident "+e.Incident+" in the node's log.")
	}
	if hint := hintFor(e); hint != "" {
		next = append(next, "Next: "+hint)
	}
	switch {
	case windrow.IsNotFound(e):
		return exitReport{code: exitNotFound, summary: text, details: next}
	case windrow.IsUnreachable(e):
		return exitReport{code: exitUnreachable, summary: text, details: next}
	}
	return exitReport{code: exitRefused, summary: text, details: next}
}

// hintFor returns a command that helps after an error response.
func hintFor(e *windrow.APIError) string {
	switch e.Code {
	case "module_not_found":
		return "`windrow module list` lists modules, `windrow push PATH` uploads one"
	case "task_not_found":
		return "`windrow module show NAME` lists a module's tasks; for a workflow, use `windrow workflow run NAME`"
	case "pool_not_found", "pool_too_small":
		return "`windrow queue pool list` lists pools, `windrow queue pool set NAME --slots N` creates one"
	case "name_taken":
		return "to update the module that has the name, push the same folder or file as before, or add --name MODULE"
	case "module_in_use":
		return "`windrow task list --task NAME.` lists its tasks, `windrow task revoke ID` revokes one"
	case "duplicate":
		if e.ID != "" {
			return "`windrow task get " + e.ID + "` shows the task that has the key"
		}
	case "idempotency_conflict":
		return "repeat exactly the same request, or use another --idempotency-key"
	case "idempotency_full":
		return "`windrow task submit --batch FILE` sends many calls under one key; keys expire after 24 hours"
	}
	switch {
	case windrow.IsNotFound(e) && strings.HasPrefix(e.Detail, "no task "), strings.HasPrefix(e.Detail, "no unfinished task "):
		return "for the id of a run, use `windrow run` instead of `windrow task`; `windrow task list` lists tasks"
	case windrow.IsNotFound(e) && strings.HasPrefix(e.Detail, "no run "):
		return "for the id of a task, use `windrow task` instead of `windrow run`; `windrow run list` lists runs"
	case windrow.IsNotFound(e) && strings.HasPrefix(e.Detail, "no workflow "):
		return "`windrow workflow list` lists workflows, `windrow push PATH` uploads those in your code"
	case strings.Contains(e.Detail, " a string, not"):
		return `values are read as JSON, so put a string in quotes, as in '"123"'`
	case strings.Contains(e.Detail, "must be a list, not a string"):
		return `write a list as JSON, as in '["a", "b"]'`
	case strings.Contains(e.Detail, `use "MODULE.TASK"`):
		return "`windrow module list` lists the tasks; for a workflow, use `windrow workflow run NAME`, or @workflow(schedule=…)"
	case windrow.IsUnauthorized(e):
		return "sign in with `windrow auth login`, or set a token with --token, --token-file or WINDROW_TOKEN; " +
			"the first start of windrowd --auth token writes one into its data directory"
	}
	return ""
}

func startHint(servers []string) []string {
	if len(servers) == 1 && servers[0] == windrow.DefaultServer {
		return []string{"Start a node on this machine with `windrow dev` or `windrowd`, or set another node's address with --server or WINDROW_SERVER."}
	}
	return []string{"Check the address (--server, WINDROW_SERVER), or start a node with `windrowd`."}
}

func (a *app) unknownOutcome(err error) []string {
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
