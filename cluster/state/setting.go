package state

import (
	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
)

// Every server holds all variables, secrets and connections in memory, so that
// reads need no network request. These limits bound the memory. Each applies to
// one kind of setting.
const (
	maxSettings      = 10_000   // in a namespace
	maxSettingBytes  = 16 << 20 // in a namespace
	allSettings      = 100_000
	allSettingsBytes = 128 << 20
)

// admitSetting refuses a setting that exceeds the limits. newest is the
// version that it replaces, or nil.
func (m *Machine) admitSetting(c *command.PutDocument, newest *command.Document) *command.Result {
	counts := countsAsSetting(c.Kind) || c.Kind == command.KindBackfill && newest == nil // one that exists must be able to go on
	if !command.IsSetting(c.Kind) && !counts {
		return nil
	}
	more := catalog.Size{Documents: 1, Bytes: len(c.Body)}
	if newest != nil {
		more = catalog.Size{Bytes: len(c.Body) - len(newest.Body)}
	}
	if more.Documents <= 0 && more.Bytes <= 0 {
		return nil // it frees room
	}
	over := func(l catalog.Size, documents, bytes int) bool {
		return more.Documents > 0 && l.Documents >= documents || l.Bytes+more.Bytes > bytes
	}
	switch {
	case c.Namespace != "" && over(m.catalog.Size(c.Kind, c.Namespace), maxSettings, maxSettingBytes):
		return command.Refuse(command.CodeSettingsFull, "too_many_namespace_settings", maxSettings, c.Kind, maxSettingBytes>>20)
	case over(m.catalog.Size(c.Kind, ""), allSettings, allSettingsBytes):
		return command.Refuse(command.CodeSettingsFull, "too_many_settings", allSettings, c.Kind, allSettingsBytes>>20)
	}
	return nil
}

// countsAsSetting reports whether the limits for settings also apply to other documents of
// this kind, which have no limits of their own.
func countsAsSetting(kind string) bool {
	switch kind {
	case command.KindPool, command.KindWorker, command.KindAsset, command.KindNamespace, command.KindModuleStop:
		return true
	}
	return false
}

// Variable returns a variable's value from memory, as JSON without white space.
// The caller must not change the bytes.
func (m *Machine) Variable(namespace, key string) (json []byte, ok bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	d := m.catalog.Get(catalog.Key{Kind: command.KindVariable, Namespace: namespace, Name: key}).Newest()
	if d == nil {
		return nil, false
	}
	return command.VariableOf(d.Body).Value, true
}
