package windrow

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

// Client sends requests to one namespace of a cluster. Its fields group the operations by resource:
//
//	task, err := client.Tasks.Submit(ctx, wire.Call{Task: "shop.price"})
//	_, err = client.Queues.Pause(ctx, "mail")
//
// Create a Client with [New] and share it: it is safe for concurrent use, and reuses its connections.
//
// A request that the server rejects returns an *[APIError]. If no server answers within [Config.RetryFor],
// it returns an *[UnreachableError]. Methods that return an iterator fetch further pages as the loop advances;
// use [Collect] to get a slice.
type Client struct {
	Assets      *AssetService
	Audit       *AuditService
	Auth        *AuthService
	Backfills   *BackfillService
	Backups     *BackupService
	Blobs       *BlobService
	Cluster     *ClusterService
	Connections *ConnectionService
	Modules     *ModuleService
	Namespaces  *NamespaceService
	Pools       *PoolService
	Queues      *QueueService
	Routes      *RouteService
	Runs        *RunService
	Schedules   *ScheduleService
	Secrets     *SecretService
	SecretsKeys *SecretsKeyService
	State       *StateService
	Steps       *StepService
	Tasks       *TaskService
	Tokens      *TokenService
	Variables   *VariableService
	Webhooks    *WebhookService
	Workers     *WorkerService
	Workflows   *WorkflowService

	*connection
	namespace string
}

// connection is the state that the clients of several namespaces share.
type connection struct {
	config Config
	http   *http.Client
	// current is the index in config.Servers of the server in use.
	current atomic.Uint32
	// index is the highest log index seen in a response. Reads ask for a state
	// that is at least as new.
	index atomic.Uint64
	// sleep waits between rounds of attempts. Tests replace it.
	sleep func(context.Context, time.Duration) error
}

// New returns a client for the given configuration. It does not connect until
// the first request.
func New(config Config) (*Client, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	transport := config.Transport
	if transport == nil {
		transport = newTransport(&config)
	}
	c := &connection{config: config, http: &http.Client{Transport: transport}, sleep: sleep}
	return newClient(c, config.Namespace), nil
}

func newClient(shared *connection, namespace string) *Client {
	c := &Client{connection: shared, namespace: namespace}
	c.Assets = &AssetService{c}
	c.Audit = &AuditService{c}
	c.Auth = &AuthService{c}
	c.Backfills = &BackfillService{c}
	c.Backups = &BackupService{c}
	c.Blobs = &BlobService{c}
	c.Cluster = &ClusterService{c}
	c.Connections = &ConnectionService{c}
	c.Modules = &ModuleService{c}
	c.Namespaces = &NamespaceService{c}
	c.Pools = &PoolService{c}
	c.Queues = &QueueService{c}
	c.Routes = &RouteService{c}
	c.Runs = &RunService{c}
	c.Schedules = &ScheduleService{c}
	c.Secrets = &SecretService{c}
	c.SecretsKeys = &SecretsKeyService{c}
	c.State = &StateService{c}
	c.Steps = &StepService{c}
	c.Tasks = &TaskService{c}
	c.Tokens = &TokenService{c}
	c.Variables = &VariableService{c}
	c.Webhooks = &WebhookService{c}
	c.Workers = &WorkerService{c}
	c.Workflows = &WorkflowService{c}
	return c
}

// newTransport keeps many idle connections for each server, because clients
// usually send many concurrent requests to a single one.
func newTransport(config *Config) *http.Transport {
	dialer := &net.Dialer{Timeout: 3 * time.Second, KeepAlive: 15 * time.Second}
	return &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		DialContext:           dialer.DialContext,
		TLSClientConfig:       config.TLS,
		TLSHandshakeTimeout:   5 * time.Second,
		MaxIdleConns:          512,
		MaxIdleConnsPerHost:   256,
		IdleConnTimeout:       60 * time.Second,
		ExpectContinueTimeout: time.Second,
		ForceAttemptHTTP2:     true,
	}
}

// WithNamespace returns a client for another namespace. It shares connections
// and the log index with c.
func (c *Client) WithNamespace(namespace string) *Client {
	return newClient(c.connection, namespace)
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Index returns the highest log index that this client has seen. Pass it to the
// Seen method of a client in another process, to make that client read what
// this one wrote.
func (c *Client) Index() uint64 { return c.index.Load() }

// Servers returns the addresses of the configured servers.
func (c *Client) Servers() []string { return append([]string(nil), c.config.Servers...) }

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
