package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
)

// File describes an object in a folder.
type File struct {
	Name      string
	Size      int64 // in bytes
	WrittenAt time.Time
}

// List returns the objects of a folder by name, without those in folders below it.
func (l *Location) List(ctx context.Context) (files []File, err error) {
	ctx, cancel := context.WithCancel(ctx) // ends the request if the loop stops early
	defer cancel()
	for o := range l.core.Client.ListObjects(ctx, l.Bucket, minio.ListObjectsOptions{Prefix: l.Key}) {
		if o.Err != nil {
			return nil, l.explain("list", o.Err)
		}
		if name := strings.TrimPrefix(o.Key, l.Key); name != "" && !strings.HasSuffix(name, "/") {
			files = append(files, File{Name: name, Size: o.Size, WrittenAt: o.LastModified})
		}
	}
	return files, nil
}

// Delete deletes an object.
func (l *Location) Delete(ctx context.Context) error {
	return l.explain("delete", l.core.RemoveObject(ctx, l.Bucket, l.Key, minio.RemoveObjectOptions{}))
}

// readTries is the number of times in a row that a download can break without any progress.
const readTries = 5

// Reader reads an object. If the connection breaks, it continues where it was.
type Reader struct {
	ctx  context.Context //nolint:containedctx // io.Reader has none
	from *Location
	etag string // so that it never continues with another version of the object
	size int64
	at   int64
	body io.ReadCloser // nil between requests
}

// Read starts to read an object.
func (l *Location) Read(ctx context.Context) (*Reader, error) {
	body, info, _, err := l.core.GetObject(ctx, l.Bucket, l.Key, minio.GetObjectOptions{})
	if err != nil {
		return nil, l.explain("read", err)
	}
	return &Reader{ctx: ctx, from: l, etag: info.ETag, size: info.Size, body: body}, nil
}

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	if r.at >= r.size {
		return 0, io.EOF
	}
	var err error
	for range readTries {
		if r.body == nil {
			if err := r.open(); err != nil {
				return 0, err
			}
		}
		var n int
		n, err = r.body.Read(p)
		r.at += int64(n)
		if err != nil {
			_ = r.Close()
		}
		if n > 0 || len(p) == 0 {
			return n, nil
		}
		if err == nil {
			err = io.ErrNoProgress
		}
		if r.ctx.Err() != nil {
			break
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) { // callers would take it for the end of the object
		err = errors.New("the connection breaks")
	}
	return 0, r.from.explain("read", err)
}

// open requests the rest of the object.
func (r *Reader) open() error {
	var options minio.GetObjectOptions
	if r.at > 0 {
		if err := options.SetRange(r.at, 0); err != nil {
			return err
		}
	}
	if r.etag != "" {
		if err := options.SetMatchETag(r.etag); err != nil {
			return err
		}
	}
	body, _, _, err := r.from.core.GetObject(r.ctx, r.from.Bucket, r.from.Key, options)
	r.body = body
	return r.from.explain("read", err)
}

// Seek implements io.Seeker.
func (r *Reader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.at
	case io.SeekEnd:
		offset += r.size
	}
	if offset < 0 {
		return r.at, fmt.Errorf("invalid position %d", offset)
	}
	if offset == r.at {
		return r.at, nil
	}
	r.at = offset
	return offset, r.Close()
}

// Close implements io.Closer.
func (r *Reader) Close() error {
	if r.body == nil {
		return nil
	}
	err := r.body.Close()
	r.body = nil
	return err
}
