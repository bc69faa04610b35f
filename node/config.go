package node

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/signin"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/node/backups"
	"github.com/windrow-dev/windrow/node/hostcalls"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/module"
)

// Config configures a node. Package cmd/node/flags has the defaults, and describes each field
// as an option of windrowd.
type Config struct {
	Release string // version of the program

	DataDir         string
	HTTPAddr        string
	RaftAddr        string
	AdvertiseHTTP   string
	AdvertiseRaft   string
	NodeID          string
	Join            []string
	BootstrapExpect int
	Role            string
	Concurrency     int // 0 lets it follow the number of attempts that wait
	MaxConcurrency  int // 0 for the default, see concurrencyLimit
	Memory          int64
	Queues          []string
	Namespaces      []string
	Labels          []string
	WorkerTimeout   time.Duration
	DrainTimeout    time.Duration
	TimeoutFactor   int // for Raft and the connections between nodes
	MaxTimeout      time.Duration
	MaxModule       int64
	ModuleLimits    int
	MaxMemory       int64
	MaxValue        int64
	MaxFiles        int64
	MaxLog          int64
	LogLevel        string
	LogFormat       string
	TLSCert         string
	TLSKey          string
	TLSCA           string
	PeerSecretFile  string

	// Precompiled is not an option, but a part of the program. See host.Config.Precompiled.
	Precompiled []byte

	AllowWeakSandbox bool
	PrepareLanguages bool
	Auth             string
	AdminTokenHash   string
	MetricsTokenFile string
	Insecure         bool
	SecretsKeyFile   string
	EgressAllow      []string
	EgressTrustProxy bool
	Proxy            egress.ProxyConfig // from the environment
	// New work needs MinFreeBytes or MinFreePercent of free disk space. If both are 0,
	// the store decides.
	MinFreeBytes   int64
	MinFreePercent int

	BackupDir   string
	BackupEvery time.Duration
	BackupKeep  int

	OTLPEndpoint string // URL of the collector for traces; empty for that of OpenTelemetry's variables
	TraceURL     string // page with a trace, with {trace_id}

	SignIn         signin.Config // without the client secret
	OIDCSecretFile string
}

// The roles of a node.
const (
	RoleAll    = "all"
	RoleServer = "server"
	RoleWorker = "worker"
)

// Check returns all faults of the configuration together.
func (c *Config) Check() error {
	var faults []error
	fault := func(format string, args ...any) { faults = append(faults, fmt.Errorf(format, args...)) }
	oneOf := func(flag, value string, allowed ...string) {
		if !slices.Contains(allowed, value) {
			fault("--%s %q: must be one of %s", flag, value, strings.Join(allowed, ", "))
		}
	}
	oneOf("role", c.Role, RoleAll, RoleServer, RoleWorker)
	oneOf("log-level", c.LogLevel, "debug", "info", "warn", "error")
	oneOf("log-format", c.LogFormat, "text", "json")
	oneOf("auth", c.Auth, "off", "token")
	for flag, addr := range map[string]string{"http-addr": c.HTTPAddr, "raft-addr": c.RaftAddr} {
		if _, _, err := net.SplitHostPort(addr); err != nil {
			fault("--%s %q: use HOST:PORT", flag, addr)
		}
	}
	if c.AdvertiseRaft == "" && IsUnspecified(c.RaftAddr) {
		fault("--raft-addr %s listens on all addresses, and other nodes need one to connect to: set --advertise-raft HOST:PORT", c.RaftAddr)
	}
	for flag, addr := range map[string]string{"advertise-raft": c.AdvertiseRaft, "advertise-http": c.AdvertiseHTTP} {
		if IsUnspecified(addr) {
			fault("--%s %s: other nodes cannot connect to this address. Use the name or IP address of this machine", flag, addr)
		}
	}
	if c.AdvertiseRaft != "" {
		if _, _, err := net.SplitHostPort(c.AdvertiseRaft); err != nil {
			fault("--advertise-raft %q: use HOST:PORT", c.AdvertiseRaft)
		}
	}
	if c.BackupEvery < backups.CheckEvery {
		fault("--backup-every %s: must be at least %s", c.BackupEvery, backups.CheckEvery)
	}
	if c.WorkerTimeout < workerproto.MinTimeout || c.WorkerTimeout > hostcalls.MaxOutage {
		fault("--worker-timeout %s: must be between %s and %s", c.WorkerTimeout, workerproto.MinTimeout, hostcalls.MaxOutage)
	}
	if c.DrainTimeout < 0 {
		fault("--drain-timeout %s: must not be negative", c.DrainTimeout)
	}
	if c.TimeoutFactor < 1 || c.TimeoutFactor > 10 {
		fault("--raft-timeout-factor: %d is not from 1 to 10", c.TimeoutFactor)
	}
	if c.BackupKeep < 1 {
		fault("--backup-keep %d: must be at least 1", c.BackupKeep)
	}
	if c.ModuleLimits < 1 || c.ModuleLimits > 100 {
		fault("--module-limits: %d is not from 1 to 100", c.ModuleLimits)
	}
	if c.Concurrency < 0 {
		fault("--concurrency %d: must not be negative", c.Concurrency)
	}
	if c.MaxConcurrency != 0 && c.MaxConcurrency < c.concurrency() {
		fault("--max-concurrency %d: must be at least --concurrency, %d", c.MaxConcurrency, c.concurrency())
	}
	if c.Role == RoleWorker && len(c.Join) == 0 {
		fault("--role worker needs --join with the address of a server")
	}
	if c.Auth == "off" && !c.Insecure && !loopback(c.HTTPAddr) {
		fault("--http-addr %s is reachable from other machines: use --auth token, or --insecure to give everyone on the network full access", c.HTTPAddr)
	}
	if _, err := auth.ParseSum(c.AdminTokenHash); c.AdminTokenHash != "" && err != nil {
		fault("--admin-token-hash: %w", err)
	}
	someTLS := c.TLSCert != "" || c.TLSKey != "" || c.TLSCA != ""
	allTLS := c.TLSCert != "" && c.TLSKey != "" && c.TLSCA != ""
	if someTLS && !allTLS {
		fault("set all or none of --tls-cert, --tls-key and --tls-ca")
	}
	if _, err := tracing.TracesURL(c.OTLPEndpoint); c.OTLPEndpoint != "" && err != nil {
		fault("--otlp-endpoint: %w", err)
	}
	if u := c.TraceURL; u != "" && (!strings.Contains(u, "{trace_id}") || !strings.HasPrefix(u, "http://") && !strings.HasPrefix(u, "https://")) {
		fault("--trace-url %q: must be a URL with {trace_id}, such as http://localhost:16686/trace/{trace_id}", u)
	}
	if _, err := egress.ParseAllow(c.EgressAllow); err != nil {
		fault("--egress-allow: %w", err)
	}
	for _, l := range c.Labels {
		if !strings.Contains(l, "=") {
			fault("--labels %q: use key=value", l)
		}
	}
	return errors.Join(faults...)
}

// concurrency is the number of attempts that the worker starts with.
func (c *Config) concurrency() int { return cmp.Or(c.Concurrency, 4*runtime.NumCPU()) }

// concurrencyLimit is the limit for raising the worker's concurrency while it runs.
func (c *Config) concurrencyLimit() int {
	return max(cmp.Or(c.MaxConcurrency, 4*c.Concurrency, 1000), c.concurrency())
}

// moduleLimits returns the limits of modules.
func (c *Config) moduleLimits() module.Limits {
	l := module.Defaults().Times(c.ModuleLimits)
	l.ModuleBytes = int(c.MaxModule)
	return l
}

// hosts returns the names with which clients can reach this node's HTTP API.
func (c *Config) hosts() []string {
	name, _ := os.Hostname() // an empty name matches nothing
	names := []string{strings.ToLower(name)}
	for _, addr := range []string{c.HTTPAddr, c.AdvertiseHTTP, c.RaftAddr, c.AdvertiseRaft} {
		if _, rest, isURL := strings.Cut(addr, "://"); isURL {
			addr, _, _ = strings.Cut(rest, "/")
		}
		if host, _, err := net.SplitHostPort(addr); err == nil {
			addr = host
		}
		names = append(names, strings.ToLower(addr))
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// IsUnspecified reports whether an address stands for all addresses of the machine.
func IsUnspecified(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	ip := net.ParseIP(host)
	return err == nil && (host == "" || ip != nil && ip.IsUnspecified())
}

func loopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// RaftAddrForPeers returns the address for other nodes.
func (c *Config) RaftAddrForPeers() string {
	return cmp.Or(c.AdvertiseRaft, c.RaftAddr)
}

// httpAddr returns the HTTP address for other nodes. If the node listens on all
// addresses, it is on the host of the Raft address.
func (c *Config) httpAddr() string {
	if c.AdvertiseHTTP != "" {
		return c.AdvertiseHTTP
	}
	if !IsUnspecified(c.HTTPAddr) {
		return c.HTTPAddr
	}
	host, _, _ := net.SplitHostPort(c.RaftAddrForPeers()) // both addresses were checked
	_, port, _ := net.SplitHostPort(c.HTTPAddr)
	return net.JoinHostPort(host, port)
}

func (c *Config) scheme() string {
	if c.TLSCert != "" {
		return "https"
	}
	return "http"
}
