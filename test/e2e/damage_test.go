package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestDamagedFile changes bytes in each file of a killed node's data folder.
// The node must either explain the problem and how to fix it, or start with all
// acknowledged tasks.
func TestDamagedFile(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	testnode.Push(t, n.Client(), guests.Echo)
	l := testnode.NewLoad(t, 8, 300, func(int) *windrow.Client { return n.Client() })
	l.Start()
	l.Wait()
	l.Check(n.Client())
	// The last tasks are acknowledged but only in the log, because a checkpoint
	// is up to 100 ms old.
	tail := submitMany(t, n.Client(), 100, wire.Call{Task: "echo.main", Input: json.RawMessage(`"a tail"`), Countdown: windrow.After(time.Hour)})
	n.Kill()
	files := readFolder(t, n.DataDir())
	for _, file := range slices.Sorted(maps.Keys(files)) {
		size := len(files[file].used)
		if size < 8 { // there is nothing to damage
			continue
		}
		for where, at := range map[string]int{"start": 0, "middle": size/2 + rand.IntN(min(4, size-7)), "end": size - 6} {
			t.Run(file+"/"+where, func(t *testing.T) {
				hurt := testnode.New(t)
				damaged := maps.Clone(files)
				damaged[file] = files[file].flipped(at)
				writeFolder(t, hurt.DataDir(), damaged)
				hurt.RaftAddr, hurt.HTTPAddr = n.RaftAddr, n.HTTPAddr
				hurt.Launch()
				if code, ended := hurt.ReadyOrEnd(); ended {
					said := hurt.Log()[max(strings.LastIndex(hurt.Log(), "windrowd: "), 0):]
					t.Logf("%d of %d: refused with %d: %s", at, size, code, said)
					if code != 1 || !strings.Contains(said, "backup") && !strings.Contains(said, "damaged") || strings.Contains(said, "goroutine") {
						t.Errorf("refused with exit code %d, and without what to do: %s", code, hurt.Log())
					}
					return
				}
				t.Logf("%d of %d: started, said: %s", at, size, strings.Join(warnings(hurt.Log()), "\n"))
				cl := hurt.Client()
				for id := range l.IDs() {
					if task, err := cl.Tasks.Get(context.Background(), id); err != nil || task.State != "success" || string(task.Result) != string(task.Input) {
						t.Fatalf("acknowledged task %s is %+v, %v", id, task, err)
					}
				}
				for _, id := range tail.ids {
					if task, err := cl.Tasks.Get(context.Background(), id); err != nil || task.State != "pending" || string(task.Input) != `"a tail"` {
						t.Fatalf("acknowledged task %s of the log's end is %+v, %v", id, task, err)
					}
				}
				if strings.HasPrefix(file, "blobs/") { // the node noticed the damage, so the blob can be uploaded again
					testnode.Push(t, cl, guests.Echo)
				}
				if task, err := cl.Tasks.SubmitWait(context.Background(), wire.Call{Task: "echo.main", Input: json.RawMessage(`"new"`)}); err != nil || string(task.Result) != `"new"` {
					t.Errorf("a new task is %+v, %v", task, err)
				}
			})
		}
	}
}

// sparseFile is a file without the zeros at its end. A node has 260 MB of those.
type sparseFile struct {
	used []byte
	size int64
}

// flipped returns the file with four other bytes.
func (f sparseFile) flipped(at int) sparseFile {
	f.used = bytes.Clone(f.used)
	for i := range 4 {
		f.used[at+i] ^= 0x5a
	}
	return f
}

// readFolder returns the files below a folder by their relative paths.
func readFolder(t *testing.T, dir string) map[string]sparseFile {
	t.Helper()
	files := map[string]sparseFile{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(filepath.Join(dir, name))
		files[name] = sparseFile{bytes.Clone(bytes.TrimRight(b, "\x00")), int64(len(b))}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func writeFolder(t *testing.T, dir string, files map[string]sparseFile) {
	t.Helper()
	for name, f := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, f.used, 0o644), os.Truncate(path, f.size)); err != nil {
			t.Fatal(err)
		}
	}
}

func warnings(log string) (list []string) {
	for line := range strings.Lines(log) {
		if strings.Contains(line, "level=WARN") || strings.Contains(line, "level=ERROR") {
			list = append(list, line)
		}
	}
	return list
}

// TestDamagedServer damages the log of one of three servers. The others must
// continue, and the repair that the server suggests must work.
func TestDamagedServer(t *testing.T) {
	t.Parallel()
	c := testnode.NewCluster(t, 3)
	cl := c.Client()
	testnode.Push(t, cl, guests.Echo)
	l := testnode.NewLoad(t, 8, 300, c.ClientFrom)
	l.Start()
	l.WaitAcked(150)
	hurt := c.Follower()
	hurt.Kill()
	log := filepath.Join(hurt.DataDir(), "raft", "log.db")
	b, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(b, []byte(`{"n":`)) {
		t.Fatal("no call stands in the log")
	}
	b = bytes.ReplaceAll(b, []byte(`{"n":`), []byte(`{"m":`)) // free pages have older copies
	if err := os.WriteFile(log, b, 0o600); err != nil {
		t.Fatal(err)
	}
	hurt.Launch()
	hurt.WaitFailure("empty the data directory")
	l.Wait()
	if err := cl.Cluster.RemoveNode(t.Context(), c.ID(hurt)); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(hurt.DataDir()); err != nil {
		t.Fatal(err)
	}
	hurt.Flags = []string{"--node-id", c.ID(hurt), "--join", c.Others(hurt)[0].URL()}
	hurt.Start()
	testnode.Poll(t, "the server to vote again", func() error {
		status, err := cl.Cluster.Get(context.Background())
		if err != nil {
			return err
		}
		for _, n := range status.Nodes {
			if n.ID == c.ID(hurt) && n.Voter {
				return nil
			}
		}
		return fmt.Errorf("it does not: %+v", status.Nodes)
	})
	l.Check(hurt.Client(), cl)
}
