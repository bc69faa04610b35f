package api_test

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

const wasmType = "Content-Type: application/wasm"

func TestModules(t *testing.T) {
	t.Parallel()
	b := start(t)
	bytes1, bytes2 := wasm(""), wasm("more")
	var m wire.Module
	a := b.do("PUT", "/v1/modules/mail", bytes1, wasmType).ok(201, &m)
	if m.Name != "mail" || m.Version != 1 || m.Kind != "command" || m.Size != int64(len(bytes1)) || len(m.Tasks) != 1 || m.Workflows == nil ||
		!submit.IsDigest(m.Digest) || m.CreatedAt.IsZero() {
		t.Fatalf("%s", a.body)
	}
	b.do("PUT", "/v1/modules/mail", bytes1, wasmType).ok(200, &m)
	b.do("PUT", "/v1/modules/mail", bytes2, wasmType).ok(201, &m)
	if m.Version != 2 {
		t.Fatal(m)
	}
	b.do("GET", "/v1/modules/mail", "").ok(200, &m)
	if m.Version != 2 || len(m.Versions) != 2 {
		t.Fatalf("%+v", m)
	}
	b.do("GET", "/v1/modules/mail?version=1", "").ok(200, &m)
	if m.Version != 1 || m.Size != int64(len(bytes1)) {
		t.Fatalf("%+v", m)
	}
	if a := b.do("GET", "/v1/modules/mail/wasm?version=1", "").ok(200, nil); a.body != bytes1 || a.header.Get("Content-Type") != wire.TypeWasm {
		t.Fatal(a)
	}
	var list wire.List[wire.Module]
	b.do("GET", "/v1/modules?limit=1", "").ok(200, &list)
	if len(list.Items) != 1 || list.Items[0].Name != "etl" || list.NextCursor == "" {
		t.Fatalf("%+v", list)
	}
	b.do("GET", "/v1/modules?limit=1&cursor="+list.NextCursor, "").ok(200, &list)
	if len(list.Items) != 1 || list.Items[0].Name != "mail" {
		t.Fatalf("%+v", list)
	}
	b.submit(`{"task":"mail.main"}`)
	b.do("DELETE", "/v1/modules/mail", "").problem(409, "module_in_use")
	b.do("DELETE", "/v1/modules/etl", "").ok(204, nil)
	b.do("GET", "/v1/modules/etl", "").problem(404, "module_not_found")
	b.do("GET", "/v1/modules/etl/wasm", "").problem(404, "module_not_found")
	b.do("DELETE", "/v1/modules/etl", "").problem(404, "module_not_found")
	b.do("GET", "/v1/modules/mail?version=9", "").problem(404, "module_not_found")
	b.do("GET", "/v1/modules/mail?version=0", "").problem(400, "bad_request")
}

func TestPutModule_defaultArgv(t *testing.T) {
	t.Parallel()
	b := start(t)
	module := wasm("")
	put := func(query string, status int, version uint32, argv string) {
		t.Helper()
		var m wire.Module
		b.do("PUT", "/v1/modules/jq"+query, module, wasmType).ok(status, &m)
		if m.Version != version || string(m.Tasks[0].Defaults) != argv {
			t.Errorf("%s: version %d with %s, want %d with %s", query, m.Version, m.Tasks[0].Defaults, version, argv)
		}
	}
	call := func(body, want string) {
		t.Helper()
		task := b.task(b.submit(body))
		if got := strings.Join(task.Argv, " "); got != want {
			t.Errorf("%s: argv %q, want %q", body, got, want)
		}
	}
	put("", 201, 1, "")
	put("?argv=-c&argv=.x", 201, 2, `{"argv":["-c",".x"]}`)
	put("?argv=-c&argv=.x", 200, 2, `{"argv":["-c",".x"]}`)
	call(`{"task":"jq.main"}`, "-c .x")
	call(`{"task":"jq.main","version":1}`, "")
	call(`{"task":"jq.main","argv":["-r","ü"]}`, "-r ü")
	call(`{"task":"jq.main","argv":[]}`, "")
	call(`{"task":"jq.main","argv":["--key","secret"],"redact":["argv.1"]}`, "--key ***")
	put("", 201, 3, "")
	call(`{"task":"jq.main"}`, "")
	b.do("PUT", "/v1/routes", `{"routes":[{"match":"jq.*","argv":["-s"]}]}`).ok(200, nil)
	call(`{"task":"jq.main"}`, "-s")
	b.do("PUT", "/v1/modules/jq?argv=%00", module, wasmType).problem(400, "invalid_field")
	b.do("POST", "/v1/tasks", `{"task":"jq.main","argv":["a\u0000b"]}`).problem(400, "invalid_field")
	b.do("POST", "/v1/tasks", `{"task":"jq.main","argv":["`+strings.Repeat("x", queue.MaxArgvBytes)+`"]}`).problem(400, "invalid_field")
}

func gz(t testing.TB, r io.Reader) string {
	t.Helper()
	var out bytes.Buffer
	z, _ := gzip.NewWriterLevel(&out, gzip.BestSpeed)
	if _, err := io.Copy(z, r); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func zs(t testing.TB, r io.Reader, opts ...zstd.EOption) string {
	t.Helper()
	var out bytes.Buffer
	z, err := zstd.NewWriter(&out, opts...)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(z, r); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestCompressedBodies(t *testing.T) {
	t.Parallel()
	b := start(t)
	module := wasm(strings.Repeat("a", 100_000))
	var m wire.Module
	b.do("PUT", "/v1/modules/a", gz(t, strings.NewReader(module)), wasmType, "Content-Encoding: gzip").ok(201, &m)
	b.do("PUT", "/v1/modules/a", zs(t, strings.NewReader(module)), wasmType, "Content-Encoding: zstd").ok(200, &m)
	b.do("PUT", "/v1/modules/a", module, wasmType, "Content-Encoding: identity").ok(200, &m)
	if m.Size != int64(len(module)) {
		t.Fatal(m.Size)
	}
	b.do("PUT", "/v1/modules/a", module, wasmType, "Content-Encoding: br").problem(415, "unsupported_media_type")
	b.do("PUT", "/v1/modules/a", module, wasmType, "Content-Encoding: gzip").problem(400, "bad_request")
	b.do("PUT", "/v1/modules/a", module, wasmType, "Content-Encoding: zstd").problem(400, "bad_request")
	whole := gz(t, strings.NewReader(module))
	b.do("PUT", "/v1/modules/a", whole[:len(whole)/2], wasmType, "Content-Encoding: gzip").problem(400, "bad_request")
	b.do("POST", "/v1/tasks", gz(t, strings.NewReader(`{"task":"etl.load"}`)), "Content-Encoding: gzip").ok(202, nil)
	b.do("POST", "/v1/tasks/batch", zs(t, strings.NewReader(`[{"task":"etl.load"}]`)), "Content-Encoding: zstd").ok(202, nil)
}

// zeros is an endless module.
type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

// A small compressed body that contains 1 GiB of zeros uses little time and
// memory on any route.
func TestBombs(t *testing.T) {
	checkout.OnlyFull(t) // it compresses a gigabyte
	b := start(t)
	const size = 1 << 30
	bombs := map[string]string{"gzip": gz(t, io.LimitReader(zeros{}, size)),
		"zstd": zs(t, io.LimitReader(zeros{}, size), zstd.WithEncoderLevel(zstd.SpeedFastest))}
	for encoding, bomb := range bombs {
		if len(bomb) > 8<<20 {
			t.Fatalf("%s: %d bytes", encoding, len(bomb))
		}
		peak := b.peak(func() {
			if p := b.do("PUT", "/v1/modules/bomb", bomb, wasmType, "Content-Encoding: "+encoding).problem(413, "too_large"); !strings.Contains(p.Detail,
				"--max-module") {
				t.Errorf("no word of what to do: %s", p.Detail)
			}
			b.do("POST", "/v1/tasks", bomb, "Content-Encoding: "+encoding).problem(413, "too_large")
			b.do("POST", "/v1/tasks/batch", bomb, "Content-Encoding: "+encoding).problem(413, "too_large")
			b.do("POST", "/v1/tasks/01890a5d-ac96-774b-bcce-b302099a8057/revoke", bomb, "Content-Encoding: "+encoding).problem(413, "too_large")
		})
		// The node reads a module of up to 64 MiB into a slice whose capacity doubles.
		if peak > 600<<20 {
			t.Errorf("%s: the heap grew by %d MiB", encoding, peak>>20)
		}
	}
	if b.memory.Used() != 0 {
		t.Fatal("budget was not given back")
	}
}

// peak returns the largest growth of the heap while fn runs, in bytes.
func (b *bench) peak(fn func()) uint64 {
	var before, now runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	stop, done, high := make(chan struct{}), make(chan struct{}), uint64(0)
	go func() {
		defer close(done)
		for {
			runtime.ReadMemStats(&now)
			high = max(high, now.HeapInuse)
			select {
			case <-stop:
				return
			case <-time.After(2 * time.Millisecond):
			}
		}
	}()
	fn()
	close(stop)
	<-done
	return high - min(high, before.HeapInuse)
}

// A module that is far larger than the limit and than the buffers of TCP is refused, and the client
// receives the answer. It does not matter whether the request has a Content-Length.
func TestHugeModule(t *testing.T) {
	const size = 64 << 20 // the server reads the rest for ten seconds, also on a busy machine
	b := start(t, func(c *api.Config) { c.Limits.Module = 1 << 20 })
	for _, length := range []int64{size, -1} {
		req, err := http.NewRequest("PUT", b.url+"/v1/modules/huge", io.MultiReader(strings.NewReader("\x00asm"), io.LimitReader(zeros{}, size-4)))
		if err != nil {
			t.Fatal(err)
		}
		req.ContentLength = length
		req.Header.Set("Content-Type", wire.TypeWasm)
		b.send(req).problem(413, "too_large")
	}
}

func TestBadUploads(t *testing.T) {
	t.Parallel()
	b := start(t)
	b.do("PUT", "/v1/modules/text", "this is text", wasmType).problem(422, "invalid_module")
	b.do("PUT", "/v1/modules/empty", "", wasmType).problem(400, "bad_request")
	b.do("PUT", "/v1/modules/Bad", "\x00asm", wasmType).problem(400, "bad_request")
	b.do("PUT", "/v1/modules/"+strings.Repeat("m", 64), "\x00asm", wasmType).problem(400, "bad_request")
	b.do("PUT", "/v1/modules/form", "\x00asm", "Content-Type: application/x-www-form-urlencoded").problem(415, "unsupported_media_type")
	b.do("PUT", "/v1/modules/none", "\x00asm", "Content-Type: ").problem(415, "unsupported_media_type")
}

func digestOf(content string) string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(content))) }

func TestBlobs(t *testing.T) {
	t.Parallel()
	b := start(t)
	digest := digestOf("hello")
	var blob wire.Blob
	bin := "Content-Type: application/octet-stream"
	b.do("PUT", "/v1/blobs/"+digest, "hello", bin).ok(201, &blob)
	if blob.Digest != digest || blob.Size != 5 {
		t.Fatal(blob)
	}
	a := b.do("GET", "/v1/blobs/"+strings.Replace(digest, ":", "%3A", 1), "").ok(200, nil)
	if a.body != "hello" || a.header.Get("X-Content-Type-Options") != "nosniff" {
		t.Fatal(a)
	}
	var m wire.Module
	b.do("GET", "/v1/modules/etl", "").ok(200, &m)
	b.do("GET", "/v1/blobs/"+m.Digest, "").ok(200, nil)
	b.do("GET", "/v1/blobs/"+m.Digest+"?namespace=stranger", "").problem(404, "not_found")
	b.do("PUT", "/v1/blobs/"+digest, "other", bin).problem(400, "digest_mismatch")
	b.do("PUT", "/v1/blobs/sha256:xyz", "other", bin).problem(400, "bad_request")
	b.do("GET", "/v1/blobs/sha256:"+strings.Repeat("a", 64), "").problem(404, "not_found")
}
