package statuscmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// EventsCommand returns the command "events".
func (g *Group) EventsCommand() *cobra.Command {
	var filter windrow.EventFilter
	var limit int
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Follow events of tasks, runs and schedules",
		Long: `Print every event of tasks, runs and schedules, from now on or after a given one, until
you interrupt the command. If the connection breaks, the command reconnects, if necessary
to another node, and continues after the last event. No event is missed or repeated.

With -o json, each event is a JSON object on its own line. An event of type reset means
that earlier events are missing: nodes keep events for one day, up to 256 MiB.`,
		Example: `  windrow events
  windrow events --task sums.main --type task.failure,task.revoked
  windrow events --task 01890a5d-ac96-774b-bcce-b302099a8057 -o json
  windrow events --after 4711-0 --limit 100 -o json`,
		Args: cli.ArgCount(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if limit < 0 {
				return cli.Usagef("--limit %d: use a number of events, or 0 for no limit", limit)
			}
			c, err := g.app.Connect()
			if err != nil {
				return err
			}
			filter.Task, err = cli.TaskOrID(cmd.Context(), c, filter.Task)
			if err != nil {
				return err
			}
			return g.followEvents(cmd, c, filter, limit)
		},
	}
	f := cmd.Flags()
	f.StringVar(&filter.Task, "task", "", "only events of the task with this `ID` or name")
	f.StringVar(&filter.Queue, "queue", "", "only events of this `QUEUE`")
	f.StringSliceVar(&filter.Types, "type", nil, "only these event `TYPES`, such as task.success; separate several with commas")
	f.StringVar(&filter.After, "after", "", "start after the event with this `ID` (default now)")
	f.IntVar(&limit, "limit", 0, "stop after `N` events, 0 for no limit")
	types := make([]string, len(cli.TaskStates))
	for i, s := range cli.TaskStates {
		types[i] = "task." + s
	}
	cli.Complete(cmd, "type", types...)
	g.app.CompleteFlag(cmd, "task", cli.CallNames)
	g.app.CompleteFlag(cmd, "queue", cli.QueueNames)
	return cmd
}

func (g *Group) followEvents(cmd *cobra.Command, c *windrow.Client, filter windrow.EventFilter, limit int) error {
	shown, lost := 0, false
	for e, err := range c.Events(cmd.Context(), filter) {
		var cut *windrow.InterruptedError
		switch {
		case errors.As(err, &cut):
			if !lost {
				fmt.Fprintln(g.app.Err, "windrow: "+terminal.Clean(cut.Error())+", retrying")
			}
			lost = true
			continue
		case err != nil:
			return err
		}
		lost = false
		if err := g.printEvent(&e); err != nil {
			return err
		}
		shown++
		if shown == limit {
			return nil
		}
	}
	return nil
}

func (g *Group) printEvent(e *wire.Event) error {
	if g.app.JSON() {
		var v any = e
		if e.Type == wire.EventReset {
			v = map[string]string{"id": e.ID, "type": e.Type}
		}
		b, err := json.Marshal(v)
		if err != nil {
			return err
		}
		_, err = g.app.Out.Write(append(b, '\n'))
		return err
	}
	if e.Type == wire.EventReset {
		_, err := fmt.Fprintln(g.app.Err, "windrow: events before "+terminal.Clean(e.ID)+" are no longer stored; `windrow task list` shows the current states")
		return err
	}
	text := strings.TrimPrefix(e.Type, "task.")
	if e.Error != "" {
		text += " (" + e.Error + ")"
	}
	if e.TaskID == "" { // an event of a run or a schedule
		_, err := fmt.Fprintf(g.app.Out, "%s  %s  %-24s  %s\n", e.Time.UTC().Format("15:04:05.000"),
			terminal.Clean(fmt.Sprintf("%-36s", e.RunID)), terminal.Clean(text),
			terminal.Clean(e.Kind+e.Schedule))
		return err
	}
	_, err := fmt.Fprintf(g.app.Out, "%s  %s  %-24s  %s  attempt %d  %s\n", e.Time.UTC().Format("15:04:05.000"), terminal.Clean(e.TaskID),
		terminal.Clean(text), terminal.Clean(e.Task), e.Attempt, terminal.Clean(e.Queue))
	return err
}
