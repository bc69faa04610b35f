package modules

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func digestOf(req *endpoint.Request) (string, error) {
	digest, err := url.PathUnescape(req.Param("digest"))
	if err != nil || !submit.IsDigest(digest) {
		return "", refusal.New(wire.CodeBadRequest, `invalid digest %q: use "sha256:" and 64 lower-case hexadecimal digits`, endpoint.Clip(req.Param("digest")))
	}
	return digest, nil
}

// putBlob stores a large value. It answers 201 when a majority of servers has
// the value. A blob without a reference is deleted after an hour.
func (h *Handlers) putBlob(req *endpoint.Request) error {
	digest, err := digestOf(req)
	if err != nil {
		return err
	}
	if err := h.submitter.UploadQuota.Admit(req.Namespace, func() string { return digest }); err != nil {
		return err
	}
	in, err := endpoint.UploadBlob(req, digest, h.submitter.Limits().Files, wire.TypeBinary, wire.TypeJSON, wire.TypeWasm)
	if err != nil {
		return err
	}
	got, size, err := h.backend.Put(req.Context, in, digest)
	if errors.Is(err, endpoint.ErrDigest) {
		return refusal.New(wire.CodeDigestMismatch, "digest mismatch: the body does not match %s", digest)
	}
	if err != nil {
		return err
	}
	h.submitter.UploadQuota.Add(req.Namespace, got, size)
	return req.Send(http.StatusCreated, &wire.Blob{Digest: got, Size: size})
}

// getBlob returns a large value to namespaces that refer to it. Without this
// check, anybody who knows a digest could read the value.
func (h *Handlers) getBlob(req *endpoint.Request) error {
	digest, err := digestOf(req)
	if err != nil {
		return err
	}
	if !(Owner{h, req.Namespace}).Has(digest) && !h.backend.BlobReadable(req.Namespace, digest, req.SeesAll()) {
		return noBlob(digest)
	}
	return h.sendBlob(req, digest, wire.TypeBinary)
}

func noBlob(digest string) error {
	return refusal.New(wire.CodeNotFound, "no blob %s in this namespace: it was never uploaded, or was deleted because nothing references it", digest)
}

// sendBlob sends a blob, followed by its parts.
func (h *Handlers) sendBlob(req *endpoint.Request, digest, contentType string, parts ...wire.Blob) error {
	f, size, err := h.backend.Open(req.Context, digest)
	if errors.Is(err, endpoint.ErrNotFound) {
		return noBlob(digest)
	}
	if err != nil {
		return err
	}
	req.HTTP.Response().Header.Set(fiber.HeaderETag, `"`+digest+`"`)
	// Browsers must never interpret an uploaded value as a page.
	req.HTTP.Response().Header.Set(fiber.HeaderXContentTypeOptions, "nosniff")
	req.HTTP.Response().Header.Set(fiber.HeaderContentDisposition, "attachment")
	var digests []string
	for _, p := range parts {
		digests, size = append(digests, p.Digest), size+p.Size
	}
	rest := endpoint.JoinBlobs(context.WithoutCancel(req.Context), h.backend.Open, digests) // the body is sent after the handler has ended
	return req.SendStream(http.StatusOK, contentType, io.MultiReader(f, rest), size, func() { _, _ = f.Close(), rest.Close() })
}
