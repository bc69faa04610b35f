package state

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Assets are names of data that workflows produce and wait for, as in Airflow
// (which first called them datasets). A node that succeeds records an event for
// each of its outlets; a command can record one too. The machine only stores
// and counts events. The leader decides what an event triggers.

// asset is an asset with at least one event.
type asset struct {
	count uint64
	last  int64 // time of the last event
	// largest is the size of its largest data so far, in bytes.
	largest int64
}

// bytes returns an upper bound for the data of the stored events.
func (a *asset) bytes() int64 { return a.largest * int64(min(a.count, keptEvents)) }

func (a *asset) record() []byte {
	if a.largest == 0 {
		return ints(int64(a.count), a.last)
	}
	return ints(int64(a.count), a.last, a.largest)
}

// keptEvents is the number of events stored for each asset.
const keptEvents = 100

// recordAssetEvent records an event that a user has sent.
func (m *Machine) recordAssetEvent(c *command.RecordAssetEvent) command.Result {
	name := workflow.AssetName{Namespace: c.Namespace, Name: c.Name}
	if refused := m.admitEvent(name, c.Extra); refused != nil {
		return *refused
	}
	m.assetMoved(name, queue.ID{}, c.Extra)
	return command.Result{}
}

// admitEvent refuses an event that creates one asset too many, or whose data exceeds the
// namespace's quota for bytes.
func (m *Machine) admitEvent(name workflow.AssetName, extra []byte) *command.Result {
	var a asset
	s := m.usage[name.Namespace]
	switch known := m.assets[name]; {
	case known != nil:
		a = *known
	case len(m.assets) >= m.max.assets:
		return command.Refuse(command.CodeConflict, "too_many_assets", m.max.assets)
	case s != nil && s.assets >= int64(m.max.assets/2):
		return command.Refuse(command.CodeConflict, "too_many_namespace_assets", m.max.assets/2)
	}
	if len(extra) == 0 {
		return nil
	}
	after := asset{count: a.count + 1, largest: max(a.largest, int64(len(extra)))}
	return m.admitTasks(name.Namespace, 0, after.bytes()-a.bytes())
}

// countAsset adds an asset to the usage (by = 1) or removes it (by = -1).
func (m *Machine) countAsset(namespace string, a *asset, by int64) {
	s := m.usageOf(namespace)
	s.assets += by
	s.bytes += by * a.bytes()
	m.dropEmptyUsage(s)
}

// recordOutletEvents records an event for each asset that a successful node
// produces.
func (m *Machine) recordOutletEvents(r *run, t *task) {
	if r.workflow == nil || len(r.plan.outlets) == 0 || r.outdated(t) {
		return
	}
	node, _ := r.plan.graph().At(t.id.Ordinal() - 1)
	for _, n := range r.plan.outlets[node] {
		name := workflow.AssetName{Namespace: r.namespace, Name: n}
		if m.admitEvent(name, nil) == nil {
			m.assetMoved(name, t.id, nil)
		}
	}
}

func (m *Machine) assetMoved(name workflow.AssetName, by queue.ID, extra []byte) {
	a := m.assets[name]
	if a == nil {
		a = &asset{}
		m.assets[name] = a
	} else {
		m.countAsset(name.Namespace, a, -1)
	}
	m.spendBudget()
	m.lastEvent = max(m.now, m.lastEvent+1) // no two events have the same time
	a.count++
	a.last = m.lastEvent
	a.largest = max(a.largest, int64(len(extra)))
	m.countAsset(name.Namespace, a, 1)
	w := command.NewWriter(nil)
	w.Uint(a.count)
	w.Int(a.last)
	w.ID(by)
	w.Bytes(extra)
	m.sink.Put(AssetKey(m.shard, name), a.record())
	m.sink.Put(AssetEventKey(m.shard, name, a.count%keptEvents), w.Done())
	m.effects.Assets = append(m.effects.Assets, name)
}

// dropAsset deletes an asset with its events. It reports whether the asset
// existed.
func (m *Machine) dropAsset(name workflow.AssetName) bool {
	a := m.assets[name]
	if a == nil {
		return false
	}
	m.spendBudget()
	delete(m.assets, name)
	m.countAsset(name.Namespace, a, -1)
	m.sink.Delete(AssetKey(m.shard, name))
	for n := range min(a.count, keptEvents) {
		m.sink.Delete(AssetEventKey(m.shard, name, AssetPlace(a.count-n)))
	}
	if a.last == m.lastEvent { // keep the time, so that the next event still gets a later one
		m.sink.Put(AssetKey(m.shard, workflow.AssetName{}), ints(0, a.last))
	}
	return true
}

// Asset returns an asset, and false if it has no events.
func (m *Machine) Asset(name workflow.AssetName) (workflow.AssetView, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	a := m.assets[name]
	if a == nil {
		return workflow.AssetView{}, false
	}
	return workflow.AssetView{AssetName: name, Events: a.count, LastAt: a.last}, true
}

// Assets returns the assets of a namespace, or of all if namespace is empty,
// ordered by namespace and name.
func (m *Machine) Assets(namespace string) []workflow.AssetView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var out []workflow.AssetView
	for n, a := range m.assets { // order: sorted below
		if namespace == "" || n.Namespace == namespace {
			out = append(out, workflow.AssetView{AssetName: n, Events: a.count, LastAt: a.last})
		}
	}
	slices.SortFunc(out, func(a, b workflow.AssetView) int { return a.Compare(b.AssetName) })
	return out
}

// AssetKey returns the key of an asset's counter.
func AssetKey(shard uint16, n workflow.AssetName) []byte {
	return namedKey(shard, kindAsset, n.Namespace, n.Name)
}

// AssetEventKey returns the key of one of the stored events of an asset.
// AssetPlace computes place from the event's number.
func AssetEventKey(shard uint16, n workflow.AssetName, place uint64) []byte {
	return binary.BigEndian.AppendUint64(namedKey(shard, kindAssetEvent, n.Namespace, n.Name), place)
}

// AssetPlace returns the place in which the event with this number is stored.
// The first event has number 1. A new event overwrites the one that is
// keptEvents older.
func AssetPlace(number uint64) uint64 { return number % keptEvents }

// DecodeAssetEvent decodes an event. Extra aliases b.
func DecodeAssetEvent(b []byte) (workflow.AssetEvent, error) {
	r := command.NewReader(b)
	e := workflow.AssetEvent{Number: r.Uint(), At: r.Int(), Task: r.ID(), Extra: r.Bytes()}
	return e, r.Err("event of an asset")
}

func (m *Machine) loadAsset(key, v []byte) error {
	names, _, ok := namesOf(key, 2)
	if !ok {
		return fmt.Errorf("%w: asset key", command.ErrDamaged)
	}
	r := command.NewReader(v)
	a := &asset{count: uint64(r.Int()), last: r.Int()}
	if r.HasMore() {
		a.largest = r.Int()
	}
	m.lastEvent = max(m.lastEvent, a.last)
	if a.count > 0 { // otherwise it was deleted, and is stored only for its time
		m.assets[workflow.AssetName{Namespace: names[0], Name: names[1]}] = a
		m.countAsset(names[0], a, 1)
	}
	return r.Err("asset")
}
