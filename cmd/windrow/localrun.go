package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// localRun is one attempt at a task without a node.
type localRun struct {
	file   string
	module string
	task   string // empty if the command line names no task
	call   wire.Call
	logs   bool
	raw    bool
}

// localFlags lists the flags of task run that also work without a node.
var localFlags = map[string]bool{"local": true, "task": true, "arg": true, "kwarg": true, "input": true, "raw": true,
	"timeout": true, "soft-timeout": true, "cpu-timeout": true, "memory": true, "stdout": true, "logs": true, "raw-output": true}

// taskRunLocal implements task run --local.
func (a *app) taskRunLocal(cmd *cobra.Command, l *localRun, flags *callFlags, args []string) error {
	if len(args) > 0 {
		return usagef("%q and --local cannot be used together: choose the task with --task", args[0])
	}
	var wrong error
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && !localFlags[f.Name] && wrong == nil {
			wrong = usagef("--%s cannot be used together with --local", f.Name)
		}
	})
	if wrong != nil {
		return wrong
	}
	l.module = moduleName(l.file)
	if _, task, ok := strings.Cut(l.task, "."); ok && strings.HasPrefix(l.task, l.module+".") {
		l.task = task
	}
	name := l.task
	if name == "" {
		name = "main"
	}
	call, err := flags.call("local."+name, cmd.Flags(), a.in)
	if err != nil {
		return err
	}
	l.call = call
	return a.runLocal(cmd.Context(), l)
}
