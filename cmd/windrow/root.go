package main

import (
	"fmt"

	"github.com/spf13/cobra"
)

func newRoot(a *app) *cobra.Command {
	root := group(&cobra.Command{
		Use:           "windrow",
		Short:         "Run tasks on a Windrow cluster",
		Long:          "windrow uploads your code to a Windrow cluster, and runs its tasks and workflows.",
		Example:       "  windrow dev job.py\n  windrow task run job.price --arg tea",
		SilenceErrors: true,
		SilenceUsage:  true,
	})
	a.attach(root)
	addGroup(root, "Every day", initCommand(a), devCommand(a), pushCommand(a), rollbackCommand(a), taskCommand(a), workflowCommand(a), runCommand(a),
		scheduleCommand(a), statusCommand(a), topCommand(a))
	addGroup(root, "Code and work", moduleCommand(a), importCommand(a), canvasCommand(a), backfillCommand(a), assetCommand(a), eventsCommand(a))
	addGroup(root, "Settings", connectionCommand(a), secretCommand(a), variableCommand(a), stateCommand(a), queueCommand(a), webhookCommand(a))
	addGroup(root, "Access and operation", authCommand(a), namespaceCommand(a), clusterCommand(a, auditCommand(a)))
	root.AddCommand(versionCommand(a), manCommand(a))
	root.SetUsageTemplate(root.UsageTemplate() + "{{if not .HasParent}}\n" + exitCodes + "\n{{end}}")
	return root
}

const exitCodes = `Exit codes: 0 success, 1 the task or a check failed, 2 usage, 3 not found, 4 rejected,
5 unreachable, 130 interrupted.`

// addGroup adds commands that the help lists under a title.
func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	root.AddCommand(commands...)
}

// isGroup is the annotation of commands that have only subcommands.
const isGroup = "group"

// group makes cmd a group of subcommands. Alone, it prints its help. An unknown
// subcommand is a usage error, which cobra itself only reports for the root
// command.
func group(cmd *cobra.Command) *cobra.Command {
	cmd.Args, cmd.Annotations = cobra.ArbitraryArgs, map[string]string{isGroup: "true"}
	cmd.SuggestionsMinimumDistance = 2
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return cmd.Help()
		}
		return unknownCommand(cmd, args[0])
	}
	return cmd
}

// want returns a check that there are between low and high arguments. A high of
// -1 means no limit.
func want(low, high int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < low:
			return withExamples(cmd, fmt.Errorf("missing argument; usage: %s", cmd.UseLine()))
		case high >= 0 && len(args) > high:
			return withExamples(cmd, fmt.Errorf("unexpected argument %q; usage: %s", args[high], cmd.UseLine()))
		}
		return nil
	}
}
