package chaos

import (
	"errors"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

var recordFlag = flag.String("record", "", "the version whose data to write to testdata/releases")

// The files of a release.
const (
	releasesFolder = "testdata/releases"
	dataFile       = "data.tar.gz"
	backupFile     = "cluster.backup"
)

// TestReleases_stillOpen starts this program with the data directory and the backup of each release, and finishes their work.
func TestReleases_stillOpen(t *testing.T) {
	checkout.NeedsMake(t)
	checkout.OnlyFull(t) // it compiles Python
	t.Parallel()
	releases, err := os.ReadDir(releasesFolder)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	for _, release := range releases {
		folder := filepath.Join(releasesFolder, release.Name())
		t.Run(release.Name()+" data directory", func(t *testing.T) {
			n := testnode.New(t, "--secrets-key-file", testnode.SecretsKey(t))
			runCommand(t, "tar", "-xzf", filepath.Join(folder, dataFile), "-C", n.Dir)
			n.Start()
			acceptedWork{t, n.Client()}.verify()
		})
		t.Run(release.Name()+" backup", func(t *testing.T) {
			n := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t))
			runCommand(t, testnode.CommandLine(t), "--server", n.URL(), "cluster", "restore", filepath.Join(folder, backupFile))
			runCommand(t, testnode.CommandLine(t), "--server", n.URL(), "cluster", "resume")
			acceptedWork{t, n.Client()}.verify()
		})
	}
}

func TestReleases_record(t *testing.T) {
	if *recordFlag == "" {
		t.Skip("run make release-data VERSION=… once for each release")
	}
	folder := filepath.Join(releasesFolder, *recordFlag)
	if err := errors.Join(os.MkdirAll(releasesFolder, 0o750), os.Mkdir(folder, 0o750)); err != nil { // it fails if the release has been recorded
		t.Fatal(err)
	}
	client := testnode.CommandLine(t)
	n := testnode.Start(t, "--node-id", "n1", "--secrets-key-file", testnode.SecretsKey(t))
	acceptedWork{t, n.Client()}.create()
	runCommand(t, client, "--server", n.URL(), "cluster", "backup", filepath.Join(folder, backupFile))
	n.Stop()
	// A node creates the excluded files again.
	runCommand(t, "tar", "-czf", filepath.Join(folder, dataFile), "-C", n.Dir, "--exclude", "compiled", "--exclude", "reserve", "--exclude", "lock", "data")
}

func runCommand(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", program, args, err, out)
	}
}

// TestReleases_candidateIsRefused uses the data of a candidate for version 0.1.0, whose formats have changed since.
func TestReleases_candidateIsRefused(t *testing.T) {
	t.Parallel()
	const folder = "testdata/candidate"
	old := testnode.New(t)
	runCommand(t, "tar", "-xzf", filepath.Join(folder, dataFile), "-C", old.Dir)
	old.Launch()
	old.WaitFailure("cannot be upgraded")

	n := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t))
	restore := exec.CommandContext(t.Context(), testnode.CommandLine(t), "--server", n.URL(), "cluster", "restore", filepath.Join(folder, backupFile))
	if out, err := restore.CombinedOutput(); err == nil || !strings.Contains(string(out), "unreleased version") {
		t.Errorf("the restore: %v\n%s", err, out)
	}
}
