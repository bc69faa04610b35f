// Package source writes and checks source archives, which contain the code of script
// modules.
//
// A source archive is a tar file, compressed with gzip. Its first entry is the manifest.
// All entries are regular files below app/. They are sorted and have no times or owners,
// so that the same files always have the same digest.
//
// Each installed package is a gzip member of its own, a part. The parts follow the head, whose
// manifest lists their digests. A cluster stores each piece as a blob, and an upload can leave
// out the parts that its namespace has. Tools such as tar read the whole archive as usual.
package source

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
)

// Limits of a source archive.
const (
	MaxCompressed = 64 << 20
	MaxUnpacked   = 256 << 20
	MaxFiles      = 20_000
	// MaxDepth limits how many folders a file is in.
	MaxDepth = 32
	// maxName limits the path of a file, in bytes.
	maxName = 1000
)

// Root is the folder of all files, where the guest finds them, too.
const Root = "app/"

// manifestName is the name of the first entry.
const manifestName = Root + "windrow.json"

// Manifest says how to load the code of a script module.
type Manifest struct {
	// Language is the language of the code, such as "python".
	Language string `json:"language"`
	// OptionalPackages names the packages without which the tasks of a Python module can do. If one of them
	// cannot work, an attempt that catches the error of using it still succeeds.
	OptionalPackages []string `json:"optional_packages,omitempty"`
	// Entry is the module to import ("shop.tasks") in Python, and the path of the file to
	// load ("src/index.js") in JavaScript.
	Entry string `json:"entry"`
	// Report makes windrow_describe return a report for `windrow import` instead of the
	// module's manifest: what runs as it is, and what does not. A node refuses the upload, because a report is no manifest.
	Report bool `json:"report,omitempty"`
	// Env contains the environment variables of the module. Values can refer to ${secrets.NAME} and ${vars.NAME}.
	Env map[string]string `json:"env,omitempty"`
	// Network lists the hosts of the public internet that all tasks ask for.
	Network []string `json:"network,omitempty"`
	// Airflow is set if the archive has Airflow's DAG files.
	Airflow *Airflow `json:"airflow,omitempty"`
	// Parts lists the parts that follow the head, in their order. Write sets it.
	Parts []Part `json:"parts,omitempty"`
}

// Airflow says where the DAG files of an archive are. The names of the user's files are relative to AIRFLOW_HOME.
type Airflow struct {
	// Homes lists the folders in which tasks find the user's files. The first is AIRFLOW_HOME.
	Homes []string `json:"homes"`
	// Folder is the DAG folder, such as "dags".
	Folder string `json:"folder"`
	// File is set if only this file is imported. Its error then refuses the upload.
	File string `json:"file,omitempty"`
}

// References returns the part of Env that refers to secrets or variables, which only a cluster has.
func (m *Manifest) References() map[string]string {
	found := maps.Clone(m.Env)
	maps.DeleteFunc(found, func(_, value string) bool {
		return !strings.Contains(value, "${secrets.") && !strings.Contains(value, "${vars.")
	})
	return found
}

// Write writes a source archive. files maps the names of its files below Root to their
// paths on this machine. Each list of names in packages becomes a part.
func Write(w io.Writer, m Manifest, files map[string]string, packages ...[]string) error {
	open := func(name string) (fs.File, error) { return os.Open(files[name]) }
	if len(packages) > MaxParts {
		packages = append(slices.Clip(packages[:MaxParts-1]), slices.Concat(packages[MaxParts-1:]...))
	}
	var parts bytes.Buffer
	own := maps.Clone(files)
	for _, names := range packages {
		var taken []string
		for _, name := range names {
			if _, ok := own[name]; ok {
				delete(own, name)
				taken = append(taken, name)
			}
		}
		if taken == nil {
			continue
		}
		slices.Sort(taken)
		start := parts.Len()
		if err := writeMember(&parts, nil, taken, open, false); err != nil {
			return err
		}
		m.Parts = append(m.Parts, partOf(parts.Bytes()[start:]))
	}
	if err := write(w, m, slices.Sorted(maps.Keys(own)), open); err != nil {
		return err
	}
	_, err := parts.WriteTo(w)
	return err
}

// WriteFS writes a source archive with all files of some file systems.
func WriteFS(w io.Writer, m Manifest, systems ...fs.FS) error {
	owners := map[string]fs.FS{}
	for _, files := range systems {
		err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				owners[name] = files
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return write(w, m, slices.Sorted(maps.Keys(owners)), func(name string) (fs.File, error) { return owners[name].Open(name) })
}

// write writes the head of an archive.
func write(w io.Writer, m Manifest, names []string, open func(name string) (fs.File, error)) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if len(text) > maxManifest {
		return fmt.Errorf("the environment variables are larger than %d KiB: put large values into files", maxManifest>>10)
	}
	return writeMember(w, text, names, open, len(m.Parts) == 0)
}

// writeMember writes a gzip member with files, and a manifest before them unless it is nil. Only an archive without parts has
// tar's optional mark for the end, because each part can be the last one.
func writeMember(w io.Writer, manifest []byte, names []string, open func(name string) (fs.File, error), end bool) error {
	gz := gzip.NewWriter(w)
	out := tar.NewWriter(gz)
	if manifest != nil {
		if err := writeHeader(out, manifestName, int64(len(manifest))); err != nil {
			return err
		}
		if _, err := out.Write(manifest); err != nil {
			return err
		}
	}
	for _, name := range names {
		if err := writeFile(out, name, open); err != nil {
			return err
		}
	}
	finish := out.Flush
	if end {
		finish = out.Close
	}
	if err := finish(); err != nil {
		return err
	}
	return gz.Close()
}

func writeHeader(out *tar.Writer, name string, size int64) error {
	return out.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Size: size, Mode: 0o644, Format: tar.FormatGNU})
}

func writeFile(out *tar.Writer, name string, open func(name string) (fs.File, error)) error {
	f, err := open(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if err := writeHeader(out, Root+name, info.Size()); err != nil {
		return err
	}
	if n, err := io.Copy(out, io.LimitReader(f, info.Size())); err != nil || n < info.Size() {
		return fmt.Errorf("%s changed while it was read: try again", name)
	}
	return nil
}
