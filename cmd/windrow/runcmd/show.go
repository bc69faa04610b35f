package runcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) runShow() *cobra.Command {
	var wait string
	var timeline bool
	cmd := &cobra.Command{
		Use:   "show ID",
		Short: "Show a run with its state, tasks and result",
		Example: `  windrow run show 00000000
  windrow run show 00000000 --timeline
  windrow run show 01890a5d-ac96-774b-bcce-b30200000000 --wait 1m -o json`,
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.RunIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			hold, err := wire.ParseDuration(cmp.Or(wait, "0s"))
			if err != nil {
				return cli.Usagef("--wait: %w", err)
			}
			r, err := c.Runs.WaitUpTo(cmd.Context(), args[0], hold.Std())
			if err != nil {
				return err
			}
			if err := g.app.Show(r, func(f *terminal.Fields) { g.runFields(f, r) }); err != nil || g.app.JSON() || r.TaskCount == 0 {
				return err
			}
			fmt.Fprintln(g.app.Out)
			if timeline {
				return g.timeline(cmd.Context(), c, r)
			}
			return g.runTable(cmd.Context(), c, r)
		}),
	}
	cmd.Flags().StringVar(&wait, "wait", "", "wait up to this `DURATION` for the run to finish, such as 30s")
	cmd.Flags().BoolVar(&timeline, "timeline", false, "show when each step waited and ran, instead of its result")
	return cmd
}

func (g *Group) runFields(f *terminal.Fields, r *wire.Run) {
	f.Add("ID", r.ID)
	f.Add("Kind", r.Kind)
	if r.Workflow != "" {
		f.Add("Workflow", fmt.Sprintf("%s, version %d of its definition", r.Workflow, r.Version))
	}
	f.Add("Code", strings.Join(r.Modules, ", "))
	if r.Workflow != "" && wire.RunFinal(r.State) && r.TaskCount > wire.MaxRunTasks {
		f.Add("Code", "version of each task: windrow task list")
	}
	f.Add("State", runState(r))
	f.Add("Rejected in", strings.Join(r.Rejected, ", "))
	node, e := cli.FailedNode(r)
	f.Add("Failed step", node)
	f.Add("Error", cli.ByNodeName(r, cli.ErrorText(e)))
	f.Add("Params", cli.Abbreviate(string(r.Params)))
	f.Add("Logical date", g.app.Moment(r.LogicalDate))
	if r.Timezone != "" {
		f.Add("Local date", cli.LogicalDate(r.LogicalDate, r.Timezone))
	}
	f.Add("Started by", r.StartedBy)
	f.Add("Note", r.Note)
	f.Add("Note by", r.NoteBy)
	f.Add("Steps", fmt.Sprint(r.TaskCount))
	if r.UnfinishedNodes > 0 {
		f.Add("Unfinished steps", fmt.Sprint(r.UnfinishedNodes))
	}
	f.Add("Created", g.app.Moment(r.CreatedAt))
	if r.StartedAt.After(r.CreatedAt.Time) { // it was queued or retried
		f.Add("Last started", g.app.Moment(r.StartedAt))
	}
	f.Add("Finished", g.app.Moment(r.FinishedAt))
	f.Add("Took", runTook(r))
	f.Add("Labels", cli.LabelsText(r.Labels))
	f.Add("Trace ID", r.TraceID)
	f.Add("Result", cli.Abbreviate(string(r.Result)))
	if node == "" {
		f.Add("Cause", r.Cause)
	}
}

// shownTasks is the maximum number of tasks that run show lists.
const shownTasks = 100

// runTable lists the tasks of a run.
func (g *Group) runTable(ctx context.Context, c *windrow.Client, r *wire.Run) error {
	t := terminal.NewTable("STEP", "STATE", "?>ATTEMPT", "?>ELAPSED", "?TASK", "ID", "RESULT")
	tasks, more, err := firstTasks(ctx, c, r)
	if err != nil {
		return err
	}
	for _, n := range tasks {
		t.Row(n.Node, terminal.StateName(n.State), fmt.Sprint(n.Attempt), nodeTook(&n), n.Task, g.app.ID(n.TaskID), cli.NodeReason(r, &n))
	}
	if err := t.Write(g.app.Out, g.app.Screen); err != nil {
		return err
	}
	g.noteMoreTasks(more)
	return nil
}

// firstTasks returns the first tasks of a run, in the order of its graph.
func firstTasks(ctx context.Context, c *windrow.Client, r *wire.Run) (tasks []wire.RunTask, more bool, err error) {
	tasks, err = windrow.Collect(c.Runs.Tasks(ctx, r.ID), shownTasks+1)
	if len(tasks) > shownTasks {
		return tasks[:shownTasks], true, err
	}
	return tasks, false, err
}

func (g *Group) noteMoreTasks(more bool) {
	if more {
		g.app.Remark("More than %d; -o json shows up to %d.", shownTasks, wire.MaxRunTasks)
	}
}

func nodeTook(n *wire.RunTask) string { return cli.Between(n.StartedAt, n.FinishedAt) }

// treeRow is a node of a run with the lines that connect it to the nodes above.
type treeRow struct{ lines, node string }

// runTree orders the nodes of a run as a tree. A node is below the upstream node
// that is furthest from the start. Only branches are indented, so that a long chain
// stays narrow.
type runTree struct {
	children map[string][]string
	rows     []treeRow
}

func newRunTree(r *wire.Run) []treeRow {
	t := &runTree{children: map[string][]string{}}
	depths := map[string]int{}
	for _, name := range nodesInOrder(r) {
		parent := ""
		for _, up := range r.Upstream[name] {
			if parent == "" || depth(r, depths, up) > depth(r, depths, parent) {
				parent = up
			}
		}
		t.children[parent] = append(t.children[parent], name)
	}
	if len(r.Upstream) == 0 {
		for _, name := range t.children[""] {
			t.rows = append(t.rows, treeRow{node: name})
		}
		return t.rows
	}
	t.add("", "")
	return t.rows
}

// nodesInOrder returns the nodes in the order of the graph, which their tasks' ids
// have.
func nodesInOrder(r *wire.Run) []string {
	names := make([]string, 0, len(r.Tasks))
	for name := range r.Tasks {
		names = append(names, name)
	}
	slices.SortFunc(names, func(x, y string) int {
		return cmp.Or(strings.Compare(r.Tasks[x].TaskID, r.Tasks[y].TaskID), strings.Compare(x, y))
	})
	return names
}

// depth returns the length of the longest way to a node.
func depth(r *wire.Run, known map[string]int, name string) int {
	if d, ok := known[name]; ok {
		return d
	}
	known[name] = 0 // ends the recursion if a response has a cycle
	longest := 0
	for _, up := range r.Upstream[name] {
		longest = max(longest, depth(r, known, up)+1)
	}
	known[name] = longest
	return longest
}

func (t *runTree) add(parent, lines string) {
	names := t.children[parent]
	delete(t.children, parent)
	for i, name := range names {
		branch, below := "", ""
		switch {
		case len(names) == 1:
		case i < len(names)-1:
			branch, below = "├─ ", "│  "
		default:
			branch, below = "└─ ", "   "
		}
		t.rows = append(t.rows, treeRow{lines + branch, name})
		t.add(name, lines+below)
	}
}
