package workflowcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// AssetCommand returns the command "asset".
func (g *Group) AssetCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "asset",
		Short:   "Track updates to assets, such as tables and files",
		Example: "  windrow asset emit sales '{\"rows\": 3}'\n  windrow asset list",
	})
	cmd.AddCommand(g.assetEmit(), g.assetList(), g.assetShow(), g.assetSet(), g.assetDelete())
	return cmd
}

func assetNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return cli.Pick(c.Assets.List(ctx), func(x wire.Asset) []string { return []string{x.Name} })
}

func (g *Group) assetEmit() *cobra.Command {
	return &cobra.Command{
		Use:   "emit ASSET [JSON]",
		Short: "Report that an asset has changed",
		Long: `Report that an asset has changed, with any JSON as the event's data. This creates the
asset if it does not exist. Sensors that wait for the asset finish, and schedules that
wait for it start their runs.`,
		Example:           "  windrow asset emit sales '{\"rows\": 3}'",
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteFirst(assetNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			event := json.RawMessage("null")
			if len(args) == 2 {
				event = json.RawMessage(args[1])
				if !json.Valid(event) {
					return cli.NotJSON("the JSON argument", args[1])
				}
			}
			x, err := c.Assets.PostEvent(cmd.Context(), args[0], event)
			if err != nil {
				return err
			}
			return g.app.Say(x, "asset %s has %d events", x.Name, x.Events)
		}),
	}
}

func (g *Group) assetList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List assets with their last change",
		Example: "  windrow asset list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NAME", ">EVENTS", "CHANGED", "?MADE BY", "?SCHEDULES")
			return cli.ShowList(g.app, c.Assets.List(cmd.Context()), 0, t, func(x wire.Asset) []string {
				return []string{x.Name, fmt.Sprint(x.Events), g.app.Ago(x.LastAt.Time), strings.Join(x.MadeBy, ", "), strings.Join(x.Schedules, ", ")}
			})
		}),
	}
}

func (g *Group) assetShow() *cobra.Command {
	return &cobra.Command{
		Use:               "show ASSET",
		Short:             "Show an asset with its latest events, producers and consumers",
		Example:           "  windrow asset show sales",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(assetNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			x, err := c.Assets.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Show(x, func(f *terminal.Fields) {
				f.Add("Name", x.Name)
				f.Add("Description", x.Description)
				f.Add("Made by", strings.Join(x.MadeBy, ", "))
				f.Add("Read by", strings.Join(x.ReadBy, ", "))
				f.Add("Schedules", strings.Join(x.Schedules, ", "))
				f.Add("Events", fmt.Sprint(x.Events))
				var events []string
				for _, e := range x.Newest {
					events = append(events, strings.TrimSpace(fmt.Sprintf("%s  %s %s", g.app.Ago(e.At.Time), e.TaskID, e.Extra)))
				}
				f.Add("Newest", strings.Join(events, "\n"))
			})
		}),
	}
}

func (g *Group) assetSet() *cobra.Command {
	var description string
	cmd := &cobra.Command{
		Use:               "set ASSET --description TEXT",
		Short:             "Create or update an asset",
		Example:           "  windrow asset set sales --description 'The sales table, one row per receipt.'",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(assetNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if !cmd.Flags().Changed("description") {
				return cli.Usagef("nothing to set: use --description TEXT")
			}
			x, err := c.Assets.Describe(cmd.Context(), args[0], description)
			if err != nil {
				return err
			}
			return g.app.Say(x, "saved asset %s", x.Name)
		}),
	}
	cmd.Flags().StringVar(&description, "description", "", "description `TEXT`")
	return cmd
}

func (g *Group) assetDelete() *cobra.Command {
	return &cobra.Command{
		Use:               "delete ASSET",
		Short:             "Delete an asset and its events",
		Example:           "  windrow asset delete sales",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(assetNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Assets.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return g.app.Removed(args[0], "asset "+args[0])
		}),
	}
}
