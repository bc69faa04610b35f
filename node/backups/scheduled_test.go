package backups

import (
	"context"
	"errors"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/test/testservice"
)

func TestScheduledBackups_areWrittenAndDeletedInTime(t *testing.T) {
	now := time.Date(2026, 12, 24, 3, 0, 0, 0, time.UTC)
	var fails error
	missing := 0
	dir := t.TempDir()
	b := &scheduledBackups{folder: &localFolder{dir: dir}, cluster: "c1", every: 24 * time.Hour, keep: 2, now: func() time.Time { return now },
		write: func(_ context.Context, to io.Writer) (int, error) {
			_, err := io.WriteString(to, "backup")
			return missing, errors.Join(err, fails)
		}}
	// These belong to a person, and to another cluster.
	others := []string{backup.Name(now.Add(-time.Hour)), backup.Name(now.Add(time.Hour)), backup.ScheduledName("c2", now), "windrow-notes.backup"}
	for _, name := range others {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write := func(want bool) {
		t.Helper()
		if name, err := b.writeIfDue(t.Context()); err != nil || (name != "") != want {
			t.Fatalf("wrote %q, %v", name, err)
		}
	}
	write(true)
	write(false)
	for range 3 {
		now = now.Add(b.every)
		write(true)
	}
	now = now.Add(b.every)
	fails = errors.New("the disk is full")
	if _, err := b.writeIfDue(t.Context()); !errors.Is(err, fails) {
		t.Errorf("the failure is hidden: %v", err)
	}
	fails = nil
	check := func(own ...string) {
		t.Helper()
		names, err := b.folder.list(t.Context())
		want := append(own, others...)
		slices.Sort(want)
		if err != nil || !slices.Equal(names, want) {
			t.Errorf("%q, want %q, %v", names, want, err)
		}
	}
	check("windrow-c1-2026-12-26T03-00-00Z.backup", "windrow-c1-2026-12-27T03-00-00Z.backup")
	missing = 3
	write(true)
	check("windrow-c1-2026-12-26T03-00-00Z.backup", "windrow-c1-2026-12-27T03-00-00Z.backup", "windrow-c1-2026-12-28T03-00-00Z.backup")
	missing = 0
	now = now.Add(b.every)
	write(true)
	check("windrow-c1-2026-12-28T03-00-00Z.backup", "windrow-c1-2026-12-29T03-00-00Z.backup")
}

// TestScheduledBackups_ofTwoLeaders changes the leader while a backup is written.
func TestScheduledBackups_ofTwoLeaders(t *testing.T) {
	dir, now := t.TempDir(), time.Date(2026, 12, 24, 3, 0, 0, 0, time.UTC)
	leader := func(node string, at time.Time, write func(io.Writer) error) *scheduledBackups {
		return &scheduledBackups{folder: &localFolder{dir, node}, cluster: "c1", every: 24 * time.Hour, keep: 9, now: func() time.Time { return at },
			write: func(_ context.Context, to io.Writer) (int, error) { return 0, write(to) }}
	}
	next := leader("n2", now.Add(time.Minute), func(f io.Writer) error {
		_, err := io.WriteString(f, "next")
		return err
	})
	first := leader("n1", now, func(f io.Writer) error {
		_, err := io.WriteString(f, "the beginning ")
		if err == nil {
			_, err = next.writeIfDue(t.Context())
		}
		if err == nil {
			_, err = io.WriteString(f, "and the end")
		}
		return err
	})
	if _, err := first.writeIfDue(t.Context()); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"windrow-c1-2026-12-24T03-00-00Z.backup": "the beginning and the end", "windrow-c1-2026-12-24T03-01-00Z.backup": "next"} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(got) != want {
			t.Errorf("%s has %q, %v", name, got, err)
		}
	}
}

// TestScheduledBackups_inABucket keeps the newest backups on an S3 server.
func TestScheduledBackups_inABucket(t *testing.T) {
	s := testservice.S3(t)
	t.Setenv("AWS_ACCESS_KEY_ID", s.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s.SecretKey)
	folder, err := openBackupFolder("s3://"+s.Bucket+"/windrow?endpoint="+url.QueryEscape(s.URL), "n1")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 12, 24, 3, 0, 0, 0, time.UTC)
	var fails error
	b := &scheduledBackups{folder: folder, cluster: "c1", every: 24 * time.Hour, keep: 2, now: func() time.Time { return now },
		write: func(_ context.Context, to io.Writer) (int, error) {
			_, err := io.WriteString(to, "backup")
			return 0, errors.Join(err, fails)
		}}
	for range 3 {
		if name, err := b.writeIfDue(t.Context()); err != nil || name == "" {
			t.Fatalf("wrote %q, %v", name, err)
		}
		if name, err := b.writeIfDue(t.Context()); err != nil || name != "" {
			t.Fatalf("wrote %q too early, %v", name, err)
		}
		now = now.Add(b.every)
	}
	fails = errors.New("the leader has changed")
	if _, err := b.writeIfDue(t.Context()); !errors.Is(err, fails) {
		t.Errorf("the failure is hidden: %v", err)
	}
	want := []string{"windrow-c1-2026-12-25T03-00-00Z.backup", "windrow-c1-2026-12-26T03-00-00Z.backup"}
	if names, err := b.list(t.Context()); err != nil || !slices.Equal(names, want) {
		t.Errorf("%q, %v", names, err)
	}
	if got := s.Object(t, "windrow/"+want[0]); got != "backup" {
		t.Errorf("it has %q", got)
	}
}
