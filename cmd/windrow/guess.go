package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
)

// guesses has advice for commands that do not exist here, but in similar programs.
var guesses = map[string]string{
	"deploy":            "use `windrow push PATH`",
	"upload":            "use `windrow push PATH`",
	"module push":       "use `windrow push PATH`",
	"logs":              "use `windrow task logs ID`, or `windrow run logs ID`",
	"log":               "use `windrow task logs ID`, or `windrow run logs ID`",
	"server":            startAdvice,
	"serve":             startAdvice,
	"start":             startAdvice,
	"worker start":      startAdvice,
	"ui":                "every node serves the web UI, by default at " + windrow.DefaultServer + ", and `windrow dev` opens it",
	"retry":             "use `windrow task retry ID`, or `windrow run retry ID`",
	"run clear":         "use `windrow run retry ID` for the failed steps, `windrow run retry ID STEP` for any step, or add --all",
	"run rerun":         "use `windrow run retry ID`",
	"workflow retry":    "use `windrow run retry ID`",
	"queue replay":      "use `windrow task retry ID`, or `windrow task retry --queue NAME --error-type worker_lost`",
	"workflow validate": "use `windrow workflow apply FILE --dry-run`",
	"approve":           "use `windrow run approve ID STEP`",
	"dismiss":           "use `windrow task dismiss ID`",
	"search":            "use `windrow task list --search TEXT`",
	"cancel":            "use `windrow task revoke ID`, or `windrow run cancel ID`",
	"task cancel":       "use `windrow task revoke ID`",
	"debug":             "use `windrow task debug ID`",
	"backfill start":    "use `windrow workflow backfill NAME`",
}

const startAdvice = "start a node with `windrowd`, or with `windrow dev PATH` while you write code"

// unknownCommand returns the error for a subcommand that a group does not have.
func unknownCommand(group *cobra.Command, name string) error {
	path := group.CommandPath() + " " + name
	message := "unknown command " + quote(path)
	advice := guesses[strings.TrimPrefix(path, group.Root().Name()+" ")]
	switch near := append(similarIn(group, name), group.SuggestionsFor(name)...); {
	case advice != "":
		message += ": " + advice
	case len(near) > 0:
		message += "; did you mean " + strings.Join(slices.Compact(near), " or ") + "?"
	}
	if advice == "" && group.Name() == "run" {
		message += "\nTo start something, use " + quote("windrow workflow run "+name) + " or " + quote("windrow task run "+name) + "."
	}
	return usagef("%s", message)
}

// similarVerbs lists verbs that other programs use for the same action.
var similarVerbs = [][]string{
	{"put", "set", "create", "apply", "add", "new", "update", "edit"},
	{"delete", "remove", "rm", "del"},
	{"list", "ls"},
	{"show", "get", "describe", "info"},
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
