package runcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) runApprove() *cobra.Command {
	var as string
	var reject bool
	cmd := &cobra.Command{
		Use:   "approve ID [STEP] [JSON]",
		Short: "Approve or reject a step that is waiting for approval",
		Long: `Approve a step of a workflow run, or reject it with --reject. You can leave out STEP if only
one step is waiting. JSON fills in the approval's form.

Your decision becomes the field "approved" of the step's result. If the form has no such
field, a rejection skips the step.`,
		Example: `  windrow run approve 9c41e07b
  windrow run approve 9c41e07b publish '{"comment": "checked"}' --as ann
  windrow run approve 9c41e07b publish --reject`,
		Args:              cli.ArgCount(1, 3),
		ValidArgsFunction: g.app.CompleteNode(),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if len(args) == 2 && strings.HasPrefix(args[1], "{") {
				args = []string{args[0], "", args[1]}
			}
			if last := args[len(args)-1]; strings.Contains(last, "=") && !json.Valid([]byte(last)) {
				return cli.Usagef(`%s: write the fields of the form as JSON, such as '{"FIELD": VALUE}'`, last)
			}
			fields, err := cli.SentValue(args)
			if err != nil {
				return err
			}
			step, err := stepToApprove(cmd.Context(), c, args)
			if err != nil {
				return err
			}
			answer, done, flag := c.Steps.Approve, "approved", ""
			if reject {
				answer, done, flag = c.Steps.Reject, "rejected", " --reject"
			}
			run, err := answer(cmd.Context(), args[0], step, as, fields)
			if err != nil {
				again := fmt.Sprintf(`%s %s %s '{"FIELD": VALUE}'%s`, g.app.Path, args[0], step, flag)
				return cli.HintIf(err, wire.CodeInvalidField, "Fill in the form: "+again)
			}
			return g.app.Say(run, "%s; run %s: %s", done, run.ID, run.State)
		}),
	}
	cmd.Flags().BoolVar(&reject, "reject", false, "reject the step instead of approving it")
	cmd.Flags().StringVar(&as, "as", "", "answer as the assignee `NAME`; only with the admin token, or without authentication")
	return cmd
}

// stepToApprove returns the step that the arguments name, or else the only one of the run that waits for a person.
func stepToApprove(ctx context.Context, c *windrow.Client, args []string) (string, error) {
	if len(args) > 1 && args[1] != "" {
		return args[1], nil
	}
	run, err := c.Runs.Get(ctx, args[0])
	if err != nil {
		return "", err
	}
	var open []string
	for name, step := range run.Tasks { // order: sorted below
		if step.Approval != nil {
			open = append(open, name)
		}
	}
	slices.Sort(open)
	switch {
	case len(open) > 1:
		return "", cli.Usagef("several steps are waiting for approval, so name one: %s", strings.Join(open, ", "))
	case run.TasksTruncated:
		return "", cli.Usagef("name the step: `windrow status` lists the open approvals")
	case len(open) == 0:
		return "", cli.Usagef("no step of this run is waiting for approval: `windrow run show %s` shows its steps and their answers", args[0])
	}
	return open[0], nil
}
