package submit

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Limits of a namespace's task routes. A request searches them once for each task.
const (
	maxMatch = 320 // bytes of a pattern
	// maxCachedRoutes is the number of namespaces in the cache.
	maxCachedRoutes = 1000
)

// taskRoute holds default options for tasks whose name matches. The task's own defaults come
// before them.
type taskRoute struct {
	match   string
	options taskDefaults
}

// namespaceRoutes holds the decoded routes of a namespace.
type namespaceRoutes struct {
	version    uint32 // of the document
	at         int64  // when the document was created
	list       []taskRoute
	unreadable error // the refusal for all calls, if the document cannot be decoded
}

// taskRouteCache keeps decoded routes by namespace.
type taskRouteCache struct {
	mu sync.Mutex
	by map[string]*namespaceRoutes
}

// routeOf returns the options of the first route that matches a task, or nil.
func (s *Submitter) routeOf(namespace string, task taskName) *taskDefaults {
	d, ok := s.cluster.Document(command.KindRoutes, namespace, command.KindRoutes, 0)
	if !ok {
		return nil
	}
	s.routes.mu.Lock()
	r := s.routes.by[namespace]
	s.routes.mu.Unlock()
	if r == nil || r.version != d.Version || r.at != d.CreatedAt {
		r = s.readRoutes(namespace, &d)
	}
	if r.unreadable != nil {
		return &taskDefaults{unreadable: r.unreadable}
	}
	names := []string{task.module + "." + task.task, task.task}
	if !task.full {
		names = names[:1]
	}
	for i := range r.list {
		if slices.ContainsFunc(names, func(name string) bool { ok, _ := path.Match(r.list[i].match, name); return ok }) { // CheckRoutes has checked the pattern
			return &r.list[i].options
		}
	}
	return nil
}

func (s *Submitter) readRoutes(namespace string, d *command.Document) *namespaceRoutes {
	r := &namespaceRoutes{version: d.Version, at: d.CreatedAt}
	var stored wire.Routes
	if err := json.Unmarshal(d.Body, &stored); err != nil {
		s.log.Warn("calls are refused: the task routes cannot be read", slog.String("namespace", namespace), slog.Any("error", err))
		r.unreadable = fieldError("task", fmt.Sprintf("this node cannot read the task routes: %v: upgrade the node, or set the routes again", err))
	}
	for i := range stored.Routes {
		call := stored.Routes[i].Call
		r.list = append(r.list, taskRoute{stored.Routes[i].Match, taskDefaults{defaults: &call}})
	}
	s.routes.mu.Lock()
	defer s.routes.mu.Unlock()
	if s.routes.by == nil || len(s.routes.by) >= maxCachedRoutes {
		s.routes.by = map[string]*namespaceRoutes{}
	}
	s.routes.by[namespace] = r
	return r
}

// CheckRoutes checks the task routes of a namespace.
func (s *Submitter) CheckRoutes(routes []wire.Route) error {
	for i := range routes {
		if err := s.checkRoute(&routes[i]); err != nil {
			return wire.InField("routes", wire.InField(fmt.Sprintf("[%d]", i), err))
		}
	}
	return nil
}

func (s *Submitter) checkRoute(r *wire.Route) error {
	if r.Match == "" || len(r.Match) > maxMatch {
		return fieldError("match", `required, with at most 320 bytes: use a pattern of MODULE.TASK, such as "etl.*"`)
	}
	if _, err := path.Match(r.Match, ""); err != nil {
		return fieldError("match", `invalid pattern: * matches any text, ? one character, [a-z] a character in a range`)
	}
	return checkOptions(r.Call, &s.limits)
}
