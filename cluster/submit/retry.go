package submit

import (
	"reflect"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// FindModule returns a version of a module, 0 being the newest.
func (s *Submitter) FindModule(namespace, name string, version uint32) (command.Document, error) {
	d, ok := s.cluster.Document(command.KindModule, namespace, name, version)
	switch {
	case ok:
		return d, nil
	case version == 0:
		return d, Refuse(wire.CodeModuleNotFound, "no module %q in namespace %q: upload it with PUT /v1/modules/%s", name, namespace, name)
	}
	return d, Refuse(wire.CodeModuleNotFound, "module %q in namespace %q has no version %d: GET /v1/modules/%s lists its versions", name, namespace, version, name)
}

// RetrySpec returns the spec with which a failed task runs again in a version of its module, 0 being the newest.
// Options that had the default of the old version get that of the new one, because a fix can be a higher limit.
func (s *Submitter) RetrySpec(old *queue.Spec, version uint32) (queue.Spec, error) {
	spec := *old
	if spec.Module == queue.Builtin {
		spec.Version = 0
		return spec, nil
	}
	d, err := s.FindModule(spec.Namespace, spec.Module, version)
	if err != nil {
		return spec, err
	}
	spec.Version = d.Version
	if !slices.Contains(d.Attributes.Tasks, spec.Task) {
		return spec, Refuse(wire.CodeTaskNotFound, "version %d of module %s has no task %s: to retry it with the code that it had, set version to %d",
			d.Version, d.Name, spec.Task, old.Version)
	}
	if _, kept := s.cluster.Document(command.KindModule, old.Namespace, old.Module, old.Version); !kept || spec.Version == old.Version {
		return spec, nil
	}
	was, err := s.defaultSpec(old)
	if err != nil {
		return spec, err
	}
	now, err := s.defaultSpec(&spec)
	if err != nil {
		return spec, err
	}
	if old.Timeout == was.Timeout && old.SoftTimeout == was.SoftTimeout { // they are valid only together
		spec.Timeout, spec.SoftTimeout = now.Timeout, now.SoftTimeout
	}
	if old.Pool == was.Pool && old.PoolSlots == was.PoolSlots {
		spec.Pool, spec.PoolSlots = now.Pool, now.PoolSlots
	}
	followDefault(&spec.CPUTimeout, was.CPUTimeout, now.CPUTimeout)
	followDefault(&spec.Memory, was.Memory, now.Memory)
	followDefault(&spec.Queue, was.Queue, now.Queue)
	followDefault(&spec.Priority, was.Priority, now.Priority)
	followDefault(&spec.Rate, was.Rate, now.Rate)
	followDefault(&spec.AckEarly, was.AckEarly, now.AckEarly)
	followDefault(&spec.Output, was.Output, now.Output)
	followDefault(&spec.Retry, was.Retry, now.Retry)
	return spec, nil
}

// followDefault sets an option to its new default if it has the old one.
func followDefault[T any](option *T, was, now T) {
	if reflect.DeepEqual(*option, was) {
		*option = now
	}
}

// defaultSpec returns the spec of a call of the same task and version that sets no options.
func (s *Submitter) defaultSpec(of *queue.Spec) (queue.Spec, error) {
	defaults, err := s.findTaskDefaults(scope{namespace: of.Namespace}, of.Module, of.Task, of.Version)
	if err != nil {
		return *of, err
	}
	var call wire.Call
	task := taskName{of.Module, of.Task, of.FullName, of.Version}
	defaults.apply(&call)
	s.routeOf(of.Namespace, task).apply(&call)
	return specOf(of.Namespace, task, &call, &s.limits)
}
