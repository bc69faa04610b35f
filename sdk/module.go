package windrow

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"os"
	"strconv"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// ModuleService uploads and manages modules, which contain the code of tasks.
// Each upload of changed code creates a new version, numbered from 1.
type ModuleService struct{ client *Client }

// Push uploads a WebAssembly module, or a source archive as `windrow push`
// creates it. It returns once the module is validated, compiled and stored. Uploading the same bytes again returns the
// existing version; created reports whether a new version was created. If wasm
// implements io.Seeker, it is streamed, otherwise it is read into memory first,
// because a failed upload is repeated.
func (s *ModuleService) Push(ctx context.Context, name string, wasm io.Reader, options ...PushOption) (m *wire.Module, created bool, err error) {
	body, err := wasmBody(wasm)
	if err != nil {
		return nil, false, err
	}
	m = &wire.Module{}
	r := &request{method: http.MethodPut, path: "/modules/" + escape(name), body: body, slow: true}
	for _, o := range options {
		o(r)
	}
	a, err := s.client.do(ctx, r, m)
	if err != nil {
		return nil, false, err
	}
	return m, a.status == http.StatusCreated, nil
}

// PushFile uploads a module from a file; see [ModuleService.Push].
func (s *ModuleService) PushFile(ctx context.Context, name, file string, options ...PushOption) (m *wire.Module, created bool, err error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, false, err
	}
	defer f.Close()
	return s.Push(ctx, name, f, options...)
}

// PushOption sets an option of an upload.
type PushOption func(*request)

// DefaultArgv sets the program arguments of a command module, after the program
// name. They apply to every call without Argv. An upload without this option
// clears them.
func DefaultArgv(argv ...string) PushOption {
	return pushQuery("argv", argv...)
}

// AllowConnections lets all tasks of a component use connections. Other modules declare their access in their code.
func AllowConnections(names ...string) PushOption { return pushQuery("connection", names...) }

// AllowSecrets lets all tasks of a component read secrets.
func AllowSecrets(names ...string) PushOption { return pushQuery("secret", names...) }

// AllowNetwork lets all tasks of a component reach public hosts, or all of them with "public".
func AllowNetwork(hosts ...string) PushOption { return pushQuery("network", hosts...) }

// DryRun only checks an upload. The returned module has no version.
func DryRun() PushOption { return pushQuery("dry_run", "true") }

// FromCommit records the commit from which a module was built.
func FromCommit(c wire.Commit) PushOption {
	return func(r *request) {
		for name, value := range map[string]string{"commit": c.ID, "commit_author": c.Author, "commit_subject": c.Subject,
			"commit_modified": strconv.FormatBool(c.Modified)} {
			pushQuery(name, value)(r)
		}
	}
}

// RollBack creates a new version of a module with the code, workflows and schedules of an earlier one.
// If the current version has that code already, it returns this one, and created is false.
func (s *ModuleService) RollBack(ctx context.Context, name string, version uint32) (m *wire.Module, created bool, err error) {
	body := bytesBody(wire.TypeJSON, fmt.Appendf(nil, `{"version":%d}`, version))
	m = &wire.Module{}
	a, err := s.client.do(ctx, &request{method: http.MethodPost, path: "/modules/" + escape(name) + "/rollback", body: body, slow: true}, m)
	if err != nil {
		return nil, false, err
	}
	return m, a.status == http.StatusCreated, nil
}

func pushQuery(name string, values ...string) PushOption {
	return func(r *request) {
		if r.query == nil {
			r.query = url.Values{}
		}
		r.query[name] = values
	}
}

func wasmBody(wasm io.Reader) (*body, error) {
	s, ok := wasm.(io.ReadSeeker)
	var start, size int64
	var err error
	if ok {
		if start, err = s.Seek(0, io.SeekCurrent); err == nil {
			size, err = s.Seek(0, io.SeekEnd)
		}
		ok = err == nil // pipes are files that cannot seek
	}
	if !ok {
		b, err := io.ReadAll(wasm)
		if err != nil {
			return nil, fmt.Errorf("read the module: %w", err)
		}
		return bytesBody(moduleType(b), b), nil
	}
	var first [2]byte
	_, err = s.Seek(start, io.SeekStart)
	if err == nil {
		_, err = io.ReadFull(s, first[:min(2, size-start)])
	}
	if err != nil {
		return nil, fmt.Errorf("read the module: %w", err)
	}
	open := func() (io.ReadCloser, error) {
		if _, err := s.Seek(start, io.SeekStart); err != nil {
			return nil, fmt.Errorf("read the module: %w", err)
		}
		return io.NopCloser(io.LimitReader(s, size-start)), nil
	}
	return &body{open: open, size: size - start, contentType: moduleType(first[:])}, nil
}

// moduleType returns the content type of a module by its first bytes.
func moduleType(b []byte) string {
	if bytes.HasPrefix(b, []byte{0x1f, 0x8b}) {
		return wire.TypeGzip
	}
	return wire.TypeWasm
}

// List iterates over the newest version of every module.
func (s *ModuleService) List(ctx context.Context) iter.Seq2[wire.Module, error] {
	return list[wire.Module](ctx, s.client, "/modules", nil)
}

// Get returns one version of a module; 0 means the newest.
func (s *ModuleService) Get(ctx context.Context, name string, version uint32) (*wire.Module, error) {
	return ask[wire.Module](ctx, s.client, &request{method: http.MethodGet, path: "/modules/" + escape(name), query: versionQuery(version)})
}

// Versions returns the version numbers of a module in ascending order.
func (s *ModuleService) Versions(ctx context.Context, name string) ([]uint32, error) {
	m, err := s.Get(ctx, name, 0)
	if err != nil {
		return nil, err
	}
	return m.Versions, nil
}

// Delete deletes one version of a module, or all versions if version is
// 0. It fails while unfinished tasks use them.
func (s *ModuleService) Delete(ctx context.Context, name string, version uint32) error {
	r := &request{method: http.MethodDelete, path: "/modules/" + escape(name), query: versionQuery(version)}
	_, err := s.client.do(ctx, r, nil)
	return err
}

// Download writes the bytes of a module to w and verifies their digest;
// version 0 means the newest. After an error, discard what was written.
func (s *ModuleService) Download(ctx context.Context, name string, version uint32, w io.Writer) (*wire.Module, error) {
	m, err := s.Get(ctx, name, version)
	if err != nil {
		return nil, err
	}
	a, err := s.client.send(ctx, &request{
		method: http.MethodGet, path: "/modules/" + escape(name) + "/wasm",
		query: versionQuery(m.Version), accept: wire.TypeWasm + ", " + wire.TypeGzip, stream: true,
	})
	if err != nil {
		return nil, err
	}
	defer a.stream.Close()
	head := wire.Blob{Digest: m.Digest, Size: m.Size}
	for _, p := range m.Parts {
		head.Size -= p.Size
	}
	for _, piece := range append([]wire.Blob{head}, m.Parts...) {
		hash := sha256.New()
		if _, err := io.CopyN(io.MultiWriter(w, hash), a.stream, piece.Size); err != nil {
			return nil, fmt.Errorf("download %s: %w", name, err)
		}
		if got := "sha256:" + hex.EncodeToString(hash.Sum(nil)); got != piece.Digest {
			return nil, fmt.Errorf("download %s: the bytes have the digest %s instead of %s", name, got, piece.Digest)
		}
	}
	return m, nil
}

func versionQuery(version uint32) url.Values {
	if version == 0 {
		return nil
	}
	return url.Values{"version": {strconv.FormatUint(uint64(version), 10)}}
}

// Stop stops all running tasks of a module and starts no more.
func (s *ModuleService) Stop(ctx context.Context, name string) (*wire.Module, error) {
	return exchange[wire.Module](ctx, s.client, http.MethodPost, "/modules/"+escape(name)+"/stop", nil)
}

// Resume undoes [ModuleService.Stop].
func (s *ModuleService) Resume(ctx context.Context, name string) (*wire.Module, error) {
	return exchange[wire.Module](ctx, s.client, http.MethodPost, "/modules/"+escape(name)+"/resume", nil)
}
