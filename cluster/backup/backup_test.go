package backup

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func digestOf(b []byte) string {
	sum := sha256.Sum256(b)
	return "sha256:" + hex.EncodeToString(sum[:])
}

// example returns a backup with the given blobs, and a state of a number of bytes.
func example(t testing.TB, state int, blobs ...[]byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := NewWriter(&out, &wire.Backup{Node: "n1"}, false)
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range blobs {
		if err := w.Blob(digestOf(b), bytes.NewReader(b)); err != nil {
			t.Fatal(err)
		}
	}
	err = w.State(&wire.Backup{Node: "n2"}, func(w io.Writer) error {
		_, err := io.WriteString(w, strings.Repeat("x", state))
		return err
	})
	if err := errors.Join(err, w.End(&wire.Backup{Node: "n3", MissingBlobs: []string{"x"}})); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// readAll returns the data of all entries by digest. The state has the key "".
func readAll(r io.Reader) (map[string][]byte, error) {
	b, err := NewReader(r)
	if err != nil {
		return nil, err
	}
	out := map[string][]byte{}
	for {
		e, err := b.Next()
		if errors.Is(err, io.EOF) {
			return out, nil
		}
		if err != nil {
			return nil, err
		}
		if out[e.Digest], err = io.ReadAll(b); err != nil {
			return nil, err
		}
	}
}

func TestBackup_returnsWhatWasWritten(t *testing.T) {
	random := make([]byte, 2*chunk+7)
	_, _ = rand.Read(random)
	blobs := [][]byte{{}, []byte("small"), random, bytes.Repeat([]byte("x"), chunk)}
	file := example(t, 3*chunk, blobs...)
	if len(file) > len(random)+100<<10 {
		t.Errorf("the file has %d bytes: it is not compressed", len(file))
	}
	got, err := readAll(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range blobs {
		if !bytes.Equal(got[digestOf(b)], b) {
			t.Errorf("blob of %d bytes came back with %d", len(b), len(got[digestOf(b)]))
		}
	}
	if string(got[""]) != strings.Repeat("x", 3*chunk) || len(got) != len(blobs)+1 {
		t.Errorf("the state has %d bytes, of %d entries", len(got[""]), len(got))
	}
}

func TestReader_describesTheBackupAtItsEnd(t *testing.T) {
	b, err := NewReader(bytes.NewReader(example(t, 10)))
	if err != nil || b.Info.Node != "n1" {
		t.Fatalf("%+v, %v", b, err)
	}
	for err == nil {
		_, err = b.Next()
	}
	if !errors.Is(err, io.EOF) || b.Info.Node != "n3" || len(b.Info.MissingBlobs) != 1 {
		t.Errorf("%+v, %v", b.Info, err)
	}
}

func TestReader_refusesDamagedFiles(t *testing.T) {
	file := example(t, 100, []byte("one"), []byte("two"))
	for at := range file {
		bad := bytes.Clone(file)
		bad[at] ^= 1
		if _, err := readAll(bytes.NewReader(bad)); !errors.Is(err, ErrDamaged) {
			t.Fatalf("byte %d changed: %v", at, err)
		}
		if _, err := readAll(bytes.NewReader(file[:at])); !errors.Is(err, ErrDamaged) {
			t.Fatalf("cut after %d bytes: %v", at, err)
		}
	}
}

func TestReader_acceptsContinuations(t *testing.T) {
	file := example(t, 10, []byte("one"), []byte("two"))
	r, err := NewReader(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := r.Next(); err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(io.Discard, r); err != nil {
		t.Fatal(err)
	}
	rest := file[len(magic):]
	if c, err := NewContinuation(bytes.NewReader(rest)); err != nil || c.Info.Node != "n1" {
		t.Fatalf("%+v, %v", c, err)
	}
	got, err := readAll(bytes.NewReader(append(bytes.Clone(file[:r.Offset()]), rest...)))
	if err != nil || len(got) != 3 {
		t.Errorf("%d entries, %v", len(got), err)
	}
}

func TestReader_saysWhyTheServerFailed(t *testing.T) {
	var out bytes.Buffer
	w, err := NewWriter(&out, &wire.Backup{}, false)
	if err := errors.Join(err, w.Fail(errors.New("the disk is full"))); err != nil {
		t.Fatal(err)
	}
	if _, err := readAll(&out); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "the disk is full") {
		t.Error(err)
	}
}

func FuzzReader(f *testing.F) {
	f.Add(example(f, 10, []byte("one")))
	f.Add([]byte(magic))
	f.Fuzz(func(_ *testing.T, file []byte) { _, _ = readAll(bytes.NewReader(file)) })
}
