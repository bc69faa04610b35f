package clustercmd

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/internal/secretfile"
)

func (g *Group) tlsCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "tls",
		Short:   "Create certificates for the nodes of a cluster",
		Example: "  windrow cluster tls init n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3",
	})
	cmd.AddCommand(g.tlsInit(), g.tlsRotate())
	return cmd
}

func (g *Group) tlsInit() *cobra.Command {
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
only run tasks get fewer permissions with --worker.

Copy ca.pem to all nodes and clients, and the files of each node to that node only. Keep
ca.key offline: anyone who has it can join the cluster.`,
		Example: `  windrow cluster tls init n1=10.0.0.1 n2=10.0.0.2,n2.example.com n3=10.0.0.3 --worker w1=10.0.0.9
  windrowd --tls-ca ca.pem --tls-cert n1.pem --tls-key n1.key --raft-addr 10.0.0.1:8090`,
		Args: cli.ArgCount(0, -1),
		RunE: func(_ *cobra.Command, servers []string) error {
			if err := checkDays(days); err != nil {
				return err
			}
			nodes, err := parseNodes(servers, workers, limits)
			if err != nil {
				return err
			}
			ca, created, err := openAuthority(dir, g.certificateTime())
			if err != nil {
				return err
			}
			files := []string{}
			if created {
				files = append(files, caCertName, caKeyName)
			}
			for _, n := range nodes {
				if err := ca.issue(n, filepath.Join(dir, n.name), g.certificateTime(), time.Duration(days)*24*time.Hour); err != nil {
					return fmt.Errorf("create a certificate for %s: %w", n.name, err)
				}
				files = append(files, n.name+".pem", n.name+".key")
			}
			if len(files) == 0 {
				return cli.Usagef("the certificate authority %s already exists: name the nodes that need certificates, such as n1=10.0.0.1", filepath.Join(dir, caCertName))
			}
			for i := range files {
				files[i] = filepath.Join(dir, files[i])
			}
			return g.app.Say(map[string][]string{"files": files}, "wrote %s", strings.Join(files, ", "))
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
		return cli.Usagef("--days %d: must be from 1 to 3650", days)
	}
	return nil
}

// certificateTime returns the time from which new certificates are valid. The clocks of
// other machines may be behind.
func (g *Group) certificateTime() time.Time { return g.app.Now().Add(-time.Hour) }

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
				return nil, cli.Usagef("%q: use NAME=HOST, with an IP address or DNS name without a port", text)
			}
			n.hosts = append(n.hosts, host)
		}
		n.name = name
		if !filepath.IsLocal(name) || filepath.Base(name) != name || names[name] {
			return nil, cli.Usagef("%q: each node needs a unique name, which is also used for its files", text)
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
		if i < 0 || slices.ContainsFunc(strings.Split(list, ","), func(n string) bool { return !cli.ModuleNamePattern.MatchString(n) }) {
			return cli.Usagef("--worker-namespaces %q: use NAME=NAMESPACE,NAMESPACE once for a name in --worker", text)
		}
		nodes[i].namespaces = list
	}
	return nil
}

func (g *Group) tlsRotate() *cobra.Command {
	var (
		dir    string
		finish bool
	)
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Replace the certificate authority",
		Long: `Replace the certificate authority while the cluster runs. Nodes use new files without a
restart. Use the folder in which windrow cluster init or windrow cluster tls init has created the
authority: all steps need the same --dir.

1. Run this command. ca.pem then contains the new and the old authority. Copy it to all
   nodes and clients.
2. Run windrow cluster init or windrow cluster tls init again, with all nodes. Copy their new
   certificates.
3. Run this command with --finish. ca.pem then contains only the new authority. Copy it to
   all nodes and clients.

The old certificates are valid until the third step. --finish refuses to continue while the
folder contains certificates of the old authority.`,
		Example: "  windrow cluster tls rotate --dir windrow-cluster\n  windrow cluster init n1=10.0.0.1 n2=10.0.0.2 n3=10.0.0.3\n" +
			"  windrow cluster tls rotate --dir " +
			"windrow-cluster --finish",
		Args: cli.ArgCount(0, 0),
		RunE: func(*cobra.Command, []string) error {
			path := filepath.Join(dir, caCertName)
			text, err := os.ReadFile(path)
			if errors.Is(err, fs.ErrNotExist) {
				return cli.Usagef("there is no %s: use --dir with the folder in which you have created the authority, such as windrow-cluster", path)
			}
			if err != nil {
				return err
			}
			first, rest := pem.Decode(text)
			next, _ := pem.Decode(rest)
			switch {
			case first == nil:
				return cli.Usagef("%s is not a PEM file", path)
			case finish && next == nil:
				return cli.Usagef("%s contains only one authority: run windrow cluster tls rotate first", path)
			case finish:
				if err := checkRenewed(dir, next.Bytes); err != nil {
					return err
				}
				if err := writeAuthorities(dir, pem.EncodeToMemory(first)); err != nil {
					return err
				}
				return g.app.Say(map[string]string{"file": path}, "%s contains only the new authority: copy it to all nodes and clients", path)
			case next != nil:
				return cli.Usagef("%s already contains a new and an old authority: run %s with all nodes, copy their certificates, "+
					"and run windrow cluster tls rotate --finish", path,
					renewWith(dir))
			}
			if err := replaceAuthority(dir, text, g.certificateTime()); err != nil {
				return err
			}
			return g.app.Say(map[string]string{"file": path}, "%s contains the new and the old authority: copy it to all nodes and clients. Then run %s with all nodes",
				path, renewWith(dir))
		},
	}
	cmd.Flags().StringVar(&dir, "dir", ".", "`FOLDER` with the authority")
	cmd.Flags().BoolVar(&finish, "finish", false, "remove the old authority, after all nodes have new certificates")
	return cmd
}

// renewWith returns the command that renews the certificates in a folder.
func renewWith(dir string) string {
	command := "windrow cluster tls init"
	if _, err := os.Stat(filepath.Join(dir, adminTokenName)); err == nil {
		command = "windrow cluster init"
	}
	return command + " --dir " + dir
}

// checkRenewed refuses to continue while nodes have certificates of the old authority. They are in
// the folder of windrow cluster tls init, or in those that windrow cluster init writes for each node.
func checkRenewed(dir string, authority []byte) error {
	old, err := x509.ParseCertificate(authority)
	if err != nil {
		return fmt.Errorf("read %s: %w", caCertName, err)
	}
	for _, pattern := range []string{"*.pem", "*/node.pem"} {
		files, err := fs.Glob(os.DirFS(dir), pattern)
		if err != nil {
			return err
		}
		for _, name := range files {
			path := filepath.Join(dir, name)
			der, err := readPEM(path)
			if err != nil {
				return err
			}
			cert, err := x509.ParseCertificate(der)
			if err != nil || cert.IsCA || cert.CheckSignatureFrom(old) != nil {
				continue // the folder can contain other files
			}
			return cli.Usagef("%s is a certificate of the old authority: run %s with all nodes, and copy their new certificates. "+
				"If the node no longer exists, delete the file", path, renewWith(dir))
		}
	}
	return nil
}

// replaceAuthority creates a new authority, and puts its certificate above the old ones.
func replaceAuthority(dir string, old []byte, from time.Time) error {
	temporary, err := os.MkdirTemp(dir, "rotate-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(temporary) }()
	if err := (&authority{dir: temporary}).create(from); err != nil {
		return err
	}
	created, err := os.ReadFile(filepath.Join(temporary, caCertName))
	if err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(temporary, caKeyName), filepath.Join(dir, caKeyName)); err != nil {
		return err
	}
	return writeAuthorities(dir, append(created, old...))
}

// writeAuthorities replaces ca.pem, also in the folders that windrow cluster init writes for each
// node.
func writeAuthorities(dir string, text []byte) error {
	copies, err := fs.Glob(os.DirFS(dir), "*/"+caCertName)
	if err != nil {
		return err
	}
	for _, name := range copies {
		path := filepath.Join(dir, name)
		if err := errors.Join(secretfile.Replace(path, string(text)), os.Chmod(path, 0o640)); err != nil {
			return err
		}
	}
	return writeCertificates(filepath.Join(dir, caCertName), text)
}

// writeCertificates replaces a file with certificates, which are public.
func writeCertificates(path string, text []byte) error {
	if err := secretfile.Replace(path, string(text)); err != nil {
		return err
	}
	return os.Chmod(path, 0o644)
}
