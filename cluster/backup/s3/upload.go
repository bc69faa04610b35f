package s3

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
)

// abandonedAfter is the age at which nobody continues an upload any more. Its program was
// killed.
const abandonedAfter = 24 * time.Hour

// abortWithin limits the time for deleting the parts of a failed upload.
const abortWithin = 5 * time.Second

// Upload writes an object. The object appears only after Commit, and replaces an older
// one. The memory of an upload is at most three parts.
type Upload struct {
	ctx context.Context //nolint:containedctx // io.Writer has none
	to  *Location
	id  string

	mu    sync.Mutex
	sent  []minio.CompletePart // all have the same size, because some servers require it
	part  []byte               // the next one
	held  map[int][]byte       // content of sent parts that Rewind may need, by index
	final int64                // Rewind never goes back further
}

// Create starts the upload of an object. It fails if the bucket or the credentials are
// wrong.
func (l *Location) Create(ctx context.Context) (*Upload, error) {
	id, err := l.core.NewMultipartUpload(ctx, l.Bucket, l.Key, minio.PutObjectOptions{ContentType: "application/octet-stream"})
	if err != nil {
		return nil, l.explain("write", err)
	}
	return &Upload{ctx: ctx, to: l, id: id, held: map[int][]byte{}}, nil
}

// Write implements io.Writer.
func (u *Upload) Write(p []byte) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	n := len(p)
	for len(p) > 0 {
		if u.part == nil {
			u.part = make([]byte, 0, u.to.partSize)
		}
		k := min(len(p), u.to.partSize-len(u.part))
		u.part = append(u.part, p[:k]...)
		p = p[k:]
		if len(u.part) < u.to.partSize {
			continue
		}
		if err := u.send(); err != nil {
			return 0, err
		}
	}
	return n, nil
}

// send uploads the current part.
func (u *Upload) send() error {
	k := len(u.sent)
	if k == maxParts {
		return u.to.explain(
			"write", fmt.Errorf("the backup has more than %d parts of %d MiB: add part_size=%dMiB to the URL", maxParts, u.to.partSize>>20, u.to.partSize>>18))
	}
	sum := sha256.Sum256(u.part) // the server refuses a part that was damaged on its way
	part, err := u.to.core.PutObjectPart(u.ctx, u.to.Bucket, u.to.Key, u.id, k+1, bytes.NewReader(u.part), int64(len(u.part)),
		minio.PutObjectPartOptions{Sha256Hex: hex.EncodeToString(sum[:]), DisableContentSha256: true}) // there is no need for a signature of each chunk
	if err != nil {
		return u.to.explain("write", err)
	}
	u.sent = append(u.sent, minio.CompletePart{PartNumber: k + 1, ETag: part.ETag})
	u.held[k], u.part = u.part, nil
	u.release(k - 1)
	return nil
}

// release forgets parts up to an index, except the one that Rewind needs.
func (u *Upload) release(last int) {
	size := int64(u.to.partSize)
	for k := range u.held {
		if k <= last && (int64(k) != u.final/size || u.final%size == 0) {
			delete(u.held, k)
		}
	}
}

// Keep tells that Rewind will not go back to less than size bytes. Call it soon after
// these bytes were written.
func (u *Upload) Keep(size int64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.final = size
	u.release(int(size/int64(u.to.partSize)) - 1)
}

// Rewind removes what was written after the bytes that Keep has named last.
func (u *Upload) Rewind() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	k, rest := int(u.final/int64(u.to.partSize)), int(u.final%int64(u.to.partSize))
	if k >= len(u.sent) {
		u.part = u.part[:rest]
		return nil
	}
	if rest > 0 && u.held[k] == nil {
		return u.to.explain("continue", errors.New("the upload cannot go back: start it again"))
	}
	u.part = u.held[k][:rest] // the next upload of this part replaces it
	u.sent = u.sent[:k]
	clear(u.held)
	return nil
}

// Commit completes the object.
func (u *Upload) Commit() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.part) > 0 || len(u.sent) == 0 {
		if err := u.send(); err != nil {
			return err
		}
	}
	_, err := u.to.core.CompleteMultipartUpload(u.ctx, u.to.Bucket, u.to.Key, u.id, u.sent, minio.PutObjectOptions{})
	return u.to.explain("complete", err)
}

// Abort deletes what was uploaded, even if the context of the upload has ended. If the
// server does not answer, DeleteAbandoned does it later.
func (u *Upload) Abort() {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(u.ctx), abortWithin)
	defer cancel()
	_ = u.to.core.AbortMultipartUpload(ctx, u.to.Bucket, u.to.Key, u.id)
}

// DeleteAbandoned deletes unfinished uploads in the folder of the location whose names have this
// suffix, and which are so old that their programs must have been killed.
func (l *Location) DeleteAbandoned(ctx context.Context, suffix string, now time.Time) error {
	folder := l.Key[:strings.LastIndex(l.Key, "/")+1]
	found, err := l.core.ListMultipartUploads(ctx, l.Bucket, folder, "", "", "/", 1000)
	if err != nil {
		return l.explain("list the unfinished uploads of", err)
	}
	for i := range found.Uploads {
		old := &found.Uploads[i]
		if old.Initiated.IsZero() { // SeaweedFS does not say when an upload started
			continue
		}
		if strings.HasSuffix(old.Key, suffix) && now.Sub(old.Initiated) > abandonedAfter {
			err = errors.Join(err, l.core.AbortMultipartUpload(ctx, l.Bucket, old.Key, old.UploadID))
		}
	}
	return l.explain("delete the unfinished uploads of", err)
}
