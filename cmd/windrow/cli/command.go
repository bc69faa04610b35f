package cli

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"runtime"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	windrow "github.com/windrow-dev/windrow/sdk"
)

// Connected returns the RunE of a command that needs the client from its start.
func Connected(a *App, run func(*cobra.Command, *windrow.Client, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		c, err := a.Connect()
		if err != nil {
			return err
		}
		return run(cmd, c, args)
	}
}

// ModuleNamePattern matches the valid names of modules.
var ModuleNamePattern = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,62}$`)

// ModuleNameRule explains moduleNamePattern.
const ModuleNameRule = "Use a lower-case letter, followed by up to 62 lower-case letters, digits, - and _"

// OpenBrowser opens a page. The user can also open it by hand, so errors do not matter.
func OpenBrowser(ctx context.Context, page string) {
	program := map[string][]string{"darwin": {"open"}, "windows": {"rundll32", "url.dll,FileProtocolHandler"}}[runtime.GOOS]
	if program == nil {
		program = []string{"xdg-open"}
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), program[0], append(program[1:], page)...)
	if cmd.Start() == nil {
		go func() { _ = cmd.Wait() }()
	}
}

// isGroup is the annotation of commands that have only subcommands.
const isGroup = "group"

// IsGroup reports whether a command only groups its subcommands.
func IsGroup(cmd *cobra.Command) bool { return cmd.Annotations[isGroup] != "" }

// Parent makes cmd a group of subcommands. Alone, it prints its help. An unknown
// subcommand is a usage error, which cobra itself only reports for the root
// command.
func Parent(cmd *cobra.Command) *cobra.Command {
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

// ArgCount returns a check that there are between low and high arguments. A high of
// -1 means no limit.
func ArgCount(low, high int) cobra.PositionalArgs {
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

// Each applies an operation to several ids and continues after an error. It
// returns the first error and prints the others immediately.
func (a *App) Each(ctx context.Context, ids []string, do func(context.Context, string) error) error {
	var first error
	for _, id := range ids {
		err := do(ctx, id)
		switch {
		case err == nil:
		case first == nil:
			first = err
		default:
			a.Exit(ctx, err)
		}
		if windrow.IsUnreachable(err) || ctx.Err() != nil {
			break
		}
	}
	return first
}

// OtherFlag returns the name of a flag that the user has set although it is not allowed, or "". It ignores global flags.
func OtherFlag(cmd *cobra.Command, allowed ...string) (name string) {
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && name == "" && !slices.Contains(allowed, f.Name) {
			name = f.Name
		}
	})
	return name
}

// KeepFlagOrder makes the help of a command and its subcommands list flags in the order of their
// definition, which starts with the most common ones.
func KeepFlagOrder(cmd *cobra.Command) {
	cmd.Flags().SortFlags = false
	cmd.PersistentFlags().SortFlags = false
	for _, sub := range cmd.Commands() {
		KeepFlagOrder(sub)
	}
}
