package main

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

func newRoot(a *app) *cobra.Command {
	root := group(&cobra.Command{
		Use:   "windrow",
		Short: "Run tasks on a Windrow cluster",
		Long: `windrow uploads your code to a Windrow cluster, runs its tasks, and manages queues, pools,
workflows and nodes. It connects to a node, which windrowd starts.

Exit codes: 0 success, 1 the task or a check failed, 2 usage, 3 not found, 4 rejected,
5 unreachable, 130 interrupted.`,
		Example: `  # one node on this machine, then a module and a task of it
  windrowd &
  windrow push job.py
  windrow task run job.price --input '{"item": "tea"}'`,
		SilenceErrors: true,
		SilenceUsage:  true,
	})
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		a.path = cmd.CommandPath() // for errors that are printed while the command runs
		a.keyed = cmd.Flags().Lookup("idempotency-key") != nil
		err := a.begin()
		a.started = err == nil
		return err
	}
	root.SetIn(a.in)
	root.SetOut(a.out)
	root.SetErr(a.errs)
	a.globalFlags(root)
	root.AddCommand(
		statusCommand(a),
		topCommand(a),
		pushCommand(a),
		moduleCommand(a),
		taskCommand(a),
		canvasCommand(a),
		workflowCommand(a),
		runCommand(a),
		scheduleCommand(a),
		backfillCommand(a),
		assetCommand(a),
		webhookCommand(a),
		namespaceCommand(a),
		queueCommand(a),
		poolCommand(a),
		routeCommand(a),
		variableCommand(a),
		stateCommand(a),
		secretCommand(a),
		connectionCommand(a),
		initCommand(a),
		devCommand(a),
		importCommand(a),
		wheelCommand(a),
		workerCommand(a),
		clusterCommand(a),
		doctorCommand(a),
		backupCommand(a),
		restoreCommand(a),
		loginCommand(a),
		logoutCommand(a),
		whoamiCommand(a),
		tokenCommand(a),
		tlsCommand(a),
		secretsKeyCommand(a),
		auditCommand(a),
		eventsCommand(a),
		manCommand(a),
		versionCommand(a),
	)
	addAliases(root)
	return root
}

// group makes cmd a group of subcommands. Alone, it prints its help. An unknown
// subcommand is a usage error, which cobra itself only reports for the root
// command.
func group(cmd *cobra.Command) *cobra.Command {
	cmd.Args = cobra.ArbitraryArgs
	cmd.SuggestionsMinimumDistance = 2
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return cmd.Help()
		}
		message := "unknown command " + quote(cmd.CommandPath()+" "+args[0])
		if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
			message += "; did you mean " + strings.Join(near, " or ") + "?"
		}
		return usagef("%s", message)
	}
	return cmd
}

// want returns a check that there are between low and high arguments. A high of
// -1 means no limit.
func want(low, high int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < low:
			return fmt.Errorf("missing argument; usage: %s", cmd.UseLine())
		case high >= 0 && len(args) > high:
			return fmt.Errorf("unexpected argument %q; usage: %s", args[high], cmd.UseLine())
		}
		return nil
	}
}
