package main

import (
	"io"
	"strings"
	"testing"
)

func TestAliases_bothNamesFindTheCommand(t *testing.T) {
	for _, pair := range []struct{ name, alias string }{
		{"task get", "task show"}, {"module show", "module get"}, {"variable get", "variable show"}, {"run show", "run get"},
		{"queue set", "queue put"}, {"schedule put", "schedule set"}, {"secret put", "secret set"}, {"webhook put", "webhook set"},
		{"pool remove", "pool delete"}, {"variable delete", "variable remove"}, {"task delete", "task remove"}, {"run delete", "run remove"},
		{"asset emit", "asset tell"},
	} {
		root := newRoot(newApp(strings.NewReader(""), io.Discard, io.Discard))
		want, _, err := root.Find(strings.Fields(pair.name))
		if err != nil {
			t.Fatal(err)
		}
		got, rest, err := root.Find(strings.Fields(pair.alias))
		if err != nil || len(rest) > 0 || got.Short != want.Short || !got.Runnable() {
			t.Errorf("%s finds %s, want %s (%v)", pair.alias, got.CommandPath(), want.CommandPath(), err)
		}
	}
}
