package settingscmd

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// NamespaceCommand returns the command "namespace".
func (g *Group) NamespaceCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "namespace",
		Short:   "Manage namespaces: set quotas, stop and resume",
		Example: "  windrow namespace set batch --quota running=8\n  windrow namespace stop batch",
	})
	cmd.AddCommand(g.namespaceList(), g.namespaceShow(), g.namespaceSet(), g.namespaceDelete(), g.namespaceStop(), g.namespaceResume())
	return cmd
}

func (g *Group) namespaceList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List namespaces with their usage",
		Example: "  windrow namespace list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NAME", "STATE", ">TASKS", ">RUNNING", ">BYTES", "?>SCHEDULES")
			return cli.ShowList(g.app, c.Namespaces.List(cmd.Context()), 0, t, func(n wire.Namespace) []string {
				return []string{n.Name, namespaceState(&n), quotaUsed(n.Quotas["tasks"]), quotaUsed(n.Quotas["running"]), quotaUsed(n.Quotas["bytes"]),
					quotaUsed(n.Quotas["schedules"])}
			})
		}),
	}
}

func namespaceState(n *wire.Namespace) string {
	if n.Stopped {
		return "stopped"
	}
	return "active"
}

func quotaUsed(q wire.Quota) string {
	if q.Used == nil {
		return "-"
	}
	return strconv.FormatInt(*q.Used, 10)
}

// quotaText formats a quota as "used of limit".
func quotaText(q wire.Quota) string {
	text := "no limit"
	if q.Limit != nil {
		text = "limit " + strconv.FormatInt(*q.Limit, 10)
	}
	if q.Used != nil {
		text = strconv.FormatInt(*q.Used, 10) + " used, " + text
	}
	if !q.Set {
		text += " (default)"
	}
	return text
}

func namespaceFields(f *terminal.Fields, n *wire.Namespace) {
	f.Add("Name", n.Name)
	f.Add("Description", n.Description)
	f.Add("State", namespaceState(n))
	f.Add("Network", strings.Join(n.Network, ", "))
	if n.NodeIdentity {
		f.Add("Node identity", "allowed")
	}
	for _, name := range slices.Sorted(maps.Keys(n.Quotas)) {
		f.Add(name, quotaText(n.Quotas[name]))
	}
}

func (g *Group) namespaceShow() *cobra.Command {
	return &cobra.Command{
		Use:               "show NAME",
		Short:             "Show a namespace with its quotas",
		Example:           "  windrow namespace show batch",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.NamespaceNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			n, err := c.Namespaces.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Show(n, func(f *terminal.Fields) { namespaceFields(f, n) })
		}),
	}
}

func (g *Group) namespaceSet() *cobra.Command {
	var quotas, network []string
	var about string
	var nodeIdentity bool
	cmd := &cobra.Command{
		Use:   "set NAME",
		Short: "Set the quotas and access of a namespace",
		Long: "Update a namespace. Quotas that you do not name stay unchanged. A quota is NAME=N,\nNAME=none for no limit, or NAME=default. " +
			"`windrow namespace show NAME` lists the quotas. A new\nlimit applies only to new work.",
		Example:           "  windrow namespace set batch --quota tasks=500000 --quota running=8\n  windrow namespace set shop --network public",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.NamespaceNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			set, err := quotasGiven(quotas)
			if err != nil {
				return err
			}
			settings := wire.NamespaceSettings{Quotas: set, Network: network}
			if cmd.Flags().Changed("description") {
				settings.Description = &about
			}
			if cmd.Flags().Changed("node-identity") {
				settings.NodeIdentity = &nodeIdentity
			}
			if len(set) == 0 && settings.Description == nil && network == nil && settings.NodeIdentity == nil {
				return cli.Usagef("nothing to set: use --quota NAME=N, --network HOSTS or --description TEXT")
			}
			n, err := c.Namespaces.Update(cmd.Context(), args[0], settings)
			if err != nil {
				return err
			}
			return g.app.Show(n, func(f *terminal.Fields) { namespaceFields(f, n) })
		}),
	}
	cmd.Flags().StringArrayVar(&quotas, "quota", nil, "limit `NAME=N`; repeatable")
	cmd.Flags().StringSliceVar(&network, "network", nil, "`HOSTS` that tasks can ask for: public for the whole internet, names, *.example.com, or '' for none")
	cmd.Flags().BoolVar(&nodeIdentity, "node-identity", false, "let connections to AWS use the identity of the workers; =false to stop that")
	cmd.Flags().StringVar(&about, "description", "", "description `TEXT`")
	return cmd
}

// quotasGiven parses quotas in the form NAME=N.
func quotasGiven(list []string) (map[string]*int64, error) {
	set := map[string]*int64{}
	for _, q := range list {
		name, value, ok := strings.Cut(q, "=")
		if !ok || name == "" {
			return nil, cli.Usagef("--quota %s: use NAME=N, for instance tasks=100000", q)
		}
		switch value {
		case "default":
			set[name] = nil
		case "none":
			set[name] = new(int64(-1))
		default:
			n, err := strconv.ParseInt(value, 10, 64)
			if err != nil || n < 1 {
				return nil, cli.Usagef("--quota %s: the limit must be a positive number, none or default", q)
			}
			set[name] = &n
		}
	}
	return set, nil
}

func (g *Group) namespaceDelete() *cobra.Command {
	return &cobra.Command{
		Use:   "delete NAME",
		Short: "Delete the settings of a namespace",
		Long: "Delete the settings of a namespace. This restores the default quotas, and resumes\n" +
			"the namespace if it was stopped. Its tasks and modules are kept.",
		Example:           "  windrow namespace delete batch",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.NamespaceNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Namespaces.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return g.app.Removed(args[0], "settings of namespace "+args[0])
		}),
	}
}

func (g *Group) namespaceStop() *cobra.Command {
	var revoke bool
	cmd := &cobra.Command{
		Use:   "stop NAME",
		Short: "Stop a namespace, including its running tasks",
		Long: "Stop the running tasks of a namespace, and start no new ones until you resume it. New\nwork is rejected. Waiting tasks are kept. " +
			"Interrupted tasks return to their queues,\nunless they run at most once. With --revoke, revoke all tasks and cancel all runs.",
		Example:           "  windrow namespace stop batch\n  windrow namespace stop batch --revoke",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.NamespaceNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			n, err := c.Namespaces.Stop(cmd.Context(), args[0], revoke)
			if err != nil {
				return err
			}
			return g.app.Say(n, "namespace %s is stopped; resume it with: windrow namespace resume %s", n.Name, n.Name)
		}),
	}
	cmd.Flags().BoolVar(&revoke, "revoke", false, "also revoke its waiting tasks and cancel its runs")
	return cmd
}

func (g *Group) namespaceResume() *cobra.Command {
	return &cobra.Command{
		Use:               "resume NAME",
		Short:             "Resume a stopped namespace",
		Example:           "  windrow namespace resume batch",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.NamespaceNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			n, err := c.Namespaces.Resume(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Say(n, "namespace %s is active", n.Name)
		}),
	}
}
