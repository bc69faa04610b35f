package settingscmd

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// ConnectionCommand returns the command "connection".
func (g *Group) ConnectionCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "connection",
		Short:   "Manage connections to external systems",
		Example: "  windrow connection set warehouse postgresql://etl@db.example.com/shop --ask-password\n  windrow connection test warehouse",
	})
	k := &settingCommands[wire.Connection]{
		kind: "connection", example: "github", short: "Show a connection without its secrets",
		service: func(c *windrow.Client) settingService[wire.Connection] { return c.Connections },
		heads:   []string{"NAME", "?>VERSION", "?UPDATED", "TYPE", "ADDRESS", "MODULES"},
		row: func(g *Group, c wire.Connection) []string {
			return g.settingRow(c.Name, c.Version, c.UpdatedAt, c.Type, leadsTo(&c), strings.Join(c.Modules, ","))
		},
		show: func(g *Group, c *wire.Connection) error {
			return g.app.Show(c, func(f *terminal.Fields) { g.connectionFields(f, c) })
		},
	}
	cmd.AddCommand(g.connectionSet(k.names), g.connectionTest(k.names))
	cmd.AddCommand(k.commands(g)...)
	cmd.AddCommand(g.connectionImport())
	return cmd
}

func leadsTo(c *wire.Connection) string {
	switch {
	case c.BaseURL != "":
		return c.BaseURL
	case c.Extra["endpoint_url"] != nil:
		return plain(c.Extra["endpoint_url"])
	case c.Host == "" && c.Type == wire.ConnectionAWS:
		return "AWS"
	case c.Port != 0:
		return fmt.Sprintf("%s:%d", c.Host, c.Port)
	}
	return c.Host
}

func (g *Group) connectionFields(f *terminal.Fields, c *wire.Connection) {
	f.Add("Name", c.Name)
	f.Add("Type", c.Type)
	f.Add("Description", c.Description)
	f.Add("Address", leadsTo(c))
	f.Add("Schema", c.Schema)
	f.Add("Login", c.Login)
	f.Add("Password", c.Password)
	f.Add("Token", c.Token)
	f.Add("Headers", strings.Join(slices.Sorted(maps.Keys(c.Headers)), ", "))
	for _, name := range slices.Sorted(maps.Keys(c.Extra)) {
		f.Add("Extra "+name, plain(c.Extra[name]))
	}
	f.Add("Modules", strings.Join(c.Modules, ", "))
	f.Add("Updated", g.app.Ago(c.UpdatedAt.Time))
}

func (g *Group) connectionTest(known cli.Names) *cobra.Command {
	var queueName string
	cmd := &cobra.Command{
		Use:   "test NAME",
		Short: "Connect to the external system and log in",
		Long: `Connect from a worker to the external system and log in. The command shows the latency, the
system's version and whether the connection is encrypted. If the test fails, it shows the
reason and exits with code 1.

The test is a task in the default queue, or in another one if no worker serves that.`,
		Example:           "  windrow connection test warehouse\n  windrow connection test warehouse --queue etl",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(known),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			result, err := c.Connections.Test(cmd.Context(), args[0], queueName)
			if err != nil {
				return err
			}
			from := ""
			if result.Worker != "" {
				from = " (from worker " + result.Worker + ")"
			}
			if !result.OK {
				if g.app.JSON() {
					if err := g.app.PrintJSON(result); err != nil {
						return err
					}
				}
				return cli.FailCheck(fmt.Errorf("connection %s: %s%s", args[0], result.Error, from))
			}
			tls := "without TLS"
			if result.TLS {
				tls = "with TLS"
			}
			err = g.app.Say(result, "connection %s works: %s %s, %.0f ms%s", args[0], cmp.Or(result.ServerVersion, "connected"), tls, result.TookMS, from)
			if !g.app.JSON() {
				cli.ShowFindings(g.app.Out, result.Warnings)
			}
			return err
		}),
	}
	cmd.Flags().StringVar(&queueName, "queue", "", "test from a worker of this `QUEUE`")
	g.app.CompleteFlag(cmd, "queue", cli.QueueNames)
	return cmd
}
