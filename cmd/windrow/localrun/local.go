//go:build linux || darwin

package localrun

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/sandbox/self"
	receiver "github.com/windrow-dev/windrow/runtime/upload"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// closeWithin limits how long the sandbox can take to end.
const closeWithin = 5 * time.Second

// startHost starts a host with one sandbox on this machine. The caller must
// close it.
func startHost() (h *host.Host, closeHost func(), err error) {
	if !self.Patched() {
		fmt.Fprintln(os.Stderr, "warning: this binary uses", self.Engine())
	}
	program, err := os.Executable()
	if err != nil {
		return nil, nil, fmt.Errorf("find this program: %w", err)
	}
	dir, release, err := localCache()
	if err != nil {
		return nil, nil, err
	}
	h, err = host.New(host.Config{Executable: program, SandboxArgs: []string{self.RunArg}, CompileArgs: []string{self.CompileArg},
		CacheDir: dir, Concurrency: 1, Memory: 2 * host.MaxMemoryLimit})
	if err != nil {
		release()
		return nil, nil, err
	}
	return h, func() {
		ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
		defer cancel()
		_ = h.Close(ctx) // Close kills the remaining sandboxes
		release()
	}, nil
}

func writeTemporary(b []byte) (string, error) {
	f, err := os.CreateTemp("", "windrow-*.tar.gz")
	if err != nil {
		return "", fmt.Errorf("create a temporary file: %w", err)
	}
	_, err = f.Write(b)
	if err := errors.Join(err, f.Close()); err != nil {
		return "", fmt.Errorf("write a temporary file: %w", err)
	}
	return f.Name(), nil
}

func attemptOnce(ctx context.Context, h *host.Host, at *host.Attempt) (host.Result, error) {
	got := make(chan host.Result, 1)
	h.Submit(at, func(r host.Result) { got <- r })
	select {
	case r := <-got:
		if !r.Began && r.Outcome.Error == nil {
			return r, errors.New("failed to start a sandbox")
		}
		return r, nil
	case <-ctx.Done():
		h.Kill(at.ID, queue.ErrRevoked)
		<-got
		return host.Result{}, ctx.Err()
	}
}

// newTaskID returns a new id, as a node does.
func newTaskID() queue.ID {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return queue.NewID(uint64(time.Now().UnixMilli())<<12, binary.BigEndian.Uint64(b[:]))
}

const (
	// localCaches limits how many local runs can keep compiled code at the same
	// time.
	localCaches = 64
	// cacheAge is the time after which compiled code is deleted.
	cacheAge = 7 * 24 * time.Hour
)

// localCache returns a folder for compiled code that no other process is using.
// A host must not share its folder, because it kills sandboxes of earlier
// processes with the same folder.
func localCache() (dir string, release func(), err error) {
	base, err := os.UserCacheDir()
	if err == nil {
		base = filepath.Join(base, "windrow", "sandbox")
		err = os.MkdirAll(base, 0o700)
	}
	if err != nil { // without a home folder, the code is compiled every time
		dir, err := os.MkdirTemp("", "windrow-sandbox")
		if err != nil {
			return "", nil, fmt.Errorf("create a folder for compiled code: %w", err)
		}
		return dir, func() { _ = os.RemoveAll(dir) }, nil
	}
	for i := range localCaches {
		dir := filepath.Join(base, fmt.Sprint(i))
		lock, err := os.OpenFile(dir+".lock", os.O_CREATE|os.O_RDWR, 0o600)
		if err != nil {
			return "", nil, fmt.Errorf("create a folder for compiled code: %w", err)
		}
		if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
			forgetOld(dir)
			return dir, func() { lock.Close() }, nil
		}
		lock.Close()
	}
	return "", nil, fmt.Errorf("%d local runs are already running: wait for one of them to finish", localCaches)
}

// forgetOld deletes old compiled code.
func forgetOld(dir string) {
	list, err := os.ReadDir(dir)
	if err != nil {
		return // the folder does not exist yet
	}
	for _, e := range list {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > cacheAge {
			_ = os.RemoveAll(filepath.Join(dir, e.Name())) // the next run tries again
		}
	}
}

// replayWithin is longer than any session in a debugger.
const replayWithin = 365 * 24 * time.Hour

// recordCode downloads the code of a task's record, which the server decrypts.
type recordCode struct {
	host.Blobs // a replay puts none
	c          *windrow.Client
	task       string
}

// Get implements host.Blobs.
func (r recordCode) Get(ctx context.Context, digest string) ([]byte, error) {
	return r.c.Tasks.RecordCode(ctx, r.task, digest)
}

// module returns the code of a record. The caller deletes its Path.
func (r recordCode) module(ctx context.Context, record *wire.TaskRecord) (m host.Module, err error) {
	m.Name = record.Module
	if len(record.Code) > 0 {
		return new(host.CodeStore).Load(ctx, r, nil, m, record.Code)
	}
	var wasm bytes.Buffer
	if _, err := r.c.Modules.Download(ctx, record.Module, record.Version, &wasm); err != nil {
		return m, err
	}
	info, err := module.Read(wasm.Bytes(), module.Limits{})
	if err == nil {
		m.Digest, m.Kind, m.Reusable = module.Digest(wasm.Bytes()), string(info.Kind), info.Mutates == module.Mutations{}
		m.Path, err = writeTemporary(wasm.Bytes())
	}
	return m, err
}

// Replay implements task replay. The record stays in memory, as does the key with which the host stores an image with secrets.
func Replay(ctx context.Context, a *cli.App, id string) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	record, err := c.Tasks.Record(ctx, id)
	if err != nil {
		return err
	}
	at := &host.Attempt{ID: newTaskID(), Task: record.Task, Number: 1, Args: record.Argv, Input: []byte(`{"args":[]}`), Inspect: true,
		Timeout: replayWithin, MemoryLimit: record.Memory}
	at.Record, err = base64.StdEncoding.DecodeString(record.Data)
	if err != nil {
		return fmt.Errorf("read the record: %w", err)
	}
	fmt.Fprintln(a.Err, "replaying the last failed attempt on this machine, without any request; the first time, its code is compiled")
	a.Remark("A replay runs the code that has failed, not your files. To try a fix, with real requests: windrow task replay %s --live", a.ID(id))
	at.Module, err = (recordCode{c: c, task: id}).module(ctx, record)
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(at.Module.Path) }() // a script has no file
	h, closeHost, err := startHost()
	if err != nil {
		return err
	}
	defer closeHost()
	var log []byte
	lines := bufio.NewReader(a.In)
	at.OnLog = func(text []byte) {
		log = append(log, text...)
		_ = cli.CopyText(a.Out, bytes.NewReader(text), a.Screen.Terminal) // fails only if the terminal is gone
	}
	at.OnHostCall = func(op int32, text []byte, reply func(int64, []byte)) {
		if op != abi.OpDebug {
			reply(abi.CodeRefused, []byte("a replay makes no requests"))
			return
		}
		at.OnLog(text)
		go func() { // nothing can interrupt the read, so after Ctrl-C it ends with the program
			line, _ := lines.ReadBytes('\n')
			reply(0, line)
		}()
	}
	r, err := attemptOnce(ctx, h, at)
	if len(log) > 0 && log[len(log)-1] != '\n' {
		fmt.Fprintln(a.Out)
	}
	switch e := r.Outcome.Error; {
	case err != nil:
		return err
	case e == nil:
		return errors.New("the replay finished without an error: use `windrow task show` to see why the task failed")
	case !r.Began:
		return fmt.Errorf("start the replay: %s", e.Message)
	default:
		if !bytes.Contains(log, []byte(e.Trace)) && !bytes.Contains(log, []byte("(Pdb) ")) {
			at.OnLog([]byte(e.Trace + "\n"))
		}
		return &cli.TaskError{ID: id, Replayed: true, State: wire.StateFailure, Kind: e.Type, Message: e.Message}
	}
}

// Upload imports source code in a sandbox on this machine. It returns the module that a new node would store, and its manifest.
func Upload(ctx context.Context, c *loader.Code, name string) (*wire.Module, []byte, error) {
	path, err := writeTemporary(c.Script.Bytes)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = os.Remove(path) }() // the system deletes it later
	h, closeHost, err := startHost()
	if err != nil {
		return nil, nil, err
	}
	defer closeHost()
	m := host.Module{Digest: module.Digest(c.Script.Bytes), Path: path, Name: name, Kind: host.KindScript, Language: c.Script.Language,
		Env: uploadEnvironment(c.Script)}
	found := wire.Module{Name: name, Kind: m.Kind, Language: m.Language, Network: c.Script.Network, OptionalHosts: c.Script.OptionalHosts}
	if c.Script.Airflow != nil {
		m.Env, found.Import = m.Env.WithImport("local", []byte("{}")), &wire.ModuleImport{}
	}
	manifest, err := h.Describe(ctx, m)
	if err == nil {
		err = receiver.ReadManifest(manifest, name, &found)
	}
	if err == nil {
		found, err = submit.New(submit.Config{Cluster: emptyCluster{}, Log: slog.New(slog.DiscardHandler)}).CheckModule(ctx, "default", &found)
	}
	if err != nil {
		return nil, nil, cmp.Or[error](ctx.Err(), &loader.LoadError{Path: c.Path, Script: c.Script, Detail: err.Error()})
	}
	return &found, manifest, nil
}

// uploadEnvironment takes the variables that refer to a cluster from this process. Missing ones get placeholders.
func uploadEnvironment(script *project.Archive) *host.Environment {
	env := map[string]string{}
	for name, reference := range script.References() {
		placeholder := "placeholder"
		if script.Report {
			placeholder = reference // the SDK replaces it with a value that suits the name
		}
		env[name] = cmp.Or(os.Getenv(name), placeholder)
	}
	return host.NewEnvironment(env, len(env) > 0)
}

// emptyCluster is a submit.Cluster that contains and stores nothing.
type emptyCluster struct{}

func (emptyCluster) Document(_, _, _ string, _ uint32) (d command.Document, ok bool) { return d, false }

func (emptyCluster) Documents(_, _, _ string, _ int) []command.Document { return nil }

func (emptyCluster) Schedule(workflow.ScheduleName) (v workflow.ScheduleView, ok bool) {
	return v, false
}

func (emptyCluster) RunExists(queue.ID) (bool, error) { return false, nil }

func (emptyCluster) ClientTask(_, _ string) (v queue.View, ok bool, err error) { return v, false, nil }

func (emptyCluster) Namespace(string) (v command.NamespaceView) { return v }

func (emptyCluster) TaskModule(_, _ string) string { return "" }

func (emptyCluster) BlobCounted(_, _ string) bool { return false }

func (emptyCluster) CatchUp(context.Context) error { return nil }

func (emptyCluster) Put(_ context.Context, body io.Reader, _ string) (digest string, size int64, err error) {
	b, err := io.ReadAll(body)
	return module.Digest(b), int64(len(b)), err
}

// BlobReadable accepts every file, because only a cluster knows which blobs exist.
func (emptyCluster) BlobReadable(_, _ string, _ bool) bool { return true }

func (emptyCluster) KeepBlob(context.Context, string, bool) (bool, error) { return true, nil }
