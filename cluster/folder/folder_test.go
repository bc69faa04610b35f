package folder

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
)

func TestFolder(t *testing.T) {
	dir := t.TempDir()
	f, err := Open(dir, "")
	if err != nil {
		t.Fatal(err)
	}
	id := f.NodeID()
	if id == "" || f.Cluster() != (peer.ClusterID{}) {
		t.Fatalf("a new folder is %q of %x", id, f.Cluster())
	}
	if _, err := Open(dir, ""); err == nil || !strings.Contains(err.Error(), fmt.Sprint("in use by pid ", os.Getpid())) {
		t.Fatalf("opened twice: %v", err)
	}
	if err := f.Adopt(peer.ClusterID{1}, true); err != nil {
		t.Fatal(err)
	}
	if err := f.Adopt(peer.ClusterID{2}, false); err == nil || !strings.Contains(err.Error(), "belongs to cluster 01") {
		t.Fatalf("joined a second cluster: %v", err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, "other"); err == nil || !strings.Contains(err.Error(), id) {
		t.Fatalf("opened under another id: %v", err)
	}
	again, err := Open(dir, id)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = again.Close() }()
	if again.NodeID() != id || again.Cluster() != (peer.ClusterID{1}) {
		t.Fatalf("reopened as %q of %x", again.NodeID(), again.Cluster())
	}
	for _, bad := range []string{"a b", "-x", strings.Repeat("x", 64), "ä"} {
		if _, err := Open(t.TempDir(), bad); err == nil {
			t.Errorf("node id %q was taken", bad)
		}
	}
}

// TestLockOfTheDead checks that the child of a killed process may hold the lock
// a little longer.
func TestLockOfTheDead(t *testing.T) {
	dead := exec.Command("true")
	if err := dead.Run(); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	f, err := Open(dir, "n1")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(f.Path(lockName), fmt.Appendf(nil, "%d\n", dead.Process.Pid), 0o600); err != nil {
		t.Fatal(err)
	}
	opened := make(chan error)
	go func() {
		again, err := Open(dir, "n1")
		if err == nil {
			err = again.Close()
		}
		opened <- err
	}()
	select {
	case err := <-opened:
		t.Fatalf("opened while the lock is held: %v", err)
	case <-time.After(20 * time.Millisecond):
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-opened; err != nil {
		t.Fatal(err)
	}
}

// A node starts sandboxes, and each holds all of its open files from fork until exec.
func TestClose_releasesALockThatAChildHasInherited(t *testing.T) {
	dir := t.TempDir()
	f, err := Open(dir, "")
	if err != nil {
		t.Fatal(err)
	}
	child := exec.Command("cat")
	child.ExtraFiles = []*os.File{f.lock}
	input, err := child.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = input.Close(), child.Wait() }()
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	again, err := Open(dir, "")
	if err != nil {
		t.Fatal(err)
	}
	if err := again.Close(); err != nil {
		t.Fatal(err)
	}
}

func TestOpen_refusesOtherFormats(t *testing.T) {
	for _, text := range []string{`{"node_id": "a"}`, `{"node_id": "a", "format": 4}`} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, identityName), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(dir, ""); err == nil || !strings.Contains(err.Error(), "run the program that wrote it") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestOpen_leavesDataOfDevelopmentBuildsUntouched(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, identityName), []byte(`{"node_id": "a", "format": 1}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, ""); err == nil || !strings.Contains(err.Error(), "before version 0.1.0") {
		t.Errorf("got %v", err)
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("the directory now contains %v", entries)
	}
}

func TestLockID_survivesARestartButNotACopy(t *testing.T) {
	lockID := func(dir string) string {
		f, err := Open(dir, "")
		if err != nil {
			t.Fatal(err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
		return f.LockID()
	}
	dir, clone := t.TempDir(), t.TempDir()
	first := lockID(dir)
	if err := os.CopyFS(clone, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	if again, copied := lockID(dir), lockID(clone); again != first || copied == first {
		t.Errorf("the id is %s, then %s, and %s in a copy", first, again, copied)
	}
}
