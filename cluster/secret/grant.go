package secret

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Capabilities to use connections. The name of a connection follows.
const (
	anyCapability  = "connection:"
	httpCapability = "http:" // only for connections of type http
)

// grants lists the connections that a task names in its module's manifest.
type grants struct {
	any, http []string
	// all is set by connection:*. The task can then use each connection that allows its module.
	all bool
}

func (g *grants) names(connection string) bool { return g.all || slices.Contains(g.any, connection) }

// find returns the connection that a guest means by a host name. Clients can change the case
// of host names.
func (g *grants) find(host string) (name string, ok bool) {
	all := slices.Concat(g.any, g.http)
	i := slices.Index(all, host)
	if i < 0 {
		i = slices.IndexFunc(all, func(name string) bool { return meansHost(host, name) })
	}
	if i < 0 {
		return host, g.all
	}
	return all[i], true
}

// grants returns the connections that a task names.
func (s *Store) grants(task *queue.Spec) (*grants, error) {
	m, err := s.manifest(task)
	if err != nil {
		return nil, err
	}
	g := &grants{}
	for _, capability := range m.capabilities[task.Task] {
		if name, ok := strings.CutPrefix(capability, anyCapability); ok {
			g.any = append(g.any, name)
			g.all = g.all || name == "*"
		} else if name, ok := strings.CutPrefix(capability, httpCapability); ok {
			g.http = append(g.http, name)
		}
	}
	if g.all && task.Module != queue.Builtin { // its drivers can use real hosts, or change the case of names
		g.any = nil
		for _, d := range s.Documents.Documents(command.KindConnection, task.Namespace, "", maxSearched) {
			if c, err := s.read(task.Namespace, d.Name); err == nil && allows(c, task.Module) {
				g.any = append(g.any, d.Name)
			}
		}
	}
	return g, nil
}

// manifest is what a version of a module asks for.
type manifest struct {
	capabilities map[string][]string // by task
	env          map[string]string
	network      []string // of all tasks
	optional     []string // hosts that all tasks can do without
	imported     *wire.ModuleImport
	checked      []wire.ModuleWorkflow // those with a digest
}

// manifest returns the manifest of a task's module.
func (s *Store) manifest(task *queue.Spec) (*manifest, error) {
	key := moduleOf(task)
	return s.manifests.get(s.Documents, key, func(r *reader) (*manifest, error) { return readManifest(r, key) })
}

func moduleOf(task *queue.Spec) documentKey {
	return documentKey{command.KindModule, task.Namespace, task.Module, task.Version}
}

func readManifest(r *reader, key documentKey) (*manifest, error) {
	d, ok := r.document(key)
	if !ok {
		return nil, fmt.Errorf("module %s was deleted", key.name)
	}
	stored, err := submit.ReadModule(&d)
	if err != nil {
		return nil, errors.New("the module's manifest cannot be read")
	}
	m := &manifest{capabilities: map[string][]string{}, env: stored.Env, network: stored.Network, optional: stored.OptionalHosts, imported: stored.Import}
	m.checked = slices.DeleteFunc(stored.Workflows, func(w wire.ModuleWorkflow) bool { return w.Digest == "" })
	for i := range stored.Tasks {
		m.capabilities[stored.Tasks[i].Name] = stored.Tasks[i].Capabilities
	}
	return m, nil
}

// ForTask returns a connection for HTTP requests of a task. The task must name the
// connection, and the connection must list the task's module, or none.
func (s *Store) ForTask(task *queue.Spec, name string) (*Target, error) {
	g, err := s.grants(task)
	if err != nil {
		return nil, err
	}
	if !g.names(name) && !slices.Contains(g.http, name) {
		return nil, notNamed(name)
	}
	t, err := s.open(task, name)
	if err == nil && t.Type != wire.ConnectionHTTP {
		return nil, fmt.Errorf("connection %s has type %s, but HTTP requests need type http", name, t.Type)
	}
	return t, err
}

// notNamed tells the author of a task how to get a connection.
func notNamed(name string) error {
	return fmt.Errorf(`the task does not name connection %q: add connections=["%s"] to it`, name, name)
}

// WorkflowStarter returns the module that has declared a workflow, or nil if a user has stored it.
func (s *Store) WorkflowStarter(namespace, name string, version uint32) (*submit.Starter, error) {
	key := documentKey{command.KindWorkflow, namespace, name, version}
	return s.starters.get(s.Documents, key, func(r *reader) (*submit.Starter, error) {
		d, ok := r.document(key)
		if !ok {
			return nil, fmt.Errorf("workflow %s was deleted", name)
		}
		doc, err := submit.ReadWorkflow(&d)
		if err != nil || doc.Module == "" {
			return nil, err
		}
		return &submit.Starter{Module: doc.Module}, nil
	})
}

// CheckStarter returns an error if code cannot use a connection itself. Built-in tasks that
// it starts cannot use the connection either.
func (s *Store) CheckStarter(namespace string, by *submit.Starter, name string) error {
	starter := &queue.Spec{Namespace: namespace, Module: by.Module, Task: by.Task, Version: by.Version}
	switch {
	case by.Module == queue.Builtin:
		return errors.New("a built-in task has started this one without waiting for it, so its connections are unknown")
	case by.Task == "": // the definition of the workflow or schedule names the connection
		_, err := s.open(starter, name)
		return err
	}
	g, err := s.grants(starter)
	if err != nil {
		return err
	}
	if !g.names(name) && !slices.Contains(g.http, name) {
		return fmt.Errorf(`task %s.%s has started this one and does not name connection %q: add connections=["%s"] to it`, starter.Module, starter.Task, name, name)
	}
	_, err = s.openNamed(starter, g, name)
	return err
}

func notAllowed(module, name string) error {
	return fmt.Errorf("module %s is not allowed to use connection %s: add it to the connection's modules", module, name)
}

// open returns a connection that a task names, if the connection allows it.
func (s *Store) open(task *queue.Spec, name string) (*Target, error) {
	body, err := s.read(task.Namespace, name)
	if err != nil {
		return nil, err
	}
	if !allows(body, task.Module) {
		return nil, notAllowed(task.Module, name)
	}
	if _, ok := wire.FindConnectionType(body.Type); !ok && !isSlack(body.Type) {
		return nil, fmt.Errorf("connection %s has type %s, but tasks can use only %s: to open a plain TCP connection, change the type to tcp",
			name, body.Type, wire.ConnectionTypeNames())
	}
	return s.Target(task.Namespace, name)
}

// allows reports whether the tasks of a module can use a connection.
func allows(c *command.Connection, module string) bool {
	return len(c.Modules) == 0 || slices.Contains(c.Modules, module)
}

// ErrPublic reports that a task has no connection for a host, but may reach it as a part of the public internet.
var ErrPublic = errors.New("the host needs no connection")

// errNotAsked reports that a task does not ask for a public host.
var errNotAsked = errors.New("the task does not ask for this host")

// CheckPublic returns an error unless a task asks for a host of the public internet, and its namespace allows
// that. The dialer checks whether the host's address is public.
func (s *Store) CheckPublic(task *queue.Spec, host string) error {
	m, err := s.manifest(task)
	if err != nil {
		return err
	}
	host = newAddress(host, 0).host
	own := wire.ModuleTask{Capabilities: m.capabilities[task.Task]}
	if !wire.NetworkAllows(m.network, host) && !wire.NetworkAllows(own.Network(), host) {
		return fmt.Errorf(`%w: add network="public" or network=[%.255q] to it`, errNotAsked, host)
	}
	if allowed := s.Access(task.Namespace).Network; !wire.NetworkAllows(allowed, host) {
		return fmt.Errorf("namespace %s does not allow %s: an administrator can allow it with windrow namespace set %s --network '%s', or --network public",
			task.Namespace, host, task.Namespace, strings.Join(append(allowed, host), ","))
	}
	return nil
}

// ReachesAllPublic reports whether a task may reach the whole public internet, and not only listed hosts.
func (s *Store) ReachesAllPublic(task *queue.Spec) bool {
	m, err := s.manifest(task)
	if err != nil {
		return false
	}
	asks := slices.Contains(m.network, wire.NetworkPublic) || slices.Contains(m.capabilities[task.Task], wire.NetworkCapability+wire.NetworkPublic)
	return asks && slices.Contains(s.Access(task.Namespace).Network, wire.NetworkPublic)
}

// probedHosts are the metadata services of clouds. Client libraries try them to find out where they run.
var probedHosts = []string{"169.254.169.254", "169.254.170.2", "fd00:ec2::254", "metadata.google.internal"}

// optionalCapability says that a task can do without the hosts of the pattern that follows.
const optionalCapability = "optional-host:"

// IsOptional reports whether a task can do without a host. A denied access to it is then an ordinary error.
func (s *Store) IsOptional(task *queue.Spec, host string) bool {
	m, err := s.manifest(task)
	if err != nil {
		return false
	}
	patterns := slices.Concat(probedHosts, m.optional)
	for _, capability := range m.capabilities[task.Task] {
		if pattern, ok := strings.CutPrefix(capability, optionalCapability); ok {
			patterns = append(patterns, pattern)
		}
	}
	host = newAddress(host, 0).host
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		suffix, isWildcard := strings.CutPrefix(strings.ToLower(pattern), "*")
		return meansHost(host, suffix) || isWildcard && strings.HasSuffix(host, suffix)
	})
}

// Access returns what a namespace may use outside of the cluster.
func (s *Store) Access(namespace string) command.Access {
	d, ok := s.Documents.Document(command.KindNamespace, "", namespace, 0)
	if !ok {
		return command.Access{}
	}
	return command.NamespaceOf(d.Body).Access
}

// withoutConnection returns ErrPublic if a task may reach an address although it has no connection for it.
// If it does not ask for that, explain says which connection it needs.
func (s *Store) withoutConnection(task *queue.Spec, wanted address, explain func() error) error {
	switch err := s.CheckPublic(task, wanted.host); {
	case err == nil:
		return ErrPublic
	case !errors.Is(err, errNotAsked):
		return err
	case wire.NetworkAllows([]string{wire.NetworkPublic}, wanted.host):
		return fmt.Errorf(`%w. A public host that needs no credentials works with network="public"`, explain())
	}
	return explain()
}
