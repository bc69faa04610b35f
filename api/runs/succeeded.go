package runs

import (
	"strconv"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// appendSucceeded appends a task of a run that has succeeded and has started no runs. Most
// tasks are like this. With package json, they would be a seventh of the time of a large group.
func appendSucceeded(b []byte, t *wire.RunTask) []byte {
	b = endpoint.AppendString(append(b, `{"task_id":`...), t.TaskID)
	b = endpoint.AppendString(append(b, `,"task":`...), t.Task)
	b = endpoint.AppendString(append(b, `,"state":`...), t.State)
	b = strconv.AppendUint(append(b, `,"attempt":`...), uint64(t.Attempt), 10)
	if t.Callback {
		b = append(b, `,"callback":true`...)
	}
	b = endpoint.AppendOptional(b, `,"node":`, t.Node)
	b = endpoint.AppendOptional(b, `,"result_digest":`, t.ResultDigest)
	b = endpoint.AppendOptional(b, `,"worker":`, t.Worker)
	b = endpoint.AppendOptional(b, `,"answered_by":`, t.AnsweredBy)
	if !t.StartedAt.IsZero() {
		b = endpoint.AppendTime(append(b, `,"started_at":`...), t.StartedAt.UnixNano())
	}
	if !t.FinishedAt.IsZero() {
		b = endpoint.AppendTime(append(b, `,"finished_at":`...), t.FinishedAt.UnixNano())
	}
	return append(b, '}')
}
