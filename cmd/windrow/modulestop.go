package main

import (
	"context"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func moduleStop(a *app) *cobra.Command {
	cmd := moduleControl(a, "stop", (*windrow.ModuleService).Stop, "module %s is stopped")
	cmd.Short = "Stop a module, including its running tasks"
	cmd.Long = "Stop the running tasks of a module, and start no new ones until you resume it. New\ncalls are rejected. Waiting tasks are kept. " +
		"Stopped tasks wait again, unless they run at\nmost once."
	return cmd
}

func moduleResume(a *app) *cobra.Command {
	cmd := moduleControl(a, "resume", (*windrow.ModuleService).Resume, "module %s is active")
	cmd.Short = "Resume a stopped module"
	return cmd
}

func moduleControl(a *app, verb string, do func(*windrow.ModuleService, context.Context, string) (*wire.Module, error), said string) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " NAME",
		Example:           "  windrow module " + verb + " sums",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(moduleNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			m, err := do(c.Modules, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.say(m, said, m.Name)
		}),
	}
}
