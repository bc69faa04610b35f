package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// maxBlobs is the highest number of blobs in a check.
const maxBlobs = 10_000

func (h *Handlers) getBackup(req *endpoint.Request) error {
	from := Position{After: req.Query("after")}
	since, err := req.Time("since")
	if err != nil {
		return err
	}
	if from.After != "" {
		if !submit.IsDigest(from.After) || since == 0 {
			return refusal.New(wire.CodeBadRequest, "to continue a backup, set after to the digest of its last complete blob, and since to its created_at")
		}
		from.Since = time.Unix(0, since)
	}
	return req.SendWritten(wire.TypeBinary, func(ctx context.Context, w io.Writer) error { return h.backend.WriteBackup(ctx, w, from) })
}

func checkDigests(field string, digests []string) error {
	for i, d := range digests {
		if !submit.IsDigest(d) {
			return endpoint.FieldError(fmt.Sprintf("%s[%d]", field, i), `must be "sha256:" and 64 lower-case hexadecimal digits`)
		}
	}
	return nil
}

func (h *Handlers) checkRestore(req *endpoint.Request) error {
	var ask wire.RestoreCheck
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if len(ask.Blobs) > maxBlobs {
		return endpoint.FieldError("blobs", fmt.Sprintf("more than %d digests: send several requests", maxBlobs))
	}
	if err := checkDigests("blobs", ask.Blobs); err != nil {
		return err
	}
	missing, err := h.backend.CheckRestore(req.Context, &ask)
	if err != nil {
		return err
	}
	if missing == nil {
		missing = []string{}
	}
	return req.Send(http.StatusOK, &wire.RestoreMissing{Missing: missing})
}

func (h *Handlers) putBlob(req *endpoint.Request) error {
	digest, err := url.PathUnescape(req.Param("digest"))
	if err != nil || !submit.IsDigest(digest) {
		return refusal.New(wire.CodeBadRequest, `invalid digest %q: use "sha256:" and 64 lower-case hexadecimal digits`, endpoint.Clip(req.Param("digest")))
	}
	limits := h.submitter.Limits()
	in, err := endpoint.UploadBlob(req, digest, max(h.maxModule, limits.Value, limits.Files, wire.RestorePart), wire.TypeBinary)
	if err != nil {
		return err
	}
	err = h.backend.PutRestored(req.Context, digest, in)
	if errors.Is(err, endpoint.ErrDigest) {
		return refusal.New(wire.CodeDigestMismatch, "digest mismatch: the body does not match %s", digest)
	}
	if err != nil {
		return err
	}
	return req.SendNothing()
}

// restore replaces the state of the cluster. The restored state then gets the idempotency
// key, so that a repeated request does not restore again.
func (h *Handlers) restore(req *endpoint.Request) error {
	var ask wire.Restore
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if len(ask.State) == 0 {
		return endpoint.FieldError("state", "required: upload the state of the backup, and list the digests of its parts")
	}
	if err := checkDigests("state", ask.State); err != nil {
		return err
	}
	replayed, err := req.Done()
	if err != nil {
		return err
	}
	if !replayed {
		req.TakeLong()
		if err := h.backend.Restore(req.Context, &ask); err != nil {
			return err
		}
		req.SaveKey()
	}
	return req.SendNothing()
}

// resume ends the pause after a restore, if there is one.
func resume(req *endpoint.Request) error {
	r, index, err := req.Propose(&command.DeleteDocument{Kind: command.KindPause})
	if err != nil && r.Code != command.CodeNotFound {
		return err
	}
	req.CatchUp(index)
	return req.SendNothing()
}
