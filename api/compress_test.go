package api_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/api"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestEncodingOf(t *testing.T) {
	t.Parallel()
	for accept, want := range map[string]string{"": "", "identity": "", "br, deflate": "", "*": "", "gzip": "gzip", "GZIP": "gzip",
		"gzip, deflate, br, zstd": "zstd",
		"zstd;q=0, gzip":          "gzip", "zstd;q=0.5,gzip; q=0.8": "gzip", "gzip;q=0": "", "zstd;q=NaN": "", "zstd;q=2, gzip;q=0.1": "gzip", "gzip, zstd": "zstd"} {
		if got := api.EncodingOf(accept); got != want {
			t.Errorf("%q: got %q, want %q", accept, got, want)
		}
	}
}

// unzip decompresses the body of an answer by its Content-Encoding.
func unzip(t *testing.T, a *answer) string {
	t.Helper()
	var in io.Reader = strings.NewReader(a.body)
	switch a.header.Get("Content-Encoding") {
	case "gzip":
		z, err := gzip.NewReader(in)
		if err != nil {
			t.Fatal(err)
		}
		in = z
	case "zstd":
		z, err := zstd.NewReader(in, zstd.WithDecoderMaxWindow(1<<20))
		if err != nil {
			t.Fatal(err)
		}
		defer z.Close()
		in = z
	}
	b, err := io.ReadAll(in)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestCompressedAnswers(t *testing.T) {
	t.Parallel()
	b := start(t)
	for range 60 {
		b.submit(`{"task":"etl.load","args":["some text, again and again"]}`)
	}
	plain := b.do("GET", "/v1/tasks?limit=100", "", "Accept-Encoding: identity")
	if plain.header.Get("Content-Encoding") != "" || plain.header.Get("Vary") != "Accept-Encoding" || len(plain.body) < 8<<10 {
		t.Fatalf("%d bytes, %v", len(plain.body), plain.header)
	}
	for _, encoding := range []string{"gzip", "zstd"} {
		for range 3 { // writers are reused
			a := b.do("GET", "/v1/tasks?limit=100", "", "Accept-Encoding: "+encoding)
			if got := a.header.Get("Content-Encoding"); got != encoding || a.header.Get("Vary") != "Accept-Encoding" || len(a.body) > len(plain.body)/4 {
				t.Fatalf("%d of %d bytes, %v", len(a.body), len(plain.body), a.header)
			}
			if unzip(t, a) != plain.body {
				t.Fatalf("%s changed the answer", encoding)
			}
		}
	}
	if a := b.do("HEAD", "/v1/tasks?limit=100", "", "Accept-Encoding: gzip"); a.status != 200 || a.header.Get("Vary") != "Accept-Encoding" {
		t.Fatalf("%+v", a)
	}
}

// Small answers, streams and blobs are not compressed.
func TestPlainAnswers(t *testing.T) {
	t.Parallel()
	b := start(t)
	id, log, end := b.live()
	log <- strings.Repeat("a line of the log\n", 400)
	end() // the reader that follows the log reaches its end
	digest := digestOf(strings.Repeat("a", 4<<10))
	b.do("PUT", "/v1/blobs/"+digest, strings.Repeat("a", 4<<10), "Content-Type: "+wire.TypeBinary).ok(201, nil)
	for _, path := range []string{"/v1/tasks", "/v1/tasks/" + id.String() + "/logs?follow=true", "/v1/blobs/" + digest} {
		a := b.do("GET", path, "", "Accept-Encoding: zstd, gzip")
		if a.status != 200 || a.header.Get("Content-Encoding") != "" {
			t.Errorf("%s: %d %v", path, a.status, a.header)
		}
	}
}

// The Go client requests gzip by default and decompresses the answer.
func TestCompressedForClient(t *testing.T) {
	t.Parallel()
	b := start(t)
	for range 60 {
		b.submit(`{"task":"etl.load","args":["some text, again and again"]}`)
	}
	seen := &watched{}
	client, err := windrow.New(windrow.Config{Servers: []string{b.url}, Namespace: b.ns, Transport: seen})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	n := 0
	for _, err := range client.Tasks.List(context.Background(), windrow.TaskFilter{}) {
		if err != nil {
			t.Fatal(err)
		}
		n++
	}
	if n != 60 || !seen.uncompressed {
		t.Fatalf("%d tasks, compressed: %v", n, seen.uncompressed)
	}
}

// watched records whether an answer was compressed.
type watched struct{ uncompressed bool }

func (w *watched) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := http.DefaultTransport.RoundTrip(r)
	if err == nil {
		w.uncompressed = w.uncompressed || resp.Uncompressed
	}
	return resp, err
}
