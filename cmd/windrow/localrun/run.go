// Package localrun runs tasks in a sandbox on this machine, without a node.
package localrun

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/callargs"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Attempt is one attempt at a task without a node.
type Attempt struct {
	File   string
	module string
	Task   string // empty if the command line names no task
	call   wire.Call
	files  map[string]string // local paths by name
	cli.Delivery
}

// localFlags lists the flags of task run that also work without a node.
var localFlags = map[string]bool{"local": true, "task": true, "arg": true, "kwarg": true, "input": true, "raw": true,
	"timeout": true, "soft-timeout": true, "cpu-timeout": true, "memory": true, "stdout": true, "logs": true, "raw-output": true,
	"file": true, "outputs": true, "save": true, "env": true, "exit-codes": true}

// Run implements task run --local.
func Run(a *cli.App, cmd *cobra.Command, l *Attempt, flags *callargs.Flags, args []string) error {
	if len(args) > 0 {
		return cli.Usagef("%q and --local cannot be used together: choose the task with --task", args[0])
	}
	var wrong error
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && !localFlags[f.Name] && wrong == nil {
			wrong = cli.Usagef("--%s cannot be used together with --local", f.Name)
		}
	})
	if wrong != nil {
		return wrong
	}
	l.module = loader.ModuleName(l.File)
	if _, task, ok := strings.Cut(l.Task, "."); ok && strings.HasPrefix(l.Task, l.module+".") {
		l.Task = task
	}
	name := l.Task
	if name == "" {
		name = "main"
	}
	call, err := flags.Call("local."+name, a.In)
	if err != nil {
		return err
	}
	l.call = call
	l.files, err = flags.Files.Paths()
	if err != nil {
		return err
	}
	return runLocal(cmd.Context(), a, l)
}
