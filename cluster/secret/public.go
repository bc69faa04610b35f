package secret

import (
	"errors"
	"fmt"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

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
