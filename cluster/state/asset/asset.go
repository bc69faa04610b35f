// Package asset is the part of the state machine that stores and counts the events of assets.
//
// Assets are names of data that workflows produce and wait for, as in Airflow. The leader
// decides what an event triggers.
package asset

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Store holds all assets that have events.
type Store struct {
	Limit     int // of assets in the cluster; one namespace can have half of them
	entry     *entry.Entry
	quotas    *quota.Table
	known     map[workflow.AssetName]*asset
	lastEvent int64
}

// New creates an empty store.
func New(e *entry.Entry, q *quota.Table) Store {
	return Store{Limit: 100_000, entry: e, quotas: q, known: map[workflow.AssetName]*asset{}}
}

// LastEvent returns the time of the newest event.
func (x *Store) LastEvent() int64 { return x.lastEvent }

// asset is an asset with at least one event.
type asset struct {
	count uint64
	last  int64 // time of the last event
	// largest is the size of its largest data so far, in bytes.
	largest int64
}

// bytes returns an upper bound for the data of the stored events.
func (a *asset) bytes() int64 { return a.largest * int64(min(a.count, KeptEvents)) }

// KeptEvents is the number of events stored for each asset.
const KeptEvents = 100

// Admit refuses an event that creates one asset too many. Otherwise it returns how many
// more bytes the quota of the namespace must allow.
func (x *Store) Admit(name workflow.AssetName, extra []byte) (int64, *command.Result) {
	var a asset
	switch known := x.known[name]; {
	case known != nil:
		a = *known
	case len(x.known) >= x.Limit:
		return 0, command.Refuse(command.CodeConflict, "too_many_assets", x.Limit)
	case x.quotas.Of(name.Namespace).Assets >= int64(x.Limit/2):
		return 0, command.Refuse(command.CodeConflict, "too_many_namespace_assets", x.Limit/2)
	}
	if len(extra) == 0 {
		return 0, nil
	}
	after := asset{count: a.count + 1, largest: max(a.largest, int64(len(extra)))}
	return after.bytes() - a.bytes(), nil
}

// count adds an asset to the usage (by = 1) or removes it (by = -1).
func (x *Store) count(namespace string, a *asset, by int64) {
	x.quotas.Add(namespace, quota.Amounts{Assets: by, Bytes: by * a.bytes()})
}

// Record stores an event that Admit has accepted. by is the task that caused it, or zero.
func (x *Store) Record(name workflow.AssetName, by queue.ID, extra []byte) {
	a := x.known[name]
	if a == nil {
		a = &asset{}
		x.known[name] = a
	} else {
		x.count(name.Namespace, a, -1)
	}
	x.entry.Spend()
	x.lastEvent = max(x.entry.Now, x.lastEvent+1) // no two events have the same time
	a.count++
	a.last = x.lastEvent
	a.largest = max(a.largest, int64(len(extra)))
	x.count(name.Namespace, a, 1)
	event := workflow.AssetEvent{Number: a.count, At: a.last, Task: by, Extra: extra}
	x.entry.Put(counterKey(name), codec.Encode(&assetRecord{Count: a.count, Last: a.last, Largest: a.largest}))
	x.entry.Put(EventKey(name, a.count%KeptEvents), codec.Encode(&event))
	x.entry.Notices.Assets = append(x.entry.Notices.Assets, name)
}

// Delete deletes an asset with its events. It reports whether the asset
// existed.
func (x *Store) Delete(name workflow.AssetName) bool {
	a := x.known[name]
	if a == nil {
		return false
	}
	x.entry.Spend()
	delete(x.known, name)
	x.count(name.Namespace, a, -1)
	x.entry.Delete(counterKey(name))
	for n := range min(a.count, KeptEvents) {
		x.entry.Delete(EventKey(name, Place(a.count-n)))
	}
	if a.last == x.lastEvent { // keep the time, so that the next event still gets a later one
		x.entry.Put(counterKey(workflow.AssetName{}), codec.Encode(&assetRecord{Last: a.last}))
	}
	return true
}

// EventReader has the methods that are safe for concurrent use.
type EventReader struct {
	mu *sync.RWMutex
	of *Store
}

// NewReader creates a EventReader. Whoever changes of must hold mu.
func NewReader(mu *sync.RWMutex, of *Store) EventReader { return EventReader{mu, of} }

// Asset returns an asset, and false if it has no events.
func (r EventReader) Asset(name workflow.AssetName) (workflow.AssetView, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	a := r.of.known[name]
	if a == nil {
		return workflow.AssetView{}, false
	}
	return workflow.AssetView{AssetName: name, Events: a.count, LastAt: a.last}, true
}

// Assets returns the assets of a namespace, or of all if namespace is empty,
// ordered by namespace and name.
func (r EventReader) Assets(namespace string) []workflow.AssetView {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var out []workflow.AssetView
	for n, a := range r.of.known { // order: sorted below
		if namespace == "" || n.Namespace == namespace {
			out = append(out, workflow.AssetView{AssetName: n, Events: a.count, LastAt: a.last})
		}
	}
	slices.SortFunc(out, func(a, b workflow.AssetView) int { return a.Compare(b.AssetName) })
	return out
}

// counterKey returns the key of an asset's counter.
func counterKey(n workflow.AssetName) []byte {
	return keys.ByNames(keys.KindAsset, n.Namespace, n.Name)
}

// EventKey returns the key of one of the stored events of an asset.
// Place computes place from the event's number.
func EventKey(n workflow.AssetName, place uint64) []byte {
	return binary.BigEndian.AppendUint64(keys.ByNames(keys.KindAssetEvent, n.Namespace, n.Name), place)
}

// Place returns the place in which the event with this number is stored.
// The first event has number 1. A new event overwrites the one that is
// KeptEvents older.
func Place(number uint64) uint64 { return number % KeptEvents }

// assetRecord is the stored form of an asset.
type assetRecord struct {
	Count         uint64
	Last, Largest int64
}

// Load restores an asset from its record.
func (x *Store) Load(key, v []byte) error {
	names, _, ok := keys.Names(key, 2)
	if !ok {
		return fmt.Errorf("%w: asset key", codec.ErrDamaged)
	}
	record, err := codec.Decode[assetRecord](v)
	if err != nil {
		return err
	}
	a := &asset{count: record.Count, last: record.Last, largest: record.Largest}
	x.lastEvent = max(x.lastEvent, a.last)
	if a.count > 0 { // otherwise it was deleted, and is stored only for its time
		x.known[workflow.AssetName{Namespace: names[0], Name: names[1]}] = a
		x.count(names[0], a, 1)
	}
	return nil
}
