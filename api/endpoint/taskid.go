package endpoint

import (
	"context"
	"strings"

	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TaskID returns the id of a task. The text is this id, or the one that the client chose.
func (req *Request) TaskID(text string) (queue.ID, error) {
	id, ok, err := req.FindTask(text)
	if ok && id.IsTask() || err != nil {
		return id, err
	}
	if id, ok, err := req.findShort(text, "task"); ok || err != nil {
		return id, err
	}
	if queue.ValidClientID(text) { // this node may not have the task yet
		ctx, cancel := context.WithTimeout(req.service.Running, req.service.Timeouts.Answer)
		defer cancel()
		if _, err := req.service.Backend.Sync(ctx, 0, Linearizable); err != nil {
			return id, err
		}
		if id, ok, err = req.FindTask(text); ok || err != nil {
			return id, err
		}
	}
	return id, refusal.New(wire.CodeNotFound,
		"no task with the id %q in namespace %q: it never existed, or was deleted after its result_ttl", Clip(text), req.Namespace)
}

// FindTask works like TaskID for a text that can also be something else. It only looks at the
// state that this node has applied.
func (req *Request) FindTask(text string) (id queue.ID, ok bool, err error) {
	v, ok, err := req.service.Backend.ClientTask(req.Namespace, text)
	if ok || err != nil {
		return v.ID, ok, err
	}
	id, err = queue.ParseID(text)
	return id, err == nil, nil
}

// findShort finds a task or run by its short id. kind is "task" or "run".
func (req *Request) findShort(text, kind string) (id queue.ID, ok bool, err error) {
	if len(text) < queue.ShortLength || len(text) >= len("01890a5d-ac96-774b-bcce-b302099a8057") ||
		strings.Trim(strings.ToLower(text), "0123456789abcdef-.") != "" {
		return id, false, nil
	}
	ctx, cancel := context.WithTimeout(req.service.Running, req.service.Timeouts.Answer)
	defer cancel()
	ids, err := req.service.Backend.FindShort(ctx, req.Namespace, text, kind == "run")
	switch {
	case err != nil || len(ids) == 0:
		return id, false, err
	case len(ids) == 1:
		return ids[0], true, nil
	}
	names := make([]string, len(ids))
	for i := range ids {
		names[i] = ids[i].String()
	}
	return id, false, refusal.New(wire.CodeAmbiguousID, "%q is the short id of several %ss: %s. Use more characters", text, kind, strings.Join(names, ", "))
}
