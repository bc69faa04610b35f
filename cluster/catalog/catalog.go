// Package catalog stores documents by kind, namespace, name and version. It
// does not interpret their content.
package catalog

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// Key identifies a document with all its versions.
type Key struct{ Kind, Namespace, Name string }

// Compare orders keys by kind, namespace and name.
func (k Key) Compare(o Key) int {
	return cmp.Or(cmp.Compare(k.Kind, o.Kind), cmp.Compare(k.Namespace, o.Namespace), cmp.Compare(k.Name, o.Name))
}

// Entry holds the versions of a document, oldest first. Last is the number of
// the newest version ever. It prevents that the number of a deleted version is
// reused.
type Entry struct {
	Key
	Versions []*command.Document
	Last     uint32
	ForgetAt int64 // when the name is forgotten after all versions were deleted
	// Removed is set while an upload has removed the workflow or schedule with this name.
	Removed *Position
}

// Position is the state with which a removed workflow or schedule continues if a rollback brings it back.
type Position struct {
	Paused   bool
	LastTick int64
	LastRun  queue.ID
}

// Newest returns the newest version, or nil.
func (e *Entry) Newest() *command.Document {
	if e == nil || len(e.Versions) == 0 {
		return nil
	}
	return e.Versions[len(e.Versions)-1]
}

// Version returns one version, or nil. 0 selects the newest.
func (e *Entry) Version(v uint32) *command.Document {
	if v == 0 {
		return e.Newest()
	}
	if e == nil {
		return nil
	}
	i, ok := slices.BinarySearchFunc(e.Versions, v, func(d *command.Document, v uint32) int { return cmp.Compare(d.Version, v) })
	if !ok {
		return nil
	}
	return e.Versions[i]
}

// Catalog holds all documents.
type Catalog struct {
	byKey  map[Key]*Entry
	sorted []*Entry
	names  fullNames
	sizes  map[owner]Size
}

// Size is the number of documents and their total size in bytes.
type Size struct{ Documents, Bytes int }

type owner struct{ kind, namespace string }

// New returns an empty catalog.
func New() *Catalog {
	return &Catalog{byKey: map[Key]*Entry{}, names: fullNames{}, sizes: map[owner]Size{}}
}

// Size returns the size of all documents of a kind in a namespace. An empty
// namespace selects all namespaces.
func (c *Catalog) Size(kind, namespace string) Size { return c.sizes[owner{kind, namespace}] }

// weigh updates the sizes for an added (by = 1) or removed (by = -1) document.
func (c *Catalog) weigh(d *command.Document, by int) {
	keys := []owner{{d.Kind, cmp.Or(d.Namespace, d.Attributes.Owner)}, {d.Kind, ""}}
	if keys[0] == keys[1] {
		keys = keys[:1]
	}
	for _, k := range keys {
		l := c.sizes[k]
		l.Documents += by
		l.Bytes += by * len(d.Body)
		if l == (Size{}) {
			delete(c.sizes, k)
			continue
		}
		c.sizes[k] = l
	}
}

// Get returns a document's entry, or nil.
func (c *Catalog) Get(k Key) *Entry { return c.byKey[k] }

// versioned reports whether documents of a kind keep their old versions. All
// others are replaced.
func versioned(kind string) bool {
	return kind == command.KindModule || kind == command.KindWorkflow
}

// Put stores a document. created reports whether it is new. If the newest
// version of a versioned document has the same digest, Put returns that
// version, unless always is set. gone lists replaced versions, which the caller
// must delete from the store.
func (c *Catalog) Put(p *command.PutDocument, now int64, always bool) (doc *command.Document, created bool, gone []*command.Document) {
	k := Key{p.Kind, p.Namespace, p.Name}
	e := c.need(k)
	newest := e.Newest()
	if newest != nil && versioned(p.Kind) && newest.Digest == p.Digest && !always {
		return newest, false, nil
	}
	doc = &command.Document{
		Kind: p.Kind, Namespace: p.Namespace, Name: p.Name, Version: e.Last + 1, Digest: p.Digest,
		Body: slices.Clone(p.Body), Attributes: p.Attributes, CreatedAt: now, Workflow: p.Workflow,
	}
	doc.Attributes.RunTemplate, doc.Attributes.NextTickRun = slices.Clone(doc.Attributes.RunTemplate), slices.Clone(doc.Attributes.NextTickRun)
	if newest != nil {
		doc.Attributes.Owner = newest.Attributes.Owner
	}
	if !versioned(p.Kind) {
		gone = e.Versions
		e.Versions = nil
	}
	for _, d := range gone {
		c.weigh(d, -1)
	}
	c.weigh(doc, 1)
	e.Last = doc.Version
	e.Versions = append(e.Versions, doc)
	c.renamed(e, newest)
	return doc, newest == nil || versioned(p.Kind), gone
}

// ReplaceBody replaces the body of a document's newest version, and returns the new
// document. Readers can still have the old one.
func (c *Catalog) ReplaceBody(k Key, body []byte) *command.Document {
	e := c.byKey[k]
	old := e.Newest()
	if old == nil {
		return nil
	}
	doc := *old
	doc.Body = slices.Clone(body)
	c.weigh(old, -1)
	c.weigh(&doc, 1)
	e.Versions[len(e.Versions)-1] = &doc
	return &doc
}

// Load restores a stored document after a restart.
func (c *Catalog) Load(d *command.Document) {
	c.weigh(d, 1)
	e := c.need(Key{d.Kind, d.Namespace, d.Name})
	newest := e.Newest()
	e.Versions = append(e.Versions, d)
	e.Last = max(e.Last, d.Version)
	slices.SortFunc(e.Versions, func(a, b *command.Document) int { return cmp.Compare(a.Version, b.Version) })
	c.renamed(e, newest)
}

// LoadLast restores the number of a document's last version after a restart,
// and the time when its name is forgotten.
func (c *Catalog) LoadLast(k Key, last uint32, gone int64) {
	e := c.need(k)
	e.Last, e.ForgetAt = max(e.Last, last), gone
}

// Delete deletes one version, or all if version is 0. It returns the deleted
// versions.
func (c *Catalog) Delete(k Key, version uint32) (gone []*command.Document) {
	e := c.byKey[k]
	if e == nil {
		return nil
	}
	newest := e.Newest()
	e.Versions = slices.DeleteFunc(e.Versions, func(d *command.Document) bool {
		hit := version == 0 || d.Version == version
		if hit {
			gone = append(gone, d)
			c.weigh(d, -1)
		}
		return hit
	})
	c.renamed(e, newest)
	return gone
}

// Forget deletes a name completely. A new document with this name starts at
// version 1.
func (c *Catalog) Forget(k Key) {
	delete(c.byKey, k)
	if at, ok := slices.BinarySearchFunc(c.sorted, k, func(e *Entry, k Key) int { return e.Compare(k) }); ok {
		c.sorted = slices.Delete(c.sorted, at, at+1)
	}
}

// List returns the newest versions of documents of a kind in a namespace. They
// are ordered by name and start after the given name.
func (c *Catalog) List(kind, namespace, after string, limit int) []*command.Document {
	from, found := slices.BinarySearchFunc(c.sorted, Key{kind, namespace, after}, func(e *Entry, k Key) int { return e.Compare(k) })
	if found {
		from++
	}
	var out []*command.Document
	for _, e := range c.sorted[from:] {
		if e.Kind != kind || e.Namespace != namespace || len(out) == limit {
			break
		}
		if d := e.Newest(); d != nil {
			out = append(out, d)
		}
	}
	return out
}

// ListKind returns the newest versions of all documents of a kind, ordered by
// namespace and name.
func (c *Catalog) ListKind(kind string) []*command.Document {
	from, _ := slices.BinarySearchFunc(c.sorted, Key{Kind: kind}, func(e *Entry, k Key) int { return e.Compare(k) })
	var out []*command.Document
	for _, e := range c.sorted[from:] {
		if e.Kind != kind {
			break
		}
		if d := e.Newest(); d != nil {
			out = append(out, d)
		}
	}
	return out
}

func (c *Catalog) need(k Key) *Entry {
	e := c.byKey[k]
	if e == nil {
		e = &Entry{Key: k}
		c.byKey[k] = e
		at, _ := slices.BinarySearchFunc(c.sorted, k, func(e *Entry, k Key) int { return e.Compare(k) })
		c.sorted = slices.Insert(c.sorted, at, e)
	}
	return e
}
