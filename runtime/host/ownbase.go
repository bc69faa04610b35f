package host

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/windrow-dev/windrow/queue"
)

// languageFor returns the language runtime of a module. Python draws the seed of its hashes when it
// starts, so the seed is a part of the base image. Whoever knows it can choose keys that make the
// dictionaries of others slow. So with Config.OwnBases, only the default namespace has the node's image.
func (c *compiler) languageFor(ctx context.Context, m *Module, held *lease) (*language, error) {
	shared, err := c.language(ctx, m.Language, m.SDK)
	if err != nil || !c.h.cfg.OwnBases || m.Namespace == queue.DefaultNamespace {
		return shared, err
	}
	dir, err := c.imageDirectory(&Module{Digest: "base-" + shared.id, Namespace: m.Namespace})
	if err != nil {
		return nil, err
	}
	held.keep(dir)
	c.cache.exempt(dir)
	if own := c.openOwnBase(shared, dir); own != nil {
		return own, nil
	}
	err = c.once(ctx, dir, func() error {
		if c.openOwnBase(shared, dir) != nil {
			return nil
		}
		return c.createOwnBase(m, shared, dir)
	})
	if errors.Is(err, errStaleCode) {
		c.forgetLanguage(shared)
		return nil, err
	}
	if err != nil { // without %w, because the module is not at fault
		return nil, errors.Join(ctx.Err(), fmt.Errorf("prepare %s for namespace %s: %s", m.Language, m.Namespace, err.Error()))
	}
	if own := c.openOwnBase(shared, dir); own != nil {
		return own, nil
	}
	return nil, errors.New("the base image of the namespace is missing; it will be created again")
}

// openOwnBase returns a language runtime with the base image in a directory, or nil. The image
// stays open.
func (c *compiler) openOwnBase(shared *language, dir string) *language {
	c.mu.Lock()
	defer c.mu.Unlock()
	if found := c.languages[dir]; found != nil || c.closed {
		return found
	}
	base, err := openStored(dir, "")
	if err != nil {
		return nil
	}
	own := *shared
	own.base = base
	c.languages[dir] = &own
	return &own
}

// createOwnBase creates a base image in a directory.
func (c *compiler) createOwnBase(m *Module, shared *language, dir string) error {
	l, err := c.runtime(c.ctx, m.Language, m.SDK)
	if err = errors.Join(err, c.h.cfg.CheckDisk()); err != nil {
		return err
	}
	slot, err := c.imports.take(c.ctx)
	if err != nil {
		return err
	}
	defer slot.release()
	return c.inTemporary(func(tmp string) error {
		if err := c.buildBase(l, shared.dir, tmp); err != nil {
			if errors.Is(err, os.ErrNotExist) { // the runtime is damaged
				c.forgetLanguage(shared)
			}
			return err
		}
		return errors.Join(os.RemoveAll(dir), os.Rename(tmp, dir))
	})
}
