package settingscmd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// settingRow returns the cells of a list entry. If a is nil, it only returns
// the name.
func (g *Group) settingRow(name string, version uint32, at wire.Time, more ...string) []string {
	if g == nil {
		return []string{name}
	}
	return append([]string{name, fmt.Sprint(version), g.app.Ago(at.Time)}, more...)
}

// plain formats a value for a shell: a string without quotes, anything else as
// JSON.
func plain(value json.RawMessage) string {
	var text string
	if json.Unmarshal(value, &text) == nil && string(value) != "null" {
		return text
	}
	return string(value)
}

// VariableCommand returns the command "variable".
func (g *Group) VariableCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "variable",
		Short:   "Store values that workflows can read",
		Example: "  windrow variable set limits '{\"rows\": 1000}'\n  windrow variable show limits",
	})
	k := &settingCommands[wire.Variable]{
		kind: "variable", example: "limits", short: "Print the value of a variable",
		service: func(c *windrow.Client) settingService[wire.Variable] { return c.Variables },
		heads:   []string{"KEY", "?>VERSION", "?UPDATED", "VALUE", "DESCRIPTION"},
		row: func(g *Group, v wire.Variable) []string {
			return g.settingRow(v.Key, v.Version, v.UpdatedAt, terminal.Short(string(v.Value), cli.MaxValueText), v.Description)
		},
		show: func(g *Group, v *wire.Variable) error {
			return g.printValue(v, v.Value)
		},
	}
	cmd.AddCommand(g.variableSet(k.names))
	cmd.AddCommand(k.commands(g)...)
	cmd.AddCommand(g.variableImport())
	return cmd
}

func (g *Group) variableSet(known cli.Names) *cobra.Command {
	var text bool
	var about string
	cmd := &cobra.Command{
		Use:   "set KEY VALUE",
		Short: "Create or update a variable",
		Long: `Create or update a variable. VALUE is JSON; anything else is stored as a string. @FILE
reads the value from a file, - from standard input.`,
		Example:           "  windrow variable set limits '{\"rows\": 1000}'\n  windrow variable set region eu\n  windrow variable set build 0042 --text",
		Args:              cli.ArgCount(2, 2),
		ValidArgsFunction: g.app.CompleteFirst(known),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			value, err := g.readValue(args[1], text)
			if err != nil {
				return err
			}
			v, err := cli.Update(cmd.Context(), args[0], c.Variables.Get, func(old *wire.Variable) (*wire.Variable, error) {
				if !cmd.Flags().Changed("description") {
					about = old.Description
				}
				settings := wire.VariableSettings{Value: value, Description: about}
				return c.Variables.Put(cmd.Context(), args[0], settings, windrow.IfVersion(old.Version))
			})
			if err != nil {
				return err
			}
			return g.app.Say(v, "variable %s is %s", v.Key, terminal.Short(string(v.Value), 60))
		}),
	}
	cmd.Flags().BoolVar(&text, "text", false, "store VALUE as a string even if it is valid JSON")
	cmd.Flags().StringVar(&about, "description", "", "description `TEXT`")
	return cmd
}

// described is a variable with a description, in the format of Airflow's
// export.
type described struct {
	Value       json.RawMessage `json:"value"`
	Description string          `json:"description"`
}

func asDescribed(raw json.RawMessage) (described, bool) {
	var members map[string]json.RawMessage
	var d described
	if json.Unmarshal(raw, &members) != nil || members["value"] == nil {
		return d, false
	}
	for name := range members {
		if name != "value" && name != "description" {
			return d, false
		}
	}
	return d, json.Unmarshal(raw, &d) == nil
}

func (g *Group) variableImport() *cobra.Command {
	var existing string
	cmd := &cobra.Command{
		Use:   "import FILE",
		Short: "Import variables from Airflow or another namespace",
		Long: `Create and update variables from the output of "airflow variables export", or of
"windrow variable list -o json". FILE can be - for standard input.`,
		Example: "  airflow variables export variables.json\n  windrow variable import variables.json --existing skip",
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains([]string{"overwrite", "skip", "fail"}, existing) {
				return cli.Usagef("--existing %q: must be overwrite, skip or fail", existing)
			}
			text, err := cli.ReadText(args[0], g.app.In)
			if err != nil {
				return err
			}
			all, err := parseVariables(text)
			if err != nil {
				return cli.Usagef("%s is not a JSON object with one member per variable: %v", args[0], err)
			}
			return g.importVariables(cmd, all, existing)
		},
	}
	cmd.Flags().StringVar(&existing, "existing", "overwrite", "`ACTION` for existing variables: overwrite, skip or fail (before any change)")
	cli.Complete(cmd, "existing", "overwrite", "skip", "fail")
	return cmd
}

func (g *Group) importVariables(cmd *cobra.Command, all map[string]described, existing string) error {
	c, err := g.app.Connect()
	if err != nil {
		return err
	}
	if existing != "overwrite" {
		for v, err := range c.Variables.List(cmd.Context()) {
			if err != nil {
				return err
			}
			if _, ok := all[v.Key]; ok && existing == "fail" {
				return cli.Usagef("variable %s already exists; nothing was changed", v.Key)
			}
			delete(all, v.Key)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		_, err := cli.Update(cmd.Context(), key, c.Variables.Get, func(old *wire.Variable) (*wire.Variable, error) {
			if old.Version != 0 && existing != "overwrite" {
				return nil, errExists
			}
			settings := wire.VariableSettings{Value: all[key].Value, Description: cmp.Or(all[key].Description, old.Description)}
			return c.Variables.Put(cmd.Context(), key, settings, windrow.IfVersion(old.Version))
		})
		if existing == "skip" && errors.Is(err, errExists) {
			delete(all, key)
		} else if err != nil {
			return fmt.Errorf("set variable %s: %w", key, err)
		}
	}
	return g.app.Say(map[string]int{"variables": len(all)}, "imported %d variables", len(all))
}

// parseVariables reads Airflow's export, or the output of variable list -o json.
func parseVariables(text []byte) (map[string]described, error) {
	all := map[string]described{}
	var listed []wire.Variable
	if json.Unmarshal(text, &listed) == nil {
		for _, v := range listed {
			all[v.Key] = described{v.Value, v.Description}
		}
		return all, nil
	}
	var exported map[string]json.RawMessage
	if err := json.Unmarshal(text, &exported); err != nil {
		return nil, err
	}
	for key, value := range exported {
		d, ok := asDescribed(value)
		if !ok {
			d = described{Value: value}
		}
		all[key] = d
	}
	return all, nil
}
