// Package builtin contains the tasks that every cluster has, such as windrow.sql. They are
// a script module in Python, which a cluster stores when somebody first uses it.
package builtin

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
	"github.com/windrow-dev/windrow/sdk/wire"
)

//go:embed tasks/*.whl tasks/builtin/*.py
var tasks embed.FS

// manifest is written by the test of this package in runtime/host.
//
//go:embed manifest.json
var manifest []byte

// Manifest describes the module without loading it.
type Manifest struct {
	// Revision is higher after each change, so that an older program never replaces the
	// module of a newer one.
	Revision uint32 `json:"revision"`
	// Sources is the digest of the files.
	Sources string            `json:"sources"`
	Tasks   []wire.ModuleTask `json:"tasks"`
}

// Read returns the manifest.
var Read = sync.OnceValue(func() *Manifest {
	var m Manifest
	if err := json.Unmarshal(manifest, &m); err != nil {
		panic(fmt.Sprintf("runtime/builtin/manifest.json: %v", err)) // a test reads it
	}
	return &m
})

// ConnectionTest is the task that tests the connection which its input names. It has no code: a worker runs it without a sandbox.
const ConnectionTest = "test_connection"

// IsConnectionTest reports whether a task is a ConnectionTest.
func IsConnectionTest(s *queue.Spec) bool {
	return s.Module == queue.Builtin && s.Task == ConnectionTest
}

var allTasks = sync.OnceValue(func() []wire.ModuleTask {
	return append(slices.Clone(Read().Tasks), wire.ModuleTask{Name: ConnectionTest, Description: "Tests a connection for windrow connection test."})
})

// Has reports whether the module has a task.
func Has(task string) bool {
	return slices.ContainsFunc(allTasks(), func(t wire.ModuleTask) bool { return t.Name == task })
}

// entry is the Python module that contains the tasks.
const entry = "builtin"

// Archive returns the source archive of the module. driver is the wheel of psycopg2, or "" if this node has none. It is not part of the
// program, so that users can replace it, as its license demands.
func Archive(driver string) ([]byte, error) {
	files, err := fs.Sub(tasks, "tasks")
	if err != nil {
		return nil, err
	}
	all := []fs.FS{files}
	if driver != "" {
		packed, err := zip.OpenReader(driver)
		if err != nil {
			return nil, err
		}
		defer func() { _ = packed.Close() }() // it was only read
		all = append(all, packed)
	}
	var b bytes.Buffer
	err = source.WriteFS(&b, source.Manifest{Language: "python", Entry: entry}, all...)
	return b.Bytes(), err
}

// Driver returns the wheel of psycopg2 in the wheelhouse of this program, or "". It also returns the revision of the module, which
// is higher with the wheel. So a node that has it repairs the module that another one has stored.
var Driver = sync.OnceValues(func() (path string, revision uint32) {
	for _, f := range (wheel.Store{Wheelhouse: wheel.DefaultStore().Wheelhouse}).List() {
		if f.Name == "psycopg2" {
			return f.Path, 2*Read().Revision + 1
		}
	}
	return "", 2 * Read().Revision
})

// Document returns the description of the module that a cluster stores.
func Document(archive []byte) wire.Module {
	sum := sha256.Sum256(archive)
	return wire.Module{Name: queue.Builtin, Kind: "script", Language: "python", Digest: "sha256:" + hex.EncodeToString(sum[:]),
		Size: int64(len(archive)), Tasks: allTasks(), Workflows: []wire.ModuleWorkflow{}}
}

// Sources returns the digest of the module's files.
func Sources() (string, error) {
	h := sha256.New()
	err := fs.WalkDir(tasks, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := tasks.ReadFile(name)
		fmt.Fprintf(h, "%s %d\n%s", name, len(content), content)
		return err
	})
	return "sha256:" + hex.EncodeToString(h.Sum(nil)), err
}
