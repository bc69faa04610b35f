// Package workflowcmd implements the commands for workflows and for what starts them: schedules, backfills and assets.
package workflowcmd

import (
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

// Group builds and runs the commands of this package.
type Group struct{ app *cli.App }

// New returns the commands for one invocation of the program.
func New(app *cli.App) *Group { return &Group{app: app} }

// WorkflowCommand returns the command "workflow".
func (g *Group) WorkflowCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:   "workflow",
		Short: "Run, pause and inspect workflows",
		Example: `  windrow workflow list
  windrow workflow run etl --param day=2027-01-31 --wait
  windrow workflow diff etl`,
	})
	cmd.AddCommand(
		g.workflowList(),
		g.workflowShow(),
		g.workflowDiff(),
		g.workflowRun(),
		g.workflowVerb("pause", "Pause a workflow: active runs finish, and new ones are queued", "is paused", (*windrow.WorkflowService).Pause),
		g.workflowVerb("resume", "Resume a paused workflow", "is resumed", (*windrow.WorkflowService).Resume),
		g.workflowDelete(),
	)
	g.app.SuggestNames(cli.WorkflowNames, cmd.Commands()...)
	return cmd
}

func (g *Group) workflowList() *cobra.Command {
	var tags []string
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List workflows",
		Example: "  windrow workflow list --tag nightly",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NAME", "STATE", ">RUNNING", ">QUEUED", "NEXT", "?>STEPS", "?>VERSION", "?TAGS", "DESCRIPTION")
			return cli.ShowList(g.app, c.Workflows.List(cmd.Context(), tags...), 0, t, func(w wire.Workflow) []string {
				return []string{w.Name, workflowState(&w), fmt.Sprint(w.Running), fmt.Sprint(w.Queued), g.nextRun(&w), fmt.Sprint(w.TaskCount), fmt.Sprint(w.Version),
					strings.Join(w.Tags, ", "), w.Description}
			})
		}),
	}
	cmd.Flags().StringArrayVar(&tags, "tag", nil, "only workflows with this `TAG`; repeat it to require several tags")
	return cmd
}

func (g *Group) nextRun(w *wire.Workflow) string {
	if len(w.NextFires) == 0 {
		return ""
	}
	return g.app.Ago(w.NextFires[0].Time)
}

func workflowState(w *wire.Workflow) string {
	if w.Paused {
		return "paused"
	}
	return "on"
}

func (g *Group) workflowShow() *cobra.Command {
	var version int
	cmd := &cobra.Command{
		Use:               "show WORKFLOW",
		Short:             "Show a workflow with its definition",
		Example:           "  windrow workflow show etl\n  windrow workflow show etl --version 2 -o json",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkflowNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := c.Workflows.Get(cmd.Context(), args[0], version)
			if err != nil {
				return err
			}
			return g.app.Show(w, func(f *terminal.Fields) {
				f.Add("Name", w.Name)
				f.Add("Description", w.Description)
				f.Add("Tags", strings.Join(w.Tags, ", "))
				f.Add("State", workflowState(w))
				f.Add("Version", fmt.Sprintf("%d of %d", w.Version, slices.Max(append(w.Versions, w.Version))))
				f.Add("Module", w.Module)
				f.Add("Steps", fmt.Sprint(w.TaskCount))
				f.Add("Next run", g.nextRun(w))
				f.Add("Made", g.app.Moment(w.CreatedAt))
				f.Add("Definition", indented(w.Definition))
			})
		}),
	}
	cmd.Flags().IntVar(&version, "version", 0, "version `N` (default: the latest)")
	return cmd
}

func (g *Group) workflowDiff() *cobra.Command {
	var from, to int
	cmd := &cobra.Command{
		Use:               "diff WORKFLOW",
		Short:             "Compare two versions of a workflow (by default, the latest two)",
		Example:           "  windrow workflow diff etl\n  windrow workflow diff etl --from 1 --to 4",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkflowNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			d, err := c.Workflows.Diff(cmd.Context(), args[0], from, to)
			if err != nil {
				return err
			}
			if g.app.JSON() {
				return g.app.Show(d, nil)
			}
			fmt.Fprintf(g.app.Out, "%s, version %d to %d\n", d.Name, d.From, d.To)
			for _, x := range d.Changes {
				fmt.Fprintln(g.app.Out, terminal.Clean(x.Path))
				if x.Old != nil {
					fmt.Fprintln(g.app.Out, "  - "+terminal.Clean(string(x.Old)))
				}
				if x.New != nil {
					fmt.Fprintln(g.app.Out, "  + "+terminal.Clean(string(x.New)))
				}
			}
			return nil
		}),
	}
	cmd.Flags().IntVar(&from, "from", 0, "older version `N`")
	cmd.Flags().IntVar(&to, "to", 0, "newer version `N`")
	return cmd
}

func (g *Group) workflowVerb(verb, about, done string, do func(*windrow.WorkflowService, context.Context, string) (*wire.Workflow, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " WORKFLOW",
		Short:             about,
		Example:           "  windrow workflow " + verb + " etl",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkflowNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := do(c.Workflows, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Say(w, "workflow %s %s", w.Name, done)
		}),
	}
}

func (g *Group) workflowDelete() *cobra.Command {
	return &cobra.Command{
		Use:               "delete WORKFLOW",
		Short:             "Delete a workflow and its schedule, but keep its finished runs",
		Example:           "  windrow workflow delete etl",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkflowNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Workflows.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return g.app.Removed(args[0], "workflow "+args[0])
		}),
	}
}
