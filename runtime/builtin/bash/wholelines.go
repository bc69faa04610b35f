package main

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
)

// withWholeLines turns a call of echo or printf into one that prints the same text with a single write. The interpreter
// writes word by word, which would mix the lines of jobs that share a pipe or a file. Other calls are returned unchanged.
func withWholeLines(args []string) []string {
	if len(args) == 1 {
		return args
	}
	switch args[0] {
	case "builtin", "command":
		return slices.Concat(args[:1], withWholeLines(args[1:]))
	case "echo":
		return joinedEcho(args)
	case "printf":
		return joinedPrintf(args)
	}
	return args
}

func joinedPrintf(args []string) []string {
	var text strings.Builder
	format, values := args[1], args[2:]
	for {
		part, used, err := expand.Format(&expand.Config{}, format, values)
		if err != nil {
			return args // the builtin reports the error
		}
		text.WriteString(part)
		values = values[used:]
		if used == 0 || len(values) == 0 {
			return []string{"printf", "%s", text.String()}
		}
	}
}

func joinedEcho(args []string) []string {
	flags, words := "", args[1:]
	for len(words) > 0 && isEchoFlag(words[0]) {
		flags, words = flags+words[0], words[1:]
	}
	if strings.LastIndex(flags, "e") > strings.LastIndex(flags, "E") {
		return args // when it expands escapes, the interpreter writes once
	}
	text := strings.Join(words, " ")
	if !strings.Contains(flags, "n") {
		text += "\n"
	}
	return []string{"echo", "-n", text}
}

func isEchoFlag(arg string) bool {
	letters, ok := strings.CutPrefix(arg, "-")
	return ok && letters != "" && strings.Trim(letters, "neE") == ""
}
