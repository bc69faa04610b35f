package blob

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
)

// jsonText returns a list of records that resembles the results of tasks.
func jsonText(tb testing.TB, size int) []byte {
	tb.Helper()
	chance := rand.New(rand.NewPCG(1, 2))
	var b bytes.Buffer
	b.WriteByte('[')
	for i := 0; b.Len() < size; i++ {
		record := map[string]any{"id": chance.Uint64(), "customer": fmt.Sprintf("customer-%d", chance.IntN(5000)), "amount": chance.Float64() * 1000,
			"currency": []string{"EUR", "USD", "CHF"}[chance.IntN(3)], "paid": chance.IntN(2) == 0, "at": time.Unix(1_700_000_000+int64(i)*37, 0).UTC()}
		line, err := json.Marshal(record)
		if err != nil {
			tb.Fatal(err)
		}
		b.Write(line)
		b.WriteByte(',')
	}
	return append(b.Bytes()[:size-1], ']')
}

func noise(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{1}).Read(b) // cannot fail
	return b
}

func mustPutBytes(t *testing.T, s *Store, content []byte) string {
	t.Helper()
	i, err := s.Put(t.Context(), bytes.NewReader(content), "", 64<<20)
	if err != nil || i.Size != int64(len(content)) || i.Digest != digest(string(content)) {
		t.Fatalf("%+v, %v", i, err)
	}
	return i.Digest
}

func TestPut_packsWhatItMakesSmaller(t *testing.T) {
	text := jsonText(t, 1<<20)
	cases := map[string]struct {
		content []byte
		packed  bool
	}{
		"JSON":              {text, true},
		"one piece of JSON": {text[:80<<10], true},
		"exactly one piece": {text[:firstPiece], true},
		"zeros":             {make([]byte, 1<<20), true},
		"text, then noise":  {append(text[:firstPiece:firstPiece], noise(1<<20)...), true},
		"noise":             {noise(1 << 20), false},
		"noise, then text":  {append(noise(firstPiece), text...), false},
		"a module":          {append([]byte("\x00asm"), make([]byte, 1<<20)...), false},
		"one block":         {text[:leastPacked-1], false},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			d := mustPutBytes(t, mustOpen(t, dir), c.content)
			list := files(t, dir)
			if len(list) != 1 || strings.HasSuffix(list[0], packedSuffix) != c.packed {
				t.Fatalf("files %v", list)
			}
			s := mustOpen(t, dir) // as after a restart
			if b, err := s.ReadAll(d, 64<<20); err != nil || !bytes.Equal(b, c.content) {
				t.Fatalf("read %d bytes, %v", len(b), err)
			}
			if i, err := s.Stat(d); err != nil || i.Size != int64(len(c.content)) {
				t.Fatalf("%+v, %v", i, err)
			}
			if !c.packed {
				return
			}
			// Any zstd program can read the file without the node.
			b, err := os.ReadFile(list[0])
			if err != nil || len(b) >= len(c.content) && name != "text, then noise" {
				t.Fatalf("%d of %d bytes, %v", len(b), len(c.content), err)
			}
			z, err := zstd.NewReader(nil)
			if err != nil {
				t.Fatal(err)
			}
			defer z.Close()
			if b, err = z.DecodeAll(b, nil); err != nil || !bytes.Equal(b, c.content) {
				t.Fatalf("decompressed %d bytes, %v", len(b), err)
			}
		})
	}
}

func TestVerified_findsDamageInPacked(t *testing.T) {
	content := jsonText(t, 600<<10)
	harm := map[string]func(b []byte) []byte{
		"its size":   func(b []byte) []byte { b[9] ^= 1; return b },
		"its head":   func(b []byte) []byte { b[0] ^= 1; return b },
		"the middle": func(b []byte) []byte { b[len(b)/2] ^= 1; return b },
		"the end":    func(b []byte) []byte { b[len(b)-1] ^= 0x5a; return b },
		"cut short":  func(b []byte) []byte { return b[:len(b)-5000] },
		"cut at a frame": func(b []byte) []byte {
			return b[:headSize]
		},
		"emptied":   func([]byte) []byte { return nil },
		"longer":    func(b []byte) []byte { return append(b, "more"...) },
		"too much":  func(b []byte) []byte { return append(b, b[headSize:]...) },
		"all plain": func([]byte) []byte { return content },
	}
	for name, f := range harm {
		t.Run(name, func(t *testing.T) {
			s := mustOpen(t, t.TempDir())
			d := mustPutBytes(t, s, content)
			told := ""
			s.onDamaged = func(digest string) { told = digest }
			path := s.path(d[len(algorithm):]) + packedSuffix
			b, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, f(b), 0o600); err != nil {
				t.Fatal(err)
			}
			if b, err := s.ReadAll(d, 64<<20); !errors.Is(err, ErrDamaged) {
				t.Fatalf("%d bytes, %v", len(b), err)
			}
			if s.Has(d) || told != d {
				t.Fatalf("the damaged blob still counts as here, or %q was told", told)
			}
			mustPutBytes(t, s, content)
			if b, err := s.ReadAll(d, 64<<20); err != nil || !bytes.Equal(b, content) {
				t.Fatalf("put anew: %d bytes, %v", len(b), err)
			}
		})
	}
}

// TestPath_unpacks checks that a blob stays readable at all times while Path
// decompresses it.
func TestPath_unpacks(t *testing.T) {
	content := jsonText(t, 300<<10)
	for range 20 {
		dir := t.TempDir()
		s := mustOpen(t, dir)
		d := mustPutBytes(t, s, content)
		done := make(chan struct{})
		var wg sync.WaitGroup
		wg.Go(func() {
			for {
				if b, err := s.ReadAll(d, 1<<20); err != nil || !bytes.Equal(b, content) {
					t.Errorf("read %d bytes, %v", len(b), err)
				}
				select {
				case <-done:
					return
				default:
				}
			}
		})
		path, err := s.Path(d)
		close(done)
		wg.Wait()
		if err != nil {
			t.Fatal(err)
		}
		if b, err := os.ReadFile(path); err != nil || !bytes.Equal(b, content) {
			t.Fatalf("%d bytes in the file, %v", len(b), err)
		}
		mustPutBytes(t, s, content) // this would compress the blob if its path had not been requested
		if list := files(t, dir); len(list) != 1 || list[0] != path {
			t.Fatalf("files %v", list)
		}
	}
}

// TestPut_mendsAPlainBlob repairs a damaged blob whose file is not compressed, as after a call of Path.
func TestPut_mendsAPlainBlob(t *testing.T) {
	content := jsonText(t, 300<<10)
	s := mustOpen(t, t.TempDir())
	d := digest(string(content))
	path := s.path(d[len(algorithm):])
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, there := range [][]byte{content, content[1:]} {
		if err := os.WriteFile(path, there, 0o600); err != nil {
			t.Fatal(err)
		}
		s = mustOpen(t, s.dir)
		mustPutBytes(t, s, content)
		if b, err := s.ReadAll(d, 1<<20); err != nil || !bytes.Equal(b, content) {
			t.Fatalf("%d bytes, %v", len(b), err)
		}
	}
}

// TestSweep_removesBothForms deletes a blob that has two files after a crash.
func TestSweep_removesBothForms(t *testing.T) {
	content := jsonText(t, 300<<10)
	dir := t.TempDir()
	s := mustOpen(t, dir)
	d := mustPutBytes(t, s, content)
	if err := os.WriteFile(s.path(d[len(algorithm):]), content, 0o600); err != nil {
		t.Fatal(err)
	}
	removed, size, err := s.Sweep(func(string) bool { return false }, -time.Hour)
	if err != nil || removed != 1 || size != int64(len(content)) {
		t.Fatalf("removed %d of %d bytes, %v", removed, size, err)
	}
	if left := files(t, dir); len(left) != 0 || s.Has(d) {
		t.Fatalf("left over: %v", left)
	}
}

func FuzzUnpack(f *testing.F) {
	s, err := OpenStore(f.TempDir())
	if err != nil {
		f.Fatal(err)
	}
	text := bytes.Repeat([]byte("a seed should be short "), 300)
	i, err := s.Put(f.Context(), bytes.NewReader(text), "", 1<<20)
	if err != nil {
		f.Fatal(err)
	}
	path := s.path(i.Digest[len(algorithm):]) + packedSuffix
	whole, err := os.ReadFile(path)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(whole[headSize:], int64(len(text)))
	f.Add([]byte{0x28, 0xb5, 0x2f, 0xfd, 0, 0xff}, int64(1))
	f.Fuzz(func(t *testing.T, frames []byte, size int64) {
		if err := os.WriteFile(path, append(packedHead(size), frames...), 0o600); err != nil {
			t.Fatal(err)
		}
		r, err := s.Open(i.Digest)
		if err != nil {
			if size >= 0 {
				t.Fatal(err)
			}
			return
		}
		defer r.Close()
		switch n, err := io.Copy(io.Discard, r); {
		case err == nil && n != size, n > size:
			t.Fatalf("%d bytes, not %d, %v", n, size, err)
		case err != nil && !errors.Is(err, ErrDamaged):
			t.Fatal(err)
		}
	})
}
