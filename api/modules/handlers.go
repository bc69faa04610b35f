// Package modules serves the endpoints of modules and blobs.
package modules

import (
	"context"
	"io"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Backend accepts modules and blobs, and reads them.
type Backend interface {
	// Accept reads a module, validates and compiles it, and stores its bytes as a blob. The
	// returned module has no name, version and time. For an invalid module it returns an
	// *refusal.Error with CodeInvalidModule or CodeMissingParts. An error of body passes unchanged.
	// A script module gets the stored SDK with the digest sdk, or the current one if that is empty.
	Accept(ctx context.Context, namespace, name, mediaType, sdk string, body io.Reader, owner Owner) (wire.Module, error)
	ModuleStopped(namespace, module string) bool
	Document(kind, namespace, name string, version uint32) (command.Document, bool)
	// Versions lists all versions of a document, oldest first.
	Versions(kind, namespace, name string) []command.Document
	// Documents lists the newest versions of the documents of a kind, by name.
	Documents(kind, namespace, after string, limit int) []command.Document
	Blobs
}

// Owner is the namespace of a request, as the owner of blobs.
type Owner struct {
	of        *Handlers
	namespace string
}

// Has reports whether it references a blob, or has uploaded it recently. The answer never depends on
// other namespaces, so it does not reveal what they store.
func (o Owner) Has(digest string) bool {
	return o.of.submitter.UploadQuota.Has(o.namespace, digest) || o.of.backend.BlobReadable(o.namespace, digest, false)
}

// Add records that it has uploaded a blob, which then counts towards its quota.
func (o Owner) Add(digest string, size int64) {
	o.of.submitter.UploadQuota.Add(o.namespace, digest, size)
}

// Blobs stores large values by their digest, "sha256:" and 64 hexadecimal digits.
type Blobs interface {
	// Put stores the bytes of body and returns when a majority has them on
	// disk. It returns endpoint.ErrDigest if want is not empty and differs from
	// the digest. It returns errors of body unchanged.
	Put(ctx context.Context, body io.Reader, want string) (digest string, size int64, err error)
	// Open returns a blob, from another node if this one lacks it, or endpoint.ErrNotFound.
	// The reader outlives ctx.
	Open(ctx context.Context, digest string) (io.ReadCloser, int64, error)
	// BlobReadable reports whether a namespace references a blob. If nothing references it, it
	// returns unused.
	BlobReadable(namespace, digest string, unused bool) bool
}

// Handlers serves the endpoints.
type Handlers struct {
	backend   Backend
	submitter *submit.Submitter
	maxModule int64 // in bytes
}

// New returns the handlers of a node. maxModule is the limit of a module, in bytes.
func New(backend Backend, submitter *submit.Submitter, maxModule int64) *Handlers {
	return &Handlers{backend, submitter, maxModule}
}
