package main

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

func tlsCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "tls",
		Short:   "Create certificates for the nodes of a cluster",
		Example: "  windrow cluster tls init n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3",
	})
	cmd.AddCommand(tlsInit(a), tlsRotate(a))
	return cmd
}

func tlsInit(a *app) *cobra.Command {
	var (
		workers, limits []string
		dir             string
		days            int
	)
	cmd := &cobra.Command{
		Use:   "init [SERVER=HOST ...]",
		Short: "Create a certificate authority, and certificates for nodes",
		Long: `Create a certificate authority, and a certificate for each given node. The authority
consists of ca.pem and ca.key. If these files exist, the command uses them: run it again
to add nodes, or to renew certificates before they expire.

HOST is the IP address or DNS name at which other nodes and clients reach the server;
separate several by commas. The files of the server n1 are n1.pem and n1.key. Nodes that
only run tasks get fewer rights with --worker.

Copy ca.pem to all nodes and clients, and the files of each node to that node only. Keep
ca.key offline: everybody who has it can join the cluster.`,
		Example: `  windrow cluster tls init n1=10.0.0.1 n2=10.0.0.2,n2.example.com n3=10.0.0.3 --worker w1=10.0.0.9
  windrowd --tls-ca ca.pem --tls-cert n1.pem --tls-key n1.key --raft-addr 10.0.0.1:8090`,
		Args: want(0, -1),
		RunE: func(_ *cobra.Command, servers []string) error {
			if err := checkDays(days); err != nil {
				return err
			}
			nodes, err := parseNodes(servers, workers, limits)
			if err != nil {
				return err
			}
			ca, created, err := openAuthority(dir, a.certificateTime())
			if err != nil {
				return err
			}
			files := []string{}
			if created {
				files = append(files, caCertName, caKeyName)
			}
			for _, n := range nodes {
				if err := ca.issue(n, filepath.Join(dir, n.name), a.certificateTime(), time.Duration(days)*24*time.Hour); err != nil {
					return fmt.Errorf("create a certificate for %s: %w", n.name, err)
				}
				files = append(files, n.name+".pem", n.name+".key")
			}
			if len(files) == 0 {
				return usagef("the authority %s exists already: name the nodes that need certificates, such as n1=10.0.0.1", filepath.Join(dir, caCertName))
			}
			for i := range files {
				files[i] = filepath.Join(dir, files[i])
			}
			return a.say(map[string][]string{"files": files}, "wrote %s", strings.Join(files, ", "))
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&workers, "worker", nil, "`NAME=HOST` of a node with --role worker; repeatable")
	workerNamespacesFlag(cmd, &limits)
	f.StringVar(&dir, "dir", ".", "`FOLDER` for the files")
	f.IntVar(&days, "days", 365, "number of `DAYS` for which the nodes' certificates are valid")
	return cmd
}

func checkDays(days int) error {
	if days < 1 || days > 3650 {
		return usagef("--days %d: must be from 1 to 3650", days)
	}
	return nil
}

// certificateTime returns the time from which new certificates are valid. The clocks of
// other machines may be behind.
func (a *app) certificateTime() time.Time { return a.now().Add(-time.Hour) }

// certifiedNode is a node that needs a certificate.
type certifiedNode struct {
	name       string
	role       string
	hosts      []string
	namespaces string // to which a worker is limited, separated by commas; empty for all
}

func parseNodes(servers, workers, limits []string) (nodes []certifiedNode, err error) {
	names := map[string]bool{"ca": true}
	for i, text := range slices.Concat(servers, workers) {
		n := certifiedNode{role: "server"}
		if i >= len(servers) {
			n.role = "worker"
		}
		name, hosts, ok := strings.Cut(text, "=")
		if !ok {
			hosts = name
		}
		for host := range strings.SplitSeq(hosts, ",") {
			host = strings.Trim(host, "[]")
			if host == "" || strings.ContainsAny(host, "/ ") || strings.Contains(host, ":") && net.ParseIP(host) == nil {
				return nil, usagef("%q: use NAME=HOST, with an IP address or DNS name without a port", text)
			}
			n.hosts = append(n.hosts, host)
		}
		if n.name = name; !filepath.IsLocal(name) || filepath.Base(name) != name || names[name] {
			return nil, usagef("%q: each node needs a name of its own, which is also that of its files", text)
		}
		names[name] = true
		nodes = append(nodes, n)
	}
	return nodes, limitWorkers(nodes, limits)
}

func workerNamespacesFlag(cmd *cobra.Command, limits *[]string) {
	cmd.Flags().StringArrayVar(limits, "worker-namespaces", nil, "`NAME=A,B` limits the certificate of a worker to its name and these namespaces; repeatable")
}

// limitWorkers applies the values of --worker-namespaces.
func limitWorkers(nodes []certifiedNode, limits []string) error {
	for _, text := range limits {
		name, list, _ := strings.Cut(text, "=")
		i := slices.IndexFunc(nodes, func(n certifiedNode) bool { return n.name == name && n.role == "worker" && n.namespaces == "" })
		if i < 0 || slices.ContainsFunc(strings.Split(list, ","), func(n string) bool { return !moduleNamePattern.MatchString(n) }) {
			return usagef("--worker-namespaces %q: use NAME=NAMESPACE,NAMESPACE once for a name in --worker", text)
		}
		nodes[i].namespaces = list
	}
	return nil
}
