package main

import (
	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
)

func taskSignal(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "signal ID NAME [JSON]",
		Short:             "Send a signal to a task",
		Example:           `  windrow task signal order-4711 paid '{"amount": 25}'`,
		Args:              want(2, 3),
		ValidArgsFunction: a.completeFirst(taskIDs),
		RunE: func(cmd *cobra.Command, args []string) error {
			value, err := sentValue(args)
			if err != nil {
				return err
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			s, err := c.Tasks.Signal(cmd.Context(), args[0], args[1], value)
			if err != nil {
				return err
			}
			return a.say(s, "sent %s to task %s", args[1], s.ID)
		},
	}
}

func taskRestart(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "restart ID",
		Short:             "Start a waiting task again, with the newest code",
		Example:           "  windrow task restart order-4711",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(taskIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			s, err := c.Tasks.Restart(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.say(s, "task %s starts at its first line", s.ID)
		}),
	}
}
