package main

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func poolCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "pool",
		Short:   "Limit how many tasks run at the same time in the whole cluster",
		Example: "  windrow queue pool set database --slots 8\n  windrow task run report --pool database",
	})
	cmd.AddCommand(poolList(a), poolShow(a), poolSet(a), poolRemove(a))
	return cmd
}

func poolList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List pools with their usage",
		Example: "  windrow queue pool list",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := newTable("NAME", ">SLOTS", ">USED", ">WAITING")
			return showList(a, c.Pools.List(cmd.Context()), 0, t, func(p wire.Pool) []string {
				return []string{p.Name, fmt.Sprint(p.Slots), fmt.Sprint(p.Used), count(p.Waiting)}
			})
		}),
	}
}

func poolFields(f *fields, p *wire.Pool) {
	f.add("Name", p.Name)
	f.add("Slots", fmt.Sprint(p.Slots))
	f.add("Used", fmt.Sprint(p.Used))
	f.add("Waiting", count(p.Waiting))
}

func poolShow(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "show POOL",
		Short:             "Show a pool",
		Example:           "  windrow queue pool show database",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(poolNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			p, err := c.Pools.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.show(p, func(f *fields) { poolFields(f, p) })
		}),
	}
}

func poolSet(a *app) *cobra.Command {
	var slots uint32
	cmd := &cobra.Command{
		Use:               "set POOL --slots N",
		Short:             "Create or update a pool",
		Example:           "  windrow queue pool set database --slots 8",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(poolNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if !cmd.Flags().Changed("slots") {
				return usagef("--slots is required")
			}
			p, err := c.Pools.Put(cmd.Context(), args[0], slots)
			if err != nil {
				return err
			}
			return a.say(p, "pool %s has %s slots, %d in use", p.Name, strconv.FormatUint(uint64(p.Slots), 10), p.Used)
		}),
	}
	cmd.Flags().Uint32Var(&slots, "slots", 0, "number `N` of slots that its tasks share")
	return cmd
}

func poolRemove(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "remove POOL",
		Short:             "Delete a pool",
		Example:           "  windrow queue pool remove database",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(poolNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Pools.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return a.removed(args[0], "pool "+args[0])
		}),
	}
}
