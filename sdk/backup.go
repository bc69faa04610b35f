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

type (
	// Backup describes a backup of a cluster.
	Backup = wire.Backup
	// RestoreCheck asks whether a cluster can restore a backup.
	RestoreCheck = wire.RestoreCheck
	// Restore names the uploaded parts of a backup.
	Restore = wire.Restore
)

// Backup writes a backup of the whole cluster to w, in the format of `windrow
// backup`. After an error, discard what was written.
func (c *Client) Backup(ctx context.Context, w io.Writer) error { return c.backup(ctx, w, nil) }

// ContinueBackup continues an interrupted backup after its last complete blob.
// since is the CreatedAt of the interrupted backup. The caller appends the output
// to the file after this blob.
func (c *Client) ContinueBackup(ctx context.Context, w io.Writer, after string, since time.Time) error {
	return c.backup(ctx, w, url.Values{"after": {after}, "since": {since.UTC().Format(time.RFC3339Nano)}})
}

func (c *Client) backup(ctx context.Context, w io.Writer, query url.Values) error {
	a, err := c.send(ctx, &request{method: http.MethodGet, path: "/backup", query: query, accept: wire.TypeBinary, stream: true})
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
func (c *Client) CheckRestore(ctx context.Context, check RestoreCheck) (missing []string, err error) {
	out, err := exchange[wire.RestoreMissing](ctx, c, http.MethodPost, "/restore/check", check)
	if err != nil {
		return nil, err
	}
	return out.Missing, nil
}

// UploadRestored uploads a blob of a backup, or a part of its state. Nothing
// keeps it for more than an hour without a restore.
func (c *Client) UploadRestored(ctx context.Context, digest string, blob []byte) error {
	_, err := c.do(ctx, &request{method: http.MethodPut, path: "/restore/blobs/" + escape(digest), body: bytesBody(wire.TypeBinary, blob), slow: true}, nil)
	return err
}

// Restore replaces all data of the cluster by a backup whose blobs are
// uploaded. The tokens of the backup are valid afterwards.
func (c *Client) Restore(ctx context.Context, restore Restore) error {
	_, err := c.do(ctx, &request{method: http.MethodPost, path: "/restore", body: jsonBody(restore), slow: true}, nil)
	return err
}
