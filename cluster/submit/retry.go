package submit

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// RetryBatch returns an empty batch for manual retries. AddRetry appends them.
func (s *Submitter) RetryBatch(ctx context.Context, namespace string) *Batch {
	b := &Batch{submission: s.newSubmission(scope{namespace: namespace})}
	b.trace = tracing.Of(ctx)
	return b
}

// AddRetry appends the call of a failed task, to run in a version of its module, 0 being the newest. The retry is due at
// once, does not expire, and belongs to the trace of this request. See command.Call for resume.
func (b *Batch) AddRetry(failed *queue.Detail, version uint32, resume bool) error {
	r := resolvedCall{
		spec:    failed.Spec,
		payload: failed.Payload,
		call: command.Call{
			RetryOf: failed.ID, Resume: resume, Shadow: failed.Shadow, UniqueKey: failed.UniqueKey, FairnessKey: failed.FairnessKey,
			ConcurrencyKey: failed.ConcurrencyKey, ConcurrencyLimit: failed.ConcurrencyLimit,
		},
	}
	if err := b.changeVersion(&r, version); err != nil {
		return err
	}
	files, err := queue.ParseFiles(r.payload.Files)
	if err != nil {
		return err
	}
	r.call.Blobs = queue.DigestsOf(files)
	if resume { // the record requires its version, but nobody has chosen that for new children
		r.spec.VersionNamed = failed.Spec.VersionNamed
	}
	if r.payload.Blob != "" {
		r.call.Blobs = append(r.call.Blobs, r.payload.Blob)
	}
	r.payload.Headers = b.trace.AddTo(r.payload.Headers)
	r.call.Spec = b.addSpec(&r.spec)
	r.call.Payload = encodePayload(&r.payload)
	b.append(r.call)
	return nil
}

// changeVersion moves a call to another version of its module. The call takes the defaults of that version, because the
// fix for a failure can be a higher limit.
func (b *Batch) changeVersion(r *resolvedCall, version uint32) error {
	old := r.spec
	if old.Module == queue.Builtin {
		r.spec.Version = 0
		return nil
	}
	module, err := b.submitter.FindModule(old.Namespace, old.Module, version)
	if err != nil {
		return err
	}
	if !slices.Contains(module.Attributes.Tasks, old.Task) {
		return refusal.New(wire.CodeTaskNotFound, "version %d of module %s has no task %s: to retry it with the code that it had, set version to %d",
			module.Version, module.Name, old.Task, old.Version)
	}
	r.spec.Version, r.spec.VersionNamed = module.Version, version != 0
	_, oldIsStored := b.submitter.cluster.Document(command.KindModule, old.Namespace, old.Module, old.Version)
	if !oldIsStored || module.Version == old.Version {
		return nil
	}
	was, err := b.defaultCall(&old, r.payload.Overrides)
	if err != nil {
		return err
	}
	now, err := b.defaultCall(&r.spec, r.payload.Overrides)
	if err != nil {
		return err
	}
	return r.followDefaults(was, now)
}

// defaultCall resolves a call of the same task and version that sets no options. It ignores the defaults of
// the overridden options, so that those look unchanged between any two versions.
func (b *Batch) defaultCall(of *queue.Spec, overrides []string) (*resolvedCall, error) {
	defaults, err := b.submitter.findTaskDefaults(b.scope, of.Module, of.Task, of.Version)
	if err != nil {
		return nil, err
	}
	task := taskName{of.Module, of.Task, of.FullName, of.Version}
	route := b.submitter.routeOf(of.Namespace, task)
	if err := cmp.Or(defaults.refusal(), route.refusal()); err != nil {
		return nil, err
	}
	var options wire.Call
	defaults.apply(&options)
	route.apply(&options)
	if options.ResultTTL == nil {
		options.ResultTTL = b.queueTTL(cmp.Or(options.Queue, queue.DefaultQueue))
	}
	options.Expires = nil
	options.Unset(overrides)
	return resolveOptions(task, &options, defaults, &b.submitter.limits)
}

// followDefaults gives each option that has its old default the new one. It compares all fields, so a new option needs
// no code here. Fields that are not options are equal in was and now, and so keep their values.
func (r *resolvedCall) followDefaults(was, now *resolvedCall) error {
	old := *r
	followFields(&r.spec, &was.spec, &now.spec)
	followFields(&r.call, &was.call, &now.call)
	followFields(&r.payload, &was.payload, &now.payload)

	// These pairs are valid only together. If the call has changed one half, it keeps both.
	if old.spec.Timeout != was.spec.Timeout || old.spec.SoftTimeout != was.spec.SoftTimeout {
		r.spec.Timeout, r.spec.SoftTimeout = old.spec.Timeout, old.spec.SoftTimeout
	}
	if old.spec.Pool != was.spec.Pool || old.spec.PoolSlots != was.spec.PoolSlots {
		r.spec.Pool, r.spec.PoolSlots = old.spec.Pool, old.spec.PoolSlots
	}
	if old.call.ConcurrencyKey != was.call.ConcurrencyKey || old.call.ConcurrencyLimit != was.call.ConcurrencyLimit {
		r.call.ConcurrencyKey, r.call.ConcurrencyLimit = old.call.ConcurrencyKey, old.call.ConcurrencyLimit
	}

	var err error
	r.payload.Labels, err = followLabels(old.payload.Labels, was.payload.Labels, now.payload.Labels)
	if err != nil {
		return err
	}
	r.payload.Redact, err = mergePaths(old.payload.Redact, now.payload.Redact) // a retry never reveals an argument
	return err
}

// followFields sets each field of a struct that has its value in was to its value in now.
func followFields[T any](target, was, now *T) {
	to, before, after := reflect.ValueOf(target).Elem(), reflect.ValueOf(was).Elem(), reflect.ValueOf(now).Elem()
	for i := range to.NumField() {
		defaultChanged := to.Field(i).CanSet() && !sameValue(before.Field(i), after.Field(i))
		if defaultChanged && sameValue(to.Field(i), before.Field(i)) {
			to.Field(i).Set(after.Field(i))
		}
	}
}

// sameValue works like reflect.DeepEqual, except that an empty list equals nil, as it does once it has been stored.
func sameValue(a, b reflect.Value) bool {
	switch {
	case a.Kind() == reflect.Slice && a.Len() == 0:
		return b.Len() == 0
	case a.Kind() == reflect.Struct:
		for i := range a.NumField() {
			if !sameValue(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	}
	return reflect.DeepEqual(a.Interface(), b.Interface())
}

// followLabels replaces the default labels among those of a task. All arguments are JSON objects, or empty.
func followLabels(stored, was, now []byte) ([]byte, error) {
	if bytes.Equal(was, now) {
		return stored, nil
	}
	var own, oldDefaults map[string]string
	labels := map[string]string{}
	if err := errors.Join(decodeOptional(stored, &own), decodeOptional(was, &oldDefaults), decodeOptional(now, &labels)); err != nil {
		return nil, err
	}
	for name, value := range own {
		if oldDefault, ok := oldDefaults[name]; !ok || value != oldDefault {
			labels[name] = value
		}
	}
	if len(labels) == 0 {
		return nil, nil
	}
	return json.Marshal(labels)
}

// mergePaths returns the union of two JSON lists, either of which can be empty.
func mergePaths(stored, added []byte) ([]byte, error) {
	if len(added) == 0 {
		return stored, nil
	}
	var paths, more []string
	if err := errors.Join(decodeOptional(stored, &paths), decodeOptional(added, &more)); err != nil {
		return nil, err
	}
	paths = append(paths, more...)
	slices.Sort(paths)
	return json.Marshal(slices.Compact(paths))
}

func decodeOptional(text []byte, v any) error {
	if len(text) == 0 {
		return nil
	}
	return json.Unmarshal(text, v)
}
