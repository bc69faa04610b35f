// Package ui serves the web UI at /. The files for the browser are built from
// src/ into dist/ by build.sh and embedded in the binary. The web UI uses only
// the public HTTP API.
package ui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"sync"

	"github.com/gofiber/fiber/v2"
)

//go:embed dist
var dist embed.FS

// policy is the Content-Security-Policy. The browser only connects to this
// node, runs only the embedded script, creates no scripts from text, and shows
// the page in no frame of another page.
const policy = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; object-src 'none'; " +
	"require-trusted-types-for 'script'; trusted-types svelte-trusted-html windrow-worker"

// types contains the content type of each file extension. Any other extension
// is a mistake in the build.
var types = map[string]string{
	".html":  "text/html; charset=utf-8",
	".js":    "text/javascript; charset=utf-8",
	".css":   "text/css; charset=utf-8",
	".svg":   "image/svg+xml",
	".txt":   "text/plain; charset=utf-8",
	".woff2": "font/woff2",
}

// file is a file of the web UI, ready to be sent.
type file struct {
	kind   string
	etag   string
	keep   string // value of the header Cache-Control
	plain  []byte
	zipped func() []byte // compresses the file on first use
}

// pages returns the files by name. They are read on first use, so that they do
// not delay the start of a node.
var pages = sync.OnceValues(func() (map[string]*file, error) { return readFiles(dist) })

// placeholder is the page of a node that was built with plain Go commands, which do not build the web UI.
const placeholder = `<!doctype html>
<html lang="en">
<title>Windrow</title>
<p>This node was built without the web UI. Run <code>make build</code> to include it.</p>
</html>
`

func readFiles(build fs.FS) (map[string]*file, error) {
	files := map[string]*file{"index.html": newFile("index.html", types[".html"], []byte(placeholder))}
	entries, err := fs.ReadDir(build, "dist")
	if err != nil {
		return nil, fmt.Errorf("read the embedded web UI: %w", err)
	}
	for _, e := range entries {
		kind, ok := types[path.Ext(e.Name())]
		if !ok {
			continue
		}
		b, err := fs.ReadFile(build, "dist/"+e.Name())
		if err != nil {
			return nil, fmt.Errorf("read the embedded web UI: %w", err)
		}
		files[e.Name()] = newFile(e.Name(), kind, b)
	}
	return files, nil
}

func newFile(name, kind string, b []byte) *file {
	sum := sha256.Sum256(b)
	f := &file{kind: kind, etag: `"` + hex.EncodeToString(sum[:8]) + `"`, keep: "no-cache", plain: b}
	if strings.HasPrefix(name, "app-") { // the name contains a hash of the content
		f.keep = "public, max-age=31536000, immutable"
	}
	f.zipped = sync.OnceValue(func() []byte { return zip(b) })
	return f
}

func zip(b []byte) []byte {
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, gzip.BestCompression)
	if err != nil {
		return nil
	}
	if _, err := w.Write(b); err != nil {
		return nil
	}
	if err := w.Close(); err != nil {
		return nil
	}
	return out.Bytes()
}

// Page serves the page at /, and its files at /?f=NAME.
func Page(c *fiber.Ctx) error {
	files, err := pages()
	if err != nil {
		return err
	}
	name := "index.html"
	if asked := c.Query("f"); asked != "" {
		name = asked
	}
	f, ok := files[name]
	if !ok {
		return fiber.ErrNotFound
	}
	head := &c.Response().Header
	head.Set(fiber.HeaderCacheControl, f.keep)
	head.Set(fiber.HeaderETag, f.etag)
	head.Set(fiber.HeaderVary, fiber.HeaderAcceptEncoding)
	head.Set(fiber.HeaderContentSecurityPolicy, policy)
	head.Set(fiber.HeaderXContentTypeOptions, "nosniff")
	head.Set(fiber.HeaderReferrerPolicy, "no-referrer")
	if strings.Contains(c.Get(fiber.HeaderIfNoneMatch), f.etag) {
		return c.SendStatus(fiber.StatusNotModified)
	}
	head.SetContentType(f.kind)
	body := f.plain
	if acceptsGzip(c.Get(fiber.HeaderAcceptEncoding)) {
		if z := f.zipped(); len(z) > 0 && len(z) < len(body) {
			head.Set(fiber.HeaderContentEncoding, "gzip")
			body = z
		}
	}
	c.Response().SetBodyRaw(body)
	return nil
}

// acceptsGzip parses the header Accept-Encoding. gzip is accepted unless its q
// is 0.
func acceptsGzip(accept string) bool {
	for part := range strings.SplitSeq(accept, ",") {
		coding, params, _ := strings.Cut(part, ";")
		if c := strings.TrimSpace(coding); !strings.EqualFold(c, "gzip") && c != "*" {
			continue
		}
		q, weighed := strings.CutPrefix(strings.ReplaceAll(params, " ", ""), "q=")
		return !weighed || strings.Trim(q, "0.") != ""
	}
	return false
}
