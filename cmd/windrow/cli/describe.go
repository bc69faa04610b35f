package cli

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// waitTexts describes the reasons for which tasks and nodes wait, if "waits for" and
// the reason make no sentence.
var waitTexts = map[string]string{
	"slot":              "waits for a free slot",
	"worker":            "no worker serves its queue",
	"rate_limit":        "waits for the rate limit",
	"max_active_tasks":  "waits for other tasks of its run",
	"paused queue":      "its queue is paused",
	"stopped module":    "its module is stopped",
	"paused cluster":    "the cluster is paused after a restore",
	"stopped namespace": "its namespace is stopped",
	"cold start":        "waits for its worker to compile or import the module",
	"runs":              "waits for child runs",
	"answer":            "waits for approval",
	"decision":          "is being evaluated",
	"paused run":        "its run is paused",
	"paused workflow":   "its workflow is paused",
	"turn of the run":   "waits for other runs of the workflow",
	"quota tasks":       "waits for the namespace's quota of tasks",
	"quota bytes":       "waits for the namespace's quota of bytes",
}

// WaitText formats the reason for which a task or a node waits.
func WaitText(reason string) string {
	if text, ok := waitTexts[reason]; ok {
		return text
	}
	if key, ok := strings.CutPrefix(reason, "concurrency_key "); ok {
		return "waits for concurrency key " + key
	}
	return "waits for " + reason
}

// wholeIDs matches the ids of tasks and runs in a text.
var wholeIDs = regexp.MustCompile(`\b[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}\b`)

// Reason says in one line why a task failed, or why it waits.
func (a *App) Reason(t *wire.Task) string {
	switch {
	case t.RetriedAs != "":
		return "(replaced) " + wholeIDs.ReplaceAllStringFunc(ErrorLine(t.Error), a.ID)
	case t.Error != nil:
		return wholeIDs.ReplaceAllStringFunc(ErrorLine(t.Error), a.ID)
	case t.WaitsFor == "sensor":
		return "checks again " + a.Ago(t.WaitsUntil.Time)
	case t.WaitsFor == "time" && !t.WaitsUntil.IsZero():
		return "continues " + a.Ago(t.WaitsUntil.Time)
	case t.WaitsFor == "time" && !t.ReadyAt.IsZero():
		return "starts " + a.Ago(t.ReadyAt.Time)
	case t.WaitsFor != "":
		return WaitText(t.WaitsFor)
	}
	return ""
}

// NodeReason says in one line why a node failed, what it waits for, or what its
// result is.
func NodeReason(r *wire.Run, n *wire.RunTask) string {
	switch {
	case n.Error != nil:
		return ByNodeName(r, ErrorLine(n.Error))
	case n.AnsweredBy != "":
		return n.AnsweredBy + " answered " + terminal.Short(string(n.Result), maxStepResult)
	case len(n.Upstream) > 0:
		return "waits for " + strings.Join(n.Upstream, ", ")
	case n.Sensor != nil:
		return sensorText(n)
	case n.WaitsFor == "time" && !n.WaitsUntil.IsZero():
		return "waits until " + n.WaitsUntil.UTC().Format(waitTime)
	case n.WaitsFor != "":
		return WaitText(n.WaitsFor)
	}
	return terminal.Short(string(n.Result), maxStepResult)
}

// maxStepResult limits the result in a row of steps, in characters.
const maxStepResult = 200

const waitTime = "2006-01-02 15:04:05Z"

// sensorText says what a sensor waits for, and for how long.
func sensorText(n *wire.RunTask) string {
	text := WaitText(n.WaitsFor)
	switch s := n.Sensor; {
	case s.Workflow != "":
		text = "waits for a run of workflow " + s.Workflow
	case s.Asset != "":
		text = "waits for asset " + s.Asset
	case n.WaitsFor == "sensor":
		text = "condition not met, next check at " + n.WaitsUntil.UTC().Format(waitTime)
	}
	if !n.Sensor.TimeoutAt.IsZero() {
		text += ", times out at " + n.Sensor.TimeoutAt.UTC().Format(waitTime)
	}
	return text
}

// RunReason says in one line why a run failed, or that it was rejected.
func RunReason(r *wire.Run) string {
	text := ErrorLine(r.Error)
	switch {
	case text == "" && len(r.Rejected) > 0:
		return "rejected in " + strings.Join(r.Rejected, ", ")
	case r.FailedNode == "":
		return text
	case strings.Contains(text, r.Cause): // the text only names the failed task by its id
		return r.FailedNode + " failed"
	}
	return r.FailedNode + ": " + text
}

// ByNodeName replaces the ids of a run's tasks in a text by the names of their steps.
// If the text already has the name, it shortens the id instead.
func ByNodeName(r *wire.Run, text string) string {
	words := strings.Fields(text)
	for name, t := range r.Tasks {
		if t.TaskID == "" {
			continue
		}
		if slices.Contains(words, name) {
			name = wire.ShortID(t.TaskID)
		}
		text = strings.ReplaceAll(text, t.TaskID, name)
	}
	return text
}

// FailedNode returns the name and the error of the node that made a run fail. The
// name is empty if the response does not contain the nodes.
func FailedNode(r *wire.Run) (name string, e *wire.Error) {
	for name, t := range r.Tasks {
		if t.TaskID == r.Cause && r.Cause != "" && t.Error != nil {
			return name, t.Error
		}
	}
	return "", r.Error
}

// BackfillState describes the state of a backfill.
func BackfillState(b *wire.Backfill) string {
	if b.Paused {
		return "paused"
	}
	return b.State
}

// ServedQueues lists the queues from which a worker takes tasks.
func ServedQueues(w *wire.Worker) string {
	if len(w.Queues) == 0 {
		return "all"
	}
	return strings.Join(w.Queues, ",")
}

// WorkerState returns the state of a worker, and for a lost one since when.
func WorkerState(w *wire.Worker, now time.Time) string {
	if w.LostAt.IsZero() {
		return w.State
	}
	return w.State + " " + terminal.Ago(now, w.LostAt.Time)
}

// CPUUse formats the CPU load of a machine.
func CPUUse(u *wire.MachineUsage) string {
	if u.CPUPercent == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f %%", u.CPUPercent)
}

// MemoryUse formats the memory that a node uses.
func MemoryUse(u *wire.MachineUsage) string {
	if u.MemoryBytes == 0 {
		return ""
	}
	return terminal.Size(u.MemoryBytes)
}

// DiskFree formats the free disk space of a machine.
func DiskFree(u *wire.MachineUsage) string {
	if u.DiskTotalBytes == 0 {
		return ""
	}
	return fmt.Sprintf("%s of %s", terminal.Size(u.DiskFreeBytes), terminal.Size(u.DiskTotalBytes))
}

// LongDescription is the maximum length of a description in a line.
const LongDescription = 80

// OldestText formats the age of the oldest task in a queue.
func OldestText(q *wire.Queue) string {
	if q.OldestSeconds <= 0 {
		return ""
	}
	return terminal.Span(time.Duration(q.OldestSeconds * float64(time.Second)))
}

// RateText formats the rate limit of a queue.
func RateText(q *wire.Queue) string {
	if q.RateLimit == nil {
		return ""
	}
	return q.RateLimit.String()
}

// QueueState says whether a queue is paused.
func QueueState(q *wire.Queue) string {
	if q.Paused {
		return "paused"
	}
	return "open"
}

// LogicalDate formats the date that a run stands for, in the time zone of its schedule and as short as possible.
func LogicalDate(t wire.Time, timezone string) string {
	zone, unknown := time.LoadLocation(timezone)
	switch u := t.UTC(); {
	case t.IsZero():
		return ""
	case unknown == nil && zone != time.UTC:
		return t.In(zone).Format("2006-01-02 15:04 MST")
	case u.Equal(u.Truncate(24 * time.Hour)):
		return u.Format(time.DateOnly)
	default:
		return u.Format("2006-01-02 15:04Z")
	}
}

// RunSubject returns a short description of what a run runs.
func RunSubject(r *wire.Run) string {
	if r.Workflow != "" {
		return r.Workflow
	}
	return strings.Join(r.Calls, ", ")
}

// CommandLine formats arguments as a shell would read them.
func CommandLine(argv []string) string {
	words := make([]string, len(argv))
	for i, a := range argv {
		words[i] = a
		if a == "" || strings.ContainsAny(a, " \t\n\"'`$&|;<>()*?[]#~\\") {
			words[i] = "'" + strings.ReplaceAll(a, "'", `'\''`) + "'"
		}
	}
	return strings.Join(words, " ")
}

// MaxValueText is the maximum length of a value in a list of properties.
const MaxValueText = 2000

// Abbreviate shortens a value that is too long to show.
func Abbreviate(s string) string {
	if len(s) <= MaxValueText {
		return s
	}
	return terminal.Short(s, MaxValueText) + " (" + terminal.Size(int64(len(s))) + "; -o json shows all)"
}

// ErrorText formats the type and the message of a task's error.
func ErrorText(e *wire.Error) string {
	s := ErrorLine(e)
	if e != nil && e.Trace != "" {
		s += "\n" + strings.TrimRight(e.Trace, "\n")
	}
	return s
}

// ErrorLine returns an error without its trace, for a table.
func ErrorLine(e *wire.Error) string {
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

// Between returns the time from start to end, or "" if one of them is unknown.
func Between(start, end wire.Time) string {
	if start.IsZero() || end.Before(start.Time) {
		return ""
	}
	return terminal.Span(end.Sub(start.Time))
}

// LabelsText formats labels as NAME=VALUE pairs.
func LabelsText(m map[string]string) string {
	list := make([]string, 0, len(m))
	for k, v := range m {
		list = append(list, k+"="+v)
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

// maxCallText limits the arguments in a row on a terminal, so that they leave room for the other columns.
const maxCallText = 60

// CallText returns the name of a task with its arguments.
func CallText(t *wire.Task, s terminal.Screen) string {
	if t.Shadow != "" || t.Arguments == "" {
		return cmp.Or(t.Shadow, t.Task)
	}
	if !s.Terminal {
		return t.Task + "(" + t.Arguments + ")"
	}
	return t.Task + "(" + terminal.Short(t.Arguments, maxCallText) + ")"
}

// InVersion ends a sentence with the code that runs, if there is any.
func InVersion(module string, version uint32) string {
	if module == "" {
		return ""
	}
	return fmt.Sprintf(", in version %d of %s", version, module)
}
