package settingscmd

import (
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

func (g *group) routeCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:   "route",
		Short: "Set default options for tasks by name",
		Long: "Set default options for tasks by name. " +
			"Windrow uses the first route whose pattern matches.\nA route sets only options that neither the call nor the module's defaults set.\n" +
			"In a pattern, * matches any text, ? one character, and [a-z] one character of a range.",
		Example: "  windrow queue route set 'etl.*' --queue heavy\n  windrow queue route list",
	})
	cmd.AddCommand(g.routeList(), g.routeSet(), g.routeRemove())
	return cmd
}

func (g *group) routeList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the routes in their order",
		Example: "  windrow queue route list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			routes, err := c.Routes.List(cmd.Context())
			if err != nil {
				return err
			}
			return g.showRoutes(routes)
		}),
	}
}

func (g *group) showRoutes(routes []wire.Route) error {
	if g.app.JSON() {
		return g.app.PrintJSON(wire.Routes{Routes: routes})
	}
	t := terminal.NewTable("MATCH", "QUEUE", ">PRIORITY", "OTHERS")
	for i := range routes {
		r := &routes[i]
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

// routeFlags contains the flags of `route set`.
type routeFlags struct {
	call  callargs.Flags
	first bool
}

func (f *routeFlags) add(cmd *cobra.Command) {
	f.call.AddOptions(cmd, wire.ScopeTask)
	cmd.Flags().BoolVar(&f.first, "first", false, "place the route before all others")
}

func (f *routeFlags) route(match string) (wire.Route, error) {
	options, err := f.call.Call("", nil)
	return wire.Route{Match: match, Call: options}, err
}

func (g *group) routeSet() *cobra.Command {
	var f routeFlags
	cmd := &cobra.Command{
		Use:   "set PATTERN",
		Short: "Create a route after the others, or update the one with this pattern",
		Example: "  windrow queue route set 'etl.*' --queue heavy --priority 3\n  windrow queue route set etl.ping --queue fast --first\n" +
			"  windrow queue route set '*' --result-ttl 1h",
		Args: cli.ArgCount(1, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			route, err := f.route(args[0])
			if err != nil {
				return err
			}
			routes, err := c.Routes.List(cmd.Context())
			if err != nil {
				return err
			}
			at := slices.IndexFunc(routes, func(r wire.Route) bool { return r.Match == route.Match })
			switch {
			case f.first:
				routes = slices.DeleteFunc(routes, func(r wire.Route) bool { return r.Match == route.Match })
				routes = slices.Insert(routes, 0, route)
			case at >= 0:
				routes[at] = route
			default:
				routes = append(routes, route)
			}
			if routes, err = c.Routes.Put(cmd.Context(), routes); err != nil {
				return err
			}
			return g.showRoutes(routes)
		}),
	}
	f.add(cmd)
	f.call.TakeArgv(cmd)
	g.app.CompleteFlag(cmd, "queue", cli.QueueNames)
	g.app.CompleteFlag(cmd, "pool", cli.PoolNames)
	return cmd
}

func (g *group) routeRemove() *cobra.Command {
	return &cobra.Command{
		Use:     "remove PATTERN",
		Short:   "Delete a route",
		Example: "  windrow queue route remove 'etl.*'",
		Args:    cli.ArgCount(1, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			routes, err := c.Routes.List(cmd.Context())
			if err != nil {
				return err
			}
			left := slices.DeleteFunc(slices.Clone(routes), func(r wire.Route) bool { return r.Match == args[0] })
			if len(left) == len(routes) {
				return cli.Usagef("no route for %s: `windrow queue route list` lists all routes", terminal.Quote(args[0]))
			}
			if _, err := c.Routes.Put(cmd.Context(), left); err != nil {
				return err
			}
			return g.app.Removed(args[0], "route "+args[0])
		}),
	}
}
