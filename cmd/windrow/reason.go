package main

import (
	"regexp"
	"strings"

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
	"stopped namespace": "its namespace is stopped",
	"runs":              "waits for child runs",
	"answer":            "waits for approval",
	"decision":          "is being evaluated",
	"paused run":        "its run is paused",
	"paused workflow":   "its workflow is paused",
	"turn of the run":   "waits for other runs of the workflow",
	"quota tasks":       "waits for the namespace's quota of tasks",
	"quota bytes":       "waits for the namespace's quota of bytes",
}

// waitText formats the reason for which a task or a node waits.
func waitText(reason string) string {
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

// reason says in one line why a task failed, or why it waits.
func (a *app) reason(t *wire.Task) string {
	switch {
	case t.RetriedAs != "":
		return "(replaced) " + wholeIDs.ReplaceAllStringFunc(errorLine(t.Error), a.id)
	case t.Error != nil:
		return wholeIDs.ReplaceAllStringFunc(errorLine(t.Error), a.id)
	case t.WaitsFor == "sensor":
		return "checks again " + ago(a.now(), t.WaitsUntil.Time)
	case t.WaitsFor == "time" && !t.WaitsUntil.IsZero():
		return "continues " + ago(a.now(), t.WaitsUntil.Time)
	case t.WaitsFor == "time" && !t.ReadyAt.IsZero():
		return "starts " + ago(a.now(), t.ReadyAt.Time)
	case t.WaitsFor != "":
		return waitText(t.WaitsFor)
	}
	return ""
}

// nodeReason says in one line why a node failed, what it waits for, or what its
// result is.
func nodeReason(r *wire.Run, n *wire.RunTask) string {
	switch {
	case n.Error != nil:
		return byNodeName(r, errorLine(n.Error))
	case n.AnsweredBy != "":
		return n.AnsweredBy + " answered " + short(string(n.Result), maxStepResult)
	case len(n.Upstream) > 0:
		return "waits for " + strings.Join(n.Upstream, ", ")
	case n.Sensor != nil:
		return sensorText(n)
	case n.WaitsFor == "time" && !n.WaitsUntil.IsZero():
		return "waits until " + n.WaitsUntil.UTC().Format(waitTime)
	case n.WaitsFor != "":
		return waitText(n.WaitsFor)
	}
	return short(string(n.Result), maxStepResult)
}

// maxStepResult limits the result in a row of steps, in characters.
const maxStepResult = 200

const waitTime = "2006-01-02 15:04:05Z"

// sensorText says what a sensor waits for, and for how long.
func sensorText(n *wire.RunTask) string {
	text := waitText(n.WaitsFor)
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

// runReason says in one line why a run failed, or that it was rejected.
func runReason(r *wire.Run) string {
	text := errorLine(r.Error)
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

// byNodeName replaces the ids of a run's tasks in a text by the names of their
// nodes.
func byNodeName(r *wire.Run, text string) string {
	for name, t := range r.Tasks {
		if t.TaskID != "" && strings.Contains(text, t.TaskID) {
			text = strings.ReplaceAll(text, " (task "+t.TaskID+")", "") // the text also has the name
			text = strings.ReplaceAll(text, "task "+t.TaskID, name)
			text = strings.ReplaceAll(text, t.TaskID, name)
		}
	}
	return text
}

// failedNode returns the name and the error of the node that made a run fail. The
// name is empty if the response does not contain the nodes.
func failedNode(r *wire.Run) (name string, e *wire.Error) {
	for name, t := range r.Tasks {
		if t.TaskID == r.Cause && r.Cause != "" && t.Error != nil {
			return name, t.Error
		}
	}
	return "", r.Error
}
