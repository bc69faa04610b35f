// Package flags reads the configuration of a node from the options of windrowd.
package flags

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/knadh/koanf/parsers/yaml"
	"github.com/knadh/koanf/providers/env/v2"
	"github.com/knadh/koanf/providers/file"
	"github.com/knadh/koanf/providers/posflag"
	"github.com/knadh/koanf/v2"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/node"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// ShowData is the value of --recover without a name.
const ShowData = "?"

// New returns the flags of windrowd.
func New() *pflag.FlagSet {
	f := pflag.NewFlagSet("windrowd", pflag.ContinueOnError)
	f.SortFlags = false
	f.String("config", "", "YAML file with these options; its keys have _ instead of -")
	f.String("data-dir", "./windrow-data", "data directory of this node; no other node may use it")
	f.String("http-addr", "127.0.0.1:8080", "address of the HTTP API and the web UI")
	f.String("raft-addr", "127.0.0.1:8090", "address to which the other nodes connect")
	f.String("advertise-http", "", "HTTP address for other nodes, HOST:PORT (default --http-addr)")
	f.String("advertise-raft", "", "Raft address for other nodes, HOST:PORT (default --raft-addr)")
	f.String("node-id", "", "permanent name of this node (default: generated at the first start)")
	f.StringSlice("join", nil, "servers of the cluster to join: their Raft addresses (HOST:PORT) or HTTP URLs")
	f.Int("bootstrap-expect", 0, "create a new cluster once this many servers have found each other; ignored if the cluster exists")
	f.String("role", node.RoleAll, "all, server or worker")
	f.Int("concurrency", 0, "concurrent attempts on this node (default: 4 for each core, and as many more as wait and fit into --memory)")
	f.Int("max-concurrency", 0, "highest concurrency while the node runs (default 4 times --concurrency, or 1,000 without it)")
	f.String("memory", "", "memory for all sandboxes, such as 4GiB (default half of the machine's or container's memory)")
	f.StringSlice("namespaces", nil, "namespaces whose code may run on this node (default all; none with --role server and --auth token)")
	f.StringSlice("queues", nil, "queues that this node's worker serves (default all)")
	f.StringSlice("labels", nil, "labels of this node's worker, key=value")
	f.String("worker-timeout", workerproto.DefaultTimeout.String(),
		"on servers: how long a silent worker keeps its tasks, 3s to 5m; applies to workers that start afterwards")
	f.String("drain-timeout", "10m", "how long a stopping node waits for its running attempts; a second signal ends the wait")
	f.Int("raft-timeout-factor", 1, "multiplier for the timeouts of Raft and of connections between nodes, 1 to 10; failover takes about that many seconds")
	f.String("max-timeout", "24h", "longest timeout of an attempt")
	f.String("max-module", "64MiB", "largest module that can be uploaded")
	f.Int("module-limits", 1, "multiplier for the limits on functions, types and compile time of a module, 1 to 100; the same on all nodes")
	f.String("max-memory", "2GiB", "highest memory limit of an attempt")
	f.String("max-value", "64MiB", "largest input and result")
	f.String("max-files", "1GiB", "largest total size of the files of a request, and of the outputs of a task")
	f.String("max-log", "256KiB", "largest log of an attempt")
	f.String("min-free-disk", "", "free disk space that the node needs to accept new work, such as 2GiB or 5% (default 5%, at least 512MiB and at most 5GiB)")
	f.String("log-level", "info", "debug, info, warn or error")
	f.String("log-format", "text", "text or json")
	f.String("tls-cert", "", "certificate of this node (PEM), for HTTP and for connections between nodes")
	f.String("tls-key", "", "private key of the certificate (PEM)")
	f.String("tls-ca", "", "certificate authority that signs the nodes' certificates (PEM)")
	f.String("peer-secret-file", "", "file with the secret that nodes without TLS share (default: one file for all nodes of this user)")
	f.String("auth", "off", "off (loopback only, unless --insecure) or token")
	f.String("admin-token-hash", "", "SHA-256 of the administrator's token for a new cluster (default: the first leader creates a token in its data directory)")
	f.String("metrics-token-file", "", "file with a token that can only read this node's metrics, for Prometheus")
	f.Bool("insecure", false, "allow --auth off beyond loopback and behind a proxy")
	f.Bool("allow-weak-sandbox", false, "run tasks although this system lacks sandbox layers (Landlock, seccomp), or this binary was not built with make")
	f.Bool("prepare-languages", true,
		"after the start, compile the runtimes of Python and JavaScript and the modules in use, so that the first push and the first tasks are quick")
	f.String("secrets-key-file", "", "file with the keys that encrypt secrets (32 bytes, base64, one per line), the same on every server; "+
		"servers also use the keys in secrets.key in their data directory, which a new single node creates")
	f.StringSlice("egress-allow", nil,
		"private addresses and CIDRs that this node's connections and webhooks may reach, or none (default: loopback for a single node that listens only there)")
	f.Bool("egress-trust-proxy", false,
		"let the proxy in HTTP_PROXY and HTTPS_PROXY resolve the hosts of webhooks and connections; it must then refuse private addresses itself")
	f.String("backup-dir", "",
		"folder for scheduled backups of the cluster, which the leader writes: a network drive, or s3://BUCKET/FOLDER; the same on every server")
	f.String("backup-every", "24h", "time between scheduled backups")
	f.Int("backup-keep", 7, "number of scheduled backups that are kept in the folder")
	f.String("otlp-endpoint", "",
		"URL of an OpenTelemetry collector that receives traces, such as http://localhost:4318 (default: OTEL_EXPORTER_OTLP_ENDPOINT; without it, no traces)")
	f.String("trace-url", "", "page of your tracing system for a trace, such as http://localhost:16686/trace/{trace_id}; the web UI links to it")
	signInFlags(f)
	f.String("recover", "",
		"after the loss of most servers: show this server's newest data, or with =NAME, continue with server NAME alone; see docs/guides/cluster.md")
	f.Lookup("recover").NoOptDefVal = ShowData
	f.Bool("health", false, "check whether the node with these options is ready, and exit with 0 or 1")
	f.Bool("version", false, "print the version and exit")
	return f
}

// Load reads the configuration from parsed flags, WINDROW_… variables and a YAML file, in this
// order of precedence. Without any of them, the node is a cluster of its own on loopback.
func Load(flags *pflag.FlagSet) (node.Config, error) {
	k := koanf.New(".")
	name, _ := flags.GetString("config")
	name = cmp.Or(name, os.Getenv("WINDROW_CONFIG"))
	if name != "" {
		if err := k.Load(file.Provider(name), yaml.Parser()); err != nil {
			return node.Config{}, fmt.Errorf("read --config %s: %w", name, err)
		}
	}
	fromEnv := env.Provider(".", env.Opt{Prefix: "WINDROW_", TransformFunc: func(key, value string) (string, any) {
		key = strings.ToLower(strings.TrimPrefix(key, "WINDROW_"))
		if f := flags.Lookup(flagName(key)); f != nil && f.Value.Type() == "stringSlice" {
			return key, strings.Split(value, ",")
		}
		return key, value
	}})
	if err := k.Load(fromEnv, nil); err != nil {
		return node.Config{}, fmt.Errorf("read the environment: %w", err)
	}
	fromFlags := posflag.ProviderWithFlag(flags, ".", k, func(f *pflag.Flag) (string, any) {
		return strings.ReplaceAll(f.Name, "-", "_"), posflag.FlagVal(flags, f)
	})
	if err := k.Load(fromFlags, nil); err != nil {
		return node.Config{}, fmt.Errorf("read the flags: %w", err)
	}
	if err := unknownKeys(flags, k); err != nil {
		return node.Config{}, err
	}
	return read(k)
}

// Parse returns the configuration for the arguments of windrowd, as Load does.
func Parse(args ...string) (node.Config, error) {
	f := New()
	f.SetOutput(io.Discard)
	if err := f.Parse(args); err != nil {
		return node.Config{}, err
	}
	return Load(f)
}

func flagName(key string) string { return strings.ReplaceAll(key, "_", "-") }

// unknownKeys returns an error for unknown keys in the file. It does not check
// variables, because the clients use other WINDROW_… names.
func unknownKeys(flags *pflag.FlagSet, k *koanf.Koanf) error {
	for _, key := range k.Keys() {
		_, inEnv := os.LookupEnv("WINDROW_" + strings.ToUpper(key))
		if flags.Lookup(flagName(key)) == nil && !inEnv {
			return fmt.Errorf("--config: unknown key %q; see windrowd --help", key)
		}
	}
	return nil
}

func read(k *koanf.Koanf) (node.Config, error) {
	c := node.Config{
		DataDir: k.String("data_dir"), HTTPAddr: k.String("http_addr"), RaftAddr: k.String("raft_addr"),
		AdvertiseHTTP: k.String("advertise_http"), AdvertiseRaft: k.String("advertise_raft"), NodeID: k.String("node_id"),
		Join: k.Strings("join"), BootstrapExpect: k.Int("bootstrap_expect"), Role: k.String("role"),
		Concurrency: k.Int("concurrency"), MaxConcurrency: k.Int("max_concurrency"), ModuleLimits: k.Int("module_limits"),
		Queues: k.Strings("queues"), Namespaces: k.Strings("namespaces"), Labels: k.Strings("labels"),
		TimeoutFactor: k.Int("raft_timeout_factor"),
		LogLevel:      k.String("log_level"), LogFormat: k.String("log_format"),
		TLSCert: k.String("tls_cert"), TLSKey: k.String("tls_key"), TLSCA: k.String("tls_ca"),
		PeerSecretFile: k.String("peer_secret_file"), AllowWeakSandbox: k.Bool("allow_weak_sandbox"),
		PrepareLanguages: k.Bool("prepare_languages"),
		Auth:             k.String("auth"), AdminTokenHash: k.String("admin_token_hash"), MetricsTokenFile: k.String("metrics_token_file"),
		Insecure: k.Bool("insecure"), SecretsKeyFile: k.String("secrets_key_file"), EgressAllow: k.Strings("egress_allow"),
		BackupDir: k.String("backup_dir"), BackupKeep: k.Int("backup_keep"), OIDCSecretFile: k.String("oidc_client_secret_file"),
		OTLPEndpoint: k.String("otlp_endpoint"), TraceURL: k.String("trace_url"),
		Proxy: egress.ProxyFromEnvironment(), EgressTrustProxy: k.Bool("egress_trust_proxy"),
	}
	var faults []error
	size := func(key string, into *int64) {
		if s := k.String(key); s != "" {
			v, err := wire.ParseSize(s)
			if err != nil {
				faults = append(faults, fmt.Errorf("--%s: %w", flagName(key), err))
			}
			*into = int64(v)
		}
	}
	size("memory", &c.Memory)
	size("max_module", &c.MaxModule)
	size("max_memory", &c.MaxMemory)
	size("max_value", &c.MaxValue)
	size("max_files", &c.MaxFiles)
	size("max_log", &c.MaxLog)
	duration := func(key string) time.Duration {
		d, err := wire.ParseDuration(k.String(key))
		if err != nil {
			faults = append(faults, fmt.Errorf("--%s: %w", flagName(key), err))
			return time.Hour // passes Check: one fault is enough
		}
		return time.Duration(d)
	}
	c.MaxTimeout = duration("max_timeout")
	c.WorkerTimeout = duration("worker_timeout")
	c.DrainTimeout = duration("drain_timeout")
	c.BackupEvery = duration("backup_every")
	var err error
	if c.MinFreeBytes, c.MinFreePercent, err = minFree(k.String("min_free_disk")); err != nil {
		faults = append(faults, fmt.Errorf("--min-free-disk: %w", err))
	}
	if c.SignIn, err = readSignIn(k); err != nil {
		faults = append(faults, err)
	}
	faults = append(faults, c.Check())
	return c, errors.Join(faults...)
}

// minFree parses a size, or a whole percentage of the disk.
func minFree(text string) (bytes int64, percent int, err error) {
	if text == "" {
		return 0, 0, nil
	}
	if number, ok := strings.CutSuffix(text, "%"); ok {
		if percent, err = strconv.Atoi(number); err != nil || percent < 1 || percent > 90 {
			return 0, 0, fmt.Errorf("%q: must be a whole percentage from 1%% to 90%%", text)
		}
		return 0, percent, nil
	}
	size, err := wire.ParseSize(text)
	if err == nil && size < resources.MinFree {
		err = fmt.Errorf("%q is too low: the database needs %d MiB to write its files", text, resources.MinFree>>20)
	}
	return int64(size), 0, err
}
