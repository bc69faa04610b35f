package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func clusterCommand(a *app, audit *cobra.Command) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "cluster",
		Short:   "Manage nodes, workers, backups, certificates and the audit trail",
		Example: "  windrow cluster status\n  windrow cluster transfer node-2",
	})
	cmd.AddCommand(clusterInit(a), clusterWait(a), clusterStatus(a), clusterJoin(a), clusterRemove(a), clusterTransfer(a),
		workerCommand(a), doctorCommand(a), backupCommand(a), restoreCommand(a), tlsCommand(a), secretsKeyCommand(a), audit)
	return cmd
}

func clusterStatus(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "status",
		Short:   "Show the nodes, the leader and their progress",
		Example: "  windrow cluster status\n  windrow cluster status -o json",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			s, err := c.Cluster.Get(cmd.Context())
			if err != nil {
				return err
			}
			return a.showCluster(s)
		}),
	}
}

func (a *app) showCluster(s *wire.Cluster) error {
	if a.json() {
		return a.printJSON(s)
	}
	leader := s.Leader
	if leader == "" {
		leader = "none"
	}
	fmt.Fprintf(a.out, "Leader %s, term %d, index %d; answered by %s\n\n", clean(leader), s.Term, s.Index, clean(s.Node))
	if s.StateMachineVersion > 0 {
		fmt.Fprintf(a.out, "State machine version %d\n\n", s.StateMachineVersion)
	}
	t := newTable("NODE", "STATE", "ROLE", "?VOTES", "HTTP", "?RAFT", "?>INDEX", "?VERSION", "?>SUPPORTS")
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
		t.row(n.ID, n.State, n.Role, votes, n.HTTPAddr, n.RaftAddr, index, n.Version, supports)
	}
	if err := t.write(a.out, a.screen); err != nil {
		return err
	}
	for _, n := range s.Nodes {
		if n.Problem != "" {
			fmt.Fprintf(a.out, "\nProblem on %s: %s\n", clean(n.ID), clean(n.Problem))
		}
	}
	return a.showIsolated(s.IsolatedEntries)
}

// showIsolated lists log entries that made the state machine panic.
func (a *app) showIsolated(list []wire.IsolatedEntry) error {
	if len(list) == 0 {
		return nil
	}
	fmt.Fprintf(a.out, "\nIsolated log entries: the state machine panicked and skipped a part of each. Please report them with their files.\n\n")
	t := newTable(">INDEX", "AT", "PANIC", "FILE")
	for _, e := range list {
		t.row(fmt.Sprint(e.Index), e.At.UTC().Format(time.RFC3339), e.Panic, e.File)
	}
	return t.write(a.out, a.screen)
}

func clusterJoin(a *app) *cobra.Command {
	var node wire.Join
	cmd := &cobra.Command{
		Use:   "join NODE --http-addr HOST:PORT --raft-addr HOST:PORT",
		Short: "Add a node to the cluster manually",
		Long: `Add a node to the cluster. Nodes that are started with windrowd --join do this
automatically. Use this command to change the address of a node.`,
		Example: "  windrow cluster join node-3 --http-addr 10.0.0.3:8080 --raft-addr 10.0.0.3:8090",
		Args:    want(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			node.ID = args[0]
			if node.HTTPAddr == "" || node.RaftAddr == "" {
				return usagef("--http-addr and --raft-addr are required; or start the node with windrowd --join %s", a.firstServer())
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			s, err := c.Cluster.JoinNode(cmd.Context(), node)
			if err != nil {
				return err
			}
			return a.showCluster(s)
		},
	}
	f := cmd.Flags()
	f.StringVar(&node.HTTPAddr, "http-addr", "", "`HOST:PORT` of its HTTP server, as other nodes reach it")
	f.StringVar(&node.RaftAddr, "raft-addr", "", "`HOST:PORT` of its Raft server, as other nodes reach it")
	f.StringVar(&node.Role, "role", "", "`ROLE` of the node: all, server or worker (default all)")
	complete(cmd, "role", "all", "server", "worker")
	return cmd
}

func (a *app) firstServer() string {
	if len(a.servers) > 0 {
		return a.servers[0]
	}
	return windrow.DefaultServer
}

func clusterRemove(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "remove NODE",
		Short:             "Delete a node from the cluster permanently",
		Example:           "  windrow cluster remove node-3",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(nodeIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Cluster.RemoveNode(cmd.Context(), args[0]); err != nil {
				return err
			}
			return a.removed(args[0], "node "+args[0])
		}),
	}
}

func clusterTransfer(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "transfer [NODE]",
		Short:             "Transfer leadership to a node, or to the most suitable one",
		Example:           "  windrow cluster transfer\n  windrow cluster transfer node-2",
		Args:              want(0, 1),
		ValidArgsFunction: a.completeFirst(nodeIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Cluster.TransferLeader(cmd.Context(), strings.Join(args, "")); err != nil {
				return err
			}
			s, err := c.Cluster.Get(cmd.Context())
			if err != nil {
				return err
			}
			return a.showCluster(s)
		}),
	}
}

func workerList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the workers and their load",
		Example: "  windrow cluster worker list",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := newTable("NODE", "STATE", ">BUSY", ">CONCURRENCY", "?>CPU", "?>MEMORY", "?>DISK FREE", "QUEUES", "?LABELS", "?CONNECTED", "?>PREFETCH")
			return showList(a, c.Workers.List(cmd.Context()), 0, t, func(w wire.Worker) []string {
				return []string{w.ID, workerState(&w, a.now()), fmt.Sprint(w.Outstanding), fmt.Sprint(w.Concurrency), cpuUse(&w.MachineUsage), memoryUse(&w.MachineUsage),
					diskFree(&w.MachineUsage), servedQueues(&w), strings.Join(w.Labels, ","), ago(a.now(), w.ConnectedAt.Time), fmt.Sprint(w.Prefetch)}
			})
		}),
	}
}

func servedQueues(w *wire.Worker) string {
	if len(w.Queues) == 0 {
		return "all"
	}
	return strings.Join(w.Queues, ",")
}

// workerState returns the state of a worker, and for a lost one since when.
func workerState(w *wire.Worker, now time.Time) string {
	if w.LostAt.IsZero() {
		return w.State
	}
	return w.State + " " + ago(now, w.LostAt.Time)
}

func cpuUse(u *wire.MachineUsage) string {
	if u.CPUPercent == 0 {
		return ""
	}
	return fmt.Sprintf("%.0f %%", u.CPUPercent)
}

func memoryUse(u *wire.MachineUsage) string {
	if u.MemoryBytes == 0 {
		return ""
	}
	return size(u.MemoryBytes)
}

func diskFree(u *wire.MachineUsage) string {
	if u.DiskTotalBytes == 0 {
		return ""
	}
	return fmt.Sprintf("%s of %s", size(u.DiskFreeBytes), size(u.DiskTotalBytes))
}
