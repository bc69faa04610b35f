package main

import (
	"encoding/json"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
)

// runApprove returns the command approve or reject.
func runApprove(a *app, verb, about string) *cobra.Command {
	var as string
	cmd := &cobra.Command{
		Use:   verb + " ID STEP [JSON]",
		Short: about,
		Long: about + `. This sets the field "approved" of its answer.
JSON has the other fields of its form. If the form has no field "approved", a rejection skips the step.`,
		Example:           "  windrow run " + verb + " 9c41e07b publish\n  windrow run " + verb + ` 9c41e07b publish '{"comment": "checked"}' --as ann`,
		Args:              want(2, 3),
		ValidArgsFunction: a.completeNode(),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.tell(args, func(c *windrow.Client, fields json.RawMessage) (*windrow.Started, error) {
				return c.ApproveNode(cmd.Context(), args[0], args[1], as, verb == "approve", fields)
			})
		},
	}
	cmd.Flags().StringVar(&as, "as", "", "your `NAME` if the approval has assignees; for the administrator's token, or none")
	return cmd
}
