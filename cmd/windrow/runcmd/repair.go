package runcmd

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/taskcmd"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

var marks = []string{wire.StateSuccess, wire.StateFailure, wire.StateSkipped}

func (g *Group) runRetry() *cobra.Command {
	var which wire.Clear
	var alone, all bool
	var items []uint
	cmd := &cobra.Command{
		Use:   "retry ID [STEP]",
		Short: "Run the failed steps of a workflow run again, or any step",
		Long: `Retry the failed steps of a workflow run, and the steps that they blocked. With STEP, rerun
that step and everything downstream, even if they succeeded. A finished run is reopened, and
uses the current version of the code.

When you retry a failed map, items that already succeeded with the same arguments are kept.`,
		Example:           "  windrow run retry 9c41e07b\n  windrow run retry 9c41e07b load --dry-run\n  windrow run retry 9c41e07b mails --item 17",
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteNode(),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if all && (len(args) == 2 || which.FailedOnly) {
				return cli.Usagef("--all runs all steps again: use it without STEP and --failed")
			}
			if len(args) == 1 && (alone || which.Upstream) {
				return cli.Usagef("--alone and --upstream need a STEP: name it after the id of the run")
			}
			down := !alone
			which.Downstream = &down
			for _, i := range items {
				if i > math.MaxUint32 {
					return cli.Usagef("--item %d: the map does not have this many items", i)
				}
				which.Items = append(which.Items, uint32(i))
			}
			var out *wire.Cleared
			var err error
			if len(args) == 2 {
				out, err = c.Steps.Clear(cmd.Context(), args[0], args[1], which)
			} else {
				which.FailedOnly = !all
				out, err = c.Runs.Clear(cmd.Context(), args[0], which)
			}
			if err != nil {
				return err
			}
			taskcmd.NoteOldSteps(cmd.Context(), g.app, c, out.ID)
			verb := "running again"
			if which.DryRun {
				verb = "would run again"
			}
			if len(out.Runs) > 0 {
				verb += " in this run and " + terminal.Counted(len(out.Runs), "other run")
			}
			for _, step := range out.Nodes {
				if n, ok := out.Items[step]; ok {
					g.app.Note(fmt.Sprintf("the map %s of this run repeats %s, unless its list changes", step, terminal.Counted(n, "item")))
				}
			}
			return g.app.Say(out, "%s: %s%s", verb, cmp.Or(strings.Join(out.Nodes, ", "), "nothing"), cli.InVersion(out.Module, out.Version))
		}),
	}
	f := cmd.Flags()
	f.BoolVar(&all, "all", false, "all steps, including those that succeeded")
	f.BoolVar(&which.FailedOnly, "failed", false, "with STEP, only what has failed or did not run because of a failure")
	f.BoolVar(&which.AllItems, "all-items", false, "all items of a failed map, including those that succeeded")
	f.UintSliceVar(&items, "item", nil, "only item `N` of the map STEP, counting from 0; repeatable")
	f.BoolVar(&which.Upstream, "upstream", false, "also everything upstream of STEP")
	f.BoolVar(&alone, "alone", false, "only STEP, and nothing downstream")
	f.BoolVar(&which.Past, "past", false, "also the same steps in earlier runs of the workflow")
	f.BoolVar(&which.Future, "future", false, "also the same steps in later runs of the workflow")
	f.BoolVar(&which.DryRun, "dry-run", false, "only list the steps")
	cmd.Flags().Uint32Var(&which.Version, "version", 0, "continue with version `N` of the workflow's module (default: the current one)")
	return cmd
}

func (g *Group) runNote() *cobra.Command {
	return &cobra.Command{
		Use:               "note ID TEXT",
		Short:             "Set the note of a workflow run",
		Example:           "  windrow run note 01890a5d-ac96-774b-bcce-b30200000000 \"the supplier had sent last month's file\"",
		Args:              cli.ArgCount(2, 2),
		ValidArgsFunction: g.app.CompleteFirst(cli.RunIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			return c.Runs.SetNote(cmd.Context(), args[0], args[1])
		}),
	}
}

func (g *Group) runMark() *cobra.Command {
	return &cobra.Command{
		Use:               "mark ID STEP (success | failed | skipped)",
		Short:             "Set the state of a step of a workflow run",
		Example:           "  windrow run mark 01890a5d-ac96-774b-bcce-b30200000000 load success",
		Args:              cli.ArgCount(3, 3),
		ValidArgsFunction: g.app.CompleteNode(marks...),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if args[2] == wire.RunFailed {
				args[2] = wire.StateFailure
			}
			if !slices.Contains(marks, args[2]) {
				return cli.Usagef("%s: must be one of %s", args[2], strings.Join(marks, ", "))
			}
			out, err := c.Steps.Mark(cmd.Context(), args[0], args[1], args[2])
			if err != nil {
				return err
			}
			return g.app.Say(out, "%s: %s, run %s", args[1], terminal.StateName(args[2]), out.State)
		}),
	}
}
