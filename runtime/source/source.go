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

// PackageFolder contains the installed packages of a Python module.
const PackageFolder = Root + "site-packages/"

// manifestName is the name of the first entry.
const manifestName = Root + "windrow.json"

// Manifest says how to load the code of a script module.
type Manifest struct {
	// Language is the language of the code, such as "python".
	Language string `json:"language"`
	// OptionalPackages names the packages without which the tasks of a Python module can do. If one of them
	// cannot work, an attempt that catches the error of using it still succeeds.
	OptionalPackages []string `json:"optional_packages,omitempty"`
	// OptionalPrograms, OptionalPaths and OptionalHosts say the same of programs, of files and folders, and of hosts without a connection.
	OptionalPrograms []string `json:"optional_programs,omitempty"`
	OptionalPaths    []string `json:"optional_paths,omitempty"`
	OptionalHosts    []string `json:"optional_hosts,omitempty"`
	// Entry is the module to import ("shop.tasks") in Python, and the path of the file to
	// load ("src/index.js") in JavaScript. A colon marks a Celery application: "shop.celery:app",
	// or "shop:" if Celery searches for it.
	Entry string `json:"entry"`
	// WarmUp names a Python function, such as "shop.warm:up", that runs once after the import. Attempts start from its effects.
	WarmUp string `json:"warm_up,omitempty"`
	// Report makes windrow_describe add advice for `windrow import` to the manifest of a Celery application.
	Report bool `json:"report,omitempty"`
	// Env contains the environment variables of the module. Values can refer to ${secrets.NAME} and ${vars.NAME}.
	Env map[string]string `json:"env,omitempty"`
	// Network lists the hosts of the public internet that all tasks ask for.
	Network []string `json:"network,omitempty"`
	// Airflow is set if the archive has Airflow's DAG files.
	Airflow *Airflow `json:"airflow,omitempty"`
	// Connections lists the connections and hosts that all tasks of a Python module can use.
	Connections []string `json:"connections,omitempty"`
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
	// Withheld names the environment variables that the project's Airflow has, and that Env lacks. Code that reads one fails.
	Withheld []string `json:"withheld,omitempty"`
	// Volumes lists the folders in which that Airflow has files that the archive lacks. A task that looks for them fails.
	Volumes []string `json:"volumes,omitempty"`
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
	own := maps.Clone(files)
	packed, err := Pack(TakePackages(own, packages), files)
	if err != nil {
		return err
	}
	m.Parts = append(m.Parts, packed.Parts...)
	head, err := Head(m, own, nil)
	if err == nil {
		_, err = w.Write(append(head, packed.Bytes...))
	}
	return err
}

// TakePackages removes the files of packages from files. It returns the names that it has found, as a sorted list for each part.
func TakePackages(files map[string]string, packages [][]string) (parts [][]string) {
	if len(packages) > MaxParts {
		packages = append(slices.Clip(packages[:MaxParts-1]), slices.Concat(packages[MaxParts-1:]...))
	}
	for _, names := range packages {
		var taken []string
		for _, name := range names {
			if _, ok := files[name]; ok {
				delete(files, name)
				taken = append(taken, name)
			}
		}
		slices.Sort(taken)
		if taken != nil {
			parts = append(parts, taken)
		}
	}
	return parts
}

// Packed holds the parts that follow the head of an archive.
type Packed struct {
	Parts []Part
	Bytes []byte
}

// Pack packs each list of names as a part. files has their paths.
func Pack(parts [][]string, files map[string]string) (p Packed, err error) {
	var b bytes.Buffer
	for _, names := range parts {
		start := b.Len()
		if err := writeMember(&b, nil, names, func(name string) (fs.File, error) { return os.Open(files[name]) }, false); err != nil {
			return p, err
		}
		p.Parts = append(p.Parts, partOf(b.Bytes()[start:]))
	}
	p.Bytes = b.Bytes()
	return p, nil
}

// Head returns the head of an archive, with files from this machine and generated ones.
func Head(m Manifest, files map[string]string, generated map[string][]byte) ([]byte, error) {
	var b bytes.Buffer
	err := write(&b, m, generated, slices.Sorted(maps.Keys(files)), func(name string) (fs.File, error) { return os.Open(files[name]) })
	return b.Bytes(), err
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
	return write(w, m, nil, slices.Sorted(maps.Keys(owners)), func(name string) (fs.File, error) { return owners[name].Open(name) })
}

// write writes the head of an archive.
func write(w io.Writer, m Manifest, generated map[string][]byte, names []string, open func(name string) (fs.File, error)) error {
	manifest, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if len(manifest) > maxManifest {
		return fmt.Errorf("the environment variables are larger than %d KiB: put large values into files", maxManifest>>10)
	}
	first := []text{{manifestName, manifest}}
	for _, name := range slices.Sorted(maps.Keys(generated)) {
		first = append(first, text{Root + name, generated[name]})
	}
	return writeMember(w, first, names, open, len(m.Parts) == 0)
}

// text is a file that exists only in the archive.
type text struct {
	name    string
	content []byte
}

// writeMember writes a gzip member with texts and files. Only an archive without parts has
// tar's optional mark for the end, because each part can be the last one.
func writeMember(w io.Writer, texts []text, names []string, open func(name string) (fs.File, error), end bool) error {
	gz := gzip.NewWriter(w)
	out := tar.NewWriter(gz)
	for _, t := range texts {
		if err := writeHeader(out, t.name, int64(len(t.content))); err != nil {
			return err
		}
		if _, err := out.Write(t.content); err != nil {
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
