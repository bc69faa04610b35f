package clustercmd

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/internal/secretfile"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// Files that `windrow cluster init` writes for all nodes together. Each node also has a
// folder of its own.
const (
	adminTokenName = "admin.token"
	adminEnvName   = "admin.env"
	secretsKeyName = "secrets.key"
	configName     = "windrowd.yaml"
)

// The ports of all nodes.
const (
	httpPort = "8080"
	raftPort = "8090"
)

func (g *Group) clusterInit() *cobra.Command {
	var (
		workers, limits []string
		dir             string
		days            int
	)
	cmd := &cobra.Command{
		Use:   "init SERVER=HOST ...",
		Short: "Write the configuration, certificates and keys of a cluster",
		Long: `Write a folder for each node, with its configuration, certificate and keys. Copy its
content to /etc/windrow on that node, and start the service windrowd there. The servers
then find each other and create the cluster.

HOST is the IP address or DNS name at which other nodes and clients reach the node; separate
several by commas. Nodes that only run tasks get fewer permissions with --worker.

To use the cluster as administrator, run ". windrow-cluster/admin.env" in your shell.

Keep the whole folder in a safe place: it contains the keys of the cluster, and you need it
to restore a backup. To add, move or replace nodes, or to renew their certificates, run the
command again with all nodes. It keeps the keys, the administrator's token, and your own
options at the end of each windrowd.yaml.`,
		Example: `  windrow cluster init n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3
  windrow cluster init n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3 --worker w1=10.0.0.9`,
		Args: cli.ArgCount(1, -1),
		RunE: func(_ *cobra.Command, servers []string) error {
			if err := checkDays(days); err != nil {
				return err
			}
			nodes, err := parseNodes(servers, workers, limits)
			if err != nil {
				return err
			}
			for _, n := range nodes {
				if !regexp.MustCompile(nodeName).MatchString(n.name) {
					return cli.Usagef("%q is not a valid node name: use up to 63 letters, digits, '-', '_' and '.', as in n1=10.0.0.1", n.name)
				}
			}
			if err := checkAddresses(nodes); err != nil {
				return err
			}
			plan := clusterPlan{dir: dir, nodes: nodes}
			if err := plan.write(g.certificateTime(), time.Duration(days)*24*time.Hour); err != nil {
				return err
			}
			return g.app.Say(map[string]any{"dir": dir, "nodes": plan.names()},
				"wrote the folder %s. Copy the files in its folders %s to /etc/windrow on these nodes, and keep it in a safe place: it contains the keys of the cluster",
				dir, strings.Join(plan.names(), ", "))
		},
	}
	f := cmd.Flags()
	f.StringArrayVar(&workers, "worker", nil, "`NAME=HOST` of a node that only runs tasks; repeatable")
	workerNamespacesFlag(cmd, &limits)
	f.StringVar(&dir, "dir", "windrow-cluster", "`FOLDER` for the files")
	f.IntVar(&days, "days", 365, "number of `DAYS` for which the nodes' certificates are valid")
	return cmd
}

// checkAddresses rejects two nodes at one address, because all nodes use the same ports. A node's address is its
// first host. The others are only names in its certificate, which nodes can share, as behind a load balancer.
func checkAddresses(nodes []certifiedNode) error {
	owners := map[string]string{}
	for _, n := range nodes {
		address := strings.TrimSuffix(strings.ToLower(n.hosts[0]), ".")
		if ip := net.ParseIP(address); ip.IsLoopback() {
			address = "localhost"
		} else if ip != nil {
			address = ip.String()
		}
		if other, taken := owners[address]; taken {
			return cli.Usagef("%s and %s have the same address, %s: give each node its own machine. "+
				"To try a cluster on one machine, run make cluster in a clone of Windrow", other, n.name, address)
		}
		owners[address] = n.name
	}
	return nil
}

// nodeName is the form of names that windrowd accepts as --node-id.
const nodeName = `^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`

// clusterPlan writes the files of a new cluster.
type clusterPlan struct {
	dir   string
	nodes []certifiedNode

	token, secretsKey string
}

func (p *clusterPlan) names() []string {
	names := make([]string, len(p.nodes))
	for i, n := range p.nodes {
		names[i] = n.name
	}
	return names
}

// servers returns the addresses of all servers with the given port.
func (p *clusterPlan) servers(port string) []string {
	var list []string
	for _, n := range p.nodes {
		if n.role == "server" {
			list = append(list, net.JoinHostPort(n.hosts[0], port))
		}
	}
	return list
}

func (p *clusterPlan) write(from time.Time, valid time.Duration) error {
	ca, _, err := openAuthority(p.dir, from)
	if err != nil {
		return err
	}
	if err := p.openSecrets(); err != nil {
		return err
	}
	for _, n := range p.nodes {
		if err := p.writeNode(ca, n, from, valid); err != nil {
			return fmt.Errorf("write the files of %s: %w", n.name, err)
		}
	}
	return p.writeEnv()
}

// openSecrets reads the administrator's token and the key for secrets, or creates them.
func (p *clusterPlan) openSecrets() error {
	name := filepath.Join(p.dir, adminTokenName)
	err := secretfile.Create(name, windrow.NewToken()+"\n")
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	p.token = strings.TrimSpace(string(text))
	key, err := secretfile.Ensure(filepath.Join(p.dir, secretsKeyName))
	p.secretsKey = string(key)
	return err
}

// writeNode writes the folder of a node. Its files belong into /etc/windrow, whose group is
// that of the service, so the group can read them.
func (p *clusterPlan) writeNode(ca *authority, n certifiedNode, from time.Time, valid time.Duration) error {
	dir := filepath.Join(p.dir, n.name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := ca.issue(n, filepath.Join(dir, "node"), from, valid); err != nil {
		return err
	}
	authority, err := os.ReadFile(filepath.Join(p.dir, caCertName))
	if err != nil {
		return err
	}
	old, err := os.ReadFile(filepath.Join(dir, configName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	files := map[string]string{caCertName: string(authority), configName: p.config(n) + ownOptions(string(old))}
	if n.role == "server" {
		files[secretsKeyName] = p.secretsKey
	}
	for name, text := range files {
		if err := secretfile.Replace(filepath.Join(dir, name), text); err != nil {
			return err
		}
	}
	return shareWithGroup(dir)
}

func shareWithGroup(dir string) error {
	files, err := os.ReadDir(dir)
	for _, f := range files {
		err = errors.Join(err, os.Chmod(filepath.Join(dir, f.Name()), 0o640))
	}
	return err
}

// ownOptionsMark is the line in a node's configuration after which the administrator can add
// options.
const ownOptionsMark = "# Add your own options below this line. `windrow cluster init` keeps them.\n"

// ownOptions returns the end of a new configuration, with the options that the
// administrator has added to the old one.
func ownOptions(old string) string {
	_, own, _ := strings.Cut(old, ownOptionsMark)
	return ownOptionsMark + own
}

// config returns the configuration of a node. The node listens on all addresses, because
// its own one may be that of a gateway.
func (p *clusterPlan) config(n certifiedNode) string {
	var b strings.Builder
	option := func(key, value string) { fmt.Fprintf(&b, "%s: %s\n", key, value) }
	b.WriteString("# Written by `windrow cluster init`. `man windrowd` explains all options.\n# After a change: systemctl restart windrowd\n\n")
	option("node_id", "'"+n.name+"'") // without quotes, 01 would be a number
	option("data_dir", "/var/lib/windrow")
	option("http_addr", "':"+httpPort+"'")
	option("raft_addr", "':"+raftPort+"'")
	option("advertise_raft", "'"+net.JoinHostPort(n.hosts[0], raftPort)+"'")
	servers := p.servers(raftPort)
	option("join", "['"+strings.Join(servers, "', '")+"']")
	option("tls_ca", "/etc/windrow/"+caCertName)
	option("tls_cert", "/etc/windrow/node.pem")
	option("tls_key", "/etc/windrow/node.key")
	option("auth", "token")
	if n.role == "server" {
		option("bootstrap_expect", fmt.Sprint(len(servers)))
		option("secrets_key_file", "/etc/windrow/"+secretsKeyName)
		option("admin_token_hash", fmt.Sprintf("%x", sha256.Sum256([]byte(p.token))))
	} else {
		option("role", "worker")
	}
	b.WriteString("\n")
	return b.String()
}

// writeEnv writes a shell script that connects the administrator's shell with the cluster.
func (p *clusterPlan) writeEnv() error {
	dir, err := filepath.Abs(p.dir)
	if err != nil {
		return err
	}
	quoted := func(name string) string {
		return "'" + strings.ReplaceAll(filepath.Join(dir, name), "'", `'\''`) + "'"
	}
	return secretfile.Replace(filepath.Join(p.dir, adminEnvName), fmt.Sprintf(`export WINDROW_SERVER=https://%s
export WINDROW_TLS_CA=%s
export WINDROW_TOKEN=$(cat %s)
`, strings.Join(p.servers(httpPort), ",https://"), quoted(caCertName), quoted(adminTokenName)))
}
