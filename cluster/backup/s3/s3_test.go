package s3

import (
	"bytes"
	"context"
	"errors"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/test/testservice"
)

// open opens a location on a test server, with the credentials in the environment.
func open(t *testing.T, s *testservice.Storage, path string) *Location {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", s.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s.SecretKey)
	l, err := Open("s3://" + s.Bucket + "/" + path + "?region=us-east-1&endpoint=" + url.QueryEscape(s.URL))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func create(t *testing.T, l *Location) *Upload {
	t.Helper()
	u, err := l.Create(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// unfinished returns the number of unfinished uploads in the folder of a location.
func unfinished(t *testing.T, l *Location) int {
	t.Helper()
	r, err := l.core.ListMultipartUploads(t.Context(), l.Bucket, l.Key[:strings.LastIndex(l.Key, "/")+1], "", "", "/", 100)
	if err != nil {
		t.Fatal(err)
	}
	return len(r.Uploads)
}

func TestUpload_appearsOnlyWhenComplete(t *testing.T) {
	s := testservice.S3(t)
	folder := open(t, s, "backups/")
	names := func() (names []string) {
		files, err := folder.List(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			names = append(names, f.Name)
		}
		return names
	}
	u := create(t, folder.Object("a"))
	u.to.partSize = 10
	if _, err := io.WriteString(u, strings.Repeat("0123456789", 3)+"end"); err != nil {
		t.Fatal(err)
	}
	if got := names(); len(got) != 0 {
		t.Errorf("unfinished, but listed: %q", got)
	}
	if err := u.Commit(); err != nil {
		t.Fatal(err)
	}
	if got := s.Object(t, "backups/a"); got != strings.Repeat("0123456789", 3)+"end" {
		t.Errorf("got %q", got)
	}
	aborted := create(t, folder.Object("b"))
	aborted.Abort()
	if got := names(); !slices.Equal(got, []string{"a"}) || unfinished(t, folder) != 0 {
		t.Errorf("got %q, and %d unfinished uploads", got, unfinished(t, folder))
	}
	if err := folder.Object("a").Delete(t.Context()); err != nil || len(names()) != 0 {
		t.Errorf("%v, %q", err, names())
	}
}

// TestUpload_rewinds compares uploads that are interrupted at any byte with a buffer.
func TestUpload_rewinds(t *testing.T) {
	s := testservice.S3(t)
	l := open(t, s, "a")
	l.partSize = 10
	rapid.Check(t, func(r *rapid.T) {
		u, want, final := create(t, l), []byte{}, 0
		for range rapid.IntRange(0, 20).Draw(r, "steps") {
			p := rapid.SliceOfN(rapid.Byte(), 0, 25).Draw(r, "bytes")
			if _, err := u.Write(p); err != nil {
				r.Fatal(err)
			}
			want = append(want, p...)
			switch rapid.IntRange(0, 2).Draw(r, "then") {
			case 0: // the reader of the backup is up to a part behind the writer
				final = max(final, len(want)-rapid.IntRange(0, 10).Draw(r, "behind"))
				u.Keep(int64(final))
			case 1:
				if err := u.Rewind(); err != nil {
					r.Fatal(err)
				}
				want = want[:final]
			}
			if len(u.held) > 2 {
				r.Fatalf("it holds %d parts", len(u.held))
			}
		}
		if err := u.Commit(); err != nil {
			r.Fatal(err)
		}
		if got := s.Object(t, "a"); got != string(want) {
			r.Fatalf("got %q, want %q", got, want)
		}
	})
}

func TestDeleteAbandoned_sparesNewUploads(t *testing.T) {
	s := testservice.S3(t)
	folder := open(t, s, "backups/")
	create(t, folder.Object("a.backup"))
	create(t, folder.Object("photo"))
	other := create(t, open(t, s, "other/b.backup"))
	for _, x := range []struct {
		after time.Duration
		want  int
	}{{time.Hour, 2}, {25 * time.Hour, 1}} {
		if err := folder.DeleteAbandoned(t.Context(), ".backup", time.Now().Add(x.after)); err != nil {
			t.Fatal(err)
		}
		if got := unfinished(t, folder); got != x.want {
			t.Errorf("after %s: %d unfinished uploads, want %d", x.after, got, x.want)
		}
	}
	if err := other.Commit(); err != nil {
		t.Error(err)
	}
}

// proxy forwards requests to a server. The handler can damage them.
func proxy(t *testing.T, s *testservice.Storage, handle func(w http.ResponseWriter, r *http.Request, forward http.Handler)) {
	t.Helper()
	to, err := url.Parse(s.URL)
	if err != nil {
		t.Fatal(err)
	}
	forward := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(to)
		r.Out.Host = r.In.Host // it is signed
	}}
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { handle(w, r, forward) }))
	t.Cleanup(front.Close)
	s.URL = front.URL
}

// TestDeleteAbandoned_sparesUploadsOfUnknownAge uses a server that does not say when uploads
// started, as SeaweedFS does.
func TestDeleteAbandoned_sparesUploadsOfUnknownAge(t *testing.T) {
	s := testservice.S3(t)
	proxy(t, s, func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		answer := httptest.NewRecorder()
		forward.ServeHTTP(answer, r)
		body := regexp.MustCompile(`<Initiated>.*?</Initiated>`).ReplaceAll(answer.Body.Bytes(), nil)
		maps.Copy(w.Header(), answer.Header())
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		w.WriteHeader(answer.Code)
		_, _ = w.Write(body)
	})
	l := open(t, s, "a.backup")
	u := create(t, l)
	if err := l.DeleteAbandoned(t.Context(), ".backup", time.Now()); err != nil {
		t.Fatal(err)
	}
	if err := u.Commit(); err != nil {
		t.Error(err)
	}
}

// cutWriter breaks the connection after some bytes of the response.
type cutWriter struct {
	http.ResponseWriter
	rest int
}

func (w *cutWriter) Write(p []byte) (int, error) {
	w.rest -= len(p)
	if w.rest < 0 {
		_, _ = w.ResponseWriter.Write(p[:len(p)+w.rest])
		_ = http.NewResponseController(w.ResponseWriter).Flush()
		panic(http.ErrAbortHandler)
	}
	return w.ResponseWriter.Write(p)
}

func TestReader_continuesAfterABrokenConnection(t *testing.T) {
	s := testservice.S3(t)
	var broken atomic.Int32
	proxy(t, s, func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		if r.Method == http.MethodGet && broken.Load() < 3 {
			broken.Add(1)
			w = &cutWriter{w, 100_000}
		}
		forward.ServeHTTP(w, r)
	})
	l := open(t, s, "a")
	want := make([]byte, 1<<20)
	for i := range want {
		want[i] = byte(rand.Uint32())
	}
	u := create(t, l)
	if _, err := u.Write(want); err != nil {
		t.Fatal(err)
	}
	if err := u.Commit(); err != nil {
		t.Fatal(err)
	}
	r, err := l.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	for range 2 {
		if got, err := io.ReadAll(r); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("got %d bytes, %v", len(got), err)
		}
		if _, err := r.Seek(0, io.SeekStart); err != nil {
			t.Fatal(err)
		}
	}
	if broken.Load() < 3 {
		t.Error("the connection did not break")
	}
}

func TestReader_neverMixesVersions(t *testing.T) {
	s := testservice.S3(t)
	l := open(t, s, "a")
	put := func(text string) {
		u := create(t, l)
		if _, err := io.WriteString(u, text); err != nil {
			t.Fatal(err)
		}
		if err := u.Commit(); err != nil {
			t.Fatal(err)
		}
	}
	put("the first version")
	r, err := l.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	put("the other version")
	if _, err := r.Seek(4, io.SeekStart); err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(r); err == nil {
		t.Errorf("got %q", got)
	}
}

func TestUpload_endsWithTheServer(t *testing.T) {
	s := testservice.S3(t)
	var down atomic.Bool
	proxy(t, s, func(w http.ResponseWriter, r *http.Request, forward http.Handler) {
		if down.Load() {
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(w, r)
	})
	l := open(t, s, "a")
	l.partSize = 10
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	u, err := l.Create(ctx)
	if err != nil {
		t.Fatal(err)
	}
	_, err = io.WriteString(u, "the first part and")
	if err != nil {
		t.Fatal(err)
	}
	down.Store(true)
	time.AfterFunc(time.Second, cancel) // shortens the retries
	if _, err = io.WriteString(u, "the second one"); err == nil {
		err = u.Commit()
	}
	if _, ok := errors.AsType[*Error](err); !ok {
		t.Errorf("got %v", err)
	}
	down.Store(false)
	u.Abort()
	if got := unfinished(t, l); got != 0 {
		t.Errorf("%d unfinished uploads", got)
	}
}

func TestErrors_sayWhatToDo(t *testing.T) {
	s := testservice.S3(t)
	wrongKey := *s
	wrongKey.SecretKey = "wrong"
	unknown := *s
	unknown.AccessKey = "AKIAUNKNOWN"
	for _, x := range []struct {
		name   string
		server *testservice.Storage
		bucket string
		status int
		want   string
	}{
		{"missing object", s, s.Bucket, 404, "there is no such object"},
		{"wrong bucket", s, "elsewhere", 404, "create the bucket"},
		{"wrong secret", &wrongKey, s.Bucket, 403, "check the credentials"},
		{"unknown key", &unknown, s.Bucket, 403, "check the credentials"},
	} {
		l := open(t, x.server, "a")
		l.Bucket = x.bucket
		_, readError := l.Read(t.Context())
		failed := []error{readError}
		if x.name != "missing object" {
			_, createError := l.Create(t.Context())
			_, listError := l.Folder().List(t.Context())
			failed = append(failed, createError, listError)
		}
		for _, err := range failed {
			e, ok := errors.AsType[*Error](err)
			if !ok || e.Status != x.status || !strings.Contains(e.Error(), x.want) {
				t.Errorf("%s: got %+v", x.name, err)
			}
		}
	}
}

func TestOpen_refusesWrongURLs(t *testing.T) {
	for text, want := range map[string]string{
		"s3:///a":                        "s3://BUCKET/NAME",
		"s3://key:secret@bucket/a":       "without credentials",
		"s3://bucket/a?regoin=x":         `unknown option "regoin"`,
		"s3://bucket/a?path_style=maybe": "true or false",
		"s3://bucket/a?part_size=1MiB":   "from 5MiB",
		"s3://bucket/a?endpoint=ftp://x": "invalid endpoint",
		"s3://b/a?endpoint=https://x/s3": "without a path",
	} {
		l, err := Open(text)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v, %v", text, l, err)
		}
	}
}

func TestCredentials_comeFromTheUsualPlaces(t *testing.T) {
	home := t.TempDir()
	file := filepath.Join(home, "credentials")
	text := "[default]\naws_access_key_id=one\naws_secret_access_key=x\n[backup]\naws_access_key_id=two\naws_secret_access_key=x\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	role := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"AccessKeyId":"three","SecretAccessKey":"x","Expiration":"2099-01-01T00:00:00Z"}`)
	}))
	t.Cleanup(role.Close)
	t.Setenv("HOME", home)
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY", "AWS_PROFILE", "AWS_CONFIG_FILE", "AWS_SHARED_CREDENTIALS_FILE"} {
		t.Setenv(name, "")
	}
	get := func(profile string) (string, error) {
		v, err := newCredentials(profile).GetWithContext(nil)
		return v.AccessKeyID, err
	}
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", role.URL)
	if got, err := get(""); err != nil || got != "three" {
		t.Errorf("role: %q, %v", got, err)
	}
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
	if got, err := get(""); err != nil || got != "one" {
		t.Errorf("file: %q, %v", got, err)
	}
	if got, err := get("backup"); err != nil || got != "two" {
		t.Errorf("profile: %q, %v", got, err)
	}
	if got, err := get("missing"); !errors.Is(err, errNoCredentials) {
		t.Errorf("missing profile: %q, %v", got, err)
	}
	t.Setenv("AWS_ACCESS_KEY_ID", "four")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "x")
	if got, err := get(""); err != nil || got != "four" {
		t.Errorf("environment: %q, %v", got, err)
	}
}
