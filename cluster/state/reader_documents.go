package state

import (
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/throttle"
)

// documentReader answers reads of documents and namespaces. It is safe for concurrent use.
type documentReader struct {
	*ledger
	throttles *throttle.Keys
	mu        *sync.RWMutex
	queues    *queues
	documents *documents
}

// Document returns one version of a document, or the newest if version is 0.
func (rd *documentReader) Document(kind, namespace, name string, version uint32) (command.Document, bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	d := rd.catalog.Get(documentName(kind, namespace, name)).Version(version)
	if d == nil {
		return command.Document{}, false
	}
	return *d, true
}

// TaskModule returns the module of the task with a full name, or "".
func (rd *documentReader) TaskModule(namespace, fullName string) string {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	return rd.catalog.ModuleOf(namespace, fullName)
}

// Versions returns all versions of a document, oldest first.
func (rd *documentReader) Versions(kind, namespace, name string) []command.Document {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	e := rd.catalog.Get(documentName(kind, namespace, name))
	if e == nil {
		return nil
	}
	return copies(e.Versions)
}

// Documents returns the newest versions of documents of a kind. They are
// ordered by name and start after the given name.
func (rd *documentReader) Documents(kind, namespace, after string, limit int) []command.Document {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	return copies(rd.catalog.List(kind, namespace, after, limit))
}

// DocumentsOfKind returns the newest versions of all documents of a kind,
// ordered by namespace and name.
func (rd *documentReader) DocumentsOfKind(kind string) []command.Document {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	return copies(rd.catalog.ListKind(kind))
}

// Variable returns a variable's value from memory, as JSON without white space.
// The caller must not change the bytes.
func (rd *documentReader) Variable(namespace, key string) (json []byte, ok bool) {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	d := rd.catalog.Get(catalog.Key{Kind: command.KindVariable, Namespace: namespace, Name: key}).Newest()
	if d == nil {
		return nil, false
	}
	return command.VariableOf(d.Body).Value, true
}

// SecretsKey returns the id of the key that encrypts secrets, or nothing if nobody has
// chosen one.
func (rd *documentReader) SecretsKey() string {
	d, _ := rd.Document(command.KindSecretsKey, "", command.SecretsKeyName, 0)
	return d.Digest
}

// Namespaces returns all namespaces that have modules, queues or settings,
// ordered by name.
func (rd *documentReader) Namespaces() []command.NamespaceView {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	names := rd.queues.matching.Namespaces()
	for _, n := range rd.quotas.Namespaces() {
		if n != "" { // the module of the built-in tasks belongs to none
			names = append(names, n)
		}
	}
	for n := range rd.documents.inUseBy { // order: sorted below
		names = append(names, n)
	}
	for _, d := range rd.catalog.List(command.KindNamespace, "", "", 1<<30) {
		names = append(names, d.Name)
	}
	slices.Sort(names)
	var out []command.NamespaceView
	for _, n := range slices.Compact(names) {
		out = append(out, rd.namespaceView(n))
	}
	return out
}

// Namespace returns the limits and the usage of a namespace. An unknown
// namespace has the default limits.
func (rd *documentReader) Namespace(name string) command.NamespaceView {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	return rd.namespaceView(name)
}

func (rd *documentReader) namespaceView(name string) command.NamespaceView {
	v := command.NamespaceView{Name: name}
	if d := rd.catalog.Get(catalog.Key{Kind: command.KindNamespace, Name: name}).Newest(); d != nil {
		set := command.NamespaceOf(d.Body)
		v.Description = set.Description
		v.Limits = set.Limits
		v.Access = set.Access
		v.Stopped = d.Attributes.Paused
	}
	s := rd.quotas.Of(name)
	v.Used[command.QuotaTasks], v.Used[command.QuotaBytes] = s.Tasks, s.Bytes
	v.Used[command.QuotaStateKeys], v.Used[command.QuotaStateBytes] = s.StateKeys, s.StateBytes
	v.Used[command.QuotaRunning] = int64(rd.queues.matching.Assigned(name))
	v.Used[command.QuotaSchedules] = int64(rd.catalog.Size(command.KindSchedule, name).Documents)
	v.Used[command.QuotaDefinitionBytes] = definitionBytes(rd.catalog, rd.quotas, name)
	v.Used[command.QuotaKeys] = rd.idem.Count(name)
	v.Used[command.QuotaThrottleKeys] = rd.throttles.Count(name)
	v.Used[command.QuotaQueues] = int64(rd.queues.matching.ReadyQueueCount(name))
	v.Used[command.QuotaModules] = int64(rd.catalog.Size(command.KindModule, name).Documents)
	return v
}

// ModuleStopped reports whether a module is stopped.
func (rd *documentReader) ModuleStopped(namespace, module string) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	return rd.moduleStopped(namespace, module)
}

// NeedsRecordKey reports whether an unfinished task of a namespace continues from a record.
func (rd *documentReader) NeedsRecordKey(namespace string) bool {
	rd.mu.RLock()
	defer rd.mu.RUnlock()
	return rd.quotas.Of(namespace).Recorded > 0
}
