// Package upload checks uploaded modules, stores them, and reads which tasks, workflows
// and schedules they have.
package upload

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Blobs stores modules.
type Blobs interface {
	// Put returns when a majority of servers has the bytes.
	Put(ctx context.Context, body io.Reader, want string) (digest string, size int64, err error)
	// File returns the path of a blob's file on this node.
	File(ctx context.Context, digest string) (path string, err error)
}

// Host compiles modules in a process of its own, and reads their manifests.
type Host interface {
	Compile(ctx context.Context, m host.Module) error
	Describe(ctx context.Context, m host.Module) ([]byte, error)
}

// Receiver receives uploaded modules.
type Receiver struct {
	Blobs  Blobs
	Host   Host
	Limits module.Limits
	// Environment replaces the references in the environment variables of a module. It also returns
	// the secrets in them.
	Environment func(ctx context.Context, namespace, module string, env map[string]string) (values map[string]string, secrets []string, err error)
	// Settings returns the variables and connections for the import of a DAG folder, as JSON. It is called after Environment.
	Settings func(namespace, module string) (json.RawMessage, error)

	checker source.Checker
}

// InvalidError says what is wrong with a module.
type InvalidError struct{ Err error }

// Error implements error.
func (e *InvalidError) Error() string { return e.Err.Error() }

// Unwrap returns the reason.
func (e *InvalidError) Unwrap() error { return e.Err }

// Request describes an upload.
type Request struct {
	Namespace, Name string
	MediaType       string
	Body            io.Reader
	Owner           Owner
	// SDK is set for a rollback: a script module then gets this stored SDK instead of the current one.
	SDK string
}

// Receive reads a module to its end, validates, stores and compiles it for a namespace.
// The result lacks name, version and time. If the module is not valid, the error is an *InvalidError.
// If it lacks parts, the error is a *MissingError.
//
// The module is validated before it is stored, because some modules would take the
// compiler too much time or memory. If the body is an io.Closer, Receive closes it as soon
// as the module is no longer in memory.
func (r *Receiver) Receive(ctx context.Context, req Request) (wire.Module, error) {
	namespace, name := req.Namespace, req.Name
	b, err := io.ReadAll(req.Body)
	if err != nil {
		return wire.Module{}, err
	}
	if req.MediaType == wire.TypePython || req.MediaType == wire.TypeJavaScript {
		if b, err = packFile(name, req.MediaType, b); err != nil {
			return wire.Module{}, &InvalidError{err}
		}
	}
	a := &archive{stored: map[string]*os.File{}}
	defer a.close()
	if a.Pieces, err = source.Split(b); err != nil {
		return wire.Module{}, &InvalidError{err}
	}
	m, out, err := read(a.Head, r.Limits)
	if err != nil {
		return wire.Module{}, &InvalidError{err}
	}
	if err := r.complete(ctx, namespace, a, req.Owner); err != nil {
		return wire.Module{}, err
	}
	var secrets *redact.Exact
	if m.NeedsEnv {
		values, found, err := r.Environment(ctx, namespace, name, out.Env)
		if err != nil {
			return wire.Module{}, err
		}
		if secrets, err = secrets.With(found...); err != nil {
			return wire.Module{}, &InvalidError{err}
		}
		m.Env = host.NewEnvironment(values, len(found) > 0)
	}
	if out.Import != nil {
		settings, err := r.Settings(namespace, name)
		if err != nil {
			return wire.Module{}, err
		}
		out.Import.ID = rand.Text()
		m.Env = m.Env.WithImport(out.Import.ID, settings)
	}
	if out.Digest, err = r.store(ctx, a, req.Owner); err != nil {
		return wire.Module{}, fmt.Errorf("store the module: %w", err)
	}
	out.Size, a.Pieces = a.Size(), source.Pieces{} // the import can take minutes, and needs only the files
	if c, ok := req.Body.(io.Closer); ok {
		_ = c.Close() // it was only read
	}
	out.SDK = req.SDK
	if m.Kind == host.KindScript && out.SDK == "" {
		if out.SDK, err = storeSDK(ctx, r.Blobs, m.Language); err != nil {
			return wire.Module{}, err
		}
	}
	m.Namespace, m.Name, m.Digest, m.SDK = namespace, name, out.Digest, out.SDK
	if err := locate(ctx, r.Blobs, &m, out.Parts); err != nil {
		return wire.Module{}, fmt.Errorf("store the module: %w", err)
	}
	return r.describe(ctx, m, out, secrets)
}

// describe compiles a stored module, and adds the content of its manifest to out.
func (r *Receiver) describe(ctx context.Context, m host.Module, out wire.Module, secrets *redact.Exact) (wire.Module, error) {
	if err := r.Host.Compile(ctx, m); err != nil {
		return wire.Module{}, hostError(err, secrets)
	}
	if m.Kind == host.KindCommand {
		out.Tasks = []wire.ModuleTask{{Name: queue.MainTask}}
		return out, nil
	}
	manifest, err := r.Host.Describe(ctx, m)
	if err != nil {
		return wire.Module{}, hostError(fmt.Errorf("windrow_describe: %w", err), secrets)
	}
	if out.Import != nil && secrets != nil {
		manifest = maskImportErrors(manifest, secrets)
	}
	if secrets.Contains(manifest) {
		return wire.Module{}, &InvalidError{errSecretInManifest}
	}
	if err := ReadManifest(manifest, m.Name, &out); err != nil {
		return wire.Module{}, &InvalidError{err}
	}
	return out, nil
}

// storeSDK stores this program's SDK for a language as a blob, and returns its digest.
func storeSDK(ctx context.Context, blobs Blobs, name string) (string, error) {
	l, err := language.Get(name)
	if err != nil {
		return "", &InvalidError{err}
	}
	if _, _, err := blobs.Put(ctx, bytes.NewReader(l.SDK), l.SDKDigest); err != nil {
		return "", fmt.Errorf("store the SDK: %w", err)
	}
	return l.SDKDigest, nil
}

// errSecretInManifest refuses a module that would publish a secret of its environment.
var errSecretInManifest = errors.New("the definition of a task, workflow or schedule contains the value of a secret, which would be stored in the clear: " +
	"read it inside the task instead of in a default or an argument, or change the secret if it is an ordinary word")

// hostError returns an *InvalidError only if the module is at fault. Other errors have
// their cause in this node, such as a full disk.
func hostError(err error, secrets *redact.Exact) error {
	if !host.IsModuleFault(err) {
		return err
	}
	if secrets != nil {
		err = errors.New(secrets.Masked(err.Error()))
	}
	return &InvalidError{err}
}

// Read validates a module and returns it for the host, without its name, digest and path.
func Read(b []byte, limits module.Limits) (host.Module, error) {
	m, _, err := read(b, limits)
	return m, err
}

// Load is Read for a stored module, whose blob has a digest and the content b. It also sets the paths, and returns the parts.
func Load(ctx context.Context, blobs Blobs, digest string, b []byte, limits module.Limits) (host.Module, []wire.Blob, error) {
	m, out, err := read(b, limits)
	if err == nil {
		m.Digest = digest
		err = locate(ctx, blobs, &m, out.Parts)
	}
	return m, out.Parts, err
}

// locate sets the paths of a module's files.
func locate(ctx context.Context, blobs Blobs, m *host.Module, parts []wire.Blob) (err error) {
	for _, p := range parts {
		path, err := blobs.File(ctx, p.Digest)
		if err != nil {
			return err
		}
		m.Parts = append(m.Parts, path)
	}
	m.Path, err = blobs.File(ctx, m.Digest)
	return err
}

// read validates a Wasm module or a source archive.
func read(b []byte, limits module.Limits) (host.Module, wire.Module, error) {
	if source.Is(b) {
		man, err := source.Check(b)
		out := wire.Module{Kind: host.KindScript, Language: man.Language, Workflows: []wire.ModuleWorkflow{}}
		out.Env, out.Network, out.OptionalHosts = man.References(), man.Network, man.OptionalHosts
		for _, p := range man.Parts {
			out.Parts = append(out.Parts, wire.Blob{Digest: p.Digest, Size: p.Size})
		}
		if man.Airflow != nil {
			out.Import = &wire.ModuleImport{}
		}
		return host.Module{Kind: host.KindScript, Language: man.Language, NeedsEnv: len(out.Env) > 0 || out.Import != nil}, out, err
	}
	info, err := module.Read(b, limits)
	if err != nil {
		return host.Module{}, wire.Module{}, err
	}
	return host.Module{Kind: string(info.Kind), Reusable: info.Mutates == module.Mutations{}, HasMain: info.HasMain}, describeInfo(info), nil
}

func describeInfo(info *module.Info) wire.Module {
	const page = 64 << 10
	out := wire.Module{
		Kind: string(info.Kind), Component: info.Component, Workflows: []wire.ModuleWorkflow{},
		Language: info.Language, Toolchain: info.Toolchain, Features: info.Features,
		MemoryMin: wire.Size(info.MemoryMin) * page,
	}
	if info.MemoryBounded {
		out.MemoryMax = wire.Size(info.MemoryMax) * page
	}
	for _, i := range info.Imports {
		out.Imports = append(out.Imports, i.String())
	}
	return out
}

// taskName matches the names of tasks. The regular expression does not limit the length:
// that would make it slow to compile, and each sandbox process compiles it, too.
var taskName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]*$`)

const maxName = 255

// manifest is the result of windrow_describe.
type manifest struct {
	ABI       int               `json:"abi"`
	Tasks     []json.RawMessage `json:"tasks"`
	Workflows []json.RawMessage `json:"workflows"`
	Schedules []json.RawMessage `json:"schedules"`
	Warnings  []string          `json:"warnings"`
	// Import is read only for DAG folders.
	Import importReport `json:"import"`
}

// Limits of the warnings in a manifest, which are stored with the module.
const (
	maxWarnings      = 50
	maxWarningLength = 500 // in bytes
)

// maxDefinitions limits the workflows of a manifest, and its schedules. No more fit into one command.
const maxDefinitions = 10_000

// readDefinitions reads a list of workflows or schedules with their names.
func readDefinitions(kind string, list []json.RawMessage) ([]wire.ModuleWorkflow, error) {
	if len(list) > maxDefinitions {
		return nil, fmt.Errorf("the manifest has more than %d %ss: split the module", maxDefinitions, kind)
	}
	out, seen := make([]wire.ModuleWorkflow, 0, len(list)), map[string]bool{}
	for i, raw := range list {
		var fields map[string]json.RawMessage
		var name string
		if json.Unmarshal(raw, &fields) != nil || json.Unmarshal(fields["name"], &name) != nil || name == "" {
			return nil, fmt.Errorf("%s %d of the manifest is not an object with a name", kind, i)
		}
		if seen[name] {
			return nil, fmt.Errorf("%s %q appears twice in the manifest", kind, name)
		}
		seen[name] = true
		if kind == "schedule" {
			delete(fields, "name")
			var err error
			if raw, err = json.Marshal(fields); err != nil {
				return nil, err
			}
		}
		out = append(out, wire.ModuleWorkflow{Name: name, Definition: raw})
	}
	return out, nil
}

// checkFullNames refuses full names that also call another task of the module, or a built-in
// one. known has the names of all tasks.
func checkFullNames(tasks []wire.ModuleTask, module string, known map[string]bool) error {
	for _, t := range tasks {
		if !t.FullName {
			continue
		}
		if strings.HasPrefix(t.Name, queue.Builtin+".") {
			return fmt.Errorf("task %q: a full name cannot start with windrow, because built-in tasks have such names", t.Name)
		}
		if other, ok := strings.CutPrefix(t.Name, module+"."); ok && known[other] {
			return fmt.Errorf("tasks %q and %q of the manifest would have the same full name: rename one", t.Name, other)
		}
	}
	return nil
}

// checkCallbacks refuses callbacks that are not tasks of the module. known has the names of all
// tasks.
func checkCallbacks(tasks []wire.ModuleTask, known map[string]bool) error {
	for _, t := range tasks {
		for field, name := range map[string]string{"on_retry": t.OnRetry, "on_failure": t.OnFailure} { // order: a fault of any will do
			if own, ok := strings.CutPrefix(name, "."); name != "" && (!ok || !known[own]) {
				return fmt.Errorf("task %q: %s: %q is not a task of the module: write .TASK", t.Name, field, name)
			}
		}
	}
	return nil
}

// ReadManifest adds the tasks, workflows and schedules of a manifest to a module. For a DAG folder, out.Import must be set.
func ReadManifest(raw []byte, module string, out *wire.Module) (err error) {
	var man manifest
	if err := wire.DecodeExtensible(raw, &man); err != nil {
		return fmt.Errorf("windrow_describe returned no valid manifest: %w", err)
	}
	if man.ABI != abi.Version {
		return fmt.Errorf("windrow_describe returned abi %d, but this node supports only abi %d", man.ABI, abi.Version)
	}
	if len(man.Tasks) == 0 && len(man.Workflows) == 0 && (out.Import == nil || len(man.Import.Errors) == 0) {
		return errors.New("windrow_describe returned no tasks")
	}
	seen := map[string]bool{}
	var tasks []wire.ModuleTask
	for _, text := range man.Tasks { // one at a time, because a task needs much more memory than {}
		var t wire.ModuleTask
		if err := wire.DecodeExtensible(text, &t); err != nil {
			return fmt.Errorf("windrow_describe returned no valid manifest: %w", err)
		}
		if len(t.Name) > maxName || !taskName.MatchString(t.Name) {
			return fmt.Errorf("task name %q: use [A-Za-z_][A-Za-z0-9_.-]*", t.Name)
		}
		if seen[t.Name] {
			return fmt.Errorf("task %q appears twice in the manifest", t.Name)
		}
		seen[t.Name], tasks = true, append(tasks, t)
	}
	if err := checkCallbacks(tasks, seen); err != nil {
		return err
	}
	if len(man.Warnings) > maxWarnings || slices.ContainsFunc(man.Warnings, func(w string) bool { return len(w) > maxWarningLength }) {
		return fmt.Errorf("the manifest has more than %d warnings, or one with more than %d bytes", maxWarnings, maxWarningLength)
	}
	if err := checkFullNames(tasks, module, seen); err != nil {
		return err
	}
	out.Tasks, out.Warnings = tasks, man.Warnings
	if out.Workflows, err = readDefinitions("workflow", man.Workflows); err != nil {
		return err
	}
	out.Schedules, err = readDefinitions("schedule", man.Schedules)
	if err != nil || out.Import == nil {
		return err
	}
	return man.Import.addTo(out)
}
