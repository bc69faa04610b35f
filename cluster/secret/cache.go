package secret

import (
	"bytes"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
)

// Limits of a cache, which is emptied when it is full. A value is about as large as the documents that
// it was made of, and many small connections can refer to the same large secret.
const (
	maxCached      = 4096
	maxCachedBytes = 32 << 20
)

// documentKey identifies a version of a document.
type documentKey struct {
	kind, namespace, name string
	version               uint32 // 0 is the newest
}

// source is a document that a cached value was made of.
type source struct {
	key  documentKey
	body []byte // nil if the document did not exist
}

// cache keeps values that were made of documents, until one of the documents changes.
type cache[T any] struct {
	mu      sync.Mutex
	entries map[documentKey]cached[T]
	bytes   int // of the sources of all values since it was empty
}

type cached[T any] struct {
	value   T
	sources []source
}

// reader reads documents and remembers them.
type reader struct {
	from    Documents
	sources []source
}

// document returns a document, and whether it exists.
func (r *reader) document(key documentKey) (command.Document, bool) {
	d, ok := r.from.Document(key.kind, key.namespace, key.name, key.version)
	r.sources = append(r.sources, source{key, d.Body})
	return d, ok
}

// get returns the value for a document. It calls read if there is no value yet, or if
// one of the documents has changed that read used. Errors are not cached.
func (c *cache[T]) get(from Documents, key documentKey, read func(*reader) (T, error)) (T, error) {
	c.mu.Lock()
	entry, ok := c.entries[key]
	c.mu.Unlock()
	if ok && isCurrent(from, entry.sources) {
		return entry.value, nil
	}
	r := &reader{from: from}
	value, err := read(r)
	if err != nil {
		return value, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil || len(c.entries) >= maxCached || c.bytes > maxCachedBytes {
		c.entries, c.bytes = map[documentKey]cached[T]{}, 0
	}
	for i := range r.sources {
		c.bytes += len(r.sources[i].body)
	}
	c.entries[key] = cached[T]{value, r.sources}
	return value, nil
}

// isCurrent reports whether documents are unchanged. This is fast: an unchanged document
// usually has the same body at the same address.
func isCurrent(from Documents, sources []source) bool {
	for i := range sources {
		k := &sources[i].key
		d, _ := from.Document(k.kind, k.namespace, k.name, k.version)
		if !bytes.Equal(d.Body, sources[i].body) {
			return false
		}
	}
	return true
}
