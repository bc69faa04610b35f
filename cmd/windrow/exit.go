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

// usageError is an error in the command line or in a local file that it names.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

func usagef(format string, args ...any) error { return &usageError{fmt.Errorf(format, args...)} }

// checkFailed reports that something failed that the command checks. The command itself
// succeeded.
type checkFailed struct{ error }

// taskFailed reports that a task failed. The command itself succeeded.
type taskFailed struct {
	id, state, kind, message string
	retriedAs                string // id of the task that runs it again
	// local marks a task that ran without a node. id is then the name of the
	// task. log reports that there is a log that was not shown.
	local, log bool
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
	code, text, next := a.explain(ctx, err)
	if hinted, ok := errors.AsType[*hintedError](err); ok {
		next = append(next, hinted.hint)
	}
	var waiting *waitError
	switch {
	case !errors.As(err, &waiting) || windrow.IsNotFound(err):
	case waiting.run:
		next = append(next, "The run continues. Follow it: windrow run watch "+waiting.id, "Cancel it: windrow run cancel "+waiting.id)
	default:
		next = append(next, "The task continues. Wait for it: windrow task wait "+waiting.id,
			"Stop it: windrow task revoke --terminate "+waiting.id)
	}
	fmt.Fprintln(a.errs, "windrow: "+clean(text))
	for _, line := range next {
		fmt.Fprintln(a.errs, "  "+clean(line))
	}
	return code
}

// hintedError is an error with additional advice, which is always shown.
type hintedError struct {
	error
	hint string
}

func (e *hintedError) Unwrap() error { return e.error }

// hintIf adds advice to an error response with this code.
func hintIf(err error, code, hint string) error {
	if e, ok := errors.AsType[*windrow.APIError](err); ok && e.Code == code {
		return &hintedError{err, hint}
	}
	return err
}

// explain returns the exit code and the text for an error. next contains lines
// with advice.
func (a *app) explain(ctx context.Context, err error) (code int, text string, next []string) {
	var (
		usage       *usageError
		failed      *taskFailed
		run         *runFailed
		check       *checkFailed
		refused     *windrow.APIError
		unreachable *windrow.UnreachableError
		module      *rejected
		local       *fs.PathError
		build       *buildFailed
		source      *sourceError
		script      *scriptRefused
		broken      *brokenFiles
		stored      *s3.Error
	)
	switch {
	case errors.As(err, &failed):
		return exitFailed, failed.Error(), failed.next()
	case errors.As(err, &run):
		return exitFailed, run.Error(), run.next()
	case errors.As(err, &check):
		return exitFailed, check.Error(), nil
	case errors.As(err, &module):
		text, next = module.lines()
		return exitRefused, text, next
	case errors.As(err, &script):
		text, next = script.lines()
		return exitRefused, text, next
	case errors.As(err, &broken):
		return exitRefused, broken.Error(), nil
	case errors.As(err, &source):
		text, rest, more := strings.Cut(source.Error(), "\n")
		if more {
			next = strings.Split(rest, "\n")
		}
		return exitUsage, text, next
	case errors.As(err, &build):
		return exitUsage, build.Error(), []string{"See the compiler output above."}
	case errors.As(err, &usage) || !a.started:
		lines := strings.Split(err.Error(), "\n") // several wrong flags have a line each
		return exitUsage, lines[0], append(lines[1:], "See `"+a.path+" --help`.")
	case ctx.Err() != nil:
		return exitInterrupted, "interrupted", a.unknownOutcome(err)
	case errors.As(err, &unreachable):
		next = append(a.unknownOutcome(err), startHint(unreachable.Servers)...)
		return exitUnreachable, fmt.Sprintf("cannot reach %s: %v", strings.Join(unreachable.Servers, ", "), unreachable.Err), next
	case errors.As(err, &refused):
		return refusal(refused)
	case errors.As(err, &local):
		return exitUsage, err.Error(), nil
	case errors.As(err, &stored) && stored.Status == http.StatusNotFound:
		return exitNotFound, err.Error(), nil
	case errors.As(err, &stored) && stored.Status >= 400 && stored.Status < 500:
		return exitRefused, err.Error(), nil
	}
	return exitUnreachable, err.Error(), nil
}

// refusal returns the exit code and the text for an error response of the
// server.
func refusal(e *windrow.APIError) (code int, text string, next []string) {
	text = e.Title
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
		return exitNotFound, text, next
	case windrow.IsUnreachable(e):
		return exitUnreachable, text, next
	}
	return exitRefused, text, next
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
