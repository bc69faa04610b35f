package main

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func workflowCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:   "workflow",
		Short: "Create workflows, start their runs and compare their versions",
		Example: `  windrow workflow apply etl.yaml
  windrow workflow run etl --param day=2027-01-31 --wait
  windrow workflow diff etl`,
	})
	cmd.AddCommand(
		workflowApply(a),
		workflowList(a),
		workflowShow(a),
		workflowDiff(a),
		workflowRun(a),
		workflowBackfill(a),
		workflowVerb(a, "pause", "Pause a workflow: running runs continue, new ones are queued", "is paused", (*windrow.WorkflowService).Pause),
		workflowVerb(a, "resume", "Resume a paused workflow", "is resumed", (*windrow.WorkflowService).Resume),
		workflowRemove(a),
	)
	return cmd
}

func workflowNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Workflows.List(ctx), func(w wire.Workflow) []string { return []string{w.Name} })
}

func workflowList(a *app) *cobra.Command {
	var tags []string
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List workflows",
		Example: "  windrow workflow list --tag nightly",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := newTable("NAME", "STATE", ">RUNNING", ">QUEUED", "NEXT", "?>STEPS", "?>VERSION", "?TAGS", "DESCRIPTION")
			return showList(a, c.Workflows.List(cmd.Context(), tags...), 0, t, func(w wire.Workflow) []string {
				return []string{w.Name, workflowState(&w), fmt.Sprint(w.Running), fmt.Sprint(w.Queued), a.nextRun(&w), fmt.Sprint(w.TaskCount), fmt.Sprint(w.Version),
					strings.Join(w.Tags, ", "), w.Description}
			})
		}),
	}
	cmd.Flags().StringArrayVar(&tags, "tag", nil, "only workflows with this `TAG`; repeat it to require several tags")
	return cmd
}

func (a *app) nextRun(w *wire.Workflow) string {
	if len(w.NextFires) == 0 {
		return ""
	}
	return ago(a.now(), w.NextFires[0].Time)
}

func workflowState(w *wire.Workflow) string {
	if w.Paused {
		return "paused"
	}
	return "on"
}

func workflowShow(a *app) *cobra.Command {
	var version int
	cmd := &cobra.Command{
		Use:               "show WORKFLOW",
		Short:             "Show a workflow with its definition",
		Example:           "  windrow workflow show etl\n  windrow workflow show etl --version 2 -o json",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(workflowNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := c.Workflows.Get(cmd.Context(), args[0], version)
			if err != nil {
				return err
			}
			return a.show(w, func(f *fields) {
				f.add("Name", w.Name)
				f.add("Description", w.Description)
				f.add("Tags", strings.Join(w.Tags, ", "))
				f.add("State", workflowState(w))
				f.add("Version", fmt.Sprintf("%d of %d", w.Version, slices.Max(append(w.Versions, w.Version))))
				f.add("Module", w.Module)
				f.add("Steps", fmt.Sprint(w.TaskCount))
				f.add("Next run", a.nextRun(w))
				f.add("Made", a.moment(w.CreatedAt))
				f.add("Definition", indented(w.Definition))
			})
		}),
	}
	cmd.Flags().IntVar(&version, "version", 0, "version `N` (default the newest)")
	return cmd
}

func workflowDiff(a *app) *cobra.Command {
	var from, to int
	cmd := &cobra.Command{
		Use:               "diff WORKFLOW",
		Short:             "Compare two versions of a workflow (default the newest two)",
		Example:           "  windrow workflow diff etl\n  windrow workflow diff etl --from 1 --to 4",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(workflowNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			d, err := c.Workflows.Diff(cmd.Context(), args[0], from, to)
			if err != nil {
				return err
			}
			if a.json() {
				return a.show(d, nil)
			}
			fmt.Fprintf(a.out, "%s, version %d to %d\n", d.Name, d.From, d.To)
			for _, x := range d.Changes {
				fmt.Fprintln(a.out, clean(x.Path))
				if x.Old != nil {
					fmt.Fprintln(a.out, "  - "+clean(string(x.Old)))
				}
				if x.New != nil {
					fmt.Fprintln(a.out, "  + "+clean(string(x.New)))
				}
			}
			return nil
		}),
	}
	cmd.Flags().IntVar(&from, "from", 0, "older version `N`")
	cmd.Flags().IntVar(&to, "to", 0, "newer version `N`")
	return cmd
}

func workflowVerb(a *app, verb, about, done string, do func(*windrow.WorkflowService, context.Context, string) (*wire.Workflow, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " WORKFLOW",
		Short:             about,
		Example:           "  windrow workflow " + verb + " etl",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(workflowNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			w, err := do(c.Workflows, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.say(w, "workflow %s %s", w.Name, done)
		}),
	}
}

func workflowRemove(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "remove WORKFLOW",
		Short:             "Delete a workflow and its schedule; finished runs stay",
		Example:           "  windrow workflow remove etl",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(workflowNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Workflows.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return a.removed(args[0], "workflow "+args[0])
		}),
	}
}
