// Package taskcmd implements the commands that submit, inspect and retry tasks.
package taskcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/queue"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Group builds and runs the commands of this package.
type Group struct{ app *cli.App }

// New returns the commands for one invocation of the program.
func New(app *cli.App) *Group { return &Group{app: app} }

// TaskCommand returns the command "task".
func (g *Group) TaskCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "task",
		Short:   "Submit, run and inspect tasks",
		Example: "  windrow task run sums --input '[1, 2, 3]'\n  windrow task list --state failure",
	})
	cmd.AddCommand(g.taskRun(), g.taskSubmit(), g.taskWait(), g.taskShow(), g.taskListCommand(), g.taskLogs(),
		g.taskRetry(), g.taskReplay(), g.taskDismiss(), g.taskRevoke(), g.taskDelete())
	return cmd
}

func (g *Group) taskShow() *cobra.Command {
	var wait string
	var stack bool
	cmd := &cobra.Command{
		Use:               "show ID",
		Short:             "Show a task with its state, attempts, and result or error",
		Example:           "  windrow task show 01890a5d-ac96-774b-bcce-b302099a8057\n  windrow task show 01890a5d-ac96-774b-bcce-b302099a8057 --wait 1m -o json",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.TaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			hold, err := wire.ParseDuration(cmp.Or(wait, "0s"))
			if err != nil {
				return cli.Usagef("--wait: %w", err)
			}
			t, err := c.Tasks.WaitUpTo(cmd.Context(), args[0], hold.Std())
			if err != nil {
				return err
			}
			if stack {
				return g.showStack(cmd.Context(), c, t.ID)
			}
			return g.app.Show(t, func(f *terminal.Fields) {
				if t.RunID != "" { // an item has a run of its own, which lists do not show
					if r, err := c.Runs.Get(cmd.Context(), t.RunID); err == nil && r.ParentRun != "" {
						t.RunID = r.ParentRun + ", step " + r.ParentNode
					}
				}
				g.taskFields(f, t)
			})
		}),
	}
	cmd.Flags().StringVar(&wait, "wait", "", "wait up to this `DURATION` for the task to finish, such as 30s")
	cmd.Flags().BoolVar(&stack, "stack", false, "show the call stack and local variables of a durable function")
	return cmd
}

func (g *Group) taskFields(f *terminal.Fields, t *wire.Task) {
	f.Add("ID", t.ID)
	name := t.Task
	if t.Version != 0 { // built-in steps have none
		name += fmt.Sprintf(" (version %d)", t.Version)
	}
	f.Add("Task", name)
	f.Add("State", stateText(t))
	f.Add("Queue", fmt.Sprintf("%s, priority %d", t.Queue, t.Priority))
	f.Add("Created", g.app.Moment(t.CreatedAt))
	if !wire.Final(t.State) && t.ReadyAt.After(g.app.Now()) {
		f.Add("Runs", g.app.Moment(t.ReadyAt))
	}
	f.Add("Expires", g.app.Moment(t.ExpiresAt))
	f.Add("Started", g.app.Moment(firstStart(t)))
	f.Add("Finished", g.app.Moment(t.FinishedAt))
	duration, elapsed := took(t), cli.Between(firstStart(t), t.FinishedAt)
	if duration != elapsed {
		duration += " in the sandbox, " + elapsed + " from start to finish"
	}
	f.Add("Took", duration)
	if t.Usage != nil {
		f.Add("Used", usage(t.Usage))
	}
	f.Add("Progress", terminal.ProgressText(t.Progress))
	f.Add("Attempt", attemptText(t))
	f.Add("Repeats", g.repeats(t))
	f.Add("History", g.history(t))
	f.Add("Worker", t.Worker)
	f.Add("Answered by", t.AnsweredBy)
	f.Add("Trace ID", t.TraceID)
	for _, k := range [][2]string{{"Pool", t.Pool}, {"Unique key", t.UniqueKey}, {"Concurrency key", t.ConcurrencyKey},
		{"Fairness key", t.FairnessKey}, {"Run", t.RunID}, {"Retry of", t.RetryOf}, {"Retried as", t.RetriedAs}} {
		f.Add(k[0], k[1])
	}
	f.Add("Labels", cli.LabelsText(t.Labels))
	f.Add("Args", string(t.Args))
	f.Add("Kwargs", string(t.Kwargs))
	f.Add("Argv", cli.CommandLine(t.Argv))
	addProgramFields(f, t)
	f.Add("Input", cli.Abbreviate(string(t.Input)))
	if t.State == wire.StateSuccess || string(t.Result) != "null" {
		f.Add("Result", cli.Abbreviate(string(t.Result)))
	}
	f.Add("Error", cli.ErrorText(t.Error))
	if len(t.Attempts) > 1 {
		f.Add("Attempts", g.attempts(t))
	}
	var logs int64
	for i := range t.Attempts {
		logs += t.Attempts[i].LogBytes
	}
	logs = max(logs, t.LogBytes)
	if logs > 0 {
		f.Add("Log", terminal.Size(logs)+": windrow task logs "+t.ID)
	}
	if t.Attempt > queue.MaxAttempts {
		f.Add("Older logs", fmt.Sprintf("deleted; only the last %d are kept, and each retry or wait starts a new one", queue.MaxAttempts))
	}
}

func attemptText(t *wire.Task) string {
	if t.History != nil {
		attempt := int(t.Attempt) - int(t.Resumes)
		if t.State == wire.StateDeferred {
			attempt++ // the current wait has not resumed yet
		}
		return fmt.Sprintf("%d (%s)", max(1, attempt), terminal.Counted(int(t.History.Waits), "wait"))
	}
	details := fmt.Sprintf("delivery %d", t.Delivery)
	if t.RepeatCount > 0 {
		details += fmt.Sprintf(", repeat %d", t.RepeatCount)
	}
	if t.Resumes > 0 {
		details += fmt.Sprintf(", deferred %d times", t.Resumes)
	}
	return fmt.Sprintf("%d (%s)", t.Attempt, details)
}

// repeats returns a line for each lost attempt after which the task was queued again.
func (g *Group) repeats(t *wire.Task) string {
	var lines []string
	for _, r := range t.Repeats {
		started := "may have started"
		if r.Started {
			started = "had started"
		}
		lines = append(lines, fmt.Sprintf("%s  %s: attempt %d %s on %s", g.app.Ago(r.At.Time), r.Cause, r.Attempt, started, terminal.Clean(r.Worker)))
	}
	return strings.Join(lines, "\n")
}

func stateText(t *wire.Task) string {
	s := terminal.StateName(t.State)
	if t.Dead {
		s += ", dead-lettered"
	}
	if t.WaitsFor != "" {
		s += ", " + cli.WaitText(t.WaitsFor)
	}
	if len(t.UnreadSignals) > 0 {
		s += ", unread signals: " + strings.Join(t.UnreadSignals, ", ")
	}
	return s
}

// took returns the duration of a task as in the web UI: without the time to load the code and store the result.
func took(t *wire.Task) string {
	elapsed := cli.Between(firstStart(t), t.FinishedAt)
	if elapsed != "" && t.Usage != nil && t.Usage.WallMS > 0 && t.Resumes == 0 {
		return terminal.Span(time.Duration(t.Usage.WallMS * float64(time.Millisecond)))
	}
	return elapsed
}

func usage(u *wire.Usage) string {
	return fmt.Sprintf("%s CPU, %s additional memory", terminal.Span(time.Duration(u.CPUMS*float64(time.Millisecond))), terminal.Size(u.MemoryBytes))
}

func (g *Group) attempts(task *wire.Task) string {
	const recent = 5 // of the attempts before these, only failures are listed
	var lines []string
	for i, t := range task.Attempts {
		end := "waited"
		switch {
		case t.Error != nil:
			end = terminal.Short(terminal.Clean(cli.ErrorLine(t.Error)), 80)
		case i < len(task.Attempts)-recent, task.History != nil: // the history shows the waits
			continue
		case task.State == wire.StateSuccess && t.Number >= task.Attempt:
			end = "success"
		}
		lines = append(lines, fmt.Sprintf("%d  %s  %s", t.Number, g.app.Ago(t.FinishedAt.Time), end))
	}
	return strings.Join(lines, "\n")
}

func (g *Group) taskLogs() *cobra.Command {
	var options windrow.LogOptions
	cmd := &cobra.Command{
		Use:               "logs ID",
		Short:             "Print the log of a task",
		Example:           "  windrow task logs 01890a5d-ac96-774b-bcce-b302099a8057\n  windrow task logs -f 01890a5d-ac96-774b-bcce-b302099a8057",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.TaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if options.Follow {
				w := &cli.TaskWatcher{Out: g.app.Out, Terminal: g.app.Screen.Terminal, Log: true}
				return w.Follow(cmd.Context(), c, args[0], options, g.app.Err)
			}
			r, err := c.Tasks.Logs(cmd.Context(), args[0], options)
			if err != nil {
				return err
			}
			defer r.Close()
			return cli.CopyText(g.app.Out, r, g.app.Screen.Terminal)
		}),
	}
	cmd.Flags().BoolVarP(&options.Follow, "follow", "f", false, "follow the log until the task has finished")
	cmd.Flags().Uint32Var(&options.Attempt, "attempt", 0, "only attempt `N` (default: the last 100)")
	return cmd
}

func (g *Group) taskRevoke() *cobra.Command {
	var terminate bool
	var which wire.RevokeMany
	cmd := &cobra.Command{
		Use:   "revoke (ID… | --label NAME=VALUE… | --queue QUEUE | --task TASK)",
		Short: "Revoke waiting tasks, and with --terminate also running ones",
		Example: `  windrow task revoke 01890a5d-ac96-774b-bcce-b302099a8057
  windrow task revoke --terminate 01890a5d-ac96-774b-bcce-b302099a8057
  windrow task revoke --label customer=4711 --state pending`,
		Args:              cli.ArgCount(0, -1),
		ValidArgsFunction: g.app.CompleteAll(cli.TaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			many := len(which.Labels) > 0 || which.Queue != "" || which.Task != ""
			if many == (len(args) > 0) || !many && len(which.States) > 0 {
				return cli.Usagef("use either task ids, or --label, --queue or --task")
			}
			p := &cli.FlagParser{}
			which.States = p.States(which.States, cli.TaskStates)
			if p.Err != nil {
				return p.Err
			}
			if many {
				cli.NoteUnknown(cmd.Context(), g.app, c, "task", which.Task, cli.CallNames)
				which.Terminate = terminate
				n, err := c.Tasks.RevokeAll(cmd.Context(), which)
				if err != nil {
					return err
				}
				return g.app.Say(wire.RevokedMany{Revoked: n}, "revoked %d tasks", n)
			}
			return g.app.Each(cmd.Context(), args, func(ctx context.Context, id string) error {
				s, err := c.Tasks.Revoke(ctx, id, terminate)
				if err != nil {
					return err
				}
				return g.app.Say(s, "task %s: %s", s.ID, terminal.StateName(s.State))
			})
		}),
	}
	f := cmd.Flags()
	cli.PairsVar(f, &which.Labels, "label", "tasks with this label, `NAME=VALUE`")
	f.StringVar(&which.Queue, "queue", "", "tasks of this `QUEUE`")
	f.StringVar(&which.Task, "task", "", "calls of this `TASK`, or MODULE for all of a module's tasks")
	f.StringSliceVar(&which.States, "state", nil, "only tasks in these `STATES`")
	g.app.CompleteFlag(cmd, "queue", cli.QueueNames)
	g.app.CompleteFlag(cmd, "task", cli.CallNames)
	f.BoolVar(&terminate, "terminate", false, "also stop running tasks")
	return cmd
}

func (g *Group) taskListCommand() *cobra.Command {
	var filter windrow.TaskFilter
	var since, until string
	var limit int
	var groupBy string
	var dead bool
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List tasks, from the newest call or run",
		Long: `List tasks, newest first. Steps are sorted by the start of their run, even if they were
created much later, so use --since to find all recent tasks.

--search matches any substring, or a whole argument if you write NAME=VALUE. It does not
read logs, redacted values, or the arguments of a call that has more than 64 KiB.`,
		Example: `  windrow task list --state failed --since 1h
  windrow task list --search 'customer_id=4711 day=2027-01-31'
  windrow task list --task sums --version 3
  windrow task list --group-by error --since 24h
  windrow task list --limit 0 -o json`,
		Args: cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			if dead {
				return g.listDeadLetters(cmd, c, filter.Queue, limit)
			}
			p := &cli.FlagParser{}
			filter.Since = p.Moment("since", since, g.app.Now())
			filter.Until = p.Moment("until", until, g.app.Now())
			filter.States = p.States(filter.States, cli.TaskStates)
			filter.PageSize = p.PageSize(limit)
			if groupBy != "" && groupBy != groupErrors {
				return cli.Usagef("--group-by %s: use --group-by error, or -o json to group the tasks yourself", groupBy)
			}
			if p.Err != nil {
				return p.Err
			}
			if name, version, found := strings.Cut(filter.Task, "@"); found {
				return cli.Usagef("use --task %s --version %s", name, version)
			}
			filter.Task = cli.FullTaskName(cmd.Context(), c, filter.Task)
			cli.NoteUnknown(cmd.Context(), g.app, c, "queue", filter.Queue, cli.QueueNames)
			cli.NoteUnknown(cmd.Context(), g.app, c, "task", filter.Task, cli.CallNames)
			if groupBy != "" {
				return g.listCauses(cmd, &filter, limit)
			}
			t := terminal.NewTable("TASK", "STATE", "?QUEUE", "?>ATTEMPT", "CREATED", "?>TOOK", "?CODE", "ID", "REASON")
			err := cli.ShowList(g.app, c.Tasks.List(cmd.Context(), filter), limit, t, g.taskRow)
			if limit > 0 && len(t.Rows) == limit && since == "" {
				g.app.Remark("Steps are listed with their run, so new ones can be further down: use --since 5m.")
			}
			if i := strings.LastIndex(filter.Search, "="); i >= 0 && err == nil && len(t.Rows) == 0 && !g.app.JSON() {
				g.app.Remark("NAME=VALUE finds only whole names and values. To find any part: --search %q", strings.TrimSpace(filter.Search[i+1:]))
			} else if filter.Search != "" && err == nil && len(t.Rows) == 0 && !g.app.JSON() {
				g.app.Remark("A search looks for one exact text or NAME=VALUE. It does not read results, logs, redacted values, or arguments above 64 KiB.")
			}
			return err
		}),
	}
	f := cmd.Flags()
	f.StringSliceVar(&filter.States, "state", nil, "only these `STATES`; separate several with commas")
	f.StringVar(&filter.Task, "task", "", "only this `TASK`, or MODULE for all of a module's tasks")
	f.Uint32Var(&filter.Version, "version", 0, "only tasks with version `N` of their module")
	f.StringVar(&filter.Queue, "queue", "", "only this `QUEUE`")
	f.StringVar(&filter.Worker, "worker", "", "only tasks whose last attempt was on this `NODE`")
	cli.PairsVar(f, &filter.Labels, "label", "only tasks with this label, `NAME=VALUE`")
	f.StringVar(&filter.Search, "search", "", "only tasks with this `TEXT` in their name, arguments, labels or error, or at the start of their id")
	f.StringVar(&since, "since", "", "created after this `TIME`, or within a duration such as 1h")
	f.StringVar(&until, "until", "", "created before this `TIME`, or older than a duration such as 7d")
	f.StringVar(&groupBy, "group-by", "", "with `error`, group the failures of the last 24 hours (or --since) by cause")
	f.IntVar(&limit, "limit", 50, "list at most `N`, 0 for all")
	f.BoolVar(&dead, "dead", false, "list the dead letters of --queue: tasks that lost too many workers")
	cli.Complete(cmd, "group-by", groupErrors)
	cli.Complete(cmd, "state", cli.TaskStates...)
	g.app.CompleteFlag(cmd, "worker", cli.WorkerNames)
	g.app.CompleteFlag(cmd, "task", cli.CallNames)
	g.app.CompleteFlag(cmd, "queue", cli.QueueNames)
	return cmd
}

func (g *Group) taskRow(t wire.Task) []string {
	state := terminal.StateName(t.State)
	if t.Dead {
		state += " (dead)"
	}
	code := strings.TrimSuffix(fmt.Sprintf("%s@%d", t.Module, t.Version), "@0")
	return []string{cli.CallText(&t, g.app.Screen), state, t.Queue, fmt.Sprint(t.Attempt),
		g.app.Ago(t.CreatedAt.Time), took(&t), code, g.app.ID(t.ID), g.app.Reason(&t)}
}

func (g *Group) taskDelete() *cobra.Command {
	var which wire.DeleteTasks
	var until string
	cmd := &cobra.Command{
		Use:   "delete (ID… | --label NAME=VALUE… | --queue QUEUE | --task TASK | --until TIME)",
		Short: "Delete finished tasks",
		Example: `  windrow task delete 01890a5d-ac96-774b-bcce-b302099a8057
  windrow task delete --queue mail --state success
  windrow task delete --until 12h`,
		Args:              cli.ArgCount(0, -1),
		ValidArgsFunction: g.app.CompleteAll(cli.TaskIDs),
		RunE: func(cmd *cobra.Command, args []string) error {
			many := len(which.Labels) > 0 || which.Queue != "" || which.Task != "" || until != ""
			if many == (len(args) > 0) || !many && len(which.States) > 0 {
				return cli.Usagef("use either task ids, or --label, --queue, --task or --until")
			}
			p := &cli.FlagParser{}
			which.States = p.States(which.States, cli.TaskStates)
			if p.Err != nil {
				return p.Err
			}
			return DeleteFinished(cmd.Context(), g.app, "task", args, until, &which.Until,
				func(ctx context.Context, c *windrow.Client, id string) error { return c.Tasks.Delete(ctx, id) },
				func(ctx context.Context, c *windrow.Client) (int, error) {
					cli.NoteUnknown(ctx, g.app, c, "task", which.Task, cli.CallNames)
					return c.Tasks.DeleteAll(ctx, which)
				})
		},
	}
	f := cmd.Flags()
	cli.PairsVar(f, &which.Labels, "label", "tasks with this label, `NAME=VALUE`")
	f.StringVar(&which.Queue, "queue", "", "tasks of this `QUEUE`")
	f.StringVar(&which.Task, "task", "", "calls of this `TASK`, or MODULE for all of a module's tasks")
	f.StringSliceVar(&which.States, "state", nil, "only tasks in these `STATES`")
	f.StringVar(&until, "until", "", "tasks created before this `TIME`, or older than a duration such as 7d")
	g.app.CompleteFlag(cmd, "queue", cli.QueueNames)
	g.app.CompleteFlag(cmd, "task", cli.CallNames)
	return cmd
}

// DeleteFinished deletes the given tasks or runs, or all that match if none are
// given.
func DeleteFinished(ctx context.Context, a *cli.App, what string, ids []string, until string, before *wire.Time,
	one func(context.Context, *windrow.Client, string) error, all func(context.Context, *windrow.Client) (int, error),
) error {
	at, err := cli.ParseMoment("until", until, a.Now())
	if err != nil {
		return err
	}
	before.Time = at
	c, err := a.Connect()
	if err != nil {
		return err
	}
	if len(ids) == 0 {
		n, err := all(ctx, c)
		if err != nil {
			return err
		}
		return a.Say(wire.Deleted{Deleted: n}, "deleted %d %ss", n, what)
	}
	return a.Each(ctx, ids, func(ctx context.Context, id string) error {
		if err := one(ctx, c, id); err != nil {
			return err
		}
		return a.Say(map[string]any{"id": id, "deleted": true}, "deleted %s %s", what, id)
	})
}

// showStack prints where a durable function waits, with its local variables.
func (g *Group) showStack(ctx context.Context, c *windrow.Client, id string) error {
	stack, err := c.Tasks.Stack(ctx, id)
	if err != nil {
		return err
	}
	if g.app.JSON() {
		return g.app.PrintJSON(stack)
	}
	var text strings.Builder
	for _, f := range stack.Frames {
		fmt.Fprintln(&text, strings.TrimSpace(fmt.Sprintf("%s:%d in %s\n  %s", f.File, f.Line, f.Function, f.Code)))
		for _, name := range slices.Sorted(maps.Keys(f.Locals)) {
			fmt.Fprintf(&text, "    %s = %s\n", name, strings.ReplaceAll(f.Locals[name], "\n", "\n      "))
		}
	}
	return cli.CopyText(g.app.Out, strings.NewReader(text.String()), g.app.Screen.Terminal)
}
