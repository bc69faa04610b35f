package taskcmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

var historyVerbs = map[string]string{
	"start_children": "start child", "wait_children": "wait for child", "cancel_child": "cancel child",
	"wait_signal": "wait for signal", "send_signal": "send signal",
}

// history returns a line for each event of a durable function.
func (g *Group) history(t *wire.Task) string {
	if t.History == nil {
		return ""
	}
	var lines []string
	if n := t.History.Omitted; n > 0 {
		lines = append(lines, terminal.Counted(int(n), "earlier event")+" not kept")
	}
	for _, e := range t.History.Events {
		lines = append(lines, g.app.Moment(e.At)+"  "+historyText(&e))
	}
	return strings.Join(lines, "\n")
}

func historyText(e *wire.TaskHistoryEvent) string {
	text := strings.TrimSpace(cmp.Or(historyVerbs[e.Kind], e.Kind) + " " + terminal.Clean(e.Signal) + e.RunID)
	if e.Runs > 1 {
		text += fmt.Sprintf(" and %d more", e.Runs-1)
	}
	if !e.EndedAt.IsZero() {
		text += ": " + e.Outcome + " after " + cli.Between(e.At, e.EndedAt)
	}
	return text
}

// firstStart returns when a task started. A durable function does not start again when it resumes.
func firstStart(t *wire.Task) wire.Time {
	if t.History != nil {
		return t.History.StartedAt
	}
	return t.StartedAt
}
