package ui

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gofiber/fiber/v2"
)

func ask(t *testing.T, target string, headers ...string) (*http.Response, []byte) {
	t.Helper()
	app := fiber.New()
	app.Get("/", Page)
	r := httptest.NewRequest(http.MethodGet, target, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	answer, err := app.Test(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer, body
}

var linked = regexp.MustCompile(`(?:src|href)="([^"]*)"`)

// TestPageAndItsFiles verifies that all files of the page exist, belong to the
// node, and are cached as long as their names allow.
func TestPageAndItsFiles(t *testing.T) {
	needsBuild(t)
	answer, body := ask(t, "/")
	if answer.StatusCode != http.StatusOK || answer.Header.Get("Content-Type") != types[".html"] {
		t.Fatalf("page: %d %s", answer.StatusCode, answer.Header.Get("Content-Type"))
	}
	if got := answer.Header.Get("Content-Security-Policy"); got != policy {
		t.Errorf("policy %q", got)
	}
	if got := answer.Header.Get("Cache-Control"); got != "no-cache" {
		t.Errorf("the page itself is kept: %q", got)
	}
	links := linked.FindAllSubmatch(body, -1)
	if len(links) < 3 {
		t.Fatalf("the page names %d files:\n%s", len(links), body)
	}
	for _, l := range links {
		target := string(l[1])
		if !strings.HasPrefix(target, "?f=") {
			t.Errorf("the page names %q", target)
			continue
		}
		answer, file := ask(t, "/"+target)
		if answer.StatusCode != http.StatusOK || len(file) == 0 {
			t.Errorf("%s: %d, %d bytes", target, answer.StatusCode, len(file))
		}
		kept := strings.Contains(answer.Header.Get("Cache-Control"), "immutable")
		if kept != strings.HasPrefix(target, "?f=app-") {
			t.Errorf("%s: Cache-Control %q", target, answer.Header.Get("Cache-Control"))
		}
	}
	if bytes.Contains(body, []byte("<script>")) || bytes.Contains(body, []byte("style=")) {
		t.Error("the page has something inline, which its policy forbids")
	}
}

func TestUnknownFile(t *testing.T) {
	for _, name := range []string{"app-0.js", "../ui.go", "README.md", "index"} {
		if answer, _ := ask(t, "/?f="+name); answer.StatusCode != http.StatusNotFound {
			t.Errorf("%s: %d", name, answer.StatusCode)
		}
	}
}

func TestGzip(t *testing.T) {
	needsBuild(t)
	_, plain := ask(t, "/")
	answer, zipped := ask(t, "/", "Accept-Encoding", "br, gzip")
	if answer.Header.Get("Content-Encoding") != "gzip" {
		t.Fatal("not compressed")
	}
	r, err := gzip.NewReader(bytes.NewReader(zipped))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, plain) {
		t.Errorf("%v, %d bytes instead of %d", err, len(got), len(plain))
	}
	for accept, want := range map[string]bool{"": false, "br": false, "gzip": true, "gzip;q=0": false, "gzip; q=0.0": false, "gzip;q=0.05": true, "br, *": true} {
		if got := acceptsGzip(accept); got != want {
			t.Errorf("%q: %v", accept, got)
		}
	}
}

func TestNotModified(t *testing.T) {
	answer, _ := ask(t, "/")
	answer, body := ask(t, "/", "If-None-Match", answer.Header.Get("ETag"))
	if answer.StatusCode != http.StatusNotModified || len(body) != 0 {
		t.Errorf("%d, %d bytes", answer.StatusCode, len(body))
	}
}

// TestWeight limits the compressed size of the page before it loads further
// scripts, such as the one for charts.
func TestWeight(t *testing.T) {
	needsBuild(t)
	files, err := pages()
	if err != nil {
		t.Fatal(err)
	}
	index := files["index.html"].plain
	total := 0
	for name, f := range files {
		size := min(len(f.zipped()), len(f.plain))
		first := strings.HasSuffix(name, ".woff2") || name == "index.html" || bytes.Contains(index, []byte(name))
		t.Logf("%s: %d bytes compressed, first view: %v", name, size, first)
		if first {
			total += size
		}
	}
	if total > 250<<10 {
		t.Errorf("%d bytes compressed are more than 250 KiB", total)
	}
}

func TestPage_withoutBuildNamesMake(t *testing.T) {
	files, err := readFiles(fstest.MapFS{"dist/README.md": {}})
	if err != nil {
		t.Fatal(err)
	}
	if page := files["index.html"].plain; !bytes.Contains(page, []byte("make build")) {
		t.Errorf("the page does not say how to build the web UI:\n%s", page)
	}
}

func needsBuild(t *testing.T) {
	t.Helper()
	if _, err := fs.Stat(dist, "dist/index.html"); err != nil {
		t.Skip("needs the web UI: make build")
	}
}

// TestLockNamesNoRegistry verifies that the lock file contains no address of a
// registry, because everybody would then use it.
func TestLockNamesNoRegistry(t *testing.T) {
	b, err := os.ReadFile("package-lock.json")
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(b, []byte(`"resolved"`)) {
		t.Error("package-lock.json has addresses; make it with npm install --omit-lockfile-registry-resolved")
	}
}
