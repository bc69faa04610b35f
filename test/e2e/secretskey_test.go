package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/cluster/backup"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestSecretsKey_rotatesUnderLoad replaces the key while secrets change, webhooks are signed and
// servers are killed. Afterwards, nothing needs the old key.
func TestSecretsKey_rotatesUnderLoad(t *testing.T) {
	t.Parallel()
	receiver, url := newHookReceiver(t, false)
	c := testnode.NewCluster(t, 3, "--secrets-key-file", hookKey(t), "--egress-allow", "127.0.0.1")
	client := c.Client()
	testnode.Push(t, client, guests.Noop)
	secret := hookSecret
	if _, err := client.Webhooks.Put(t.Context(), "hook", wire.WebhookSettings{URL: url, Events: []string{"task.success"}, Secret: &secret}); err != nil {
		t.Fatal(err)
	}
	put := func(name string) {
		if _, err := client.Secrets.Put(t.Context(), name, wire.SecretSettings{Value: "hunter2"}); err != nil && t.Context().Err() == nil {
			t.Errorf("put secret %s: %v", name, err)
		}
	}
	for i := range size(300, 3000) {
		put(fmt.Sprintf("old%d", i))
	}
	before, err := client.SecretsKeys.List(t.Context())
	if err != nil || len(before.Keys) != 1 || before.Keys[0].ID != before.Active || before.Keys[0].Secrets != size(300, 3000)+1 {
		t.Fatalf("%+v, %v", before, err)
	}
	old := before.Active

	changing, stop := context.WithCancel(t.Context())
	var work sync.WaitGroup
	defer func() { stop(); work.Wait() }()
	work.Go(func() {
		for i := 0; changing.Err() == nil; i++ {
			put(fmt.Sprintf("new%d", i%50))
		}
	})
	if _, err := client.SecretsKeys.Rotate(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, n := range []*testnode.Node{c.Leader(), c.Follower()} { // in the middle of it
		n.Kill()
		n.Start()
	}
	var keys *wire.SecretsKeys
	testnode.Poll(t, "the rotation", func() error {
		if keys, err = client.SecretsKeys.List(t.Context()); err == nil && keys.Remaining > 0 {
			err = fmt.Errorf("%d secrets remain", keys.Remaining)
		}
		return err
	})
	stop()
	work.Wait()
	if keys.Active == old {
		t.Fatal("the old key is still active")
	}

	file := filepath.Join(t.TempDir(), "windrow.backup")
	if out := mustCLI(t, c.Nodes, "cluster", "backup", file); !strings.Contains(out, keys.Active) || strings.Contains(out, old) {
		t.Errorf("the backup does not name the new key %s only: %s", keys.Active, out)
	}
	if bytes.Contains(stateIn(t, file), []byte("."+old+".")) {
		t.Error("the backup has secrets that the old key can read")
	}
	if out, code := cli(t, []*testnode.Node{testnode.Start(t, "--secrets-key-file", hookKey(t))}, "cluster", "restore", file); code != 4 || !strings.Contains(out, keys.Active) {
		t.Errorf("restored with the old key: exit code %d: %s", code, out)
	}

	if out, code := cli(t, c.Nodes, "cluster", "secrets-key", "delete", keys.Active); code != 4 {
		t.Errorf("deleted the active key: %s", out)
	}
	mustCLI(t, c.Nodes, "cluster", "secrets-key", "delete", old)
	if keys, err = client.SecretsKeys.List(t.Context()); err != nil || len(keys.Keys) != 1 {
		t.Errorf("%+v, %v", keys, err)
	}
	c.Kill()
	c.Start()
	if _, err := client.Tasks.SubmitWait(t.Context(), wire.Call{Task: guests.Noop + ".main"}); err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "a signed event", func() error { // the receiver checks the signature
		if len(receiver.events("hook")) == 0 {
			return errors.New("none has arrived")
		}
		return nil
	})
}

// stateIn returns the state of the cluster in a backup.
func stateIn(t *testing.T, file string) []byte {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	b, err := backup.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	for {
		e, err := b.Next()
		if err != nil {
			t.Fatal(err)
		}
		if e.State != nil {
			state, err := io.ReadAll(b)
			if err != nil {
				t.Fatal(err)
			}
			return testnode.SnapshotContent(t, state)
		}
	}
}

// TestSecretsKey_survivesOldKeyFiles gives all servers files that nobody changes after a rotation,
// like those of a package or a Kubernetes secret. Neither a restart nor a new disk loses a key.
func TestSecretsKey_survivesOldKeyFiles(t *testing.T) {
	t.Parallel()
	file := hookKey(t)
	before, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	c := testnode.NewCluster(t, 3, "--secrets-key-file", file)
	client := c.Client()
	put := func(to *windrow.Client, name string) error {
		_, err := to.Secrets.Put(t.Context(), name, wire.SecretSettings{Value: "hunter2"})
		return err
	}
	if err := put(client, "a"); err != nil {
		t.Fatal(err)
	}
	mustCLI(t, c.Nodes, "cluster", "secrets-key", "rotate")
	if after, err := os.ReadFile(file); err != nil || !bytes.Equal(after, before) {
		t.Errorf("the file has changed: %v", err)
	}
	if err := os.WriteFile(file, before, 0o600); err != nil { // as windrow cluster init does
		t.Fatal(err)
	}
	c.Kill()
	c.Start()
	mustCLI(t, c.Nodes, "cluster", "secrets-key", "rotate") // decrypts the secret
	keys, err := client.SecretsKeys.List(t.Context())
	if err != nil || len(keys.Keys) != 3 || keys.Keys[0].Secrets != 1 {
		t.Fatalf("%+v, %v", keys, err)
	}

	lost := c.Follower()
	lost.Kill()
	if err := os.RemoveAll(lost.DataDir()); err != nil {
		t.Fatal(err)
	}
	lost.Start()
	testnode.Poll(t, "the new server to be ready", func() error {
		if a := lost.Do("GET", "/readyz", nil); a.Status != http.StatusOK {
			return fmt.Errorf("%s", a.Body)
		}
		return nil
	})
	if err := put(lost.Client(), "b"); err != nil {
		t.Errorf("the server is ready without the active key: %v", err)
	}
	if keys, err = lost.Client().SecretsKeys.List(t.Context()); err != nil || keys.Keys[0].ID != keys.Active || keys.Keys[0].Secrets != 2 {
		t.Errorf("the active key must encrypt both secrets: %+v, %v", keys, err)
	}
}
