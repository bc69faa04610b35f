// Package quota counts what each namespace uses, and refuses what exceeds its limits.
package quota

import (
	"cmp"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
)

// Amounts is what a namespace uses, or a change of that.
type Amounts struct {
	Tasks, Bytes                 int64 // see command.QuotaTasks and command.QuotaBytes
	ReservedTasks, ReservedBytes int64 // kept free for nodes
	StateKeys, StateBytes        int64 // see command.QuotaStateKeys
	Plans                        int64 // size of its schedules' definitions, in bytes
	Nodes, GraphBytes            int64 // of its workflows
	Meta                         int64 // see queue.MaxOpenMeta
	Assets                       int64 // assets with events
	Live                         int64 // unfinished tasks, without dead letters
	Recorded                     int64 // unfinished tasks that continue from a record
	Blocked                      int64 // unfinished tasks that wait for others
	Expiring                     int64 // results with blobs whose expiry is known
	ExpiringBytes                int64 // the part of Bytes in records whose expiry is known
}

// Usage holds the amounts and the settings of a namespace.
type Usage struct {
	Amounts
	Limits  command.Limits
	Stopped bool
}

// Table holds all namespaces whose usage is not zero.
type Table struct {
	of   map[string]*Usage
	none Usage
}

// NewTable creates an empty table.
func NewTable() *Table { return &Table{of: map[string]*Usage{}} }

// Of returns the usage of a namespace. The caller must not change it.
func (t *Table) Of(namespace string) *Usage { return cmp.Or(t.of[namespace], &t.none) }

// Has reports whether the usage of a namespace is not zero.
func (t *Table) Has(namespace string) bool { return t.of[namespace] != nil }

// Namespaces returns those whose usage is not zero, sorted.
func (t *Table) Namespaces() []string { return slices.Sorted(maps.Keys(t.of)) }

// Add changes what a namespace uses.
func (t *Table) Add(namespace string, by Amounts) {
	t.change(namespace, func(u *Usage) {
		u.Tasks, u.Bytes = u.Tasks+by.Tasks, u.Bytes+by.Bytes
		u.ReservedTasks, u.ReservedBytes = u.ReservedTasks+by.ReservedTasks, u.ReservedBytes+by.ReservedBytes
		u.StateKeys, u.StateBytes = u.StateKeys+by.StateKeys, u.StateBytes+by.StateBytes
		u.Plans += by.Plans
		u.Nodes += by.Nodes
		u.Meta += by.Meta
		u.ExpiringBytes += by.ExpiringBytes
		u.Assets += by.Assets
		u.GraphBytes, u.Recorded = u.GraphBytes+by.GraphBytes, u.Recorded+by.Recorded
		u.Live, u.Blocked, u.Expiring = u.Live+by.Live, u.Blocked+by.Blocked, u.Expiring+by.Expiring
	})
}

// Set changes the settings of a namespace.
func (t *Table) Set(namespace string, limits command.Limits, stopped bool) {
	t.change(namespace, func(u *Usage) { u.Limits, u.Stopped = limits, stopped })
}

func (t *Table) change(namespace string, change func(*Usage)) {
	u := t.of[namespace]
	if u == nil {
		u = &Usage{}
		t.of[namespace] = u
	}
	change(u)
	if *u == t.none {
		delete(t.of, namespace)
	}
}

// Admit refuses a request that exceeds a quota. used is what the namespace uses now, and more
// what it requests.
func (t *Table) Admit(namespace string, q command.Quota, used, more int64) *command.Result {
	limit := t.Of(namespace).Limits.Of(q)
	if limit == 0 || more <= 0 || used+more <= limit {
		return nil
	}
	return command.Refuse(command.CodeQuota, "quota_exceeded", q, namespace, used, limit, more)
}

// Exhausted reports whether a namespace has reached its command.HardLimit.
func (t *Table) Exhausted(namespace string) bool {
	u := t.Of(namespace)
	limit := u.Limits.Of(command.QuotaBytes)
	return limit != 0 && u.Bytes >= command.HardLimit(limit)
}

// AdmitDefinition is Admit for a version of a workflow or a module. Definitions are stored, too, so
// they cannot exceed a lower quota for bytes either.
func (t *Table) AdmitDefinition(namespace string, used, more int64) *command.Result {
	return cmp.Or(t.Admit(namespace, command.QuotaDefinitionBytes, used, more), t.Admit(namespace, command.QuotaBytes, used, more))
}
