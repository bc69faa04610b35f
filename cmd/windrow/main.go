// Command windrow is the command line client of a Windrow cluster. It sends
// requests to a server with package sdk. It prints tables for people, or the
// API's JSON with "-o json". To start a node, use windrowd.
package main

//go:generate go test -run ^TestReference$ -update .

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"
	_ "time/tzdata" // time zones for schedules if the system has none

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/authcmd"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clustercmd"
	"github.com/windrow-dev/windrow/cmd/windrow/codecmd"
	"github.com/windrow-dev/windrow/cmd/windrow/runcmd"
	"github.com/windrow-dev/windrow/cmd/windrow/settingscmd"
	"github.com/windrow-dev/windrow/cmd/windrow/statuscmd"
	"github.com/windrow-dev/windrow/cmd/windrow/taskcmd"
	"github.com/windrow-dev/windrow/cmd/windrow/workflowcmd"
)

func main() {
	ends := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // when its terminal closes, windrow dev must stop its node, which ignores this signal
		ends = append(ends, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), ends...)
	code := execute(ctx, cli.NewApp(os.Stdin, os.Stdout, os.Stderr), os.Args[1:])
	stop()
	os.Exit(code)
}

// execute runs a command line and returns the exit code.
func execute(ctx context.Context, a *cli.App, args []string) int {
	a.Version = version()
	return a.Execute(ctx, newRoot(a), args)
}

func newRoot(a *cli.App) *cobra.Command {
	root := cli.Parent(&cobra.Command{
		Use:           "windrow",
		Short:         "Run tasks on a Windrow cluster",
		Long:          "windrow uploads your code to a Windrow cluster, and runs its tasks and workflows.",
		Example:       "  windrow dev job.py\n  windrow task run job.price --arg tea",
		SilenceErrors: true,
		SilenceUsage:  true,
	})
	a.Attach(root)

	auth := authcmd.New(a)
	cluster := clustercmd.New(a)
	code := codecmd.New(a)
	runs := runcmd.New(a)
	settings := settingscmd.New(a)
	status := statuscmd.New(a)
	tasks := taskcmd.New(a)
	workflows := workflowcmd.New(a)

	addGroup(root, "Common commands",
		code.InitCommand(),
		code.DevCommand(),
		code.PushCommand(),
		code.RollbackCommand(),
		tasks.TaskCommand(),
		workflows.WorkflowCommand(),
		runs.RunCommand(),
		runs.SignalCommand(),
		workflows.ScheduleCommand(),
		status.StatusCommand(),
	)
	addGroup(root, "Modules and jobs",
		code.ModuleCommand(),
		code.ImportCommand(),
		runs.CanvasCommand(),
		workflows.BackfillCommand(),
		workflows.AssetCommand(),
		status.EventsCommand(),
	)
	addGroup(root, "Settings",
		settings.ConnectionCommand(),
		settings.SecretCommand(),
		settings.VariableCommand(),
		settings.StateCommand(),
		settings.QueueCommand(),
		settings.WebhookCommand(),
	)
	addGroup(root, "Administration",
		auth.AuthCommand(),
		settings.NamespaceCommand(),
		cluster.ClusterCommand(auth.AuditCommand()),
	)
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

// release is the version that the linker sets for a release. Other builds show
// their commit.
var release string

func version() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "devel"
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" && len(s.Value) >= 12 {
			return "devel-" + s.Value[:12]
		}
	}
	return "devel"
}

func versionCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version of the CLI",
		Example: "  windrow version\n  windrow version -o json",
		Args:    cli.ArgCount(0, 0),
		RunE: func(*cobra.Command, []string) error {
			if a.JSON() {
				return json.NewEncoder(a.Out).Encode(map[string]string{
					"version": version(), "go": runtime.Version(), "platform": runtime.GOOS + "/" + runtime.GOARCH})
			}
			_, err := fmt.Fprintf(a.Out, "windrow %s (%s, %s/%s)\n", version(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return err
		},
	}
}
