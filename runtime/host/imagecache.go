package host

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// defaultImages is the default of Config.Images.
const defaultImages = 4 << 30

// imageCache limits the disk space of the images of script modules. It does not
// count base images, because they belong to language runtimes.
type imageCache struct {
	dir string
	max int64 // bytes

	mu   sync.Mutex // held while images are deleted
	uses map[string]*imageUse
}

// imageUse counts the users of an image. Its methods never wait.
type imageUse struct {
	users atomic.Int64
	last  atomic.Int64 // when the last user ended, in Unix nanoseconds
}

// use keeps the image in a directory until release is called. It may not exist
// yet.
func (c *imageCache) use(dir string) *imageUse {
	c.mu.Lock()
	defer c.mu.Unlock()
	u := c.uses[dir]
	if u == nil {
		u = &imageUse{}
		c.uses[dir] = u
	}
	u.users.Add(1)
	return u
}

func (u *imageUse) release() {
	u.last.Store(time.Now().UnixNano())
	u.users.Add(-1)
}

// trimImages deletes images after an import.
func (c *compiler) trimImages() {
	if err := c.images.trim(); err != nil {
		c.h.log.Warn("failed to delete old images", "error", err) // the next import tries again
	}
}

// cachedImage is an image on disk.
type cachedImage struct {
	dir  string
	size int64
	last int64 // when it was last used, in Unix nanoseconds
}

// trim deletes the least recently used images while all of them together are too
// large. Images in use remain.
func (c *imageCache) trim() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	images, err := c.list()
	if err != nil {
		return err
	}
	slices.SortFunc(images, func(a, b cachedImage) int { return cmp.Compare(a.last, b.last) })
	total := int64(0)
	for _, i := range images {
		total += i.size
	}
	for _, i := range images {
		if total <= c.max {
			break
		}
		if u := c.uses[i.dir]; u != nil && u.users.Load() > 0 {
			continue
		}
		if err := os.RemoveAll(i.dir); err != nil {
			return err
		}
		total -= i.size
	}
	for dir, u := range c.uses { // order: each entry is checked alone
		if _, err := os.Stat(dir); u.users.Load() == 0 && errors.Is(err, fs.ErrNotExist) {
			delete(c.uses, dir)
		}
	}
	return nil
}

// list returns the images of script modules.
func (c *imageCache) list() (images []cachedImage, err error) {
	files, err := filepath.Glob(filepath.Join(c.dir, "*"+revision, indexFile))
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		dir := filepath.Dir(file)
		if _, err := os.Stat(filepath.Join(dir, frame.ModuleFile)); err == nil {
			continue // a language runtime
		}
		index, err := os.Stat(file)
		image, ierr := os.Stat(filepath.Join(dir, imageFile))
		if err != nil || ierr != nil {
			continue // the compiler is replacing it
		}
		last := index.ModTime().UnixNano()
		if u := c.uses[dir]; u != nil {
			last = max(last, u.last.Load())
		}
		images = append(images, cachedImage{dir: dir, size: image.Size() + index.Size(), last: last})
	}
	return images, nil
}
