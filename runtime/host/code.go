package host

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/link"
)

// Code names exactly what a script runs on: a language runtime, its libraries, a base image and the image of the script.
type Code struct {
	codeIndex
	compiler  *compiler
	namespace string
	dirs      []string // names of the directories with Wasm
}

// codeIndex is the first piece of saved code. Later releases must be able to read it. A tenant with its own worker can forge it.
type codeIndex struct {
	Format    int        `json:"format"`
	ID        string     `json:"id"`
	Wasm      []string   `json:"wasm"`      // digests of the runtime and of each library
	Sizes     []int64    `json:"sizes"`     // of the same, in bytes
	Runtime   []string   `json:"runtime"`   // its pieces, which alone are not sealed
	Libraries []string   `json:"libraries"` // pieces with all of them, in order
	Base      savedImage `json:"base"`
	Script    savedImage `json:"script"`
}

const codeFormat = 1

// maxIndex limits an index in bytes. With the most libraries, parts and globals, it has a third of this.
const maxIndex = 1 << 20

// blobs returns the pieces that follow the index in the list of a record. The leader checks and counts only that list.
func (x *codeIndex) blobs() []string {
	return slices.Concat(x.Runtime, x.Libraries, x.Base.Pieces, x.Script.Pieces)
}

type savedImage struct {
	ID     string   `json:"id"`
	Dir    string   `json:"dir"`   // name of its directory on the node that has created it
	Image  []byte   `json:"image"` // encoded frame.Image
	Secret bool     `json:"secret"`
	Pieces []string `json:"pieces"`
}

func (c *compiler) codeOf(m *Module, r *ready) *Code {
	l := r.language
	return &Code{compiler: c, namespace: m.Namespace, dirs: strings.Fields(filepath.Base(l.own) + " " + l.libraries), codeIndex: codeIndex{
		Format: codeFormat, ID: fmt.Sprintf("%x", sha256.Sum256([]byte(l.wasm+l.base.id+r.image.id))), Wasm: strings.Fields(l.wasm),
		Base:   savedImage{ID: l.base.id, Dir: filepath.Base(l.base.dir), Image: l.base.info},
		Script: savedImage{ID: r.image.id, Dir: filepath.Base(r.image.dir), Image: r.image.info, Secret: m.Env.hasSecrets()},
	}}
}

func (c *child) hasCodeFor(j *job) bool {
	return j.a.Module.saved == nil || j.a.Module.saved.ID == c.code.ID
}

func (c *child) reportCode(j *job) {
	if c.code != nil && j.a.OnCode != nil && j.a.Module.saved == nil {
		c.m.ready.lease.linger()
		j.a.OnCode(c.code)
	}
}

// CodeStore saves code as blobs, and loads it. It remembers its results for some minutes, and concurrent callers share the
// work. The zero value is ready.
type CodeStore struct {
	pieces recent[[]string]
	loaded recent[*savedCode]
}

// ErrCodeLost reports that code cannot be saved, however often the caller tries. The next attempt gets new code.
var ErrCodeLost = errors.New("the node has lost the code on which the attempt ran")

// Save returns the digests of the blobs with the code. Each has been put within CodeAge. Do not change the list.
func (s *CodeStore) Save(ctx context.Context, blobs Blobs, key recordkey.Ring, code *Code) ([]string, error) {
	return s.pieces.get(ctx, key, code.ID, func() ([]string, error) {
		list, err := s.save(ctx, pieces{blobs, key}, code)
		if errors.Is(err, ErrCodeLost) {
			code.compiler.h.post(lostEvent{code.ID, code.namespace})
		}
		return list, err
	})
}

func (s *CodeStore) save(ctx context.Context, sealed pieces, code *Code) ([]string, error) {
	x, c := code.codeIndex, code.compiler
	held := c.cache.lease(code.namespace)
	defer held.release()
	defer held.linger() // for the next try
	held.keep(c.path(x.Base.Dir))
	held.keep(c.path(x.Script.Dir))
	for _, name := range code.dirs {
		held.keep(c.path(name))
		st, err := os.Stat(filepath.Join(c.path(name), frame.WasmFile))
		if err != nil {
			return nil, lost(err)
		}
		x.Sizes = append(x.Sizes, st.Size())
	}
	var all sync.WaitGroup
	var errs [4]error
	put := func(p pieces, name string, write func(io.Writer) error) ([]string, error) {
		return s.pieces.get(ctx, p.key, name, func() ([]string, error) { return p.put(ctx, write) })
	}
	all.Go(func() { x.Runtime, errs[0] = put(pieces{blobs: sealed.blobs}, x.Wasm[0], code.wasmWriter(0, 1)) })
	all.Go(func() { x.Base.Pieces, errs[1] = put(sealed, x.Base.ID, c.imageWriter(&code.Base, "")) })
	x.Script.Pieces, errs[2] = put(sealed, x.Script.ID, c.imageWriter(&code.Script, x.Base.ID))
	if len(x.Wasm) > 1 {
		x.Libraries, errs[3] = put(sealed, strings.Join(x.Wasm[1:], " "), code.wasmWriter(1, len(x.Wasm)))
	}
	all.Wait()
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	index, err := sealed.put(ctx, func(w io.Writer) error { return json.NewEncoder(w).Encode(x) })
	return slices.Clip(slices.Concat(index, x.blobs())), err
}

// path returns the path of a directory in the cache.
func (c *compiler) path(name string) string { return filepath.Join(c.h.cfg.CacheDir, name) }

func (code *Code) wasmWriter(from, to int) func(io.Writer) error {
	return func(w io.Writer) error {
		for i := from; i < to; i++ {
			digest, err := copyFile(w, filepath.Join(code.compiler.path(code.dirs[i]), frame.WasmFile))
			if err != nil {
				return err
			}
			if digest != code.Wasm[i] {
				return ErrCodeLost
			}
		}
		return nil
	}
}

func (c *compiler) imageWriter(s *savedImage, base string) func(io.Writer) error {
	return func(w io.Writer) error {
		image, err := c.openImage(s, c.path(s.Dir), base)
		if err != nil {
			return lost(err)
		}
		defer image.close()
		_, err = io.Copy(w, io.NewSectionReader(image.file, 0, maxImport))
		return err
	}
}

// lost marks an error of reading the cache as ErrCodeLost, unless it can pass, such as too many open files.
func lost(err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok && errno != syscall.ENOENT {
		return err
	}
	return fmt.Errorf("%w: %w", ErrCodeLost, err)
}

// lostEvent replaces code whose files are damaged. Its sandboxes still work, but no function could wait in them.
type lostEvent struct{ id, namespace string }

func (e lostEvent) apply(l *loop) {
	for _, c := range l.children {
		if c.code != nil && c.code.ID == e.id && len(c.sent) == 0 {
			l.retire(c)
		}
	}
	for key, m := range l.imported {
		if key.code == e.id && key.namespace == e.namespace && m.state == stateCompiled {
			m.state, m.damaged = stateUnknown, true
			l.compile(m)
		}
	}
}

// Load returns m with the code that Save has stored. It needs neither the files of m nor its environment. A host gets
// from blobs what it lacks, before the first attempt. An empty list leaves m unchanged. Without a key, blobs must return
// the results of OpenPiece.
func (s *CodeStore) Load(ctx context.Context, blobs Blobs, key recordkey.Ring, m Module, list []string) (_ Module, err error) {
	if len(list) == 0 {
		return m, nil
	}
	m.Kind, m.NeedsEnv, m.Env = KindScript, false, nil
	m.saved, err = s.loaded.get(ctx, key, list[0], func() (*savedCode, error) {
		saved := &savedCode{sealed: pieces{blobs, key}}
		x := &saved.codeIndex
		if err := saved.sealed.get(ctx, list[:1], func(r io.Reader) error { return json.NewDecoder(io.LimitReader(r, maxIndex)).Decode(x) }); err != nil {
			return nil, err
		}
		if x.Format != codeFormat {
			return nil, errors.New("a newer release of Windrow has saved the code of the function: upgrade this program")
		}
		if len(x.Wasm) == 0 || len(x.Wasm) > 1+link.MaxLibraries || len(x.Sizes) != len(x.Wasm) || len(x.ID) != 2*sha256.Size || !isDigestName(x.ID) ||
			slices.ContainsFunc(x.Wasm, func(d string) bool { return !isDigestName(d) }) || !filepath.IsLocal(x.Base.Dir) || !filepath.IsLocal(x.Script.Dir) ||
			!slices.Equal(x.blobs(), list[1:]) {
			return nil, errSavedCode
		}
		return saved, nil
	})
	return m, err
}
