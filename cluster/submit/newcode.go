package submit

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// A durable function can outlive many deploys. Calls that it has not begun take the newest code,
// so that fixes reach them. But they were written for the old code. So a call keeps its old
// version if the new one lacks the task, rejects the arguments, or declares another result type.

// childWithBestCode checks a child's canvas. Its tasks pass results to each other, so either all of them take new code or none.
func (s *Submitter) childWithBestCode(ctx context.Context, parent *Parent, c *queue.ChildRun) (*Run, error) {
	spec := &parent.Task.Spec
	old := append(command.Versions{{Kind: command.KindModule, Name: spec.Module, Version: spec.Version}}, parent.Versions...)
	outdated := func(v command.DocumentVersion) bool {
		return s.newestVersion(v.Kind, spec.Namespace, v.Name) != v.Version
	}
	if !parent.NewCode || !slices.ContainsFunc(old, outdated) {
		return s.child(ctx, parent.Task, old, parent.Labels, c)
	}
	newest := slices.Clone(old)
	for i, v := range newest {
		newest[i].Version = s.newestVersion(v.Kind, spec.Namespace, v.Name)
	}
	r, err := s.child(ctx, parent.Task, newest, parent.Labels, c)
	if err == nil {
		err = s.checkRunReplaces(r, old)
	}
	if errors.Is(err, errIncompatible) || permanentError(err) != nil {
		return s.child(ctx, parent.Task, old, parent.Labels, c)
	}
	return r, err
}

var errIncompatible = errors.New("the new version of the task cannot replace the old one")

func (s *Submitter) checkRunReplaces(r *Run, old command.Versions) error {
	for i := range r.calls.Specs {
		spec := &r.calls.Specs[i]
		version := old.Of(command.KindModule, spec.Module)
		if version == 0 || spec.VersionNamed {
			continue
		}
		if _, err := s.checkReplaces(spec, version, !r.partialArguments); err != nil {
			return err
		}
	}
	return nil
}

// checkReplaces returns errIncompatible unless the task of a spec can take a call that was written for an older
// version. If the caller cannot check the arguments, the parameters must not have changed.
func (s *Submitter) checkReplaces(spec *queue.Spec, oldVersion uint32, checksArguments bool) (*taskDefaults, error) {
	module, _ := s.cluster.Document(command.KindModule, spec.Namespace, spec.Module, spec.Version)
	if !slices.Contains(module.Attributes.Tasks, spec.Task) {
		return nil, errIncompatible
	}
	in := scope{namespace: spec.Namespace}
	before, err := s.findTaskDefaults(in, spec.Module, spec.Task, oldVersion)
	if err != nil {
		return nil, err
	}
	now, err := s.findTaskDefaults(in, spec.Module, spec.Task, spec.Version)
	if err != nil {
		return nil, err
	}
	before, now = cmp.Or(before, &taskDefaults{}), cmp.Or(now, &taskDefaults{})
	takesArguments := checksArguments || now.paramsText == before.paramsText
	if !takesArguments || now.resultText != before.resultText || now.unreadable != nil {
		return nil, errIncompatible
	}
	return now, nil
}

// VersionAfterDefer returns the version of its module with which a deferred task is called again.
func (s *Submitter) VersionAfterDefer(ctx context.Context, spec *queue.Spec, p *queue.Payload) (uint32, error) {
	newest := *spec
	newest.Version = s.newestVersion(command.KindModule, spec.Namespace, spec.Module)
	inline := p.Blob == ""
	d, err := s.checkReplaces(&newest, spec.Version, inline)
	if err == nil && inline {
		err = s.checkArguments(ctx, d, &wire.Call{Task: spec.Name(), Args: p.Args, Kwargs: p.Kwargs, Input: p.Input})
	}
	if errors.Is(err, errIncompatible) || permanentError(err) != nil {
		return spec.Version, nil //nolint:nilerr // the newest version does not accept the call, so the task keeps its own
	}
	return newest.Version, err
}
