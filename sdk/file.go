package windrow

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// BlobService stores the files of calls and runs. A blob is identified by the digest of its content.
type BlobService struct{ client *Client }

// Put streams size bytes to the cluster, and returns their digest for the Files of a call or a run:
//
//	digest, err := client.Blobs.Put(ctx, file, size, nil)
//	call := wire.Call{Task: "resvg.main", Files: map[string]string{"in.svg": digest}}
//
// A blob that nothing references is deleted after an hour. If progress is not nil, it receives the number of bytes sent so
// far, from another goroutine.
func (s *BlobService) Put(ctx context.Context, content io.ReaderAt, size int64, progress func(sent int64)) (digest string, err error) {
	sum := sha256.New()
	if _, err := io.CopyN(sum, io.NewSectionReader(content, 0, size), size); err != nil {
		return "", fmt.Errorf("read the file: %w", err)
	}
	digest = "sha256:" + hex.EncodeToString(sum.Sum(nil))
	r := &request{method: http.MethodPut, path: "/blobs/" + digest, slow: true, body: blobBody(content, size, progress)}
	if _, err := s.client.do(ctx, r, nil); err != nil {
		return "", err
	}
	return digest, nil
}

// Download writes a blob of the client's namespace to w. After an error, discard what was written.
func (s *BlobService) Download(ctx context.Context, digest string, w io.Writer) error {
	return s.client.download(ctx, "/blobs/"+escape(digest), nil, w)
}

// DownloadFile writes one of the Files of a successful task to w. After an error, discard what was written.
func (s *TaskService) DownloadFile(ctx context.Context, id, name string, w io.Writer) error {
	return s.client.download(ctx, "/tasks/"+escape(id)+"/files/"+escape(name), nil, w)
}

// DownloadStdout writes the exact stdout of a finished command to w, even if the command has failed.
func (s *TaskService) DownloadStdout(ctx context.Context, id string, w io.Writer) error {
	return s.client.download(ctx, "/tasks/"+escape(id)+"/stdout", nil, w)
}

func (c *Client) download(ctx context.Context, path string, query url.Values, w io.Writer) error {
	a, err := c.send(ctx, &request{method: http.MethodGet, path: path, query: query, accept: wire.TypeBinary, stream: true})
	if err != nil {
		return err
	}
	defer a.stream.Close()
	_, err = io.Copy(w, a.stream)
	return err
}

func blobBody(content io.ReaderAt, size int64, progress func(sent int64)) *body {
	open := func() (io.ReadCloser, error) {
		return io.NopCloser(&progressReader{in: io.NewSectionReader(content, 0, size), report: progress}), nil
	}
	return &body{open: open, size: size, contentType: wire.TypeBinary}
}

type progressReader struct {
	in     io.Reader
	read   int64
	report func(int64)
}

// Read implements io.Reader.
func (r *progressReader) Read(p []byte) (int, error) {
	n, err := r.in.Read(p)
	r.read += int64(n)
	if r.report != nil {
		r.report(r.read)
	}
	return n, err
}
