package testservice

import (
	"io"
	"net/http/httptest"
	"testing"

	"github.com/rclone/gofakes3"
	"github.com/rclone/gofakes3/s3mem"
)

// Storage is a server with the S3 protocol, which checks the signature of each request. It
// runs in the process of the test, and keeps its objects in memory.
type Storage struct {
	URL       string
	AccessKey string
	SecretKey string
	Bucket    string // an empty bucket

	objects *s3mem.Backend
}

// S3 starts a storage server.
func S3(t testing.TB) *Storage {
	t.Helper()
	s := &Storage{AccessKey: "AKIATESTSERVICE", SecretKey: password, Bucket: "reports"}
	s.objects = s3mem.New()
	if err := s.objects.CreateBucket(t.Context(), s.Bucket); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(gofakes3.New(s.objects, gofakes3.WithV4Auth(map[string]string{s.AccessKey: s.SecretKey})).Server())
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Object returns the content of an object in the bucket.
func (s *Storage) Object(t testing.TB, key string) string {
	t.Helper()
	o, err := s.objects.GetObject(t.Context(), s.Bucket, key, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer o.Contents.Close()
	content, err := io.ReadAll(o.Contents)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
