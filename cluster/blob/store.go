package blob

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/internal/durable"
)

// Store holds the blobs of one server as files, in up to 256 folders. Blobs
// that are being written are in a separate folder. All methods are safe for
// concurrent use.
type Store struct {
	dir string
	now func() time.Time
	// onDamaged is called when a damaged blob was moved aside.
	onDamaged func(digest string)

	// mu protects short operations that check, touch or remove a blob. It
	// is not held while data is read or written.
	mu sync.Mutex
	// checked holds the blobs whose content Path has verified.
	checked map[string]struct{}
}

// Info describes a blob. Size is the uncompressed size in bytes. Touched is the
// time when it was last put.
type Info struct {
	Digest  string
	Size    int64
	Touched time.Time
}

const (
	temporaryDir = "tmp"
	damagedDir   = "damaged"
)

// OpenStore opens or creates a folder of blobs and deletes files that a crash
// left incomplete. No other store may use the folder.
func OpenStore(dir string) (*Store, error) {
	s := &Store{dir: dir, now: time.Now, onDamaged: func(string) {}, checked: map[string]struct{}{}}
	if err := makeFolders(dir); err != nil {
		return nil, fmt.Errorf("open blobs: %w", err)
	}
	left, err := os.ReadDir(filepath.Join(dir, temporaryDir))
	for _, e := range left {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, temporaryDir, e.Name())))
	}
	if err != nil {
		return nil, fmt.Errorf("open blobs: %w", err)
	}
	return s, nil
}

// makeFolders creates missing folders. It syncs the disk only if it has created
// any, so that restarts are fast.
func makeFolders(dir string) error {
	made := false
	for _, d := range []string{dir, filepath.Join(dir, temporaryDir), filepath.Join(dir, damagedDir)} {
		if _, err := os.Stat(d); err == nil {
			continue
		}
		if err := os.MkdirAll(d, 0o700); err != nil {
			return err
		}
		made = true
	}
	if !made {
		return nil
	}
	return durable.SyncFolder(dir)
}

func (s *Store) path(name string) string { return filepath.Join(s.dir, name[:2], name) }

// Stat returns the Info of a blob, or ErrNotFound.
func (s *Store) Stat(digest string) (Info, error) {
	f, i, _, err := s.open(digest)
	if err != nil {
		return Info{}, err
	}
	f.Close()
	return i, nil
}

// Has reports whether the store has a blob.
func (s *Store) Has(digest string) bool {
	_, err := s.Stat(digest)
	return err == nil
}

// unlink deletes the compressed and the plain file of a blob. A crash may have
// left both. The caller holds the lock.
func (s *Store) unlink(name string) error {
	delete(s.checked, algorithm+name)
	packed := os.Remove(s.path(name) + packedSuffix)
	plain := os.Remove(s.path(name))
	if errors.Is(plain, fs.ErrNotExist) {
		return packed
	}
	return plain
}

// List calls fn for every blob, ordered by digest, until fn returns false.
// Blobs that are added or removed during the call may be missing or included.
func (s *Store) List(fn func(Info) bool) error {
	for i := range 256 {
		entries, err := os.ReadDir(filepath.Join(s.dir, fmt.Sprintf("%02x", i)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("list blobs: %w", err)
		}
		last := ""
		for _, e := range entries {
			name := strings.TrimSuffix(e.Name(), packedSuffix)
			if name == last { // has both a plain and a compressed file
				continue
			}
			last = name
			info, err := s.Stat(algorithm + name)
			if errors.Is(err, ErrNotFound) || errors.Is(err, ErrDigest) {
				continue
			}
			if err != nil {
				return fmt.Errorf("list blobs: %w", err)
			}
			if !fn(info) {
				return nil
			}
		}
	}
	return nil
}

// Sweep deletes all blobs that are not referenced and that were
// last put longer ago than olderThan. It continues after an error with a single
// blob.
func (s *Store) Sweep(referenced func(digest string) bool, olderThan time.Duration) (removed int, bytes int64, err error) {
	before := s.now().Add(-olderThan)
	var old []Info
	err = s.List(func(i Info) bool {
		if i.Touched.Before(before) {
			old = append(old, i)
		}
		return true
	})
	for _, i := range old {
		if referenced(i.Digest) {
			continue
		}
		gone, e := s.removeOld(i.Digest, before)
		if gone {
			removed++
			bytes += i.Size
		}
		err = errors.Join(err, e)
	}
	return removed, bytes, err
}

// removeOld checks a blob again under the lock before it deletes it, because it
// may have been put since.
func (s *Store) removeOld(digest string, before time.Time) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i, err := s.Stat(digest)
	if err != nil || !i.Touched.Before(before) {
		if errors.Is(err, ErrNotFound) {
			err = nil
		}
		return false, err
	}
	if err := s.unlink(digest[len(algorithm):]); err != nil {
		return false, fmt.Errorf("delete blob: %w", err)
	}
	return true, nil
}

func missing(digest string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: %s", ErrNotFound, digest)
	}
	return fmt.Errorf("blob %s: %w", digest, err)
}

// Errors of this package. Errors of the disk are wrapped, so that errors.Is
// finds syscall.ENOSPC.
var (
	ErrNotFound = errors.New("no such blob")
	ErrDigest   = errors.New(`a digest must be "sha256:" and 64 lower-case hexadecimal digits`)
	ErrMismatch = errors.New("digest mismatch")
	ErrTooLarge = errors.New("the blob is too large")
	ErrDamaged  = errors.New("the blob is damaged on this node's disk")
	ErrNoQuorum = errors.New("too few servers have the blob")
	ErrClosed   = errors.New("the replicator is closed")
)

const algorithm = "sha256:"

// checkDigest returns the hexadecimal part of a valid digest, which is safe to
// use as a file name.
func checkDigest(digest string) (string, error) {
	name, ok := strings.CutPrefix(digest, algorithm)
	if !ok || len(name) != 64 || strings.Trim(name, "0123456789abcdef") != "" {
		return "", fmt.Errorf("%w, not %.80q", ErrDigest, digest)
	}
	return name, nil
}

func digestOf(sum []byte) string { return algorithm + hex.EncodeToString(sum) }
