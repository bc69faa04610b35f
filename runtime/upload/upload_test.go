package upload

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// node stores nothing, and returns a manifest for each module.
type node struct{ manifest string }

func (node) Put(_ context.Context, r io.Reader, _ string) (string, int64, error) {
	n, err := io.Copy(io.Discard, r)
	return "sha256:00", n, err
}
func (node) File(context.Context, string) (string, error)            { return "file", nil }
func (node) Compile(context.Context, host.Module) error              { return nil }
func (n node) Describe(context.Context, host.Module) ([]byte, error) { return []byte(n.manifest), nil }

// owner has the blobs that it has uploaded.
type owner map[string]bool

func (o owner) Has(digest string) bool     { return o[digest] }
func (o owner) Add(digest string, _ int64) { o[digest] = true }

// reactor is the smallest module that exports windrow_describe and windrow_run.
const reactor = "\x00asm\x01\x00\x00\x00" +
	"\x01\x05\x01\x60\x00\x01\x7f" + // type: () -> i32
	"\x03\x03\x02\x00\x00" + // two functions
	"\x05\x03\x01\x00\x01" + // a page of memory
	"\x07\x2b\x03\x06memory\x02\x00\x10windrow_describe\x00\x00\x0bwindrow_run\x00\x01" +
	"\x0a\x0b\x02\x04\x00\x41\x00\x0b\x04\x00\x41\x00\x0b" // both return 0

func TestReceiver_checksManifests(t *testing.T) {
	for manifest, want := range map[string]string{ // part of the error
		`{"abi":1,"tasks":[{"name":"load"},{"name":"a.b-c"}],"workflows":[{"name":"etl"}]}`: "",
		`{"abi":2,"tasks":[{"name":"load"}]}`:                                               "abi",
		`{"abi":1,"tasks":[]}`:                                                              "task",
		`{"abi":1,"tasks":[{"name":"1"}]}`:                                                  "task name",
		`{"abi":1,"tasks":[{"name":"` + strings.Repeat("x", 256) + `"}]}`:                   "task name",
		`{"abi":1,"tasks":[{"name":"load"},{"name":"load"}]}`:                               "twice",
		`{"abi":1,"tasks":[{"name":"load","on_retry":".alert"}]}`:                           "on_retry",
		`{"abi":1,"tasks":[{"name":"load","on_failure":"load"}]}`:                           "on_failure",
		`{"abi":1,"tasks":[{"name":"load"}],"schedules":[{"cron":"* * * * *"}]}`:            "schedule 0",
		`[]`: "manifest",
	} {
		r := &Receiver{Blobs: node{}, Host: node{manifest}, Limits: module.Defaults()}
		m, err := r.Receive(t.Context(), Request{Namespace: "shop", Name: "etl", MediaType: wire.TypeWasm, Body: strings.NewReader(reactor), Owner: owner{}})
		var invalid *InvalidError
		switch {
		case want == "" && (err != nil || len(m.Tasks) != 2 || len(m.Workflows) != 1 || m.Digest == ""):
			t.Errorf("%.60s: %+v, %v", manifest, m, err)
		case want != "" && (!errors.As(err, &invalid) || !strings.Contains(err.Error(), want)):
			t.Errorf("%.60s: %v", manifest, err)
		}
	}
}

// fullNode has no disk space to compile a module.
type fullNode struct{ node }

func (fullNode) Compile(context.Context, host.Module) error { return syscall.ENOSPC }

func TestReceiver_doesNotBlameTheModuleForTheNode(t *testing.T) {
	r := &Receiver{Blobs: node{}, Host: fullNode{}, Limits: module.Defaults()}
	_, err := r.Receive(t.Context(), Request{Namespace: "shop", Name: "etl", MediaType: wire.TypeWasm, Body: strings.NewReader(reactor), Owner: owner{}})
	var invalid *InvalidError
	if !errors.Is(err, syscall.ENOSPC) || errors.As(err, &invalid) {
		t.Errorf("got %T: %v", err, err)
	}
}

// scriptNode only accepts a script module in Python.
type scriptNode struct{ node }

func (scriptNode) Compile(_ context.Context, m host.Module) error {
	want := host.Module{Digest: "sha256:00", Path: "file", Kind: host.KindScript, Language: "javascript", SDK: m.SDK, Name: "job", Namespace: "shop"}
	if m.SDK == "" || !reflect.DeepEqual(m, want) {
		return fmt.Errorf("unexpected module %+v", m)
	}
	return nil
}

func TestReceiver_acceptsSourceArchives(t *testing.T) {
	var b bytes.Buffer
	if err := source.Write(&b, source.Manifest{Language: "javascript", Entry: "job"}, nil); err != nil {
		t.Fatal(err)
	}
	r := &Receiver{Blobs: node{}, Host: scriptNode{node{`{"abi":1,"tasks":[{"name":"price"}]}`}}, Limits: module.Defaults()}
	m, err := r.Receive(t.Context(), Request{Namespace: "shop", Name: "job", MediaType: wire.TypeGzip, Body: bytes.NewReader(b.Bytes()), Owner: owner{}})
	if err != nil || m.Kind != "script" || m.Language != "javascript" || m.SDK == "" || len(m.Tasks) != 1 {
		t.Errorf("got %+v, %v", m, err)
	}
	r.Blobs = nil // a wrong archive is not stored
	var invalid *InvalidError
	if _, err := r.Receive(t.Context(), Request{Namespace: "shop", Name: "job", MediaType: wire.TypeGzip, Body: bytes.NewReader(b.Bytes()[:b.Len()/2]), Owner: owner{}}); !errors.As(err, &invalid) {
		t.Errorf("got %v", err)
	}
}

// Each piece can be valid alone.
func TestReceiver_checksThePartsOfAnArchive(t *testing.T) {
	write := func(packages ...[]string) []byte {
		var b bytes.Buffer
		files := map[string]string{"a": "upload_test.go", "a/b": "upload_test.go", "c": "upload.go"}
		maps.DeleteFunc(files, func(name, _ string) bool { return !slices.Contains(slices.Concat(packages...), name) })
		if err := source.Write(&b, source.Manifest{Language: "python", Entry: "job"}, files, packages...); err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	for want, c := range map[string]struct {
		archive []byte
		limit   int
	}{"both a file and a folder": {write([]string{"a"}, []string{"a/b"}), 0}, "is larger than": {write([]string{"c"}), 1000}} {
		r := &Receiver{Blobs: node{}, Host: node{}, Limits: module.Limits{ModuleBytes: c.limit}}
		stored := owner{}
		req := Request{Namespace: "shop", Name: "etl", MediaType: wire.TypeGzip, Body: bytes.NewReader(c.archive), Owner: stored}
		if _, err := r.Receive(t.Context(), req); err == nil || !strings.Contains(err.Error(), want) || len(stored) > 0 {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
