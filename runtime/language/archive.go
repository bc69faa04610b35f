package language

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
)

// folder is a file system with its place in an archive.
type folder struct {
	files fs.FS
	at    string
}

// archiveEnd is the number of zeros with which a tar archive ends.
const archiveEnd = 1024

// archive packs all files that scripts can import into a tar archive. It leaves out tests and
// Go files. The same files give the same bytes.
func archive(folders ...folder) ([]byte, error) {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, f := range folders {
		if err := addFolder(w, f.files, f.at); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return b.Bytes(), err
}

// packSDK returns the files of an SDK in the form of Runtime.SDK.
func packSDK(files fs.FS, more ...folder) ([]byte, error) {
	plain, err := archive(append([]folder{{files, "sdk"}}, more...)...)
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, err = z.Write(plain)
	err = errors.Join(err, z.Close())
	return b.Bytes(), err
}

// joinArchives returns a tar archive with the files of two others.
func joinArchives(first, second []byte) []byte {
	return slices.Concat(first[:max(0, len(first)-archiveEnd)], second)
}

func addFolder(w *tar.Writer, files fs.FS, at string) error {
	return fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if entry.Name() == "tests" || entry.Name() == "__pycache__" {
				return fs.SkipDir
			}
			return nil
		}
		if strings.HasSuffix(name, ".go") {
			return nil
		}
		content, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		header := &tar.Header{Name: path.Join(at, name), Mode: 0o644, Size: int64(len(content)), Format: tar.FormatUSTAR}
		if err := w.WriteHeader(header); err != nil {
			return err
		}
		_, err = w.Write(content)
		return err
	})
}
