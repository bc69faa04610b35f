package settingscmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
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
		Example: "  windrow variable put limits '{\"rows\": 1000}'\n  windrow variable get limits",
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
	cmd.AddCommand(g.variablePut(k.names))
	cmd.AddCommand(k.commands(g)...)
	cmd.AddCommand(g.variableExport(), g.variableImport())
	return cmd
}

func (g *Group) variablePut(known cli.Names) *cobra.Command {
	var text bool
	var about string
	cmd := &cobra.Command{
		Use:   "put KEY VALUE",
		Short: "Create or update a variable",
		Long: `Create or update a variable. VALUE is JSON; anything else is stored as a string. @FILE
reads the value from a file, - from standard input.`,
		Example:           "  windrow variable put limits '{\"rows\": 1000}'\n  windrow variable put region eu\n  windrow variable put build 0042 --text",
		Args:              cli.ArgCount(2, 2),
		ValidArgsFunction: g.app.CompleteFirst(known),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			value, err := g.jsonOrText("VALUE", args[1], text)
			if err != nil {
				return err
			}
			if old, err := c.Variables.Get(cmd.Context(), args[0]); err == nil && !cmd.Flags().Changed("description") {
				about = old.Description
			}
			v, err := c.Variables.Put(cmd.Context(), args[0], wire.VariableSettings{Value: value, Description: about})
			if err != nil {
				return err
			}
			if word := cli.PythonWords[args[1]]; word != "" && !text {
				g.app.Note(args[1] + " is stored as a string, which Python counts as true: for the JSON value, write " + word)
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

func (g *Group) variableExport() *cobra.Command {
	return &cobra.Command{
		Use:     "export [FILE]",
		Short:   "Write all variables to a file, in Airflow's format",
		Example: "  windrow variable export variables.json",
		Args:    cli.ArgCount(0, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			all := map[string]any{}
			for v, err := range c.Variables.List(cmd.Context()) {
				if err != nil {
					return err
				}
				all[v.Key] = v.Value
				if v.Description != "" || isDescribed(v.Value) {
					all[v.Key] = described{v.Value, v.Description}
				}
			}
			return g.writeExport(all, "variables", args)
		}),
	}
}

// writeExport writes an export to the file in args, or to the output.
func (g *Group) writeExport(all map[string]any, what string, args []string) error {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(all); err != nil {
		return err
	}
	if len(args) == 0 || args[0] == "-" {
		_, err := g.app.Out.Write(b.Bytes())
		return err
	}
	if err := os.WriteFile(args[0], b.Bytes(), 0o600); err != nil {
		return err
	}
	fmt.Fprintf(g.app.Err, "wrote %d %s to %s\n", len(all), what, args[0])
	return nil
}

// isDescribed reports whether a value would be read as a variable with a
// description.
func isDescribed(raw json.RawMessage) bool {
	_, ok := asDescribed(raw)
	return ok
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
		Short: "Create and update variables from a file in Airflow's format",
		Long: `Create and update variables from a JSON file with one member per variable, as
"windrow variable export" and "airflow variables export" write it. A value can be
{"value": …, "description": …}.`,
		Example: "  airflow variables export variables.json\n  windrow variable import variables.json --existing skip",
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains([]string{"overwrite", "skip", "fail"}, existing) {
				return cli.Usagef("--existing %q: must be overwrite, skip or fail", existing)
			}
			raw, err := cli.ReadFile(args[0], g.app.In)
			if err != nil {
				return err
			}
			var all map[string]json.RawMessage
			if err := json.Unmarshal(raw, &all); err != nil {
				return cli.Usagef("%s is not a JSON object with one member per variable: %v", args[0], err)
			}
			return g.importVariables(cmd, all, existing)
		},
	}
	cmd.Flags().StringVar(&existing, "existing", "overwrite", "what to do with existing variables: overwrite, skip or fail (before any change)")
	cli.Complete(cmd, "existing", "overwrite", "skip", "fail")
	return cmd
}

func (g *Group) importVariables(cmd *cobra.Command, all map[string]json.RawMessage, existing string) error {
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
		set := wire.VariableSettings{Value: all[key]}
		if d, ok := asDescribed(all[key]); ok {
			set.Value, set.Description = d.Value, d.Description
		}
		_, err := c.Variables.Put(cmd.Context(), key, set, importOptions(existing)...)
		if existing == "skip" && windrow.HasCode(err, wire.CodeConflict) {
			delete(all, key)
		} else if err != nil {
			return fmt.Errorf("set variable %s: %w", key, err)
		}
	}
	return g.app.Say(map[string]int{"variables": len(all)}, "imported %d variables", len(all))
}
