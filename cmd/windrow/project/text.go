package project

import (
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// readDotenv reads the lines NAME=VALUE of a file, if it exists.
func readDotenv(file string) map[string]string {
	text, _ := readSmall(file)
	env := map[string]string{}
	for _, line := range requirementLines(text) {
		name, value, _ := strings.Cut(strings.TrimPrefix(line, "export "), "=")
		name = strings.TrimSpace(name)
		// Names are shown to the user, so the last line of a key in base64 must not count as one.
		if syntax.ValidName(name) && strings.Trim(value, `="'`) != "" {
			env[name] = strings.Trim(value, `"' `)
		}
	}
	return env
}
