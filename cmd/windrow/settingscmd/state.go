package settingscmd

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// StateCommand returns the command "state".
func (g *Group) StateCommand() *cobra.Command {
	var task string
	cmd := cli.Parent(&cobra.Command{
		Use:   "state",
		Short: "Manage the state that tasks store, such as cursors and counters",
		Long: `Manage the state that tasks store, such as cursors and counters. With --task, the keys
belong to one task. Without it, all tasks of the namespace share them.`,
		Example: "  windrow state show cursor --task orders.sync\n  windrow state set cursor 0 --task orders.sync",
	})
	cmd.PersistentFlags().StringVar(&task, "task", "", "name of the `TASK` that the keys belong to")
	cmd.AddCommand(g.stateList(&task), g.stateShow(&task), g.stateSet(&task), g.stateAdd(&task), g.stateDelete(&task))
	return cmd
}

func (g *Group) stateList(task *string) *cobra.Command {
	return &cobra.Command{
		Use:     "list [PREFIX]",
		Short:   "List state keys, for all tasks or for one --task",
		Example: "  windrow state list\n  windrow state list customer/ --task orders.sync",
		Args:    cli.ArgCount(0, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			prefix := ""
			if len(args) == 1 {
				prefix = args[0]
			}
			t := terminal.NewTable("KEY", "TASK", "?UPDATED", "?EXPIRES", "VALUE")
			return cli.ShowList(g.app, c.State.List(cmd.Context(), *task, prefix), 0, t, func(e wire.StateEntry) []string {
				value, expires := terminal.Short(string(e.Value), cli.MaxValueText), ""
				if e.Value == nil {
					value = fmt.Sprintf("(%d bytes)", e.Size)
				}
				if !e.ExpiresAt.IsZero() {
					expires = e.ExpiresAt.Format(time.RFC3339)
				}
				return []string{e.Key, e.Task, g.app.Ago(e.UpdatedAt.Time), expires, value}
			})
		}),
	}
}

func (g *Group) stateShow(task *string) *cobra.Command {
	return &cobra.Command{
		Use:     "show KEY",
		Short:   "Print the value of a state key",
		Example: "  windrow state show cursor --task orders.sync",
		Args:    cli.ArgCount(1, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			e, err := c.State.Get(cmd.Context(), *task, args[0])
			if err != nil {
				return err
			}
			return g.printValue(e, e.Value)
		}),
	}
}

func (g *Group) stateSet(task *string) *cobra.Command {
	var text bool
	var ttl time.Duration
	cmd := &cobra.Command{
		Use:   "set KEY VALUE",
		Short: "Set a state key",
		Long: `Set a state key. VALUE is JSON; anything else is stored as a string. @FILE reads the
value from a file, - from standard input.`,
		Example: "  windrow state set cursor 2026-01-31 --task orders.sync\n  windrow state set maintenance true --ttl 2h",
		Args:    cli.ArgCount(2, 2),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			value, err := g.readValue(args[1], text)
			if err != nil {
				return err
			}
			ctx := cmd.Context()
			read := func(ctx context.Context, key string) (*wire.StateEntry, error) { return c.State.Get(ctx, *task, key) }
			e, err := cli.Update(ctx, args[0], read, func(old *wire.StateEntry) (*wire.StateEntry, error) {
				settings := wire.StateSettings{Value: value, TTL: wire.Duration(ttl), IfVersion: &old.Version}
				if !cmd.Flags().Changed("ttl") && !old.ExpiresAt.IsZero() {
					settings.TTL = wire.Duration(max(time.Until(old.ExpiresAt.Time), time.Second))
				}
				return c.State.Put(ctx, *task, args[0], settings)
			})
			if err != nil {
				return err
			}
			return g.app.Say(e, "state key %s is %s", e.Key, terminal.Short(string(e.Value), 60))
		}),
	}
	cmd.Flags().BoolVar(&text, "text", false, "store VALUE as a string even if it is valid JSON")
	cmd.Flags().DurationVar(&ttl, "ttl", 0, "expire the key after this `DURATION`, 0 for never (default: unchanged, or never)")
	return cmd
}

func (g *Group) stateAdd(task *string) *cobra.Command {
	return &cobra.Command{
		Use:     "add KEY NUMBER",
		Short:   "Add an integer to a state key",
		Example: "  windrow state add rows 100 --task orders.sync",
		Args:    cli.ArgCount(2, 2),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			n, err := strconv.ParseInt(args[1], 10, 64)
			if err != nil || n == 0 {
				return cli.Usagef("NUMBER must be a nonzero integer, not %q", args[1])
			}
			if err := c.State.Change(cmd.Context(), *task, wire.StateChange{Key: args[0], Add: n}); err != nil {
				return err
			}
			e, err := c.State.Get(cmd.Context(), *task, args[0])
			if err != nil {
				return err
			}
			return g.app.Say(e, "state key %s is %s", e.Key, e.Value)
		}),
	}
}

func (g *Group) stateDelete(task *string) *cobra.Command {
	return &cobra.Command{
		Use:     "delete KEY",
		Short:   "Delete a state key",
		Example: "  windrow state delete cursor --task orders.sync",
		Args:    cli.ArgCount(1, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.State.Delete(cmd.Context(), *task, args[0]); err != nil {
				return err
			}
			return g.app.Removed(args[0], "state key "+args[0])
		}),
	}
}

// printValue prints v with --output json, and otherwise only its value, for scripts.
func (g *Group) printValue(v any, value json.RawMessage) error {
	if g.app.JSON() {
		return g.app.PrintJSON(v)
	}
	text := plain(value)
	if g.app.Screen.Terminal {
		text = terminal.CleanLines(text)
	}
	_, err := fmt.Fprintln(g.app.Out, text)
	return err
}

// readValue reads the argument VALUE, which can name a file or standard input. With asText, it is always a string.
func (g *Group) readValue(arg string, asText bool) (json.RawMessage, error) {
	text, err := cli.FlagText("VALUE", arg, g.app.In)
	if err != nil {
		return nil, err
	}
	if asText {
		return windrow.JSON(string(text)), nil
	}
	value, err := cli.ParseValue("VALUE", string(text))
	if err != nil {
		return nil, cli.WithHint(err, "To store it as a string, add --text.")
	}
	return value, nil
}
