package replica

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/queue"
)

// maxInCallback limits the bytes of the arguments that the callback of a failed attempt receives.
const maxInCallback = queue.MaxInline / 2

// FailedAttempt returns the input of a callback that handles a failed attempt of an unfinished
// task. It is that of a link_error callback, with the number of earlier retries. If the arguments
// are too long, the largest ones are null.
func (r *Replica) FailedAttempt(task *queue.View, e *queue.Error) (input json.RawMessage, err error) {
	err = r.assemble(func(r assembler) (err error) { input, err = r.failedAttempt(task, e); return err })
	return input, permanentIfDamaged(err)
}

func (r assembler) failedAttempt(task *queue.View, e *queue.Error) (json.RawMessage, error) {
	raw, _, err := r.payload(task.ID)
	if err != nil {
		return nil, err
	}
	p, err := queue.DecodePayload(raw)
	if err != nil {
		return nil, err
	}
	if p.Args != nil && p.Blob != "" {
		free, err := r.loadArguments(&p)
		if err != nil {
			return nil, err
		}
		defer free()
	}
	var args []json.RawMessage
	kwargs := map[string]json.RawMessage{}
	if err := json.Unmarshal(or(p.Args, "[]"), &args); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(or(p.Kwargs, "{}"), &kwargs); err != nil {
		return nil, err
	}
	input := or(p.Input, "null")
	all := []*json.RawMessage{&input}
	for i := range args {
		all = append(all, &args[i])
	}
	names := slices.Sorted(maps.Keys(kwargs))
	values := make([]json.RawMessage, len(names))
	for i, name := range names {
		values[i] = kwargs[name]
		all = append(all, &values[i])
	}
	omitLargest(all)
	for i, name := range names {
		kwargs[name] = values[i]
	}
	return json.Marshal(map[string]any{"id": task.ID, "task": task.Spec.Name(), "retries": task.Retries, "error": e, "args": args, "kwargs": kwargs,
		"input": input})
}

// omitLargest replaces the largest values with null if all together exceed maxInCallback.
func omitLargest(values []*json.RawMessage) {
	slices.SortStableFunc(values, func(a, b *json.RawMessage) int { return len(*a) - len(*b) })
	size := 0
	for _, v := range values {
		size += len(*v)
		if size > maxInCallback {
			*v = json.RawMessage("null")
		}
	}
}
