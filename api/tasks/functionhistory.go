package tasks

import (
	"fmt"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/queue"
)

// appendHistory appends a wire.TaskHistory.
func appendHistory(b []byte, h *queue.History) []byte {
	b = fmt.Appendf(b, `{"waits":%d,"omitted":%d`, h.Waits, h.Omitted)
	if h.StartedAt != 0 {
		b = endpoint.AppendTime(append(b, `,"started_at":`...), h.StartedAt)
	}
	b = append(b, `,"events":[`...)
	for i, e := range h.Events {
		if i > 0 {
			b = append(b, ',')
		}
		b = endpoint.AppendTime(fmt.Appendf(b, `{"kind":%q,"at":`, e.Kind), e.At)
		if e.EndedAt != 0 {
			b = endpoint.AppendTime(append(b, `,"ended_at":`...), e.EndedAt)
		}
		b = endpoint.AppendOptional(b, `,"outcome":`, e.Outcome.String())
		b = endpoint.AppendOptional(b, `,"signal":`, e.Signal)
		if e.Runs > 0 {
			b = fmt.Appendf(b, `,"run_id":%q,"runs":%d`, e.Run.String(), e.Runs)
		}
		b = append(b, '}')
	}
	return append(b, "]}"...)
}
