package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

func TestWithCommands(t *testing.T) {
	for text, want := range map[string]string{
		`no workflow "etl" in namespace "default": create it with PUT /v1/workflows/etl`: "no workflow \"etl\" in namespace \"default\": " +
			"create it with `windrow workflow apply FILE`",
		`task 1 is not a dead letter of queue "mail": GET /v1/queues/mail/dead lists them`: "task 1 is not a dead letter of queue \"mail\": " +
			"`windrow queue dead mail` lists them",
		`no asset "a/b" in namespace "default": POST /v1/assets/a%2Fb/events creates it`: "no asset \"a/b\" in namespace \"default\": " +
			"`windrow asset emit a%2Fb` creates it",
		`module "m" in namespace "x" has no version 3: GET /v1/modules/m lists its versions`: "module \"m\" in namespace \"x\" has no version 3: " +
			"`windrow module show m` lists its versions",
		`nothing to replace`: `nothing to replace`,
	} {
		if got := cli.WithCommands(text); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// refusals matches lines of the server that return an error.
var refusals = regexp.MustCompile(`[rR]efuse\(|FieldError\(|Errorf\(|\.Detail = `)

// TestWithCommands_knowsTheRoutesInErrors finds endpoints in error messages of the
// server for which routeCommands has no command.
func TestWithCommands_knowsTheRoutesInErrors(t *testing.T) {
	found := 0
	for _, root := range []string{"../../api", "../../cluster"} {
		err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			for line := range strings.Lines(string(text)) {
				if !refusals.MatchString(line) {
					continue
				}
				for _, route := range cli.ApiRoute.FindAllString(line, -1) {
					found++
					if cli.WithCommands(route) == route {
						t.Errorf("%s: no command does the same as %s", path, route)
					}
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if found == 0 {
		t.Error("found no endpoint in an error message")
	}
}
