package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/queue"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func taskCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "task",
		Short:   "Submit, run and inspect tasks",
		Example: "  windrow task run sums --input '[1, 2, 3]'\n  windrow task list --state failure",
	})
	cmd.AddCommand(taskRun(a), taskSubmit(a), taskWait(a), taskGet(a), taskListCommand(a), taskLogs(a), taskDebug(a), taskRetry(a),
		taskStack(a), taskReplay(a), taskDismiss(a), taskSignal(a), taskRestart(a), taskRevoke(a), taskDelete(a))
	return cmd
}

func taskGet(a *app) *cobra.Command {
	var wait string
	cmd := &cobra.Command{
		Use:               "get ID",
		Short:             "Show a task with its state, attempts, and result or error",
		Example:           "  windrow task get 01890a5d-ac96-774b-bcce-b302099a8057\n  windrow task get 01890a5d-ac96-774b-bcce-b302099a8057 --wait 1m -o json",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(taskIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			hold, err := wire.ParseDuration(cmp.Or(wait, "0s"))
			if err != nil {
				return usagef("--wait: %w", err)
			}
			t, err := c.Tasks.WaitUpTo(cmd.Context(), args[0], hold.Std())
			if err != nil {
				return err
			}
			return a.show(t, func(f *fields) {
				if t.RunID != "" { // an item has a run of its own, which lists do not show
					if r, err := c.Runs.Get(cmd.Context(), t.RunID); err == nil && r.ParentRun != "" {
						t.RunID = r.ParentRun + ", step " + r.ParentNode
					}
				}
				a.taskFields(f, t)
			})
		}),
	}
	cmd.Flags().StringVar(&wait, "wait", "", "wait up to this `DURATION` for the task to finish, such as 30s")
	return cmd
}

func (a *app) taskFields(f *fields, t *wire.Task) {
	f.add("ID", t.ID)
	f.add("Task", strings.TrimSuffix(fmt.Sprintf("%s (version %d)", t.Task, t.Version), " (version 0)")) // built-in steps have none
	f.add("State", stateText(t))
	f.add("Queue", fmt.Sprintf("%s, priority %d", t.Queue, t.Priority))
	f.add("Created", a.moment(t.CreatedAt))
	if !wire.Final(t.State) && t.ReadyAt.After(a.now()) {
		f.add("Runs", a.moment(t.ReadyAt))
	}
	f.add("Expires", a.moment(t.ExpiresAt))
	f.add("Started", a.moment(t.StartedAt))
	f.add("Finished", a.moment(t.FinishedAt))
	duration, elapsed := took(t), between(t.StartedAt, t.FinishedAt)
	if duration != elapsed {
		duration += " in the sandbox, " + elapsed + " from start to finish"
	}
	f.add("Took", duration)
	if t.Usage != nil {
		f.add("Used", usage(t.Usage))
	}
	f.add("Progress", progressText(t.Progress))
	f.add("Attempt", attemptText(t))
	f.add("Worker", t.Worker)
	f.add("Answered by", t.AnsweredBy)
	f.add("Trace ID", t.TraceID)
	for _, k := range [][2]string{{"Pool", t.Pool}, {"Unique key", t.UniqueKey}, {"Concurrency key", t.ConcurrencyKey},
		{"Fairness key", t.FairnessKey}, {"Run", t.RunID}, {"Retry of", t.RetryOf}, {"Retried as", t.RetriedAs}} {
		f.add(k[0], k[1])
	}
	f.add("Labels", labels(t.Labels))
	f.add("Args", string(t.Args))
	f.add("Kwargs", string(t.Kwargs))
	f.add("Argv", commandLine(t.Argv))
	f.add("Input", long(string(t.Input)))
	if t.State == wire.StateSuccess || string(t.Result) != "null" {
		f.add("Result", long(string(t.Result)))
	}
	f.add("Error", errorText(t.Error))
	if len(t.Attempts) > 1 {
		f.add("Attempts", a.attempts(t))
	}
	var logs int64
	for i := range t.Attempts {
		logs += t.Attempts[i].LogBytes
	}
	if logs = max(logs, t.LogBytes); logs > 0 {
		f.add("Log", size(logs)+": windrow task logs "+t.ID)
	}
	if t.Attempt > queue.MaxAttempts {
		f.add("History", fmt.Sprintf("only the last %d attempts and their logs are kept; each wait ends an attempt", queue.MaxAttempts))
	}
}

// commandLine formats arguments as a shell would read them.
func commandLine(argv []string) string {
	words := make([]string, len(argv))
	for i, a := range argv {
		words[i] = a
		if a == "" || strings.ContainsAny(a, " \t\n\"'`$&|;<>()*?[]#~\\") {
			words[i] = "'" + strings.ReplaceAll(a, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

func attemptText(t *wire.Task) string {
	if t.Resumes == 0 {
		return fmt.Sprintf("%d (delivery %d)", t.Attempt, t.Delivery)
	}
	return fmt.Sprintf("%d (delivery %d, deferred %d times)", t.Attempt, t.Delivery, t.Resumes)
}

// longest is the maximum length of a value in a list of properties.
const longest = 2000

func long(s string) string {
	if len(s) <= longest {
		return s
	}
	return short(s, longest) + " (" + size(int64(len(s))) + "; -o json shows all)"
}

func stateText(t *wire.Task) string {
	s := stateName(t.State)
	if t.Dead {
		s += ", dead-lettered"
	}
	if t.WaitsFor != "" {
		s += ", " + waitText(t.WaitsFor)
	}
	return s
}

func errorText(e *wire.Error) string {
	s := errorLine(e)
	if e != nil && e.Trace != "" {
		s += "\n" + strings.TrimRight(e.Trace, "\n")
	}
	return s
}

// errorLine returns an error without its trace, for a table.
func errorLine(e *wire.Error) string {
	if e == nil {
		return ""
	}
	s := e.Type
	if e.Type == "exit_code" && e.ExitCode != 0 {
		s += fmt.Sprintf(" %d", e.ExitCode)
	}
	if e.Message != "" {
		s += ": " + e.Message
	}
	return s
}

// took returns the duration of a task as in the web UI: without the time to load the code and store the result.
func took(t *wire.Task) string {
	elapsed := between(t.StartedAt, t.FinishedAt)
	if elapsed != "" && t.Usage != nil && t.Usage.WallMS > 0 && t.Resumes == 0 {
		return span(time.Duration(t.Usage.WallMS * float64(time.Millisecond)))
	}
	return elapsed
}

// between returns the time from start to end, or "" if one of them is unknown.
func between(start, end wire.Time) string {
	if start.IsZero() || end.Before(start.Time) {
		return ""
	}
	return span(end.Sub(start.Time))
}

func usage(u *wire.Usage) string {
	return fmt.Sprintf("%s CPU, %s additional memory", span(time.Duration(u.CPUMS*float64(time.Millisecond))), size(u.MemoryBytes))
}

func labels(m map[string]string) string {
	list := make([]string, 0, len(m))
	for k, v := range m {
		list = append(list, k+"="+v)
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

func (a *app) attempts(task *wire.Task) string {
	const recent = 5 // of the attempts before these, only failures are listed
	var lines []string
	for i, t := range task.Attempts {
		end := "waited"
		switch {
		case t.Error != nil:
			end = short(clean(errorLine(t.Error)), 80)
		case i < len(task.Attempts)-recent:
			continue
		case task.State == wire.StateSuccess && t.Number >= task.Attempt:
			end = "success"
		}
		lines = append(lines, fmt.Sprintf("%d  %s  %s", t.Number, ago(a.now(), t.FinishedAt.Time), end))
	}
	return strings.Join(lines, "\n")
}

// moment formats a time together with the time since then.
func (a *app) moment(t wire.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05.000 UTC") + " (" + ago(a.now(), t.Time) + ")"
}

func taskLogs(a *app) *cobra.Command {
	var options windrow.LogOptions
	cmd := &cobra.Command{
		Use:               "logs ID",
		Short:             "Print the log of a task",
		Example:           "  windrow task logs 01890a5d-ac96-774b-bcce-b302099a8057\n  windrow task logs -f 01890a5d-ac96-774b-bcce-b302099a8057",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(taskIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if options.Follow {
				w := &taskWatcher{out: a.out, terminal: a.screen.terminal, log: true}
				return w.follow(cmd.Context(), c, args[0], options, a.errs)
			}
			r, err := c.Tasks.Logs(cmd.Context(), args[0], options)
			if err != nil {
				return err
			}
			defer r.Close()
			return copyText(a.out, r, a.screen.terminal)
		}),
	}
	cmd.Flags().BoolVarP(&options.Follow, "follow", "f", false, "follow the log until the task has finished")
	cmd.Flags().Uint32Var(&options.Attempt, "attempt", 0, "only attempt `N` (default the last 100)")
	return cmd
}

func taskRevoke(a *app) *cobra.Command {
	var terminate bool
	var which wire.RevokeMany
	cmd := &cobra.Command{
		Use:   "revoke (ID… | --label NAME=VALUE… | --queue QUEUE | --task TASK)",
		Short: "Revoke waiting tasks, and with --terminate also running ones",
		Example: `  windrow task revoke 01890a5d-ac96-774b-bcce-b302099a8057
  windrow task revoke --terminate 01890a5d-ac96-774b-bcce-b302099a8057
  windrow task revoke --label customer=4711 --state pending`,
		Args:              want(0, -1),
		ValidArgsFunction: a.ask(taskIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			many := len(which.Labels) > 0 || which.Queue != "" || which.Task != ""
			if many == (len(args) > 0) || !many && len(which.States) > 0 {
				return usagef("use either task ids, or --label, --queue or --task")
			}
			p := &flagParser{}
			if which.States = p.states(which.States, taskStates); p.err != nil {
				return p.err
			}
			if many {
				noteUnknown(cmd.Context(), a, c, "task", which.Task, callNames)
				which.Terminate = terminate
				n, err := c.Tasks.RevokeAll(cmd.Context(), which)
				if err != nil {
					return err
				}
				return a.say(wire.RevokedMany{Revoked: n}, "revoked %d tasks", n)
			}
			return a.each(cmd.Context(), args, func(ctx context.Context, id string) error {
				s, err := c.Tasks.Revoke(ctx, id, terminate)
				if err != nil {
					return err
				}
				return a.say(s, "task %s: %s", s.ID, stateName(s.State))
			})
		}),
	}
	f := cmd.Flags()
	f.StringToStringVar(&which.Labels, "label", nil, "tasks with this label, `NAME=VALUE`; repeatable")
	f.Lookup("label").DefValue = ""
	f.StringVar(&which.Queue, "queue", "", "tasks of this `QUEUE`")
	f.StringVar(&which.Task, "task", "", "calls of this `TASK`, or MODULE for all of a module's tasks")
	f.StringSliceVar(&which.States, "state", nil, "only tasks in these `STATES`")
	a.completeFlag(cmd, "queue", queueNames)
	a.completeFlag(cmd, "task", callNames)
	f.BoolVar(&terminate, "terminate", false, "also stop running tasks")
	return cmd
}

// each applies an operation to several ids and continues after an error. It
// returns the first error and prints the others immediately.
func (a *app) each(ctx context.Context, ids []string, do func(context.Context, string) error) error {
	var first error
	for _, id := range ids {
		err := do(ctx, id)
		switch {
		case err == nil:
		case first == nil:
			first = err
		default:
			a.exit(ctx, err)
		}
		if windrow.IsUnreachable(err) || ctx.Err() != nil {
			break
		}
	}
	return first
}
