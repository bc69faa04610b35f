package settingscmd

import (
	"errors"
	"fmt"
	"os"
	"slices"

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
	cmd.Flags().StringVar(&existing, "existing", "overwrite", "`ACTION` for existing connections: overwrite, skip or fail (before any change)")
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
	raw, err := cli.FlagText("FILE", path, g.app.In)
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
			update := connectionUpdate{given: cli.ObjectOf(list[i].Settings), newAddress: true, createOnly: existing != "overwrite"}
			_, err = update.save(cmd.Context(), c, list[i].Name)
		}
		if existing == "skip" && errors.Is(err, errExists) {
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
