// Package clustercmd implements the commands that set up and operate a cluster: nodes, certificates, keys and backups.
package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Group builds and runs the commands of this package.
type Group struct{ app *cli.App }

// New returns the commands for one invocation of the program.
func New(app *cli.App) *Group { return &Group{app: app} }

// ClusterCommand returns the command "cluster".
func (g *Group) ClusterCommand(audit *cobra.Command) *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "cluster",
		Short:   "Manage nodes, workers, backups, certificates and the audit trail",
		Example: "  windrow cluster status\n  windrow cluster transfer node-2",
	})
	cmd.AddCommand(g.clusterInit(), g.clusterStatus(), g.clusterJoin(), g.clusterRemove(), g.clusterTransfer(),
		g.workerCommand(), g.doctorCommand(), g.backupCommand(), g.restoreCommand(), g.resumeCommand(), g.tlsCommand(), g.secretsKeyCommand(), audit)
	return cmd
}

func (g *Group) clusterStatus() *cobra.Command {
	var wait bool
	timeout := 5 * time.Minute
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the nodes, the leader and the progress of replication",
		Long: `Show the nodes, the leader and the progress of replication.

With --wait, first wait until the cluster has a leader and every server has caught up. Use
this after you start, upgrade or replace a server, before you move on to the next one.`,
		Example: "  windrow cluster status\n  windrow cluster status --wait --timeout 1h",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			read := c.Cluster.Get
			if wait {
				read = func(ctx context.Context) (*wire.Cluster, error) { return g.waitForServers(ctx, c) }
			}
			s, err := read(ctx)
			if err != nil {
				return err
			}
			return g.showCluster(s)
		}),
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "wait until all servers are up and have caught up")
	cmd.Flags().DurationVar(&timeout, "timeout", timeout, "give up after this `DURATION`")
	return cmd
}

func (g *Group) showCluster(s *wire.Cluster) error {
	if g.app.JSON() {
		return g.app.PrintJSON(s)
	}
	leader := s.Leader
	if leader == "" {
		leader = "none"
	}
	fmt.Fprintf(g.app.Out, "Leader %s, term %d, index %d; answered by %s\n\n", terminal.Clean(leader), s.Term, s.Index, terminal.Clean(s.Node))
	if s.StateMachineVersion > 0 {
		fmt.Fprintf(g.app.Out, "State machine version %d\n\n", s.StateMachineVersion)
	}
	t := terminal.NewTable("NODE", "STATE", "ROLE", "?VOTES", "HTTP", "?RAFT", "?>INDEX", "?VERSION", "?>SUPPORTS")
	for _, n := range s.Nodes {
		votes, index := "no", ""
		if n.Voter {
			votes = "yes"
		}
		if n.Index > 0 {
			index = fmt.Sprint(n.Index)
		}
		supports := ""
		if n.StateMachineVersion > 0 {
			supports = fmt.Sprint(n.StateMachineVersion)
		}
		t.Row(n.ID, n.State, n.Role, votes, n.HTTPAddr, n.RaftAddr, index, n.Version, supports)
	}
	if err := t.Write(g.app.Out, g.app.Screen); err != nil {
		return err
	}
	for _, n := range s.Nodes {
		if n.Problem != "" {
			fmt.Fprintf(g.app.Out, "\nProblem on %s: %s\n", terminal.Clean(n.ID), terminal.Clean(n.Problem))
		}
	}
	return g.showIsolated(s.IsolatedEntries)
}

// showIsolated lists log entries that made the state machine panic.
func (g *Group) showIsolated(list []wire.IsolatedEntry) error {
	if len(list) == 0 {
		return nil
	}
	fmt.Fprintf(g.app.Out, "\nIsolated log entries: the state machine panicked and skipped a part of each. Please report them with their files.\n\n")
	t := terminal.NewTable(">INDEX", "AT", "PANIC", "FILE")
	for _, e := range list {
		t.Row(fmt.Sprint(e.Index), e.At.UTC().Format(time.RFC3339), e.Panic, e.File)
	}
	return t.Write(g.app.Out, g.app.Screen)
}

func (g *Group) clusterJoin() *cobra.Command {
	var node wire.Join
	cmd := &cobra.Command{
		Use:   "join NODE --http-addr HOST:PORT --raft-addr HOST:PORT",
		Short: "Add a node to the cluster manually",
		Long: `Add a node to the cluster. Nodes that are started with windrowd --join do this
automatically. Use this command to change the address of a node.`,
		Example: "  windrow cluster join node-3 --http-addr 10.0.0.3:8080 --raft-addr 10.0.0.3:8090",
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			node.ID = args[0]
			if node.HTTPAddr == "" || node.RaftAddr == "" {
				return cli.Usagef("--http-addr and --raft-addr are required; or start the node with windrowd --join %s", g.firstServer())
			}
			c, err := g.app.Connect()
			if err != nil {
				return err
			}
			s, err := c.Cluster.JoinNode(cmd.Context(), node)
			if err != nil {
				return err
			}
			return g.showCluster(s)
		},
	}
	f := cmd.Flags()
	f.StringVar(&node.HTTPAddr, "http-addr", "", "`HOST:PORT` of its HTTP server, as other nodes reach it")
	f.StringVar(&node.RaftAddr, "raft-addr", "", "`HOST:PORT` of its Raft server, as other nodes reach it")
	f.StringVar(&node.Role, "role", "", "`ROLE` of the node: all, server or worker (default all)")
	cli.Complete(cmd, "role", "all", "server", "worker")
	return cmd
}

func (g *Group) firstServer() string {
	if len(g.app.Servers) > 0 {
		return g.app.Servers[0]
	}
	return windrow.DefaultServer
}

func (g *Group) clusterRemove() *cobra.Command {
	return &cobra.Command{
		Use:               "remove NODE",
		Short:             "Remove a node from the cluster permanently",
		Example:           "  windrow cluster remove node-3",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.NodeIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Cluster.RemoveNode(cmd.Context(), args[0]); err != nil {
				return err
			}
			return g.app.Removed(args[0], "node "+args[0])
		}),
	}
}

func (g *Group) clusterTransfer() *cobra.Command {
	return &cobra.Command{
		Use:               "transfer [NODE]",
		Short:             "Transfer leadership to a node, or to the most suitable one",
		Example:           "  windrow cluster transfer\n  windrow cluster transfer node-2",
		Args:              cli.ArgCount(0, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.NodeIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Cluster.TransferLeader(cmd.Context(), strings.Join(args, "")); err != nil {
				return err
			}
			s, err := c.Cluster.Get(cmd.Context())
			if err != nil {
				return err
			}
			return g.showCluster(s)
		}),
	}
}

func (g *Group) workerList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the workers and their load",
		Example: "  windrow cluster worker list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NODE", "STATE", ">BUSY", ">CONCURRENCY", "?>CPU", "?>MEMORY", "?>DISK FREE", "QUEUES", "?LABELS", "?CONNECTED", "?>PREFETCH",
				"?NAMESPACES", "?MISSING SANDBOX LAYERS")
			return cli.ShowList(g.app, c.Workers.List(cmd.Context()), 0, t, func(w wire.Worker) []string {
				return []string{w.ID, cli.WorkerState(&w, g.app.Now()), fmt.Sprint(w.Outstanding),
					fmt.Sprint(w.Concurrency), cli.CPUUse(&w.MachineUsage), cli.MemoryUse(&w.MachineUsage),
					cli.DiskFree(&w.MachineUsage), cli.ServedQueues(&w), strings.Join(w.Labels, ","), g.app.Ago(w.ConnectedAt.Time), fmt.Sprint(w.Prefetch),
					strings.Join(w.Namespaces, ","), strings.Join(w.MissingLayers, ",")}
			})
		}),
	}
}

// askClusterEvery is the time between two looks at the cluster.
const askClusterEvery = 200 * time.Millisecond

// waitForServers returns the status of the cluster once all servers are ready. Until then,
// it prints what it waits for. A new cluster stores the administrator's token just after it
// has a leader, so even a refused token is no reason to give up.
func (g *Group) waitForServers(ctx context.Context, c *windrow.Client) (*wire.Cluster, error) {
	var known uint64 // the index that all servers must reach
	reason := ""
	for {
		s, err := c.Cluster.Get(ctx)
		if err == nil {
			known = cmp.Or(known, s.Index)
			err = unready(s, known)
		}
		if err == nil {
			return s, nil
		}
		if ctx.Err() == nil && err.Error() != reason {
			reason = err.Error()
			fmt.Fprintln(g.app.Err, "waiting:", terminal.Clean(reason))
		}
		select {
		case <-time.After(askClusterEvery):
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return nil, cli.FailCheck(fmt.Errorf("the cluster is not ready: %s", cmp.Or(reason, err.Error())))
			}
			return nil, ctx.Err()
		}
	}
}

// unready returns an error that names a server that is not ready, or nil.
func unready(s *wire.Cluster, index uint64) error {
	if s.Leader == "" {
		return errors.New("the cluster has no leader")
	}
	for _, n := range s.Nodes {
		switch {
		case n.Role == "worker":
		case n.State == "unreachable":
			return fmt.Errorf("%s does not answer", n.ID)
		case n.Problem != "":
			return fmt.Errorf("%s: %s", n.ID, n.Problem)
		case !n.Voter || n.Index < index:
			return fmt.Errorf("%s does not have all data yet", n.ID)
		}
	}
	return nil
}

func (g *Group) doctorCommand() *cobra.Command {
	var queueName string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Find out what is wrong with the cluster, and what to do",
		Long: `Check the clocks, disks, limits, certificates, versions, secrets and sandboxes of all nodes,
and suggest a fix for each problem. The exit code is 1 if there is an error, and 0 if there
are only warnings.`,
		Example: "  windrow cluster doctor\n  windrow cluster doctor -o json",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			d, err := c.Cluster.Diagnose(cmd.Context(), queueName)
			if err != nil {
				return err
			}
			if !g.app.JSON() {
				g.showDiagnosis(d)
			} else if err := g.app.PrintJSON(d); err != nil {
				return err
			}
			errors := 0
			for _, f := range d.Findings {
				if f.Severity == wire.SeverityError {
					errors++
				}
			}
			if errors > 0 {
				return cli.FailCheck(fmt.Errorf("errors found: %d", errors))
			}
			return nil
		}),
	}
	cmd.Flags().StringVar(&queueName, "queue", "", "test database connections from a worker of this `QUEUE`")
	g.app.CompleteFlag(cmd, "queue", cli.QueueNames)
	return cmd
}

func (g *Group) showDiagnosis(d *wire.Diagnosis) {
	fmt.Fprintf(g.app.Out, "Examined %s\n", terminal.Clean(strings.Join(d.Nodes, ", ")))
	if len(d.Findings) == 0 {
		fmt.Fprintln(g.app.Out, "No problems found")
	}
	cli.ShowFindings(g.app.Out, d.Findings)
}
