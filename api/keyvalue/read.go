package keyvalue

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// taskOf returns the task name of the request, or nothing for shared keys.
func taskOf(req *endpoint.Request) (string, error) {
	task := req.Query("task")
	if task != "" && !submit.IsTaskName(task) {
		return "", refusal.New(wire.CodeBadRequest, "?task=%s must be the name of a task, such as orders.sync", endpoint.Clip(task))
	}
	return task, nil
}

// nameOf returns the task name and the key of the request.
func nameOf(req *endpoint.Request) (task, key string, err error) {
	if task, err = taskOf(req); err != nil {
		return "", "", err
	}
	if key, err = url.PathUnescape(req.Param("key")); err != nil {
		return "", "", refusal.New(wire.CodeBadRequest, "the key in the path is not encoded correctly: %v", err)
	}
	if err := (&queue.StateChange{Key: key}).Check(); err != nil {
		return "", "", refusal.New(wire.CodeBadRequest, "%v", err)
	}
	return task, key, nil
}

func (h *Handlers) get(req *endpoint.Request) error {
	task, key, err := nameOf(req)
	if err != nil {
		return err
	}
	return h.send(req, task, key)
}

func (h *Handlers) send(req *endpoint.Request, task, key string) error {
	e, ok, err := h.backend.StateEntry(req.Namespace, task, key)
	switch {
	case err != nil:
		return err
	case !ok && task == "":
		return refusal.New(wire.CodeNotFound, "no shared state key %q in namespace %q. For a key of a task, add ?task=MODULE.TASK", endpoint.Clip(key),
			req.Namespace)
	case !ok:
		return refusal.New(wire.CodeNotFound, "task %s has no state key %q in namespace %q", task, endpoint.Clip(key), req.Namespace)
	}
	return req.Send(http.StatusOK, entryOf(&e))
}

func (h *Handlers) list(req *endpoint.Request) error {
	task, err := taskOf(req)
	if err != nil {
		return err
	}
	q := &command.StateQuery{Namespace: req.Namespace, Task: task, Prefix: req.Query("prefix"), Limit: req.Limit}
	if req.After != "" {
		var ok bool
		q.AfterTask, q.AfterKey, ok = strings.Cut(req.After, "\n")
		if !ok {
			return req.BadCursor()
		}
	}
	list, more, err := h.backend.StateEntries(q)
	if err != nil {
		return err
	}
	items, last := make([]wire.StateEntry, len(list)), ""
	for i := range list {
		items[i] = *entryOf(&list[i])
	}
	if more {
		e := &list[len(list)-1]
		last = e.Task + "\n" + e.Key
	}
	return endpoint.SendPage(req, items, last)
}

func entryOf(e *command.StateEntry) *wire.StateEntry {
	return &wire.StateEntry{Task: e.Task, Key: e.Key, Value: e.Value, Size: e.Size, Version: e.Version,
		UpdatedAt: endpoint.TimeAt(e.Changed), ExpiresAt: endpoint.TimeAt(e.Expires)}
}
