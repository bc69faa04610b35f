package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testservice"
)

// backupFile returns a backup with a blob, and the length of its part up to the state.
func backupFile(t *testing.T, blob string, continues bool, missing ...string) (file []byte, blobs int) {
	t.Helper()
	var out bytes.Buffer
	w, err := backup.NewWriter(&out, &wire.Backup{CreatedAt: wire.At(clitest.Noon.UnixNano())}, continues)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Blob(digestOf(blob), strings.NewReader(blob)); err != nil {
		t.Fatal(err)
	}
	blobs = out.Len()
	info := &wire.Backup{Node: "n1", CreatedAt: wire.At(clitest.Noon.UnixNano()), SecretsKeys: []string{"k1"}, MissingBlobs: missing}
	err = w.State(&wire.Backup{}, func(w io.Writer) error {
		_, err := io.WriteString(w, "state")
		return err
	})
	if err := errors.Join(err, w.End(info)); err != nil {
		t.Fatal(err)
	}
	return out.Bytes(), blobs
}

func digestOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "sha256:" + hex.EncodeToString(sum[:])
}

// serveBackups answers each request with the next of the given files, and returns the
// queries.
func serveBackups(t *testing.T, files ...[]byte) *[]url.Values {
	t.Helper()
	queries := &[]url.Values{}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write(files[len(*queries)])
		*queries = append(*queries, r.URL.Query())
	}))
	t.Cleanup(s.Close)
	t.Setenv("WINDROW_SERVER", s.URL)
	return queries
}

func TestBackup_continuesAfterABrokenConnection(t *testing.T) {
	first, blobs := backupFile(t, "one", false)
	second, _ := backupFile(t, "two", true)
	for name, c := range map[string]struct {
		cut     int
		after   string
		starts  []byte
		content int // number of blobs
	}{
		"in the first blob": {blobs - 1, "", first, 1},
		"after the blob":    {blobs, digestOf("one"), second, 2},
		"in the state":      {len(first) - 5, "sha256:" + strings.Repeat("f", 64), second, 2},
	} {
		t.Run(name, func(t *testing.T) {
			queries := serveBackups(t, first[:c.cut], c.starts)
			name := filepath.Join(t.TempDir(), "b")
			if err := os.WriteFile(name, []byte("older"), 0o600); err != nil {
				t.Fatal(err)
			}
			out := invoke(t, "", "cluster", "backup", name, "-o", "json").Want(t, cli.ExitOK)
			out.Says(t, "the backup continues")
			var s printedSummary
			if err := json.Unmarshal([]byte(out.Stdout), &s); err != nil || s.Blobs != c.content || s.Backup.Node != "n1" {
				t.Errorf("%s, %v", out.Stdout, err)
			}
			if q := (*queries)[1]; q.Get("after") != c.after || c.after != "" && q.Get("since") != clitest.Noon.Format(time.RFC3339) {
				t.Errorf("the second request has the query %v", q)
			}
			invoke(t, "", "cluster", "backup", "verify", name).Want(t, cli.ExitOK)
		})
	}
}

// bucket starts an S3 server, and returns a function for the URLs of its objects.
func bucket(t *testing.T) (object func(name string) string) {
	t.Helper()
	s := testservice.S3(t)
	t.Setenv("AWS_ACCESS_KEY_ID", s.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s.SecretKey)
	t.Setenv("AWS_ENDPOINT_URL", s.URL)
	return func(name string) string { return "s3://" + s.Bucket + "/" + name }
}

func TestBackup_toABucketContinues(t *testing.T) {
	object := bucket(t)
	first, blobs := backupFile(t, "one", false)
	second, _ := backupFile(t, "two", true)
	for name, cut := range map[string]int{"after the blob": blobs, "in the state": len(first) - 5} {
		t.Run(name, func(t *testing.T) {
			serveBackups(t, first[:cut], second)
			out := invoke(t, "", "cluster", "backup", object("a.backup"), "-o", "json").Want(t, cli.ExitOK)
			out.Says(t, "the backup continues")
			var got, whole printedSummary
			if err := json.Unmarshal([]byte(out.Stdout), &got); err != nil || got.Blobs != 2 || got.Backup.Node != "n1" {
				t.Errorf("%s, %v", out.Stdout, err)
			}
			out = invoke(t, "", "cluster", "backup", "verify", object("a.backup"), "-o", "json").Want(t, cli.ExitOK)
			if err := json.Unmarshal([]byte(out.Stdout), &whole); err != nil || whole.Size != got.Size || whole.Blobs != got.Blobs {
				t.Errorf("the object has %+v, but %+v was reported, %v", whole, got, err)
			}
		})
	}
}

func TestBackup_listsFoldersAndBuckets(t *testing.T) {
	object := bucket(t)
	file, _ := backupFile(t, "one", false)
	for _, folder := range []string{t.TempDir() + "/", object("windrow/")} {
		serveBackups(t, file)
		invoke(t, "", "cluster", "backup", folder).Want(t, cli.ExitOK)
		out := invoke(t, "", "cluster", "backup", "list", folder, "-o", "json").Want(t, cli.ExitOK)
		var list []struct {
			Name      string
			Size      int64
			WrittenAt wire.Time `json:"written_at"`
		}
		if err := json.Unmarshal([]byte(out.Stdout), &list); err != nil || len(list) != 1 || list[0].Name != backup.Name(clitest.Noon) || list[0].Size != int64(len(file)) ||
			list[0].WrittenAt.IsZero() {
			t.Errorf("%s: %s, %v", folder, out.Stdout, err)
		}
		invoke(t, "", "cluster", "backup", "verify", folder+backup.Name(clitest.Noon)).Want(t, cli.ExitOK)
	}
}

func TestBackup_ofBucketsExplainsErrors(t *testing.T) {
	object := bucket(t)
	clitest.Canned{}.Serve(t) // any request fails
	invoke(t, "", "cluster", "backup", "verify", object("missing.backup")).Want(t, cli.ExitNotFound).Says(t, "no such object")
	invoke(t, "", "cluster", "restore", object("missing.backup")).Want(t, cli.ExitNotFound).Says(t, "no such object")
	invoke(t, "", "cluster", "restore", object("folder/")).Want(t, cli.ExitUsage).Says(t, "windrow cluster backup list")
	invoke(t, "", "cluster", "backup", "s3://elsewhere/a").Want(t, cli.ExitNotFound).Says(t, "create the bucket")
	invoke(t, "", "cluster", "backup", "s3://elsewhere/a?regoin=x").Want(t, cli.ExitUsage).Says(t, "regoin")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "wrong")
	invoke(t, "", "cluster", "backup", object("a.backup")).Want(t, cli.ExitRefused).Says(t, "check the credentials")
}

func TestBackup_keepsTheOldFileIfItFails(t *testing.T) {
	clitest.Canned{"GET /v1/backup": &wire.Problem{Status: 409, Code: wire.CodeConflict, Title: "Conflict"}}.Serve(t)
	name := filepath.Join(t.TempDir(), "b")
	if err := os.WriteFile(name, []byte("older"), 0o600); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "cluster", "backup", name).Want(t, cli.ExitRefused)
	files, err := os.ReadDir(filepath.Dir(name))
	if got, _ := os.ReadFile(name); string(got) != "older" || len(files) != 1 {
		t.Errorf("%q, %v, %v", got, files, err)
	}
}

func TestBackup_damagedFilesAreNeitherValidNorRestored(t *testing.T) {
	clitest.Canned{}.Serve(t) // any request fails
	file, _ := backupFile(t, "one", false)
	name := filepath.Join(t.TempDir(), "b")
	if err := os.WriteFile(name, file[:len(file)-1], 0o600); err != nil {
		t.Fatal(err)
	}
	invoke(t, "", "cluster", "backup", "verify", name).Want(t, cli.ExitFailed).Says(t, "the end is missing")
	invoke(t, "", "cluster", "restore", name).Want(t, cli.ExitUsage).Says(t, "nothing was changed", "the end is missing")
	invoke(t, "no backup", "cluster", "restore", "-").Want(t, cli.ExitUsage).Says(t, "nothing was changed")
	invoke(t, string(file), "cluster", "backup", "verify", "-").Want(t, cli.ExitOK)
	file, _ = backupFile(t, "one", false, digestOf("two"))
	invoke(t, string(file), "cluster", "backup", "verify", "-").Want(t, cli.ExitFailed).Says(t, "lacks 1 blobs", digestOf("two"))
}

// printedSummary is the JSON output of the commands for backups.
type printedSummary struct {
	Backup wire.Backup
	Blobs  int
	Size   int64
}
