// Package runcmd implements the commands that follow and repair runs, and that submit canvases.
package runcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/taskcmd"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Group builds and runs the commands of this package.
type Group struct{ app *cli.App }

// New returns the commands for one invocation of the program.
func New(app *cli.App) *Group { return &Group{app: app} }

// RunCommand returns the command "run".
func (g *Group) RunCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "run",
		Short:   "Show, retry, approve, cancel and pause runs",
		Example: "  windrow run list --state failed\n  windrow run wait 01890a5d-ac96-774b-bcce-b30200000000",
	})
	cmd.AddCommand(
		g.runList(),
		g.runShow(),
		g.runWait(),
		g.runVerb("cancel", "Cancel runs: stop running tasks, revoke waiting ones", (*windrow.RunService).Cancel),
		g.runVerb("pause", "Pause runs: running tasks finish, but no new ones start", (*windrow.RunService).Pause),
		g.runVerb("resume", "Resume paused runs", (*windrow.RunService).Resume),
		g.runDelete(),
		g.runRetry(),
		g.runMark(),
		g.runNote(),
		g.runFiles(),
		g.runLogsCommand(),
		g.runApprove(),
	)
	return cmd
}

func (g *Group) runVerb(verb, about string, do func(*windrow.RunService, context.Context, string) (*wire.Started, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " ID…",
		Short:             about,
		Example:           "  windrow run " + verb + " 01890a5d-ac96-774b-bcce-b30200000000",
		Args:              cli.ArgCount(1, -1),
		ValidArgsFunction: g.app.CompleteAll(cli.RunIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			return g.app.Each(cmd.Context(), args, func(ctx context.Context, id string) error {
				s, err := do(c.Runs, ctx, id)
				if err != nil {
					return err
				}
				state := s.State
				if s.Paused && !wire.RunFinal(state) {
					state += ", paused"
				}
				return g.app.Say(s, "run %s: %s", s.ID, state)
			})
		}),
	}
}

func (g *Group) runFiles() *cobra.Command {
	return &cobra.Command{
		Use:               "files ID [PATH]",
		Short:             "List the files of a workflow run, or print one",
		Example:           "  windrow run files 01890a5d-ac96-774b-bcce-b30200000000 /tmp/report.csv >report.csv",
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteFirst(cli.RunIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if len(args) == 2 {
				return c.Runs.DownloadFile(cmd.Context(), args[0], args[1], g.app.Out)
			}
			list, err := c.Runs.Files(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			files := func(yield func(wire.RunFile, error) bool) {
				for i := 0; i < len(list.Files) && yield(list.Files[i], nil); i++ {
				}
			}
			return cli.ShowList(g.app, files, 0, terminal.NewTable("PATH", ">BYTES"), func(f wire.RunFile) []string { return []string{f.Path, fmt.Sprint(f.Size)} })
		}),
	}
}

func (g *Group) runList() *cobra.Command {
	filter := windrow.RunFilter{Modules: true}
	var since, until string
	var limit int
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List runs, newest first",
		Example: "  windrow run list --state failed --since 1h\n  windrow run list --workflow etl\n  windrow run list --kind chord --limit 0 -o json",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			p := &cli.FlagParser{}
			filter.Since = p.Moment("since", since, g.app.Now())
			filter.Until = p.Moment("until", until, g.app.Now())
			filter.States = p.States(filter.States, cli.RunStates)
			if filter.Kind != "" {
				p.OneOf("kind", filter.Kind, cli.RunKinds)
			}
			filter.PageSize = p.PageSize(limit)
			if err := p.Err; err != nil {
				return err
			}
			cli.NoteUnknown(cmd.Context(), g.app, c, "workflow", filter.Workflow, cli.WorkflowNames)
			t := terminal.NewTable("NAME", "STATE", "LOGICAL DATE", "?CREATED", "?>TOOK", "?>STEPS", "?KIND", "?CODE", "ID", "REASON")
			t.Optional[slices.Index(t.Heads, "CODE")] = len(filter.States) == 0 // needed after a rollback
			return cli.ShowList(g.app, c.Runs.List(cmd.Context(), filter), limit, t, g.runRow)
		}),
	}
	f := cmd.Flags()
	f.StringSliceVar(&filter.States, "state", nil, "only these `STATES`; separate several with commas")
	f.StringVar(&filter.Workflow, "workflow", "", "only runs of this `WORKFLOW`")
	f.StringVar(&filter.Kind, "kind", "", "only this `KIND`: "+strings.Join(cli.RunKinds, ", "))
	f.StringVar(&since, "since", "", "created after this `TIME`, or within a duration such as 1h")
	f.StringVar(&until, "until", "", "created before this `TIME`, or older than a duration such as 7d")
	f.IntVar(&limit, "limit", 50, "list at most `N`, 0 for all")
	cli.Complete(cmd, "state", cli.RunStates...)
	cli.Complete(cmd, "kind", cli.RunKinds...)
	g.app.CompleteFlag(cmd, "workflow", cli.WorkflowNames)
	return cmd
}

func (g *Group) runRow(r wire.Run) []string {
	state := r.State
	if r.Paused && !wire.RunFinal(state) {
		state = "paused"
	}
	return []string{cli.RunSubject(&r), state, cli.LogicalDate(r.LogicalDate, r.Timezone),
		g.app.Ago(r.CreatedAt.Time), runTook(&r), fmt.Sprint(r.TaskCount), r.Kind,
		strings.Join(r.Modules, ","), g.app.ID(r.ID), cli.RunReason(&r)}
}

func runState(r *wire.Run) string {
	if r.Paused && !wire.RunFinal(r.State) {
		return r.State + ", paused"
	}
	return r.State
}

// runTook returns the duration of a run, as the web UI does.
func runTook(r *wire.Run) string { return cli.Between(wire.Time{Time: beginOf(r)}, r.FinishedAt) }

func (g *Group) runDelete() *cobra.Command {
	var which wire.DeleteRuns
	var until string
	cmd := &cobra.Command{
		Use:   "delete (ID… | --workflow WORKFLOW | --until TIME)",
		Short: "Delete finished runs and their tasks",
		Example: `  windrow run delete 01890a5d-ac96-774b-bcce-b30200000000
  windrow run delete --workflow nightly --until 30d`,
		Args:              cli.ArgCount(0, -1),
		ValidArgsFunction: g.app.CompleteAll(cli.RunIDs),
		RunE: func(cmd *cobra.Command, args []string) error {
			many := which.Workflow != "" || until != ""
			if many == (len(args) > 0) || !many && len(which.States) > 0 {
				return cli.Usagef("use either run ids, or --workflow or --until")
			}
			p := &cli.FlagParser{}
			which.States = p.States(which.States, cli.RunStates)
			if p.Err != nil {
				return p.Err
			}
			return taskcmd.DeleteFinished(cmd.Context(), g.app, "run", args, until, &which.Until,
				func(ctx context.Context, c *windrow.Client, id string) error { return c.Runs.Delete(ctx, id) },
				func(ctx context.Context, c *windrow.Client) (int, error) {
					cli.NoteUnknown(ctx, g.app, c, "workflow", which.Workflow, cli.WorkflowNames)
					return c.Runs.DeleteAll(ctx, which)
				})
		},
	}
	f := cmd.Flags()
	f.StringVar(&which.Workflow, "workflow", "", "runs of this `WORKFLOW`")
	f.StringSliceVar(&which.States, "state", nil, "only runs in these `STATES`")
	f.StringVar(&until, "until", "", "runs created before this `TIME`, or older than a duration such as 7d")
	g.app.CompleteFlag(cmd, "workflow", cli.WorkflowNames)
	return cmd
}
