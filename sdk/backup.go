package windrow

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// BackupService backs up and restores the whole cluster. To restore a backup, call CheckRestore,
// upload the missing blobs with UploadBlob, and then call Restore.
type BackupService struct{ client *Client }

// Download writes a backup of the whole cluster to w, in the format of `windrow
// backup`. After an error, discard what was written.
func (s *BackupService) Download(ctx context.Context, w io.Writer) error {
	return s.download(ctx, w, nil)
}

// ResumeDownload continues an interrupted backup after its last complete blob.
// since is the CreatedAt of the interrupted backup. The caller appends the output
// to the file after this blob.
func (s *BackupService) ResumeDownload(ctx context.Context, w io.Writer, after string, since time.Time) error {
	return s.download(ctx, w, url.Values{"after": {after}, "since": {since.UTC().Format(time.RFC3339Nano)}})
}

func (s *BackupService) download(ctx context.Context, w io.Writer, query url.Values) error {
	a, err := s.client.send(ctx, &request{method: http.MethodGet, path: "/backup", query: query, accept: wire.TypeBinary, stream: true})
	if err != nil {
		return err
	}
	defer a.stream.Close()
	if _, err := io.Copy(w, a.stream); err != nil {
		return fmt.Errorf("download the backup: %w", trim(err))
	}
	return nil
}

// CheckRestore returns an error if the cluster cannot restore a backup.
// Otherwise it returns those blobs that must be uploaded first.
func (s *BackupService) CheckRestore(ctx context.Context, check wire.RestoreCheck) (missing []string, err error) {
	out, err := exchange[wire.RestoreMissing](ctx, s.client, http.MethodPost, "/restore/check", check)
	if err != nil {
		return nil, err
	}
	return out.Missing, nil
}

// UploadBlob uploads a blob of a backup, or a part of its state. The cluster deletes it
// after an hour unless a restore uses it.
func (s *BackupService) UploadBlob(ctx context.Context, digest string, content io.ReaderAt, size int64) error {
	_, err := s.client.do(ctx, &request{method: http.MethodPut, path: "/restore/blobs/" + escape(digest), body: blobBody(content, size, nil), slow: true}, nil)
	return err
}

// Restore replaces all data of the cluster by a backup whose blobs are
// uploaded. The tokens of the backup are valid afterwards, and the cluster is paused until
// [ClusterService.Resume].
//
// If the outcome is unknown, Restore returns an [UnreachableError] instead of retrying, because a
// second restore would delete the work that the cluster has accepted since the first.
func (s *BackupService) Restore(ctx context.Context, restore wire.Restore) error {
	_, err := s.client.do(ctx, &request{method: http.MethodPost, path: "/restore", body: jsonBody(restore), slow: true, once: true}, nil)
	return err
}
