package source

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"sync"
)

// maxChecked limits the lists of parts that a Checker remembers.
const maxChecked = 10_000

// Checker checks archives with parts. It unpacks each list of parts only once, because most versions of a module
// differ only in their heads. Its zero value is ready, and safe for concurrent use.
type Checker struct {
	mu      sync.Mutex
	checked map[[sha256.Size]byte]totals
}

// totals are what some parts add to an archive.
type totals struct {
	files int
	size  int64 // when unpacked, in bytes
}

// Check returns the error that the function Check has for a whole archive. parts yields the bytes of all its parts. The caller
// must check their digests and their length. Namespaces share no results, so the duration tells nothing about others.
func (c *Checker) Check(namespace string, p *Pieces, parts io.Reader) error {
	head, err := check(bytes.NewReader(p.Head))
	if err != nil {
		return err
	}
	// Such a head cannot change how the parts are read, and has no path in common with packages.
	separate := head.end == head.size && head.packaged == 0
	key := sha256.Sum256(fmt.Appendf(nil, "%q %v", namespace, p.Parts))
	if rest, ok := c.find(key); ok && separate && head.files+rest.files <= MaxFiles && head.size+rest.size <= MaxUnpacked {
		return nil
	}
	whole, err := check(io.MultiReader(bytes.NewReader(p.Head), parts))
	if err == nil && separate && whole.files == head.files+whole.packaged {
		c.remember(key, totals{whole.packaged, whole.size - head.size})
	}
	return err
}

func (c *Checker) find(key [sha256.Size]byte) (totals, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	t, ok := c.checked[key]
	return t, ok
}

func (c *Checker) remember(key [sha256.Size]byte, t totals) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.checked == nil || len(c.checked) >= maxChecked {
		c.checked = map[[sha256.Size]byte]totals{}
	}
	c.checked[key] = t
}
