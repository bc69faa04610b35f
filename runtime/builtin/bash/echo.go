package main

import (
	"slices"
	"strings"
)

// withWholeLines turns a call of echo into one that prints the same text with a single write, as bash does. The interpreter
// writes word by word, which would mix the lines of jobs that share a pipe or a file. Other calls are returned unchanged.
func withWholeLines(args []string) []string {
	if len(args) > 1 && (args[0] == "builtin" || args[0] == "command") {
		return slices.Concat(args[:1], withWholeLines(args[1:]))
	}
	if args[0] != "echo" {
		return args
	}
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
