package host

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// savedCode is code in blobs. A host uses what its cache has of it, and fetches the rest.
type savedCode struct {
	codeIndex
	sealed pieces
	found  atomic.Pointer[foundCode]
}

// foundCode says where saved code was last time. It spares each new sandbox a search of the cache and
// a check of the base image.
type foundCode struct {
	cache     *diskCache
	namespace string
	wasm      []string // names of directories
	base      string   // path of a directory
}

// savedPrefix begins the names of directories with fetched code.
const savedPrefix = "saved-"

const errSavedCode = refusal("the saved code of the function is damaged or too large: to run it from its first line, use windrow task retry")

// openSaved prepares saved code.
func (c *compiler) openSaved(ctx context.Context, s *savedCode, r *ready) (err error) {
	found := s.found.Load()
	if found == nil || found.cache != c.cache || found.namespace != r.lease.namespace || !c.openFound(s, found, r) {
		found = &foundCode{cache: c.cache, namespace: r.lease.namespace}
		if found.wasm, err = c.savedWasm(ctx, s, r.lease); err != nil {
			return fmt.Errorf("prepare the language runtime of a durable function: %w", err)
		}
		if r.base, err = c.savedImage(ctx, s.sealed, &s.Base, "", r.lease); err != nil {
			return err
		}
		found.base = r.base.dir
		s.found.Store(found)
	}
	if r.image, err = c.savedImage(ctx, s.sealed, &s.Script, s.Base.ID, r.lease); err != nil {
		return err
	}
	l := &language{dir: c.path(found.wasm[0]), base: r.base, wasm: s.Wasm[0]}
	r.code = &Code{codeIndex: s.codeIndex}
	r.language, err = c.withLibraries(l, found.wasm[1:], r.lease)
	return err
}

// openFound opens the base image, and reports whether it and the Wasm are still there.
func (c *compiler) openFound(s *savedCode, found *foundCode, r *ready) bool {
	for i, name := range found.wasm {
		if !c.keepWasm(name, s.Wasm[i], r.lease) {
			return false
		}
	}
	r.lease.keep(found.base)
	file, err := os.Open(filepath.Join(found.base, imageFile))
	if err != nil {
		return false
	}
	if x, err := readIndex(found.base); err != nil || x.ID != s.Base.ID {
		_ = file.Close()
		return false
	}
	r.base = &storedImage{file: file, id: s.Base.ID, dir: found.base, info: s.Base.Image}
	return true
}

// keepWasm adds a directory to a lease, and reports whether it has the compiled Wasm with a digest.
func (c *compiler) keepWasm(name, digest string, held *lease) bool {
	held.keep(c.path(name))
	markUsed(filepath.Join(c.path(name), frame.LibraryFile))
	has, _ := wasmDigest(c.path(name))
	return has == digest
}

// savedWasm returns the names of the directories with the runtime and the libraries, and compiles the missing ones.
func (c *compiler) savedWasm(ctx context.Context, s *savedCode, held *lease) (names []string, err error) {
	compiled, total := c.compiledWasm(), int64(0)
	for i, digest := range s.Wasm {
		total += s.Sizes[i]
		if s.Sizes[i] < 0 || s.Sizes[i] > maxImport || total > 2*maxImport {
			return nil, errSavedCode
		}
		places := slices.Concat(compiled[digest], []string{savedPrefix + digest + revision})
		at := slices.IndexFunc(places, func(name string) bool { return c.keepWasm(name, digest, held) })
		if at < 0 {
			at = len(places) - 1
		}
		names = append(names, places[at])
	}
	fetch := func(p pieces, list []string, from, to int, kind string) error {
		return p.get(ctx, list, func(r io.Reader) (err error) {
			skip := int64(0)
			for i := from; i < to && err == nil; i++ {
				if c.keepWasm(names[i], s.Wasm[i], held) {
					skip += s.Sizes[i]
				} else if _, err = io.CopyN(io.Discard, r, skip); err == nil {
					skip, err = 0, c.compileSaved(io.LimitReader(r, s.Sizes[i]), s.Wasm[i], kind, held.namespace)
				}
			}
			return err
		})
	}
	if err := fetch(pieces{blobs: s.sealed.blobs}, s.Runtime, 0, 1, frame.ArgLanguage); err != nil {
		return nil, err
	}
	return names, fetch(s.sealed, s.Libraries, 1, len(names), frame.ArgLibrary)
}

// compileSaved checks the digest of fetched Wasm, because all namespaces share its code, and compiles it.
func (c *compiler) compileSaved(wasm io.Reader, digest, kind, namespace string) error {
	if err := c.h.cfg.CheckDisk(); err != nil {
		return err
	}
	file, err := temporary(c.h.cfg.CacheDir, nil)
	if err != nil {
		return err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // sweepCache tries again
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(file, sum), wasm)
	if err = errors.Join(err, file.Close()); err != nil {
		return err
	}
	if hex.EncodeToString(sum.Sum(nil)) != digest {
		return errSavedCode
	}
	dir, turns := c.path(savedPrefix+digest+revision), c.own
	if kind == frame.ArgLibrary {
		turns = c.turns
	}
	release, err := c.compiling.Take(c.ctx, namespace)
	if err != nil {
		return ErrClosed
	}
	defer release()
	return c.once(c.ctx, dir, func() error {
		if has, _ := wasmDigest(dir); has == digest {
			return nil
		}
		defer c.trimCache()
		return errors.Join(os.RemoveAll(dir), c.create(turns, file.Name(), dir, func(tmp string) error {
			// sweepImages finds the time of the last use in the empty file.
			return errors.Join(os.WriteFile(filepath.Join(tmp, frame.LibraryFile), nil, 0o600), c.fillRewritten(file.Name(), tmp, kind))
		}))
	})
}

// forgetSaved deletes the machine code with which a child for saved code has failed to start. That helps only if an earlier process has
// compiled it, so it happens once. Otherwise forged code could make all namespaces wait for their runtime again and again.
func (c *compiler) forgetSaved(l *language) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forgetWasm(slices.DeleteFunc(strings.Fields(l.wasm), func(digest string) bool { return c.renewed[digest] }))
	if l.libraries != "" {
		_ = os.RemoveAll(l.dir) // the next failure tries again
	}
}

func (s *savedImage) key(c *compiler) *imageKey {
	if s.Secret {
		return c.key
	}
	return nil
}

// openImage opens the image in a directory, if it is the saved one.
func (c *compiler) openImage(s *savedImage, dir, base string) (*storedImage, error) {
	x, err := readIndex(dir)
	if err != nil {
		return nil, err
	}
	if x.ID != s.ID {
		return nil, errors.New("the image has been replaced")
	}
	return x.open(dir, base, s.key(c))
}

// savedImage opens an image that this node has created, or a copy that belongs to the namespace of the lease.
func (c *compiler) savedImage(ctx context.Context, p pieces, s *savedImage, base string, held *lease) (*storedImage, error) {
	name := fmt.Sprintf("%s%x.image%s", savedPrefix, sha256.Sum256([]byte(held.namespace+":"+s.ID)), revision)
	if s.Secret {
		name = tmpPrefix + name // the next process has another key
	}
	dir := c.path(name)
	held.keep(dir)
	for _, place := range []string{dir, c.path(s.Dir)} {
		if image, err := c.openImage(s, place, base); err == nil {
			held.keep(place)
			return image, nil
		}
	}
	err := c.once(ctx, dir, func() error {
		if image, err := c.openImage(s, dir, base); err == nil {
			image.close()
			return nil
		}
		defer c.trimCache()
		return c.inTemporary(func(tmp string) error {
			if err := c.fetchImage(p, s, base, tmp); err != nil {
				return err
			}
			return errors.Join(os.RemoveAll(dir), os.Rename(tmp, dir))
		})
	})
	if err != nil {
		return nil, fmt.Errorf("fetch the image of a durable function: %w", err)
	}
	return c.openImage(s, dir, base)
}

func (c *compiler) fetchImage(p pieces, s *savedImage, base, dir string) error {
	m, err := frame.DecodeImage(s.Image)
	if err != nil || m.Bytes() > maxImport {
		return errSavedCode
	}
	if err := c.h.cfg.CheckDisk(); err != nil {
		return err
	}
	out, err := s.key(c).create(dir)
	if err != nil {
		return err
	}
	defer out.Close()
	err = p.get(c.ctx, s.Pieces, func(r io.Reader) error {
		_, err := io.CopyN(out, r, m.Bytes())
		return err
	})
	if err != nil {
		return err
	}
	return (&imageIndex{ID: s.ID, Base: base, Image: s.Image}).store(dir, out, s.key(c))
}
