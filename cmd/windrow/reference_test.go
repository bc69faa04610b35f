package main

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
)

const referenceFile = "../../docs/cli.md"

// referenceHead is the beginning of the reference page.
const referenceHead = `# The command line

<!-- Written by go generate ./cmd/windrow from the commands themselves; change them, not this page. -->

%s

## Connect to a node

| flag | environment variable | default |
| --- | --- | --- |
| ` + "`--server URL`" + `, repeatable | ` + "`WINDROW_SERVER`" + `, separated by commas | ` + "`http://127.0.0.1:8080`" + ` |
| ` + "`--namespace NAMESPACE`" + ` | ` + "`WINDROW_NAMESPACE`" + ` | ` + "`default`" + ` |
| ` + "`--token TOKEN`, `--token-file FILE`" + ` | ` + "`WINDROW_TOKEN`" + ` | the sign-in of ` + "`windrow auth login`" + `, if there is one |
| ` + "`--tls-ca FILE`" + ` | ` + "`WINDROW_TLS_CA`" + ` | the system's CA certificates |

You can send any command to any node. If a node is unreachable, windrow uses the next
one. Commands that change something send an idempotency key, so that a repeated
request never has its effect twice.

## Output

Tables are for people, and can get new columns. On a terminal, they fit its width: long
texts are cut, and the least useful columns are omitted. To see more, pipe the output
to another program, such as ` + "`less -S`" + `. States have colours, unless the environment
variable ` + "`NO_COLOR`" + ` is set.

On a terminal, ids of tasks and runs are short. All commands accept them instead of the whole ids.

For programs, ` + "`-o json`" + ` prints the response of the API: one object, or one JSON array
with an entry per line for a list.
` + "`task run -o json`" + ` prints the whole task. Errors go to stderr. They name the problem and
the fix, and often the next command.

| exit code | meaning |
| --- | --- |
| 0 | success |
| 1 | the task or run failed, or ` + "`windrow status`" + ` found a problem |
| 2 | usage: the command line, or a file that it names, is invalid. Nothing was sent. |
| 3 | not found |
| 4 | rejected |
| 5 | unreachable: no server responded, or none was ready |
| 130 | interrupted |

## Completion

` + "`windrow completion bash`" + ` (or zsh, fish, powershell) prints a completion script
for your shell. It completes commands and flags. It also completes names and ids from the
server, such as those of tasks, workflows, runs and their steps.

## Global flags

%s
## Commands

` + "`windrow COMMAND --help`" + ` explains a command and its flags, with examples. So do the manual pages.
`

func TestReference(t *testing.T) {
	root := newRoot(cli.NewApp(strings.NewReader(""), io.Discard, io.Discard))
	got := reference(root)
	if *clitest.Update {
		if err := os.MkdirAll("../../docs", 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(referenceFile, got, 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(referenceFile)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Error("docs/cli.md is out of date: run go generate ./cmd/windrow")
	}
}

// TestEveryCommandHasAnExample verifies that every command has the help that
// the reference promises.
func TestEveryCommandHasAnExample(t *testing.T) {
	root := newRoot(cli.NewApp(strings.NewReader(""), io.Discard, io.Discard))
	for _, cmd := range commands(root) {
		if cmd.Example == "" || cmd.Short == "" {
			t.Errorf("%s has no example or no description", cmd.CommandPath())
		}
		for line := range strings.Lines(cmd.Example) {
			if !strings.HasPrefix(line, "  ") {
				t.Errorf("%s: the example %q is not indented", cmd.CommandPath(), line)
			}
		}
	}
}

// commands returns all commands below root in order, except cobra's help and
// completion.
func commands(root *cobra.Command) []*cobra.Command {
	var all []*cobra.Command
	for _, cmd := range root.Commands() {
		if !cmd.Hidden && cmd.Name() != "help" && cmd.Name() != "completion" {
			all = append(append(all, cmd), commands(cmd)...)
		}
	}
	return all
}

func reference(root *cobra.Command) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, referenceHead, strings.TrimSpace(strings.Split(root.Long, "\n\n")[0]), flagTable(root.PersistentFlags()))
	for _, top := range root.Commands() {
		if top.Hidden {
			continue
		}
		fmt.Fprintf(&b, "\n### windrow %s\n\n", top.Name())
		for _, cmd := range append([]*cobra.Command{top}, commands(top)...) {
			if !cmd.HasSubCommands() {
				fmt.Fprintf(&b, "- `%s`: %s.%s\n", strings.TrimSuffix(strings.TrimPrefix(cmd.UseLine(), "windrow "), " [flags]"), cmd.Short, flagNames(cmd))
			}
		}
	}
	return b.Bytes()
}

// flagNames returns a line with the flags of a command, or "".
func flagNames(cmd *cobra.Command) (line string) {
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			line = cmp.Or(line, "\n ") + " `--" + f.Name + "`"
		}
	})
	return line
}

func flagTable(flags *pflag.FlagSet) string {
	var b strings.Builder
	b.WriteString("| flag | description |\n| --- | --- |\n")
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Name == "help" {
			return
		}
		value, usage := pflag.UnquoteUsage(f)
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		if value != "" {
			name += " " + value
		}
		if shown := f.DefValue; shown != "" && shown != "0" && shown != "false" && shown != "[]" && !strings.Contains(usage, "(default") {
			usage += " (default " + shown + ")"
		}
		fmt.Fprintf(&b, "| `%s` | %s |\n", strings.ReplaceAll(name, "|", "\\|"), strings.ReplaceAll(usage, "|", "\\|"))
	})
	return b.String()
}
