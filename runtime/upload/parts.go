package upload

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"os"

	"github.com/windrow-dev/windrow/runtime/source"
)

// Owner is the namespace of an upload, as the owner of blobs.
type Owner interface {
	// Has reports whether it references a blob, or has uploaded it recently. The answer never depends on other namespaces.
	Has(digest string) bool
	// Add records that it has uploaded a blob.
	Add(digest string, size int64)
}

// MissingError lists the parts of a source archive that an upload has left out, although its namespace does not have them.
type MissingError struct{ Digests []string }

// Error implements error.
func (e *MissingError) Error() string {
	return fmt.Sprintf("the namespace lacks %d parts of the source archive: send them with it", len(e.Digests))
}

// archive is an upload with the parts that it has left out.
type archive struct {
	source.Pieces
	stored map[string]*os.File // those parts, by digest
}

// complete opens the parts that an upload has left out, and checks the files of the whole archive. Knowing a digest gives no
// access to a part: that of another namespace counts as missing.
func (r *Receiver) complete(ctx context.Context, namespace string, a *archive, owner Owner) error {
	if len(a.Parts) == 0 {
		return nil
	}
	if limit := min(source.MaxCompressed, cmp.Or(r.Limits.ModuleBytes, source.MaxCompressed)); a.Size() > int64(limit) {
		return &InvalidError{fmt.Errorf("the source archive is larger than %d MiB: remove files that the tasks do not need, or raise --max-module", limit>>20)}
	}
	var missing []string
	var parts []io.Reader
	for _, p := range a.Parts {
		if a.Present[p.Digest] == nil && (!owner.Has(p.Digest) || !r.open(ctx, a, p)) {
			missing = append(missing, p.Digest)
		}
		parts = append(parts, a.reader(p))
	}
	if missing != nil {
		return &MissingError{missing}
	}
	if err := r.checker.Check(namespace, &a.Pieces, io.MultiReader(parts...)); err != nil {
		return &InvalidError{err}
	}
	return nil
}

// open reports whether it has opened a stored part. If not, the client can still send it.
func (r *Receiver) open(ctx context.Context, a *archive, p source.Part) bool {
	path, err := r.Blobs.File(ctx, p.Digest)
	if err != nil {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	a.stored[p.Digest] = f
	info, err := f.Stat()
	return err == nil && info.Size() == p.Size
}

func (a *archive) reader(p source.Part) io.Reader {
	if f := a.stored[p.Digest]; f != nil {
		return io.NewSectionReader(f, 0, p.Size)
	}
	return bytes.NewReader(a.Present[p.Digest])
}

func (a *archive) close() {
	for _, f := range a.stored {
		_ = f.Close() // it was only read
	}
}

// store stores each piece as a blob, and returns the digest of the head. Parts that exist are put again, too. That writes
// nothing, but no server deletes them before the module references them.
func (r *Receiver) store(ctx context.Context, a *archive, owner Owner) (string, error) {
	put := func(body io.Reader, want string) (string, error) {
		digest, size, err := r.Blobs.Put(ctx, body, want)
		if err == nil {
			owner.Add(digest, size)
		}
		return digest, err
	}
	for _, p := range a.Parts {
		if _, err := put(a.reader(p), p.Digest); err != nil {
			return "", err
		}
	}
	return put(bytes.NewReader(a.Head), "")
}
