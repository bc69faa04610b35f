package main

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func taskListCommand(a *app) *cobra.Command {
	var filter windrow.TaskFilter
	var since, until string
	var limit int
	var groupBy string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List tasks, from the newest call or run",
		Long: `List tasks, from the newest call or run. Steps are listed with their run, even if they
were created much later: --since finds all recent tasks.

A search finds any part of a text, or with NAME=VALUE a whole argument. It does not read
logs, redacted values, or the arguments of a call that has more than 64 KiB.`,
		Example: `  windrow task list --state failed --since 1h
  windrow task list --search 'customer_id=4711 day=2027-01-31'
  windrow task list --task sums --version 3
  windrow task list --group-by error --since 24h
  windrow task list --limit 0 -o json`,
		Args: want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			p := &flagParser{}
			filter.Since = p.moment("since", since, a.now())
			filter.Until = p.moment("until", until, a.now())
			filter.States = p.states(filter.States, taskStates)
			filter.PageSize = p.pageSize(limit)
			if groupBy != "" && groupBy != groupErrors {
				return usagef("--group-by %s: use --group-by error, or -o json to group the tasks yourself", groupBy)
			}
			if p.err != nil {
				return p.err
			}
			if name, version, found := strings.Cut(filter.Task, "@"); found {
				return usagef("use --task %s --version %s", name, version)
			}
			filter.Task = fullTaskName(cmd.Context(), c, filter.Task)
			noteUnknown(cmd.Context(), a, c, "queue", filter.Queue, queueNames)
			noteUnknown(cmd.Context(), a, c, "task", filter.Task, callNames)
			if groupBy != "" {
				return a.listCauses(cmd, &filter, limit)
			}
			t := newTable("TASK", "STATE", "?QUEUE", "?>ATTEMPT", "CREATED", "?>TOOK", "?CODE", "ID", "REASON")
			err := showList(a, c.Tasks.List(cmd.Context(), filter), limit, t, a.taskRow)
			if limit > 0 && len(t.rows) == limit && since == "" {
				a.remark("Steps are listed with their run, so new ones can be further down: use --since 5m.")
			}
			if i := strings.LastIndex(filter.Search, "="); i >= 0 && err == nil && len(t.rows) == 0 && !a.json() {
				a.remark("NAME=VALUE finds only whole names and values. To find any part: --search %q", strings.TrimSpace(filter.Search[i+1:]))
			} else if filter.Search != "" && err == nil && len(t.rows) == 0 && !a.json() {
				a.remark("A search looks for one exact text or NAME=VALUE. It does not read results, logs, redacted values, or arguments above 64 KiB.")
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
	f.StringToStringVar(&filter.Labels, "label", nil, "only tasks with this label, `NAME=VALUE`; repeatable")
	f.Lookup("label").DefValue = ""
	f.StringVar(&filter.Search, "search", "", "only tasks with this `TEXT` in their name, arguments, labels or error, or at the start of their id")
	f.StringVar(&since, "since", "", "created after a `TIME`, or within an age such as 1h")
	f.StringVar(&until, "until", "", "created before a `TIME`, or an age ago")
	f.StringVar(&groupBy, "group-by", "", "with `error`, list failed tasks by cause instead, of the last 24 hours or since --since")
	f.IntVar(&limit, "limit", 50, "list at most `N`, 0 for all")
	complete(cmd, "group-by", groupErrors)
	complete(cmd, "state", taskStates...)
	a.completeFlag(cmd, "worker", workerNames)
	a.completeFlag(cmd, "task", callNames)
	a.completeFlag(cmd, "queue", queueNames)
	return cmd
}

var taskStates = []string{wire.StatePending, wire.StateReceived, wire.StateStarted, wire.StateRetry, wire.StateSuccess,
	wire.StateFailure, wire.StateRevoked, wire.StateSkipped, wire.StateUpstreamFailed, wire.StateDeferred, wire.StateRemoved}

// maxCallText limits the arguments in a row on a terminal, so that they leave room for the other columns.
const maxCallText = 60

// callText returns the name of a task with its arguments.
func callText(t *wire.Task, s screen) string {
	if t.Shadow != "" || t.Arguments == "" {
		return cmp.Or(t.Shadow, t.Task)
	}
	if !s.terminal {
		return t.Task + "(" + t.Arguments + ")"
	}
	return t.Task + "(" + short(t.Arguments, maxCallText) + ")"
}

func (a *app) taskRow(t wire.Task) []string {
	state := stateName(t.State)
	if t.Dead {
		state += " (dead)"
	}
	code := strings.TrimSuffix(fmt.Sprintf("%s@%d", t.Module, t.Version), "@0")
	return []string{callText(&t, a.screen), state, t.Queue, fmt.Sprint(t.Attempt), ago(a.now(), t.CreatedAt.Time), took(&t), code, a.id(t.ID), a.reason(&t)}
}
