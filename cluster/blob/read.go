package blob

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// File reads the uncompressed bytes of a blob. It stays readable if the blob is
// deleted.
type File struct {
	io.ReadCloser
	Size   int64
	packed bool
}

// Open opens a blob without verifying its content; see Verified.
func (s *Store) Open(digest string) (*File, error) {
	f, i, packed, err := s.open(digest)
	if errors.Is(err, ErrDamaged) {
		s.putAside(digest)
	}
	if err != nil {
		return nil, err
	}
	if !packed {
		return &File{ReadCloser: f, Size: i.Size}, nil
	}
	u, err := newUnpacker(f, i.Size)
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("decompress blob %s: %w", digest, err)
	}
	return &File{ReadCloser: u, Size: i.Size, packed: true}, nil
}

// open opens the file of a blob. It tries the compressed file first, because
// Path creates the plain file before the compressed one is deleted. A
// compressed file with a damaged header counts as missing.
func (s *Store) open(digest string) (f *os.File, i Info, packed bool, err error) {
	name, err := checkDigest(digest)
	if err != nil {
		return nil, Info{}, false, err
	}
	f, err = os.Open(s.path(name) + packedSuffix)
	packed = err == nil
	if errors.Is(err, fs.ErrNotExist) {
		f, err = os.Open(s.path(name))
	}
	if err != nil {
		return nil, Info{}, false, missing(digest, err)
	}
	st, err := f.Stat()
	if err == nil {
		i = Info{Digest: digest, Size: st.Size(), Touched: st.ModTime()}
		if packed {
			i.Size, err = plainSize(f)
		}
	}
	if err != nil {
		f.Close()
	}
	if errors.Is(err, ErrDamaged) {
		return nil, Info{}, packed, fmt.Errorf("%w: %w", ErrNotFound, err)
	}
	if err != nil {
		return nil, Info{}, packed, fmt.Errorf("blob %s: %w", digest, err)
	}
	return f, i, packed, nil
}

// Verified opens a blob and verifies its content during reading. If the bytes
// are wrong, the last Read returns ErrDamaged instead of io.EOF, and everything
// that was read must be discarded. The damaged blob is moved aside, so that it
// is fetched again.
func (s *Store) Verified(digest string) (io.ReadCloser, int64, error) {
	v, err := s.verified(digest)
	if err != nil {
		return nil, 0, err
	}
	return v, v.f.Size, nil
}

func (s *Store) verified(digest string) (*verified, error) {
	f, err := s.Open(digest)
	if err != nil {
		return nil, err
	}
	return &verified{store: s, digest: digest, f: f, sum: sha256.New()}, nil
}

// ReadAll reads and verifies a whole blob of at most limit bytes.
func (s *Store) ReadAll(digest string, limit int64) ([]byte, error) {
	r, size, err := s.Verified(digest)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	if size > limit {
		return nil, fmt.Errorf("%w: %d bytes, not %d", ErrTooLarge, size, limit)
	}
	buf := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	if _, err := buf.ReadFrom(r); err != nil {
		return nil, fmt.Errorf("read blob: %w", err)
	}
	return buf.Bytes(), nil
}

type verified struct {
	store  *Store
	digest string
	f      *File
	sum    hash.Hash
	read   int64
	err    error
}

// Read implements io.Reader.
func (v *verified) Read(p []byte) (int, error) {
	if v.err != nil {
		return 0, v.err
	}
	n, err := v.f.Read(p)
	v.sum.Write(p[:n])
	v.read += int64(n)
	isLast := errors.Is(err, io.EOF) || v.read >= v.f.Size
	if isLast && digestOf(v.sum.Sum(nil)) != v.digest {
		n = 0 // a reader that knows the size must not get all bytes
		err = fmt.Errorf("%w: %s", ErrDamaged, v.digest)
	}
	if errors.Is(err, ErrDamaged) {
		v.store.putAside(v.digest)
	}
	v.err = err
	return n, err
}

// Close implements io.Closer.
func (v *verified) Close() error { return v.f.Close() }

// putAside moves a damaged blob to a folder where people can examine it. If
// that fails, the next reader finds the damage again.
func (s *Store) putAside(digest string) {
	name := digest[len(algorithm):]
	s.mu.Lock()
	delete(s.checked, digest)
	err := os.Rename(s.path(name)+packedSuffix, filepath.Join(s.dir, damagedDir, name+packedSuffix))
	if errors.Is(err, fs.ErrNotExist) {
		err = os.Rename(s.path(name), filepath.Join(s.dir, damagedDir, name))
	}
	s.mu.Unlock()
	if err == nil {
		s.onDamaged(digest)
	}
}

// Path returns the plain file of a blob, for readers that need a file instead
// of a stream. It decompresses the blob if necessary, and the file then stays
// plain. Its content never changes. The first call after a restart verifies it.
// If the blob is missing or damaged, Path returns ErrNotFound, so that it is
// fetched again.
func (s *Store) Path(digest string) (string, error) {
	if _, err := s.Stat(digest); err != nil {
		return "", err
	}
	name, err := checkDigest(digest)
	if err != nil {
		return "", err
	}
	if err := s.check(digest); err != nil {
		return "", err
	}
	return s.path(name), nil
}

func (s *Store) check(digest string) error {
	s.mu.Lock()
	_, done := s.checked[digest]
	s.mu.Unlock()
	if done {
		return nil
	}
	switch err := s.read(digest); {
	case errors.Is(err, ErrDamaged):
		return fmt.Errorf("%w: %w", ErrNotFound, err)
	case err != nil:
		return fmt.Errorf("check blob: %w", err)
	}
	s.mu.Lock()
	s.checked[digest] = struct{}{}
	s.mu.Unlock()
	return nil
}

// read verifies a whole blob and makes sure that it has a plain file.
func (s *Store) read(digest string) error {
	r, err := s.verified(digest)
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }() // closing a file that was only read cannot lose data
	if r.f.packed {
		_, err = s.write(context.Background(), r, digest, r.f.Size, true)
		return err
	}
	_, err = io.Copy(io.Discard, r)
	return err
}
