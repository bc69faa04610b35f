package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

func taskStack(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "stack ID",
		Short:             "Show the line and variables of a waiting function",
		Example:           "  windrow task stack order-4711",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(taskIDs),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			stack, err := c.TaskStack(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if a.json() {
				return a.printJSON(stack)
			}
			var text strings.Builder
			for _, f := range stack.Frames {
				fmt.Fprintln(&text, strings.TrimSpace(fmt.Sprintf("%s:%d in %s\n  %s", f.File, f.Line, f.Function, f.Code)))
				for _, name := range slices.Sorted(maps.Keys(f.Locals)) {
					fmt.Fprintf(&text, "    %s = %s\n", name, strings.ReplaceAll(f.Locals[name], "\n", "\n      "))
				}
			}
			return copyText(a.out, strings.NewReader(text.String()), a.screen.terminal)
		},
	}
}

func taskReplay(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "replay ID",
		Short: "Repeat a failed attempt here, from its record",
		Long: `Repeat the last failed attempt of a task in a sandbox on this machine, with its exact code
and the answers that it has received. It sends no request, and nothing changes in the cluster.
Python stops in pdb at the failure. Secrets are not masked, so you need the right "records".

To try changed code in your own Python, with real requests, use "windrow task debug".
To run the task again in the cluster, use "windrow task retry".`,
		Example:           "  windrow task replay 2f1c9a04\n  echo 'p response.text' | windrow task replay 2f1c9a04",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(failedTaskIDs),
		RunE:              func(cmd *cobra.Command, args []string) error { return replay(cmd.Context(), a, args[0]) },
	}
}
