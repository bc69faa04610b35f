package host

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// storedImage is an image in the cache: the memory of a language runtime, or the
// pages in which a script module differs from it.
type storedImage struct {
	file      *os.File
	id        string
	dir       string
	info      []byte   // encoded frame.Image
	manifest  []byte   // of a script module
	libraries []string // of a script module: the names of their directories
}

// imageIndex is the file that describes an image. It is written last.
type imageIndex struct {
	ID        string   `json:"id"`   // random name, which a copy on another node keeps
	Base      string   `json:"base"` // ID of the base image that the image needs
	Image     []byte   `json:"image"`
	Manifest  []byte   `json:"manifest,omitempty"`
	Libraries []string `json:"libraries,omitempty"`
	Checksum  uint32   `json:"checksum"`
	Salt      string   `json:"salt,omitempty"` // of an encrypted image
}

// Names of the files of an image in its directory.
const (
	imageFile = "image"
	indexFile = "image.json"
)

// openStored opens an image and checks that it is complete. An image without a
// base has the base "".
func openStored(dir, base string) (*storedImage, error) { return openEncrypted(dir, base, nil) }

// openEncrypted is like openStored, for an image that can have a key.
func openEncrypted(dir, base string, key *imageKey) (*storedImage, error) {
	index, err := readIndex(dir)
	if err != nil {
		return nil, err
	}
	return index.open(dir, base, key)
}

func readIndex(dir string) (*imageIndex, error) {
	text, err := os.ReadFile(filepath.Join(dir, indexFile))
	if err != nil {
		return nil, err
	}
	var index imageIndex
	return &index, json.Unmarshal(text, &index)
}

func (x *imageIndex) open(dir, base string, key *imageKey) (*storedImage, error) {
	m, err := frame.DecodeImage(x.Image)
	if err != nil {
		return nil, err
	}
	if x.Base != base || m.Base != (base == "") {
		return nil, errors.New("the image belongs to another base image")
	}
	file, err := key.open(dir, x)
	if err != nil {
		return nil, err
	}
	sum, size, err := x.checksum(file)
	if err == nil && (sum != x.Checksum || size != m.Bytes()) {
		err = errors.New("the image is damaged")
	}
	if err != nil {
		_ = file.Close()
		return nil, err
	}
	markUsed(filepath.Join(dir, indexFile))
	return &storedImage{file: file, id: x.ID, dir: dir, info: x.Image, manifest: x.Manifest, libraries: x.Libraries}, nil
}

// keepImages is the time for which unused images and language runtimes remain in
// the cache.
const keepImages = 30 * 24 * time.Hour

// sweepImages deletes the images and libraries that no host has used for a long time.
func sweepImages(dir string) error {
	images, err := filepath.Glob(filepath.Join(dir, "*", indexFile))
	if err != nil {
		return err
	}
	libraries, _ := filepath.Glob(filepath.Join(dir, "*", frame.LibraryFile)) // the pattern is as valid as the first
	for _, file := range append(images, libraries...) {
		st, err := os.Stat(file)
		if err == nil && time.Since(st.ModTime()) > keepImages {
			err = os.RemoveAll(filepath.Dir(file))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// markUsed lets the directory of a file remain in the cache.
func markUsed(file string) {
	now := time.Now()
	if st, err := os.Stat(file); err == nil && now.Sub(st.ModTime()) > time.Hour {
		_ = os.Chtimes(file, now, now) // the next use tries again
	}
}

func (s *storedImage) close() {
	if s != nil {
		_ = s.file.Close() // it was only read, and a second call has no effect
	}
}

// store describes a complete image. A crash of the machine can damage the files,
// which the checksum shows.
func (x *imageIndex) store(dir string, file *os.File, key *imageKey) error {
	if x.ID == "" {
		x.ID = rand.Text()
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	var err error
	if x.Checksum, _, err = x.checksum(file); err != nil {
		return err
	}
	if err := key.encrypt(dir, x, file); err != nil {
		return fmt.Errorf("encrypt an image: %w", err)
	}
	text, err := json.Marshal(x)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, indexFile), text, 0o600); err != nil {
		return fmt.Errorf("describe an image: %w", err)
	}
	return nil
}

// checksum returns the checksum of an image, and the length of its file.
func (x *imageIndex) checksum(file io.Reader) (uint32, int64, error) {
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	_, _ = sum.Write(x.Image) // never fails
	_, _ = sum.Write(x.Manifest)
	n, err := io.Copy(sum, file)
	return sum.Sum32(), n, err
}
