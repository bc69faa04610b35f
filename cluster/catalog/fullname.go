package catalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// fullNames finds the modules whose newest version has a task with a full name. There is
// nearly always one; deleting a version can bring back a name that another module has taken.
type fullNames map[fullName][]*Entry

type fullName struct{ namespace, task string }

// renamed updates the full names of a module after its newest version has changed.
func (c *Catalog) renamed(e *Entry, before *command.Document) {
	now := e.Newest()
	if now == before || e.Kind != command.KindModule {
		return
	}
	if before != nil {
		for _, task := range before.Attributes.FullNames {
			k := fullName{e.Namespace, task}
			c.names[k] = slices.DeleteFunc(c.names[k], func(o *Entry) bool { return o == e })
			if len(c.names[k]) == 0 {
				delete(c.names, k)
			}
		}
	}
	if now != nil {
		for _, task := range now.Attributes.FullNames {
			k := fullName{e.Namespace, task}
			c.names[k] = append(c.names[k], e)
		}
	}
}

// ModuleOf returns the module of the task with a full name, or "". Of several, it is the one
// that was uploaded last.
func (c *Catalog) ModuleOf(namespace, task string) string {
	list := c.names[fullName{namespace, task}]
	if len(list) == 0 {
		return ""
	}
	return slices.MaxFunc(list, func(a, b *Entry) int {
		return cmp.Or(cmp.Compare(a.Newest().CreatedAt, b.Newest().CreatedAt), cmp.Compare(a.Name, b.Name))
	}).Name
}

// TakenName returns a name that would call both a task of an uploaded module and one of another
// module. owner is the other module, or "" if there is no such name.
func (c *Catalog) TakenName(m *command.PutDocument) (name, owner string) {
	names := slices.Clone(m.Attributes.FullNames)
	for _, task := range m.Attributes.Tasks {
		names = append(names, m.Name+"."+task)
		if task == queue.MainTask {
			names = append(names, m.Name)
		}
	}
	for _, name := range names {
		if owner := c.called(m.Namespace, name); owner != "" && owner != m.Name {
			return name, owner
		}
	}
	return "", ""
}

// called returns the module with the task that a name calls, or "".
func (c *Catalog) called(namespace, name string) string {
	if module := c.ModuleOf(namespace, name); module != "" {
		return module
	}
	module, task, _ := strings.Cut(name, ".")
	d := c.Get(Key{command.KindModule, namespace, module}).Newest()
	if d == nil || !slices.Contains(d.Attributes.Tasks, cmp.Or(task, queue.MainTask)) {
		return ""
	}
	return module
}
