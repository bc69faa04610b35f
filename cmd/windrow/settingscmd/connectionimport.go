package settingscmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/airflow"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// imported is the result of importing one connection.
type imported struct {
	Name   string `json:"name"`
	Type   string `json:"type,omitempty"`
	Result string `json:"result"` // imported, exists or skipped
	Reason string `json:"reason,omitempty"`
}

func (g *Group) connectionImport() *cobra.Command {
	var existing string
	cmd := &cobra.Command{
		Use:   "import FILE",
		Short: "Create and update connections from Airflow",
		Long: `Create and update connections from a file that "airflow connections export" wrote, in any of
its formats. FILE can also be a list of variables AIRFLOW_CONN_…, or a folder with one file
for each. The command lists the connections that it skipped, and why.`,
		Example: `  airflow connections export connections.json && windrow connection import connections.json
  env | windrow connection import -`,
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains([]string{"overwrite", "skip", "fail"}, existing) {
				return cli.Usagef("--existing %q: must be overwrite, skip or fail", existing)
			}
			list, err := g.readAirflow(args[0])
			if err != nil {
				return cli.Usagef("%s: %w", args[0], err)
			}
			return g.importConnections(cmd, list, existing)
		},
	}
	cmd.Flags().StringVar(&existing, "existing", "overwrite", "what to do with existing connections: overwrite, skip or fail (before any change)")
	cli.Complete(cmd, "existing", "overwrite", "skip", "fail")
	return cmd
}

func (g *Group) readAirflow(path string) ([]airflow.Connection, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return airflow.ReadFolder(path)
	}
	if path != "-" {
		path = "@" + path
	}
	raw, err := cli.FlagValue("FILE", path, g.app.In)
	if err != nil {
		return nil, err
	}
	return airflow.Read(raw)
}

func (g *Group) importConnections(cmd *cobra.Command, list []airflow.Connection, existing string) error {
	c, err := g.app.Connect()
	if err != nil {
		return err
	}
	known := map[string]bool{}
	if existing != "overwrite" {
		for have, err := range c.Connections.List(cmd.Context()) {
			if err != nil {
				return err
			}
			known[have.Name] = true
		}
	}
	if i := slices.IndexFunc(list, func(c airflow.Connection) bool { return known[c.Name] }); i >= 0 && existing == "fail" {
		return cli.Usagef("connection %s already exists; nothing was changed", list[i].Name)
	}
	results, skipped := make([]imported, len(list)), 0
	for i := range list {
		results[i] = imported{Name: list[i].Name, Type: list[i].Settings.Type, Result: "imported"}
		err := list[i].Err
		switch {
		case known[list[i].Name]:
			results[i].Result = "exists"
			continue
		case err == nil:
			_, err = c.Connections.Put(cmd.Context(), list[i].Name, list[i].Settings, importOptions(existing)...)
		}
		if existing == "skip" && windrow.HasCode(err, wire.CodeConflict) {
			results[i].Result = "exists"
			continue
		}
		if err != nil {
			refusal, refused := errors.AsType[*windrow.APIError](err)
			invalid := refused && (refusal.Field != "" || refusal.Code == wire.CodeBadRequest)
			if list[i].Err == nil && !invalid {
				return err // the other connections would fail in the same way
			}
			results[i].Result, results[i].Reason = "skipped", err.Error()
			skipped++
		}
	}
	if err := g.showImported(results); err != nil || skipped == 0 {
		return err
	}
	return cli.FailCheck(fmt.Errorf("%d of %d connections were skipped", skipped, len(list)))
}

func (g *Group) showImported(list []imported) error {
	if g.app.JSON() {
		return g.app.PrintJSON(list)
	}
	t := terminal.NewTable("NAME", "TYPE", "RESULT", "REASON")
	for _, r := range list {
		t.Row(r.Name, r.Type, r.Result, r.Reason)
	}
	return t.Write(g.app.Out, g.app.Screen)
}

func (g *Group) connectionExport() *cobra.Command {
	return &cobra.Command{
		Use:   "export [FILE]",
		Short: "Write all connections to a file, without their secrets",
		Long: `Write all connections to a JSON file with Airflow's fields. Nobody can read secrets back, so
the file has no passwords, tokens and headers. Importing it keeps those that are stored.`,
		Example: "  windrow connection export connections.json",
		Args:    cli.ArgCount(0, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			all := map[string]any{}
			for have, err := range c.Connections.List(cmd.Context()) {
				if err != nil {
					return err
				}
				all[have.Name] = exported(&have)
			}
			return g.writeExport(all, "connections", args)
		}),
	}
}

// exported returns a connection in the format of Airflow's export.
func exported(c *wire.Connection) map[string]any {
	host := c.Host
	if host == "" {
		host = c.BaseURL // Airflow accepts a URL as the host
	}
	extra := map[string]json.RawMessage{}
	for name, value := range c.Extra {
		if c.Type != wire.ConnectionHTTP && !strings.Contains(string(value), wire.Masked) { // Airflow would send them as headers
			extra[name] = value
		}
	}
	raw, _ := json.Marshal(extra) // JSON can always be encoded again
	fields := map[string]any{"conn_type": c.Type, "description": c.Description, "host": host, "schema": c.Schema, "login": c.Login, "password": nil, "port": nil,
		"extra": string(raw)}
	if c.Port != 0 {
		fields["port"] = c.Port
	}
	return fields
}
