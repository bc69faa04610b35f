package main

import (
	"slices"

	"github.com/spf13/cobra"
)

// synonyms are commands that users may call by either name.
var synonyms = [][2]string{{"show", "get"}, {"set", "put"}, {"delete", "remove"}}

// addAliases gives every command below parent the other name of its pair, unless
// the name is taken.
func addAliases(parent *cobra.Command) {
	taken := map[string]bool{}
	for _, cmd := range parent.Commands() {
		taken[cmd.Name()] = true
		for _, name := range cmd.Aliases {
			taken[name] = true
		}
	}
	for _, cmd := range parent.Commands() {
		for _, pair := range synonyms {
			i := slices.Index(pair[:], cmd.Name())
			if i >= 0 && !taken[pair[1-i]] {
				cmd.Aliases = append(cmd.Aliases, pair[1-i])
			}
		}
		addAliases(cmd)
	}
}
