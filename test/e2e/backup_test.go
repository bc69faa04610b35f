package e2e

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testservice"
)

// cli runs windrow. It returns the output, which includes errors, and the exit code.
func cli(t *testing.T, servers []*testnode.Node, args ...string) (string, int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testnode.CommandLine(t), args...)
	var urls []string
	for _, n := range servers {
		urls = append(urls, n.URL())
		cmd.Env = append(os.Environ(), "WINDROW_TOKEN="+n.Token, "WINDROW_TLS_CA="+n.CAFile)
	}
	cmd.Env = append(cmd.Env, "WINDROW_SERVER="+strings.Join(urls, ","))
	out, err := cmd.CombinedOutput()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// mustCLI runs windrow, which must succeed.
func mustCLI(t *testing.T, servers []*testnode.Node, args ...string) string {
	t.Helper()
	out, code := cli(t, servers, args...)
	if code != 0 {
		t.Fatalf("windrow %s: exit code %d: %s", strings.Join(args, " "), code, out)
	}
	return out
}

// TestBackup_hasEveryAcknowledgedTask backs up a cluster under load, and restores it into
// a new one of another size.
func TestBackup_hasEveryAcknowledgedTask(t *testing.T) {
	t.Parallel()
	for _, k := range []struct{ from, into int }{{1, 3}, {3, 1}} {
		t.Run(fmt.Sprintf("%d into %d", k.from, k.into), func(t *testing.T) {
			key := hookKey(t)
			file := filepath.Join(t.TempDir(), "windrow.backup")
			old := testnode.NewCluster(t, k.from, "--secrets-key-file", key)
			c := old.Client()
			testnode.Push(t, c, guests.Echo)
			if _, err := c.Secrets.Put(t.Context(), "key", wire.SecretSettings{Value: "hunter2"}); err != nil {
				t.Fatal(err)
			}
			large := json.RawMessage(`"` + strings.Repeat("large ", 50_000) + `"`)
			blob, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "echo.main", Input: large})
			if err != nil {
				t.Fatal(err)
			}
			testnode.CommandLine(t) // not while the load runs
			load := testnode.NewLoad(t, 8, 1500, old.ClientFrom)
			backedUp := prolong(t, load, 1000)
			load.Start()
			load.WaitAcked(1000)
			acked := load.IDs()
			if out := mustCLI(t, old.Nodes, "cluster", "backup", file); !strings.Contains(out, "secrets-key-file") {
				t.Errorf("it does not mention the key: %s", out)
			}
			backedUp()
			load.Wait()
			old.Kill()
			mustCLI(t, nil, "cluster", "backup", "verify", file)

			fresh := testnode.NewCluster(t, k.into, "--secrets-key-file", key)
			servers := fresh.Nodes
			if k.into > 1 { // a follower must pass the restore on to the leader
				servers = fresh.Others(fresh.Leader())
			}
			mustCLI(t, servers, "cluster", "restore", file)
			mustCLI(t, servers, "cluster", "resume")
			for i := range fresh.Nodes {
				c := fresh.ClientFrom(i)
				for id, n := range acked {
					task, err := c.Tasks.Wait(t.Context(), id)
					if err != nil || task.State != "success" || string(task.Result) != fmt.Sprintf(`{"n":%d}`, n) {
						t.Fatalf("acknowledged task %s: %+v, %v", id, task, err)
					}
				}
				if task, err := c.Tasks.Get(t.Context(), blob.ID); err != nil || !bytes.Equal(task.Result, large) {
					t.Errorf("large result: %v", err)
				}
			}
			c = fresh.Client()
			if s, err := c.Secrets.Get(t.Context(), "key"); err != nil || s.Name != "key" {
				t.Errorf("secret: %+v, %v", s, err)
			}
			if task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "echo.main", Input: large}); err != nil || task.State != "success" {
				t.Errorf("a new task: %+v, %v", task, err)
			}
			if out, code := cli(t, fresh.Nodes, "cluster", "restore", file); code != 4 || !strings.Contains(out, "--replace") {
				t.Errorf("a cluster in use: exit code %d: %s", code, out)
			}
			mustCLI(t, fresh.Nodes, "cluster", "restore", "--replace", file)
			mustCLI(t, fresh.Nodes, "cluster", "resume")
			if _, err := c.Tasks.Get(t.Context(), blob.ID); err != nil {
				t.Error(err)
			}
		})
	}
}

// prolong slows a load down after some tasks, and holds back the last one, until release is called.
func prolong(t *testing.T, load *testnode.Load, after int) (release func()) {
	ctx, release := context.WithCancel(t.Context())
	pace, call := time.Tick(5*time.Millisecond), load.Call
	load.Call = func(n int) wire.Call {
		if n == load.Total {
			<-ctx.Done()
		} else if n > after {
			select {
			case <-ctx.Done():
			case <-pace:
			}
		}
		return call(n)
	}
	return release
}

// TestBackup_continuationHasOnlyWhatIsMissing continues a backup whose blobs have arrived.
func TestBackup_continuationHasOnlyWhatIsMissing(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t)
	c := n.Client()
	testnode.Push(t, c, guests.Echo, guests.Noop, guests.Sleep)
	blobsAfter := func(digest string, since time.Time) (list []string) {
		t.Helper()
		var out bytes.Buffer
		if err := c.Backups.ResumeDownload(t.Context(), &out, digest, since); err != nil {
			t.Fatal(err)
		}
		b, err := backup.NewContinuation(&out)
		if err != nil {
			t.Fatal(err)
		}
		for {
			e, err := b.Next()
			if errors.Is(err, io.EOF) {
				return list
			}
			if err != nil {
				t.Fatal(err)
			}
			if e.State == nil {
				list = append(list, e.Digest)
			}
		}
	}
	lowest, highest := "sha256:"+strings.Repeat("0", 64), "sha256:"+strings.Repeat("f", 64)
	long := time.Now().Add(24 * time.Hour) // all blobs are much older
	all := blobsAfter(lowest, long)
	if len(all) != 3 || !slices.IsSorted(all) {
		t.Fatalf("blobs %q", all)
	}
	if got := blobsAfter(all[0], long); !slices.Equal(got, all[1:]) {
		t.Errorf("after the first one: %q", got)
	}
	if got := blobsAfter(highest, long); len(got) != 0 {
		t.Errorf("after the last one: %q", got)
	}
	if got := blobsAfter(highest, time.Now()); !slices.Equal(got, all) {
		t.Errorf("blobs that may have been uploaded in the meantime: %q", got)
	}
}

// TestBackup_namesMissingBlobs backs up a node whose only copy of a module is damaged.
func TestBackup_namesMissingBlobs(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t, "--role", "server") // a worker would keep the module open
	testnode.Push(t, n.Client(), guests.Noop)
	files, err := filepath.Glob(filepath.Join(n.DataDir(), "blobs", "??", "*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%q, %v", files, err)
	}
	for _, name := range files {
		if err := os.WriteFile(name, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	file := filepath.Join(t.TempDir(), "windrow.backup")
	if out := mustCLI(t, []*testnode.Node{n}, "cluster", "backup", file); !strings.Contains(out, "lacks") {
		t.Errorf("the backup does not mention missing blobs: %s", out)
	}
	if out, code := cli(t, []*testnode.Node{n}, "cluster", "backup", "verify", file); code != 1 || !strings.Contains(out, "lacks") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

// TestRestore_needsTheSecretsKey restores secrets into a cluster with another key.
func TestRestore_needsTheSecretsKey(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "windrow.backup")
	old := inprocess.Start(t)
	if _, err := old.Client().Secrets.Put(t.Context(), "key", wire.SecretSettings{Value: "hunter2"}); err != nil {
		t.Fatal(err)
	}
	mustCLI(t, []*testnode.Node{old}, "cluster", "backup", file)
	fresh := []*testnode.Node{inprocess.Start(t)}
	if out, code := cli(t, fresh, "cluster", "restore", file); code != 4 || !strings.Contains(out, "--secrets-key-file") {
		t.Errorf("exit code %d: %s", code, out)
	}
	mustCLI(t, fresh, "cluster", "restore", "--without-secrets-key", file)
	mustCLI(t, fresh, "cluster", "resume")
	if _, err := fresh[0].Client().Secrets.Get(t.Context(), "key"); err != nil {
		t.Error(err)
	}
}

func TestRestore_takesAStateAboveTheLimitOfValues(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "windrow.backup")
	c := inprocess.NewCluster(t, 2, "--role", "server", "--max-value", "1MiB", "--max-files", "1MiB", "--max-module", "1MiB")
	for i := range 40 {
		random := make([]byte, 45_000) // which cannot be compressed
		_, _ = rand.Read(random)
		body := fmt.Sprintf(`{"value":%q}`, base64.StdEncoding.EncodeToString(random))
		if a := c.Leader().Do("PUT", fmt.Sprint("/v1/variables/v", i), strings.NewReader(body), "Content-Type: application/json"); a.Status != 201 {
			t.Fatalf("%d %s", a.Status, a.Body)
		}
	}
	mustCLI(t, c.Nodes, "cluster", "backup", file)
	mustCLI(t, c.Nodes, "cluster", "restore", "--replace", file)
	mustCLI(t, c.Nodes, "cluster", "resume")
}

// TestRestore_makesTheOldTokensValid restores a cluster with access control.
func TestRestore_makesTheOldTokensValid(t *testing.T) {
	t.Parallel()
	start := func() []*testnode.Node {
		n := inprocess.Start(t, "--auth", "token", "--role", "server")
		testnode.Poll(t, "the token", func() error {
			text, err := os.ReadFile(filepath.Join(n.DataDir(), "admin.token"))
			n.Token = strings.TrimSpace(string(text))
			if err == nil {
				_, err = n.Client().Cluster.Get(t.Context())
			}
			return err
		})
		return []*testnode.Node{n}
	}
	old, fresh := start(), start()
	file := filepath.Join(t.TempDir(), "windrow.backup")
	mustCLI(t, old, "cluster", "backup", file)
	mustCLI(t, fresh, "cluster", "restore", file)
	if out, code := cli(t, fresh, "cluster", "status"); code != 4 {
		t.Errorf("the new cluster's token: exit code %d: %s", code, out)
	}
	fresh[0].Token = old[0].Token
	mustCLI(t, fresh, "cluster", "resume")
	mustCLI(t, fresh, "cluster", "status")
}

func TestRestore_withReplaceKeepsTokensAndAuditLog(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t, "--auth", "token", "--role", "server")
	nodes, a := []*testnode.Node{n}, &accessTest{t: t, node: n}
	testnode.ShareToken(t, nodes)
	leaked := a.createToken("leaked", "viewer", "default")
	file := filepath.Join(t.TempDir(), "windrow.backup")
	mustCLI(t, nodes, "cluster", "backup", file)
	mustCLI(t, nodes, "auth", "token", "revoke", "leaked")
	mustCLI(t, nodes, "variable", "set", "later", "1")
	fresh := a.createToken("fresh", "viewer", "default")
	mustCLI(t, nodes, "cluster", "restore", "--replace", file)
	for token, status := range map[string]int{leaked.text: 401, fresh.text: 404} {
		if got := n.Do("GET", "/v1/variables/later", nil, "Authorization: Bearer "+token); got.Status != status {
			t.Errorf("got %d %s, want %d", got.Status, got.Body, status)
		}
	}
	mustCLI(t, nodes, "cluster", "audit", "verify")
	if log := n.Do("GET", "/v1/audit", nil); !strings.Contains(string(log.Body), "/v1/variables/later") {
		t.Errorf("the audit log has lost an entry: %s", log.Body)
	}
}

// TestScheduledBackup_isWrittenByTheLeader starts servers that share a folder for backups.
func TestScheduledBackup_isWrittenByTheLeader(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	c := inprocess.NewCluster(t, 3, "--backup-dir", dir)
	var files []string
	testnode.Poll(t, "a backup", func() (err error) {
		if files, err = filepath.Glob(filepath.Join(dir, "*.backup")); len(files) == 0 {
			err = errors.New("none is there")
		}
		return err
	})
	mustCLI(t, nil, "cluster", "backup", "verify", files[0])
	c.HandOver()
	if files, err := filepath.Glob(filepath.Join(dir, "*")); len(files) != 1 {
		t.Errorf("the new leader wrote another one: %q, %v", files, err)
	}
}

// TestScheduledBackup_inABucketCanBeRestored restores what the leader has written to an S3 server.
// The credentials are in the environment, so it does not run in parallel.
func TestScheduledBackup_inABucketCanBeRestored(t *testing.T) {
	s := testservice.S3(t)
	t.Setenv("AWS_ACCESS_KEY_ID", s.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s.SecretKey)
	t.Setenv("AWS_ENDPOINT_URL", s.URL)
	folder := "s3://" + s.Bucket + "/windrow/"
	n := inprocess.Start(t, "--backup-dir", folder)
	var list []struct{ Name string }
	testnode.Poll(t, "a backup", func() error {
		err := json.Unmarshal([]byte(mustCLI(t, []*testnode.Node{n}, "cluster", "backup", "list", folder, "-o", "json")), &list)
		if err == nil && len(list) == 0 {
			err = errors.New("none exists")
		}
		return err
	})
	mustCLI(t, []*testnode.Node{n}, "cluster", "restore", "--replace", folder+list[0].Name)
}
