package main

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func assetCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "asset",
		Short:   "Report and show changes of assets, such as tables and files",
		Example: "  windrow asset emit sales '{\"rows\": 3}'\n  windrow asset list",
	})
	cmd.AddCommand(assetTell(a), assetList(a), assetShow(a), assetDescribe(a), assetRemove(a))
	return cmd
}

func assetNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Assets.List(ctx), func(x wire.Asset) []string { return []string{x.Name} })
}

func assetTell(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "emit ASSET [JSON]",
		Short: "Report that an asset has changed",
		Long: `Report that an asset has changed, with any JSON as the event's data. This creates the
asset if it does not exist. Sensors that wait for the asset finish, and schedules that
wait for it start their runs.`,
		Example:           "  windrow asset emit sales '{\"rows\": 3}'",
		Args:              want(1, 2),
		ValidArgsFunction: a.completeFirst(assetNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			event := json.RawMessage("null")
			if len(args) == 2 {
				if event = json.RawMessage(args[1]); !json.Valid(event) {
					return notJSON("the JSON argument", args[1])
				}
			}
			x, err := c.Assets.PostEvent(cmd.Context(), args[0], event)
			if err != nil {
				return err
			}
			return a.say(x, "asset %s has %d events", x.Name, x.Events)
		}),
	}
}

func assetList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List assets with their last change",
		Example: "  windrow asset list",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := newTable("NAME", ">EVENTS", "CHANGED", "?MADE BY", "?SCHEDULES")
			return showList(a, c.Assets.List(cmd.Context()), 0, t, func(x wire.Asset) []string {
				return []string{x.Name, fmt.Sprint(x.Events), ago(a.now(), x.LastAt.Time), strings.Join(x.MadeBy, ", "), strings.Join(x.Schedules, ", ")}
			})
		}),
	}
}

func assetShow(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "show ASSET",
		Short:             "Show an asset with its newest events, its producers and everything that waits for it",
		Example:           "  windrow asset show sales",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(assetNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			x, err := c.Assets.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.show(x, func(f *fields) {
				f.add("Name", x.Name)
				f.add("Description", x.Description)
				f.add("Made by", strings.Join(x.MadeBy, ", "))
				f.add("Read by", strings.Join(x.ReadBy, ", "))
				f.add("Schedules", strings.Join(x.Schedules, ", "))
				f.add("Events", fmt.Sprint(x.Events))
				var events []string
				for _, e := range x.Newest {
					events = append(events, strings.TrimSpace(fmt.Sprintf("%s  %s %s", ago(a.now(), e.At.Time), e.TaskID, e.Extra)))
				}
				f.add("Newest", strings.Join(events, "\n"))
			})
		}),
	}
}

func assetDescribe(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "describe ASSET TEXT",
		Short:             "Set the description of an asset",
		Example:           "  windrow asset describe sales 'The sales table, one row per receipt.'",
		Args:              want(2, 2),
		ValidArgsFunction: a.completeFirst(assetNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			x, err := c.Assets.Describe(cmd.Context(), args[0], args[1])
			if err != nil {
				return err
			}
			return a.say(x, "description of asset %s updated", x.Name)
		}),
	}
}

func assetRemove(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "remove ASSET",
		Short:             "Delete an asset and its events",
		Example:           "  windrow asset remove sales",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(assetNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Assets.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return a.removed(args[0], "asset "+args[0])
		}),
	}
}
