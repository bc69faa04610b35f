package api_test

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/backups"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// spiedBackups records where backups start, and counts restores instead of replacing the shared node's data.
type spiedBackups struct {
	backups.Backend
	from     backups.Position
	restored int
}

func (s *spiedBackups) replace(c *api.Config) { s.Backend, c.Backends.Backups = c.Backends.Backups, s }

func (s *spiedBackups) WriteBackup(ctx context.Context, w io.Writer, from backups.Position) error {
	s.from = from
	return s.Backend.WriteBackup(ctx, w, from)
}

func (s *spiedBackups) Restore(ctx context.Context, r *wire.Restore) error {
	if missing, err := s.CheckRestore(ctx, &wire.RestoreCheck{Backup: r.Backup, Replace: true, Blobs: r.State}); err != nil || len(missing) > 0 {
		return cmp.Or(err, endpoint.ErrNotFound)
	}
	s.restored++
	return nil
}

func TestBackup_isStreamed(t *testing.T) {
	t.Parallel()
	var spied spiedBackups
	b := start(t, spied.replace)
	if a := b.do("GET", "/v1/backup", "").ok(200, nil); a.body == "" || a.header.Get("Content-Type") != wire.TypeBinary {
		t.Errorf("%d bytes, %v", len(a.body), a.header)
	}
	digest := "sha256:" + strings.Repeat("0", 64)
	b.do("GET", "/v1/backup?since=1h&after="+digest, "").ok(200, nil)
	if spied.from.After != digest {
		t.Errorf("%+v", spied.from)
	}
	for _, query := range []string{"after=x&since=1h", "after=" + digest, "since=never&after=" + digest} {
		b.do("GET", "/v1/backup?"+query, "").problem(400, "bad_request")
	}
}

func TestRestore_needsUploadedBlobs(t *testing.T) {
	t.Parallel()
	var spied spiedBackups
	b := start(t, spied.replace)
	const binary = "Content-Type: " + wire.TypeBinary
	digest, backup := digestOf(b.ns), fmt.Sprintf(`{"state_machine_version":%d}`, state.Version)
	missing := func() string {
		t.Helper()
		var out wire.RestoreMissing
		b.do("POST", "/v1/restore/check", `{"backup":`+backup+`,"replace":true,"blobs":["`+digest+`"]}`).ok(200, &out)
		return strings.Join(out.Missing, " ")
	}
	if got := missing(); got != digest {
		t.Errorf("missing %q", got)
	}
	restore := `{"backup":` + backup + `,"state":["` + digest + `"]}`
	b.do("POST", "/v1/restore", restore).problem(404, "not_found")
	b.do("PUT", "/v1/restore/blobs/"+digest, "other", binary).problem(400, "digest_mismatch")
	b.do("PUT", "/v1/restore/blobs/"+digest, b.ns, binary).ok(204, nil)
	if got := missing(); got != "" {
		t.Errorf("missing %q after the upload", got)
	}
	for range 2 { // the second request must not restore again
		b.do("POST", "/v1/restore", restore, "Idempotency-Key: "+b.ns).ok(204, nil)
	}
	if spied.restored != 1 {
		t.Errorf("%d restores", spied.restored)
	}
	for _, body := range []string{`{"backup":{},"state":[]}`, `{"backup":{},"state":["x"]}`} {
		b.do("POST", "/v1/restore", body).problem(400, "invalid_field")
	}
	b.do("POST", "/v1/restore/check", `{"blobs":["x"]}`).problem(400, "invalid_field")
	b.do("PUT", "/v1/restore/blobs/x", "state", binary).problem(400, "bad_request")
}
