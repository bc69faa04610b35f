package endpoint

import (
	"context"
	"errors"
	"io"
)

// JoinBlobs reads several blobs as one. It opens each one when it is needed.
func JoinBlobs(ctx context.Context, open func(ctx context.Context, digest string) (io.ReadCloser, int64, error), digests []string) io.ReadCloser {
	return &joinedBlobs{ctx: ctx, open: open, rest: digests}
}

type joinedBlobs struct {
	ctx  context.Context //nolint:containedctx // Read has none
	open func(ctx context.Context, digest string) (io.ReadCloser, int64, error)
	rest []string
	now  io.ReadCloser
}

// Read implements io.Reader.
func (j *joinedBlobs) Read(p []byte) (int, error) {
	for {
		if j.now == nil {
			if len(j.rest) == 0 {
				return 0, io.EOF
			}
			var err error
			j.now, _, err = j.open(j.ctx, j.rest[0])
			if err != nil {
				return 0, err
			}
			j.rest = j.rest[1:]
		}
		n, err := j.now.Read(p)
		if errors.Is(err, io.EOF) {
			err = j.now.Close()
			j.now = nil
		}
		if n > 0 || err != nil {
			return n, err
		}
	}
}

// Close implements io.Closer.
func (j *joinedBlobs) Close() error {
	if j.now == nil {
		return nil
	}
	return j.now.Close()
}
