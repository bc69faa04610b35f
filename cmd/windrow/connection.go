package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func connectionCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "connection",
		Short:   "Manage connections to external systems",
		Example: "  windrow connection put warehouse postgresql://etl@db.example.com/shop --ask-password\n  windrow connection test warehouse",
	})
	k := &settingCommands[wire.Connection]{
		kind: "connection", example: "github", short: "Show a connection without its secrets",
		service: func(c *windrow.Client) settingService[wire.Connection] { return c.Connections },
		heads:   []string{"NAME", "?>VERSION", "?UPDATED", "TYPE", "ADDRESS", "MODULES"},
		row: func(a *app, c wire.Connection) []string {
			return settingRow(a, c.Name, c.Version, c.UpdatedAt, c.Type, leadsTo(&c), strings.Join(c.Modules, ","))
		},
		show: func(a *app, c *wire.Connection) error { return a.show(c, func(f *fields) { a.connectionFields(f, c) }) },
	}
	cmd.AddCommand(connectionPut(a, k.names), connectionTest(a, k.names))
	cmd.AddCommand(k.commands(a)...)
	cmd.AddCommand(connectionExport(a), connectionImport(a))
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

func (a *app) connectionFields(f *fields, c *wire.Connection) {
	f.add("Name", c.Name)
	f.add("Type", c.Type)
	f.add("Description", c.Description)
	f.add("Address", leadsTo(c))
	f.add("Schema", c.Schema)
	f.add("Login", c.Login)
	f.add("Password", c.Password)
	f.add("Token", c.Token)
	f.add("Headers", strings.Join(slices.Sorted(maps.Keys(c.Headers)), ", "))
	for _, name := range slices.Sorted(maps.Keys(c.Extra)) {
		f.add("Extra "+name, plain(c.Extra[name]))
	}
	f.add("Modules", strings.Join(c.Modules, ", "))
	f.add("Updated", ago(a.now(), c.UpdatedAt.Time))
}

func connectionTest(a *app, known names) *cobra.Command {
	return &cobra.Command{
		Use:   "test NAME",
		Short: "Connect to the external system and log in",
		Long: `Let a server connect to the external system and log in. The command shows the time, the
version of the system and whether the connection is encrypted. If the test fails, it shows
the reason and exits with code 1.`,
		Example:           "  windrow connection test warehouse",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(known),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			result, err := c.Connections.Test(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if !result.OK {
				if a.json() {
					if err := a.printJSON(result); err != nil {
						return err
					}
				}
				return failCheck(fmt.Errorf("connection %s: %s", args[0], result.Error))
			}
			tls := "without TLS"
			if result.TLS {
				tls = "with TLS"
			}
			err = a.say(result, "connection %s works: %s %s, %.0f ms", args[0], cmp.Or(result.ServerVersion, "connected"), tls, result.TookMS)
			if !a.json() {
				showFindings(a.out, result.Warnings)
			}
			return err
		}),
	}
}
