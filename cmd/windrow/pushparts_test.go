package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/builtin"
	"github.com/windrow-dev/windrow/runtime/host"
	archive "github.com/windrow-dev/windrow/runtime/source"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// packageSize is the size of each package in these tests, in bytes.
const packageSize = 200_000

// archivesWithPackages returns a function that packs a line of code with some of the packages a, b and c.
func archivesWithPackages(t *testing.T) func(line string, packages ...string) []byte {
	dir := t.TempDir()
	save := func(name string, content []byte) string {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(dir, name)
	}
	for _, name := range []string{"a", "b", "c"} {
		content := make([]byte, packageSize)
		_, _ = rand.Read(content)
		save(name, content)
	}
	return func(line string, packages ...string) []byte {
		files := map[string]string{"job.py": save("job.py", []byte(line))}
		var lists [][]string
		for _, name := range packages {
			files["site-packages/"+name], lists = filepath.Join(dir, name), append(lists, []string{"site-packages/" + name})
		}
		var b bytes.Buffer
		if err := archive.Write(&b, archive.Manifest{Language: "python", Entry: "job"}, files, lists...); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
}

// clientOf returns a client of a namespace, and the number of bytes that it has sent.
func clientOf(t *testing.T, n *inprocess.Node, namespace string) (*windrow.Client, *atomic.Int64) {
	target, err := url.Parse(n.URL())
	if err != nil {
		t.Fatal(err)
	}
	sent := &atomic.Int64{}
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		sent.Add(max(r.In.ContentLength, 0))
		r.SetURL(target)
	}})
	t.Cleanup(proxy.Close)
	c, err := windrow.New(windrow.Config{Servers: []string{proxy.URL}, Namespace: namespace})
	if err != nil {
		t.Fatal(err)
	}
	return c, sent
}

// storedBytes returns the size of a node's blobs, without the shell, which a node can store at any time.
func storedBytes(t *testing.T, n *inprocess.Node) (size int64) {
	err := n.Server().Blobs.Local.List(func(i blob.Info) bool {
		if i.Digest != builtin.BashDigest() {
			size += i.Size
		}
		return true
	})
	if err != nil {
		t.Fatal(err)
	}
	return size
}

// joinedModule returns the digest of the files that a sandbox would get.
func joinedModule(_ context.Context, a *host.Attempt) queue.Outcome {
	var whole []byte
	for _, path := range append([]string{a.Module.Path}, a.Module.Parts...) {
		piece, _ := os.ReadFile(path) // the digest shows an error
		whole = append(whole, piece...)
	}
	return queue.Outcome{OK: true, Result: []byte(`"` + digestOf(string(whole)) + `"`)}
}

func TestPush_sendsAndStoresEachPackageOnce(t *testing.T) {
	server := inprocess.New(t, "--role", "server").UseScript(nil)
	server.Start()
	inprocess.New(t, "--role", "worker", "--join", server.RaftAddr).UseScript(joinedModule).Start()
	pack := archivesWithPackages(t)
	// The first push to a cluster also stores the SDK, which later modules share.
	earlier, _ := clientOf(t, server, "earlier")
	if _, _, err := loader.PushArchive(t.Context(), earlier, "job", pack("x = 0"), nil, nil); err != nil {
		t.Fatal(err)
	}
	push := func(namespace, name string, whole []byte, wantSent, wantStored int64) *wire.Module { // in packages
		t.Helper()
		c, sent := clientOf(t, server, namespace)
		before := storedBytes(t, server)
		m, _, err := loader.PushArchive(t.Context(), c, name, whole, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		stored := storedBytes(t, server) - before
		for _, more := range []int64{sent.Load() - wantSent*packageSize, stored - wantStored*packageSize} {
			if more < 0 || more > 4<<10 { // the head is sent twice if parts are missing
				t.Errorf("the push has sent %d bytes and stored %d", sent.Load(), stored)
			}
		}
		var download bytes.Buffer
		if _, err := c.Modules.Download(t.Context(), name, 0, &download); err != nil || !bytes.Equal(download.Bytes(), whole) {
			t.Errorf("the download differs: %v", err)
		}
		if task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: name + ".main"}); err != nil || !strings.Contains(string(task.Result), digestOf(string(whole))) {
			t.Errorf("the worker has another archive: %+v, %v", task, err)
		}
		return m
	}
	first := push("shop", "job", pack("x = 1", "a", "b"), 2, 2)
	push("shop", "job", pack("x = 2", "a", "b"), 0, 0)
	second := push("shop", "other", pack("x = 3", "b", "c"), 1, 1)
	push("stranger", "job", pack("x = 4", "b"), 1, 0)

	c, _ := clientOf(t, server, "shop")
	if err := c.Modules.Delete(t.Context(), "job", 0); err != nil {
		t.Fatal(err)
	}
	t.Run("only the packages of the remaining modules are referenced, also after a restore", func(t *testing.T) {
		restored := inprocess.New(t).UseScript(joinedModule)
		restored.Start()
		file := filepath.Join(t.TempDir(), "backup")
		invoke(t, "", "cluster", "backup", file, "--server", server.URL()).Want(t, cli.ExitOK)
		invoke(t, "", "cluster", "restore", file, "--server", restored.URL()).Want(t, cli.ExitOK)
		invoke(t, "", "cluster", "resume", "--server", restored.URL()).Want(t, cli.ExitOK)
		c, _ := clientOf(t, restored, "shop")
		if _, err := c.Modules.Download(t.Context(), "other", 0, io.Discard); err != nil {
			t.Error(err)
		}
		for _, n := range []*inprocess.Node{server, restored} {
			if s := n.Server(); s.Referenced(first.Parts[0].Digest) || !s.Referenced(second.Parts[0].Digest) || !s.Referenced(second.Parts[1].Digest) {
				t.Errorf("got %v", s.Machine().Blobs())
			}
		}
	})
}

func TestPush_revealsNoPackagesOfOtherNamespaces(t *testing.T) {
	n, namespace := scripted.Get(t)
	owner, _ := clientOf(t, n, namespace)
	stranger, _ := clientOf(t, n, namespace+"-stranger")
	pack := archivesWithPackages(t)
	if _, _, err := loader.PushArchive(t.Context(), owner, "job", pack("", "a"), nil, nil); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a", "b"} { // the answers are the same for a package that nobody has
		pieces, err := archive.Split(pack("", name))
		if err != nil {
			t.Fatal(err)
		}
		digests := slices.Collect(maps.Keys(pieces.Present))
		_, _, err = stranger.Modules.Push(t.Context(), "job", bytes.NewReader(pieces.Head))
		if refused, ok := errors.AsType[*windrow.APIError](err); !ok || refused.Code != wire.CodeMissingParts || !slices.Equal(refused.Missing, digests) {
			t.Errorf("%s: got %v", name, err)
		}
		for i, method := range []string{http.MethodGet, http.MethodPut, http.MethodGet} {
			var body io.Reader
			if method == http.MethodPut {
				body = bytes.NewReader(pieces.Present[digests[0]])
			}
			req, _ := http.NewRequestWithContext(t.Context(), method, n.URL()+"/v1/blobs/"+digests[0]+"?namespace="+namespace+"-stranger", body)
			req.Header.Set("Content-Type", wire.TypeBinary)
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			_ = resp.Body.Close()
			if resp.StatusCode != []int{404, 201, 200}[i] {
				t.Errorf("%s: request %d: got %s", name, i, resp.Status)
			}
		}
	}
}
