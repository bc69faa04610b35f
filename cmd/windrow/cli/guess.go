package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Guesses has advice for commands that do not exist here, but in similar programs.
var Guesses = map[string]string{
	"deploy":               "use `windrow push PATH`",
	"upload":               "use `windrow push PATH`",
	"module push":          "use `windrow push PATH`",
	"logs":                 "use `windrow task logs ID`, or `windrow run logs ID`",
	"log":                  "use `windrow task logs ID`, or `windrow run logs ID`",
	"server":               startAdvice,
	"serve":                startAdvice,
	"start":                startAdvice,
	"worker":               "use `windrow cluster worker list`, or " + startAdvice,
	"cluster worker start": startAdvice,
	"ui":                   "every node serves the web UI, by default at " + windrow.DefaultServer + ", and `windrow dev` opens it",
	"retry":                "use `windrow task retry ID`, or `windrow run retry ID`",
	"run clear":            "use `windrow run retry ID` for the failed steps, `windrow run retry ID STEP` for any step, or add --all",
	"run rerun":            "use `windrow run retry ID`",
	"workflow retry":       "use `windrow run retry ID`",
	"queue replay":         "use `windrow task retry ID`, or `windrow task retry --queue NAME --error-type worker_lost`",
	"workflow validate":    "use `windrow push FILE --dry-run`",
	"approve":              "use `windrow run approve ID STEP`",
	"dismiss":              "use `windrow task dismiss ID`",
	"search":               "use `windrow task list --search TEXT`",
	"cancel":               "use `windrow task revoke ID`, or `windrow run cancel ID`",
	"task cancel":          "use `windrow task revoke ID`",
	"replay":               "use `windrow task replay ID` to debug a failure on this machine, or `windrow task retry ID` to run it again in the cluster",
	"debug":                "use `windrow task replay ID`",
	"task debug":           "use `windrow task replay ID`",
	"task signal":          "use `windrow signal ID NAME`",
	"run signal":           "use `windrow signal ID NAME`",
	"run reject":           "use `windrow run approve ID --reject`",
	"workflow apply":       "use `windrow push FILE`",
	"workflow backfill":    "use `windrow backfill create NAME`",
	"trigger":              "use `windrow workflow run NAME`",
	"workflow trigger":     "use `windrow workflow run NAME`",
	"workflow start":       "use `windrow workflow run NAME`",
	"task result":          "use `windrow task wait ID`",
	"task download":        "for a result with bytes, use `windrow task wait ID -r | base64 -d > FILE`",
	"workflow runs":        "use `windrow run list --workflow NAME`",
	"run dismiss":          "use `windrow task dismiss --cause CAUSE`, with a cause from `windrow status`",
}

// flagGuesses has advice for flags that a command does not have, by the end of the command line.
var flagGuesses = map[string]string{
	"run --rerun":            "use --copy ID for a new run, or `windrow run retry ID` to repair that one",
	"task run --wait":        "leave it out, because this command always waits",
	"submit --wait":          "use `windrow task run`",
	"backfill create --wait": "follow the backfill with `windrow backfill show ID`",
	"retry --wait":           "afterwards, use `windrow run wait ID` or `windrow task wait ID`",
	"task list --run":        "use `windrow run show ID`",
	"task list --workflow":   "use `windrow run list --workflow NAME`, then `windrow run show ID`",
	"run list --search":      "use `windrow task list --search TEXT`",
	"dev --workflow":         "use `windrow workflow run NAME --wait` in a second terminal",
	"--json":                 "use -o json",
}

// flagError adds advice to an error of the flag parser.
func flagError(cmd *cobra.Command, err error) error {
	if args := cmd.Flags().Args(); len(args) > 0 && IsGroup(cmd) {
		return unknownCommand(cmd, args[0])
	}
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok && unknown.GetSpecifiedShortnames() == "" {
		return unknownFlag(cmd, "--"+unknown.GetSpecifiedName(), err)
	}
	return withExamples(cmd, err)
}

// unknownFlag adds advice, or else the flags of the command, to the error about a flag.
func unknownFlag(cmd *cobra.Command, flag string, err error) error {
	for end, advice := range flagGuesses {
		if strings.HasSuffix(cmd.CommandPath()+" "+flag, " "+end) {
			return fmt.Errorf("%w: %s", err, advice)
		}
	}
	option := strings.ReplaceAll(strings.TrimPrefix(flag, "--"), "-", "_")
	isOption := slices.ContainsFunc(wire.Options(wire.ScopeCall), func(f wire.Field) bool { return f.Key == option })
	if isOption && cmd.Flags().Lookup("option") != nil {
		return fmt.Errorf("%w: use --option %s=VALUE", err, option)
	}
	var all []string
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { all = append(all, "--"+f.Name) })
	return withExamples(cmd, fmt.Errorf("%w\nThe flags are %s", err, terminal.Short(strings.Join(all, ", "), 400)))
}

// checkCommandLine rejects values that would be lost or changed without notice: text that is not UTF-8, an empty
// filter, and a second value for a flag that accepts one. Global flags can be overridden.
func checkCommandLine(cmd *cobra.Command, args []string) error {
	flags, seen := pflag.NewFlagSet("", pflag.ContinueOnError), map[string]string{}
	flags.AddFlagSet(cmd.Flags())
	err := flags.ParseAll(args, func(f *pflag.Flag, value string) error {
		_, list := f.Value.(pflag.SliceValue)
		single := !list && f.Value.Type() != pairsType && cmd.InheritedFlags().Lookup(f.Name) == nil
		if first, ok := seen[f.Name]; ok && single && first != value {
			return withExamples(cmd, fmt.Errorf("--%s takes one value: pass it only once", f.Name))
		}
		if value == "" && slices.Contains(selectors, f.Name) {
			return fmt.Errorf("--%s is empty: give it a value, or leave it out", f.Name)
		}
		seen[f.Name] = value
		return checkEncoding(f.Name, value)
	})
	for _, arg := range flags.Args() {
		err = cmp.Or(err, checkEncoding("", arg))
	}
	return err
}

// FullTaskName adds the module to the name of a task, if that has no other meaning.
func FullTaskName(ctx context.Context, c *windrow.Client, given string) string {
	if given == "" || strings.Contains(given, ".") {
		return given
	}
	var found []string
	for name, err := range CallNames(ctx, c) {
		if err != nil || strings.HasPrefix(name+".", given+".") {
			return given
		}
		if strings.HasSuffix(name, "."+given) && !strings.HasPrefix(name, "windrow.") {
			found = append(found, name)
		}
	}
	if _, err := c.Modules.Get(ctx, given, 0); len(found) == 1 && windrow.IsNotFound(err) {
		return found[0]
	}
	return given
}

// withExamples adds the first examples of a command to an error about its arguments or flags.
func withExamples(cmd *cobra.Command, err error) error {
	if cmd.Example == "" {
		return err
	}
	lines := strings.Split(cmd.Example, "\n")
	return fmt.Errorf("%w\nFor example:\n%s", err, strings.Join(lines[:min(len(lines), 3)], "\n"))
}

// NoteUnknown warns if a filter names nothing that exists. That is no error, because tasks and runs outlive their code.
func NoteUnknown(ctx context.Context, a *App, c *windrow.Client, kind, given string, known Names) {
	if given == "" || strings.HasPrefix(given+".", "windrow.") { // steps such as windrow.map are in no module
		return
	}
	var all []string
	for name, err := range known(ctx, c) {
		if err != nil || name == given || strings.HasPrefix(name, strings.TrimSuffix(given, ".")+".") {
			return
		}
		all = append(all, name)
	}
	if kind == "task" { // the names of Celery's tasks need not start with that of their module
		if _, err := c.Modules.Get(ctx, strings.TrimSuffix(given, "."), 0); err == nil {
			return
		}
	}
	advice := "check its name and --namespace"
	if near := intendedName(given, all); near != "" {
		advice = "did you mean " + near + "?"
	}
	a.Note(fmt.Sprintf("there is currently no %s %q: %s", kind, given, advice))
}

// intendedName returns the names that differ from the given one only by a module prefix, or else
// the one that it misspells. It returns "" if no name is similar.
func intendedName(given string, all []string) string {
	var similar []string
	for _, name := range all {
		if strings.HasSuffix(name, "."+given) || strings.HasSuffix(given, "."+name) {
			similar = append(similar, name)
		}
	}
	return cmp.Or(strings.Join(similar, " or "), wire.Nearest(given, all))
}

// SuggestNames makes commands suggest a similar name if their first argument names nothing that exists.
func (a *App) SuggestNames(known Names, commands ...*cobra.Command) {
	for _, cmd := range commands {
		run := cmd.RunE
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			err := run(cmd, args)
			if len(args) == 0 || !windrow.IsNotFound(err) {
				return err
			}
			var all []string
			for name, listErr := range known(cmd.Context(), a.client) {
				if listErr != nil || name == args[0] {
					return err
				}
				all = append(all, name)
			}
			if near := intendedName(args[0], all); near != "" {
				return WithHint(err, "Did you mean "+near+"?")
			}
			return err
		}
	}
}

const startAdvice = "start a node with `windrowd`, or with `windrow dev PATH` while you write code"

// unknownCommand returns the error for a subcommand that a group does not have.
func unknownCommand(group *cobra.Command, name string) error {
	path := group.CommandPath() + " " + name
	message := "unknown command " + terminal.Quote(path)
	advice := Guesses[strings.TrimPrefix(path, group.Root().Name()+" ")]
	if advice == "" {
		advice = nestedCommand(group, name)
	}
	near := append(similarIn(group, name), group.SuggestionsFor(name)...)
	switch {
	case advice != "":
		message += ": " + advice
	case len(near) > 0:
		message += "; did you mean " + strings.Join(slices.Compact(near), " or ") + "?"
	default:
		for _, c := range group.Commands() {
			if c.IsAvailableCommand() {
				near = append(near, c.Name())
			}
		}
		message += "\nThe commands are " + strings.Join(near, ", ") + "."
	}
	if advice == "" && group.Name() == "run" {
		message += "\nTo start something, use " + terminal.Quote("windrow workflow run "+name) + " or " + terminal.Quote("windrow task run "+name) + "."
	}
	return Usagef("%s", message)
}

// nestedCommand returns advice if the user has left out the name of a group, as in "windrow login".
func nestedCommand(root *cobra.Command, name string) string {
	if root.HasParent() {
		return ""
	}
	var found []string
	for _, parent := range root.Commands() {
		for _, cmd := range parent.Commands() {
			if cmd.Name() == name {
				found = append(found, cmd.CommandPath())
			}
		}
	}
	if len(found) != 1 {
		return ""
	}
	return "use " + terminal.Quote(found[0])
}

// similarVerbs lists verbs that other programs use for the same action.
var similarVerbs = [][]string{
	{"put", "set", "create", "apply", "add", "start", "new", "update", "edit"},
	{"delete", "remove", "rm", "del"},
	{"list", "ls"},
	{"wait", "watch"},
	{"show", "get", "describe", "info", "status", "inspect", "versions", "history"},
	{"resume", "unpause", "enable"},
	{"workflow", "dag", "dags", "flow"},
}

// similarIn returns the commands of a group that mean the same as a verb.
func similarIn(group *cobra.Command, verb string) (names []string) {
	for _, same := range similarVerbs {
		for _, c := range group.Commands() {
			if slices.Contains(same, verb) && slices.Contains(same, c.Name()) {
				names = append(names, c.Name())
			}
		}
	}
	return names
}

// selectors are the flags that must not be empty. Otherwise, an unset variable of a shell would select more or other work.
var selectors = strings.Fields("namespace server task queue workflow state cause error error-type since until date copy params input countdown idempotency-key")

// noteEmptyNamespace explains an empty output if the namespace is probably misspelt.
func noteEmptyNamespace(ctx context.Context, a *App) {
	if !a.Empty || a.Namespace == "" || a.Namespace == "default" {
		return
	}
	for n, err := range a.client.Namespaces.List(ctx) {
		if err != nil || n.Name == a.Namespace {
			return
		}
	}
	a.Note(fmt.Sprintf("namespace %q has no modules or queues: `windrow namespace list` shows the others", a.Namespace))
}
