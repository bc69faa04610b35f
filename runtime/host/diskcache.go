package host

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// defaultCacheSize is the default of Config.CacheSize.
const defaultCacheSize = 4 << 30

// leastEntry is the size that a smaller directory counts as, in bytes. This limits their number.
const leastEntry = 256 << 10

// keptImages is the number of unused images that remain of each module. Each push adds one, but only a
// rollback or an old task needs an earlier one again.
const keptImages = 8

// diskCache limits the disk space of all directories that come from uploads: compiled modules, compiled
// libraries, and the images of script modules. It does not count language runtimes.
type diskCache struct {
	dir string
	max int64 // bytes

	mu   sync.Mutex // held while directories are deleted
	uses map[string]*directoryUse
}

// directoryUse counts the users of a directory.
type directoryUse struct {
	owner  string // the namespace that has used it first
	module string // the name of the script module, if it is an image of one
	open   bool   // stays open until the host closes, so deleting it would free nothing
	users  atomic.Int64
	last   atomic.Int64 // when the last user ended, in Unix nanoseconds
	until  atomic.Int64 // it remains without users until this time of frame.Now
}

// lease keeps directories in the cache. It is not safe for concurrent use.
type lease struct {
	cache     *diskCache
	namespace string
	uses      []*directoryUse
}

func (c *diskCache) lease(namespace string) *lease { return &lease{cache: c, namespace: namespace} }

// keep adds a directory. It may not exist yet.
func (l *lease) keep(dir string) {
	c := l.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	u := c.uses[dir]
	if u == nil {
		u = &directoryUse{owner: l.namespace}
		c.uses[dir] = u
	}
	u.users.Add(1)
	l.uses = append(l.uses, u)
}

// attribute records that a leased directory is an image of a script module.
func (c *diskCache) attribute(dir, module string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if u := c.uses[dir]; u != nil {
		u.module = module
	}
}

// exempt takes a leased directory out of the cache, until the process ends.
func (c *diskCache) exempt(dir string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.uses[dir].open = true
}

// release ends the lease, which can be nil. It never waits, and a second call has no effect.
func (l *lease) release() {
	if l == nil {
		return
	}
	now := time.Now().UnixNano()
	for _, u := range l.uses {
		u.last.Store(now)
		u.users.Add(-1)
	}
	l.uses = nil
}

// linger keeps the directories for a while, even if the lease ends, so that their code can be saved.
func (l *lease) linger() {
	until := frame.Now() + int64(time.Minute)
	for _, u := range l.uses {
		u.until.Store(until)
	}
}

// trimCache makes room after the cache has grown.
func (c *compiler) trimCache() {
	if err := c.cache.trim(); err != nil {
		c.h.log.Warn("failed to delete old images and compiled code", "error", err) // the next upload tries again
	}
}

// cacheEntry is a directory of the cache.
type cacheEntry struct {
	dir    string
	size   int64
	last   int64  // when it was last used, in Unix nanoseconds
	owner  string // empty if nothing has used it since the host started
	module string // as in directoryUse
	// linked reports that it has only links to the files of other directories. Deleting those frees
	// nothing while it exists, and creating it again is cheap.
	linked bool
}

// trim deletes directories while all of them together are too large. It takes the least recently used one of the
// namespace that has the most, so that none can push out all others. It always deletes those with links, and the
// images of a module beyond keptImages. Directories in use remain.
func (c *diskCache) trim() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	entries, err := c.list()
	if err != nil {
		return err
	}
	slices.SortFunc(entries, func(a, b cacheEntry) int { return cmp.Compare(a.last, b.last) })
	total, sizes := int64(0), map[string]int64{}
	var unused []cacheEntry
	images := map[[2]string]int{} // unused ones, by namespace and module
	for _, e := range slices.Backward(entries) {
		module := [2]string{e.owner, e.module}
		switch u := c.uses[e.dir]; {
		case u != nil && (u.users.Load() > 0 || u.until.Load() > frame.Now()):
		case e.linked, e.module != "" && images[module] == keptImages:
			if err := c.remove(e.dir); err != nil {
				return err
			}
			continue
		default:
			unused = append(unused, e)
			images[module]++
		}
		total, sizes[e.owner] = total+e.size, sizes[e.owner]+e.size
	}
	slices.Reverse(unused)
	for total > c.max && len(unused) > 0 {
		e := slices.MaxFunc(unused, func(a, b cacheEntry) int { return cmp.Compare(sizes[a.owner], sizes[b.owner]) }) // the first of equal ones
		if err := c.remove(e.dir); err != nil {
			return err
		}
		total, sizes[e.owner] = total-e.size, sizes[e.owner]-e.size
		unused = slices.DeleteFunc(unused, func(other cacheEntry) bool { return other.dir == e.dir })
	}
	for dir, u := range c.uses { // order: each entry is checked alone
		if _, err := os.Stat(dir); u.users.Load() == 0 && errors.Is(err, fs.ErrNotExist) {
			delete(c.uses, dir)
		}
	}
	return nil
}

// remove deletes a directory. It first loses its name, so that a crash leaves no half of it.
func (c *diskCache) remove(dir string) error {
	tmp, err := os.MkdirTemp(c.dir, tmpPrefix)
	if err != nil { // the disk can be full
		return os.RemoveAll(dir)
	}
	if err = os.Rename(dir, filepath.Join(tmp, "old")); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return errors.Join(err, os.RemoveAll(tmp))
}

// list returns the complete directories, except those of language runtimes and open base images.
func (c *diskCache) list() (entries []cacheEntry, err error) {
	all, err := os.ReadDir(c.dir)
	for _, d := range all {
		e := cacheEntry{dir: filepath.Join(c.dir, d.Name()), linked: strings.HasPrefix(d.Name(), linkedPrefix)}
		if !strings.HasSuffix(d.Name(), revision) || hasFile(e.dir, indexFile) && hasFile(e.dir, frame.ModuleFile) {
			continue
		}
		if !e.linked {
			e.size, e.last = measure(e.dir)
			e.size = max(e.size, leastEntry)
		}
		if u := c.uses[e.dir]; u != nil && u.open {
			continue
		} else if u != nil {
			e.last, e.owner, e.module = max(e.last, u.last.Load()), u.owner, u.module
		}
		entries = append(entries, e)
	}
	return entries, err
}

func hasFile(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// measure returns the size of a directory's files in bytes, and the time of the newest one in Unix nanoseconds.
func measure(dir string) (size, newest int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() { // or the compiler is replacing the directory
			size, newest = size+info.Size(), max(newest, info.ModTime().UnixNano())
		}
		return nil
	})
	return size, newest
}
