package host

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// imageKey protects the images of modules that were imported with secrets. On disk they are
// encrypted, and sandboxes map a copy in memory. The key exists only in the host's memory, so the
// next process deletes these images and imports the modules again.
//
// A nil key leaves an image unencrypted.
type imageKey [32]byte

func newImageKey() *imageKey {
	var k imageKey
	_, _ = rand.Read(k[:]) // never fails
	return &k
}

// keyFor returns the key for the image of a module.
func (c *compiler) keyFor(m *Module) *imageKey {
	if m.Env.hasSecrets() {
		return c.key
	}
	return nil
}

// derive returns a value that reveals nothing about the text.
func (k *imageKey) derive(purpose, text string) []byte {
	mac := hmac.New(sha256.New, k[:])
	_, _ = io.WriteString(mac, purpose+":"+text) // never fails
	return mac.Sum(nil)
}

// directory returns the name of the directory for a module's image, which sweepCache deletes.
func (k *imageKey) directory(m *Module) string {
	return tmpPrefix + hex.EncodeToString(k.derive("directory", m.contentKey())) + revision
}

// stream returns the cipher for the manifest and the pages of an image, in this order. Each salt
// gives another key. The checksum of the image shows damage.
func (k *imageKey) stream(salt string) (cipher.Stream, error) {
	block, err := aes.NewCipher(k.derive("content", salt))
	if err != nil {
		return nil, err
	}
	return cipher.NewCTR(block, make([]byte, aes.BlockSize)), nil //nolint:gosec // each key is used once
}

// create returns the empty file into which a sandbox writes an image.
func (k *imageKey) create(dir string) (*os.File, error) {
	if k != nil {
		return newMemoryFile()
	}
	return os.OpenFile(filepath.Join(dir, imageFile), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
}

// encrypt writes the image from create to its directory, and encrypts the manifest in its index.
func (k *imageKey) encrypt(dir string, x *imageIndex, image *os.File) error {
	if k == nil {
		return nil
	}
	x.Salt = rand.Text()
	s, err := k.stream(x.Salt)
	if err != nil {
		return err
	}
	s.XORKeyStream(x.Manifest, x.Manifest)
	if _, err := image.Seek(0, io.SeekStart); err != nil {
		return err
	}
	out, err := os.OpenFile(filepath.Join(dir, imageFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, cipher.StreamReader{S: s, R: image})
	return errors.Join(err, out.Close())
}

// open returns the pages of an image, and decrypts the manifest in its index.
func (k *imageKey) open(dir string, x *imageIndex) (*os.File, error) {
	in, err := os.Open(filepath.Join(dir, imageFile))
	if k == nil || err != nil {
		return in, err
	}
	defer in.Close()
	s, err := k.stream(x.Salt)
	if err != nil {
		return nil, err
	}
	s.XORKeyStream(x.Manifest, x.Manifest)
	image, err := newMemoryFile()
	if err != nil {
		return nil, err
	}
	if _, err = io.Copy(image, cipher.StreamReader{S: s, R: in}); err == nil {
		_, err = image.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, errors.Join(err, image.Close())
	}
	return image, nil
}
