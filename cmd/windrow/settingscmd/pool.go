package settingscmd

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) poolCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "pool",
		Short:   "Limit how many tasks run at the same time in the whole cluster",
		Example: "  windrow queue pool set database --slots 8\n  windrow task run report --option pool=database",
	})
	cmd.AddCommand(g.poolList(), g.poolSet(), g.poolDelete())
	return cmd
}

func (g *Group) poolList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List pools with their usage",
		Example: "  windrow queue pool list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NAME", ">SLOTS", ">USED", ">WAITING")
			return cli.ShowList(g.app, c.Pools.List(cmd.Context()), 0, t, func(p wire.Pool) []string {
				return []string{p.Name, fmt.Sprint(p.Slots), fmt.Sprint(p.Used), terminal.Count(p.Waiting)}
			})
		}),
	}
}

func (g *Group) poolSet() *cobra.Command {
	var slots uint32
	cmd := &cobra.Command{
		Use:               "set POOL --slots N",
		Short:             "Create or update a pool",
		Example:           "  windrow queue pool set database --slots 8",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.PoolNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if !cmd.Flags().Changed("slots") {
				return cli.Usagef("--slots is required")
			}
			p, err := c.Pools.Put(cmd.Context(), args[0], slots)
			if err != nil {
				return err
			}
			return g.app.Say(p, "pool %s has %s slots, %d in use", p.Name, strconv.FormatUint(uint64(p.Slots), 10), p.Used)
		}),
	}
	cmd.Flags().Uint32Var(&slots, "slots", 0, "give the pool `N` slots")
	return cmd
}

func (g *Group) poolDelete() *cobra.Command {
	return &cobra.Command{
		Use:               "delete POOL",
		Short:             "Delete a pool",
		Example:           "  windrow queue pool delete database",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.PoolNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Pools.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return g.app.Removed(args[0], "pool "+args[0])
		}),
	}
}
