package runcmd

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// runApprove returns the command approve or reject.
func (g *Group) runApprove(verb, about string) *cobra.Command {
	var as string
	answer, done := (*windrow.StepService).Reject, "rejected"
	if verb == "approve" {
		answer, done = (*windrow.StepService).Approve, "approved"
	}
	cmd := &cobra.Command{
		Use:   verb + " ID [STEP] [JSON]",
		Short: about,
		Long: about + `. This sets the field "approved" of its answer. STEP can be left out if only one waits.
JSON has the other fields of its form. If the form has no field "approved", a rejection skips the step.`,
		Example:           "  windrow run " + verb + " 9c41e07b publish\n  windrow run " + verb + ` 9c41e07b publish '{"comment": "checked"}' --as ann`,
		Args:              cli.ArgCount(1, 3),
		ValidArgsFunction: g.app.CompleteNode(),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 2 && strings.HasPrefix(args[1], "{") {
				args = []string{args[0], "", args[1]}
			}
			if last := args[len(args)-1]; strings.Contains(last, "=") && !json.Valid([]byte(last)) {
				return cli.Usagef(`%s: write the fields of the form as JSON, such as '{"FIELD": VALUE}'`, last)
			}
			return g.tell(args, done, func(c *windrow.Client, fields json.RawMessage) (*wire.Started, error) {
				step, err := stepToApprove(cmd.Context(), c, args)
				if err != nil {
					return nil, err
				}
				run, err := answer(c.Steps, cmd.Context(), args[0], step, as, fields)
				return run, cli.HintIf(err, wire.CodeInvalidField, "Fill in the form: "+g.app.Path+" "+args[0]+" "+step+` '{"FIELD": VALUE}'`)
			})
		},
	}
	cmd.Flags().StringVar(&as, "as", "", "your `NAME` if the approval has assignees; for the administrator's token, or none")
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
		return "", cli.Usagef("name one of the steps that wait for an approval: %s", strings.Join(open, ", "))
	case run.TasksTruncated:
		return "", cli.Usagef("name the step: `windrow status` lists the open approvals")
	case len(open) == 0:
		return "", cli.Usagef("no step of this run waits for an approval: `windrow run show %s` shows its steps and their answers", args[0])
	}
	return open[0], nil
}

func (g *Group) runAnswer() *cobra.Command {
	var as string
	cmd := &cobra.Command{
		Use:               "answer ID STEP [JSON]",
		Short:             "Answer an approval of a workflow run",
		Example:           `  windrow run answer 01890a5d-ac96-774b-bcce-b30200000000 publish '{"approved": true}' --as ann`,
		Args:              cli.ArgCount(2, 3),
		ValidArgsFunction: g.app.CompleteNode(),
		RunE: func(cmd *cobra.Command, args []string) error {
			return g.tell(args, "answered", func(c *windrow.Client, value json.RawMessage) (*wire.Started, error) {
				return c.Steps.Answer(cmd.Context(), args[0], args[1], as, value)
			})
		},
	}
	cmd.Flags().StringVar(&as, "as", "", "your `NAME` if the approval has assignees; for the administrator's token, or none")
	return cmd
}

func (g *Group) runSignal() *cobra.Command {
	return &cobra.Command{
		Use:               "signal ID NAME [JSON]",
		Short:             "Send a signal to a workflow run",
		Example:           `  windrow run signal 01890a5d-ac96-774b-bcce-b30200000000 uploaded '{"file": "a.csv"}'`,
		Args:              cli.ArgCount(2, 3),
		ValidArgsFunction: g.app.CompleteFirst(cli.RunIDs),
		RunE: func(cmd *cobra.Command, args []string) error {
			return g.tell(args, "sent the signal", func(c *windrow.Client, value json.RawMessage) (*wire.Started, error) {
				return c.Runs.Signal(cmd.Context(), args[0], args[1], value)
			})
		},
	}
}

// tell sends a JSON value to a run, and prints done with the state of the run.
func (g *Group) tell(args []string, done string, do func(*windrow.Client, json.RawMessage) (*wire.Started, error)) error {
	value, err := cli.SentValue(args)
	if err != nil {
		return err
	}
	c, err := g.app.Connect()
	if err != nil {
		return err
	}
	s, err := do(c, value)
	if err != nil {
		return err
	}
	return g.app.Say(s, "%s; run %s: %s", done, s.ID, s.State)
}
