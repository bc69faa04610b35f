package main

import (
	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func taskDismiss(a *app) *cobra.Command {
	var which wire.Dismiss
	cmd := &cobra.Command{
		Use:               "dismiss (ID… | --cause CAUSE)",
		Short:             "Remove failures from the status, without retrying them",
		Example:           "  windrow task dismiss 2f1c9a04\n  windrow task dismiss --cause 5d1f0c9a2b7e4438",
		Args:              want(0, -1),
		ValidArgsFunction: a.ask(failedTaskIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if (which.Cause == "") == (len(args) == 0) {
				return usagef("use either task ids or --cause")
			}
			which.IDs = args
			sum := wire.Dismissed{More: true}
			for sum.More {
				part, err := c.Tasks.Dismiss(cmd.Context(), which)
				if err != nil {
					return hintIf(err, wire.CodeNotFound, "For a cause, use --cause CAUSE.")
				}
				sum.Dismissed, sum.More = sum.Dismissed+part.Dismissed, part.More
			}
			if sum.Dismissed == 0 {
				a.note("no open failure matches: `windrow status` lists them with their causes")
			}
			return a.say(&sum, "dismissed %s", counted(sum.Dismissed, "failure"))
		}),
	}
	cmd.Flags().StringVar(&which.Cause, "cause", "", "all open failures with this `CAUSE`, which `windrow status` shows")
	a.completeFlag(cmd, "cause", causes)
	return cmd
}
