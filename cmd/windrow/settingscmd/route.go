package settingscmd

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/callargs"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) routeCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:   "route",
		Short: "Set default options for tasks by name",
		Long: "Set default options for tasks by name. " +
			"Windrow uses the first route whose pattern matches.\nA route sets only options that neither the call nor the module's defaults set.\n" +
			"In a pattern, * matches any text, ? one character, and [a-z] one character of a range.",
		Example: "  windrow queue route set 'etl.*' --queue heavy\n  windrow queue route list",
	})
	cmd.AddCommand(g.routeList(), g.routeSet(), g.routeDelete())
	return cmd
}

func (g *Group) routeList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the routes in their order",
		Example: "  windrow queue route list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			routes, err := c.Routes.Get(cmd.Context())
			if err != nil {
				return err
			}
			return g.showRoutes(routes)
		}),
	}
}

func (g *Group) showRoutes(list *wire.Routes) error {
	if g.app.JSON() {
		return g.app.PrintJSON(list)
	}
	t := terminal.NewTable("MATCH", "QUEUE", ">PRIORITY", "OTHERS")
	for i := range list.Routes {
		r := &list.Routes[i]
		priority := ""
		if r.Priority != nil {
			priority = fmt.Sprint(*r.Priority)
		}
		t.Row(r.Match, r.Queue, priority, strings.Join(otherOptions(r), " "))
	}
	return t.Write(g.app.Out, g.app.Screen)
}

// otherOptions lists the options of a route other than queue and priority.
func otherOptions(r *wire.Route) []string {
	var out []string
	for _, option := range wire.Options(wire.ScopeTask) {
		value := reflect.ValueOf(r.Call).FieldByIndex(option.Index)
		switch {
		case value.IsZero(), option.Key == "queue", option.Key == "priority":
		case option.Members() != nil, value.Kind() == reflect.Map, value.Kind() == reflect.Slice:
			out = append(out, option.Key+"=…")
		default:
			out = append(out, fmt.Sprintf("%s=%v", option.Key, reflect.Indirect(value)))
		}
	}
	return out
}

func (g *Group) routeSet() *cobra.Command {
	var flags callargs.Flags
	var unset []string
	var first bool
	cmd := &cobra.Command{
		Use:   "set PATTERN",
		Short: "Create or update a route",
		Long:  "Create a route at the end of the list, or update the route with this pattern. An update\nchanges only the options that you name.",
		Example: `  windrow queue route set 'etl.*' --queue heavy --priority 3
  windrow queue route set etl.ping --queue fast --first
  windrow queue route set '*' --option result_ttl=1h`,
		Args: cli.ArgCount(1, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			update, err := flags.Update(g.app.In)
			if err != nil {
				return err
			}
			routes, err := updateRoutes(cmd.Context(), c, func(routes []wire.Route) ([]wire.Route, error) {
				fields := cli.ObjectOf(wire.Route{Match: args[0]})
				if i := slices.IndexFunc(routes, func(r wire.Route) bool { return r.Match == args[0] }); i >= 0 {
					fields = cli.ObjectOf(routes[i])
				}
				var route wire.Route
				if err := cmp.Or(update.Apply(fields), fields.Unset(unset), fields.Decode(&route)); err != nil {
					return nil, err
				}
				return withRoute(routes, &route, first), nil
			})
			if err != nil {
				return err
			}
			return g.showRoutes(routes)
		}),
	}
	flags.AddOptions(g.app, cmd, wire.ScopeTask)
	flags.TakeArgv(cmd)
	cmd.Flags().BoolVar(&first, "first", false, "move the route to the top of the list")
	cli.UnsetVar(cmd, &unset, "timeout")
	return cmd
}

func (g *Group) routeDelete() *cobra.Command {
	return &cobra.Command{
		Use:     "delete PATTERN",
		Short:   "Delete a route",
		Example: "  windrow queue route delete 'etl.*'",
		Args:    cli.ArgCount(1, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			found := false // in any try: the client may have repeated a request that had already removed the route
			_, err := updateRoutes(cmd.Context(), c, func(routes []wire.Route) ([]wire.Route, error) {
				matches := func(r wire.Route) bool { return r.Match == args[0] }
				found = found || slices.ContainsFunc(routes, matches)
				if !found {
					return nil, cli.Usagef("no route for %s: `windrow queue route list` lists all routes", terminal.Quote(args[0]))
				}
				return slices.DeleteFunc(routes, matches), nil
			})
			if err != nil {
				return err
			}
			return g.app.Removed(args[0], "route "+args[0])
		}),
	}
}

// withRoute replaces the route with the same pattern, or appends a new one. With first, it moves to the front.
func withRoute(routes []wire.Route, route *wire.Route, first bool) []wire.Route {
	same := func(r wire.Route) bool { return r.Match == route.Match }
	if first {
		return slices.Insert(slices.DeleteFunc(routes, same), 0, *route)
	}
	if at := slices.IndexFunc(routes, same); at >= 0 {
		routes[at] = *route
		return routes
	}
	return append(routes, *route)
}

// updateRoutes applies a change to the current routes. The cluster stores them as one list,
// so it starts again if somebody else has changed any route in the meantime.
func updateRoutes(ctx context.Context, c *windrow.Client, change func([]wire.Route) ([]wire.Route, error)) (saved *wire.Routes, err error) {
	err = windrow.RetryOnConflict(ctx, func() error {
		old, err := c.Routes.Get(ctx)
		if err != nil {
			return err
		}
		routes, err := change(old.Routes)
		if err != nil {
			return err
		}
		saved, err = c.Routes.Put(ctx, routes, windrow.IfVersion(old.Version))
		return err
	})
	return saved, err
}
