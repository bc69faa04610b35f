package main

import (
	"os"
	"regexp"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

func manCommand(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:     "man DIR",
		Short:   "Write the manual pages, one per command",
		Long:    "Write a manual page for each command to a folder, such as one in MANPATH.",
		Example: "  windrow man ~/.local/share/man/man1\n  man windrow-task-run",
		Hidden:  true, // only packagers need it
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o777); err != nil {
				return cli.AsUsage(err)
			}
			pages := append([]*cobra.Command{cmd.Root()}, visibleBelow(cmd.Root())...)
			for _, c := range pages {
				escapeHelp(c)
			}
			header := &doc.GenManHeader{Section: "1", Source: "windrow " + version(), Manual: "Windrow"}
			if err := doc.GenManTree(cmd.Root(), header, args[0]); err != nil {
				return cli.AsUsage(err)
			}
			return a.Say(map[string]any{"folder": args[0], "pages": len(pages)}, "wrote %d manual pages to %s", len(pages), args[0])
		},
	}
}

// visibleBelow returns all visible subcommands, each before its own
// subcommands.
func visibleBelow(cmd *cobra.Command) (all []*cobra.Command) {
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			all = append(append(all, c), visibleBelow(c)...)
		}
	}
	return all
}

// markup matches the characters that Markdown would not show as they are, such as the * of a cron expression.
var markup = regexp.MustCompile("[\\\\*_<>\\[\\]`#|~]")

// escapeHelp turns the help texts of a command into Markdown, which is what Cobra's generator reads.
func escapeHelp(c *cobra.Command) {
	escape := func(text string) string { return markup.ReplaceAllString(text, `\$0`) }
	c.DisableAutoGenTag = true
	c.Long = escape(about(c))
	c.Short = escape(c.Short)
	c.NonInheritedFlags().VisitAll(func(f *pflag.Flag) {
		_, usage := pflag.UnquoteUsage(f)
		f.Usage = escape(usage)
	})
}

func about(c *cobra.Command) string {
	if !c.HasParent() {
		return c.Long + "\n\n" + exitCodes
	}
	if c.Long != "" {
		return c.Long
	}
	return c.Short + "."
}
