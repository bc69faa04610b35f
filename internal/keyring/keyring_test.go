package keyring

import (
	"bytes"
	"encoding/base64"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func line(b byte) string {
	return base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{b}, keySize)) + "\n"
}

func ring(t *testing.T, text string) *Keyring {
	t.Helper()
	k, err := Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func TestOpen_acceptsOnlyUnchangedSecrets(t *testing.T) {
	k := ring(t, line(1))
	rapid.Check(t, func(t *rapid.T) {
		secret := rapid.SliceOf(rapid.Byte()).Draw(t, "secret")
		names := rapid.SliceOfN(rapid.String(), 3, 3).Draw(t, "names")
		sealed, err := k.Seal(secret, names...)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := k.Open(sealed, names...); err != nil || !bytes.Equal(got, secret) {
			t.Fatalf("%q came back as %q, %v", secret, got, err)
		}
		other := append([]string(nil), names...)
		other[rapid.IntRange(0, 2).Draw(t, "which")] += "x"
		if got, err := k.Open(sealed, other...); !errors.Is(err, ErrDamaged) {
			t.Fatalf("it opens in another place: %q, %v", got, err)
		}
		changed := []byte(sealed)
		at := rapid.IntRange(len(version)+14, len(changed)-2).Draw(t, "at") // the last character can contain unused bits
		if changed[at] == '.' {
			return
		}
		changed[at]++
		if string(changed) != sealed {
			if got, err := k.Open(string(changed), names...); err == nil {
				t.Fatalf("it opens though changed at %d: %q", at, got)
			}
		}
	})
}

func TestOpen_distinguishesNames(t *testing.T) {
	k := ring(t, line(1))
	sealed, err := k.Seal([]byte("x"), "webhook", "ab", "c")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := k.Open(sealed, "webhook", "a", "bc"); !errors.Is(err, ErrDamaged) {
		t.Errorf("ab/c opens as a/bc: %v", err)
	}
}

func TestKeyring_opensWithOldKeys(t *testing.T) {
	before, both, after := ring(t, line(1)), ring(t, line(2)+line(1)), ring(t, "# new\n\n"+line(2))
	old, err := before.Seal([]byte("old"), "n")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := both.Open(old, "n"); err != nil || string(got) != "old" {
		t.Errorf("with both keys: %q, %v", got, err)
	}
	if _, err := after.Open(old, "n"); !errors.Is(err, ErrUnknownKey) {
		t.Errorf("without the old key: %v", err)
	}
	young, err := both.Seal([]byte("young"), "n")
	if err != nil {
		t.Fatal(err)
	}
	if got, err := after.Open(young, "n"); err != nil || string(got) != "young" {
		t.Errorf("with the first key: %q, %v", got, err)
	}
}

func TestKeyring_readsFiles(t *testing.T) {
	k, err := Load("")
	if err != nil || k.Encrypting() != "" {
		t.Fatalf("no file gives %v, %v", k, err)
	}
	if _, err := k.Seal(nil); !errors.Is(err, ErrNoKey) {
		t.Errorf("without a key: %v", err)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"empty": "", "short": "AAAA\n", "text": "hello\n", "second": line(1) + "x\n"} {
		p := filepath.Join(dir, name)
		if err := os.WriteFile(p, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if k, err := Load(p); err == nil {
			t.Errorf("%s: %v", name, k)
		}
	}
}

func FuzzOpen(f *testing.F) {
	k, err := Parse([]byte(line(1)))
	if err != nil {
		f.Fatal(err)
	}
	sealed, err := k.Seal([]byte("secret"), "a", "b")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(sealed)
	f.Add("v1.." + sealed)
	f.Fuzz(func(t *testing.T, s string) {
		if got, err := k.Open(s, "a", "b"); err == nil && string(got) != "secret" {
			t.Errorf("%q opens to %q", s, got)
		}
	})
}

// TestOpen_refusesAnotherSystem verifies that nobody with write access to the
// records can send an encrypted secret to another address.
func TestOpen_refusesAnotherSystem(t *testing.T) {
	k, err := Parse([]byte(line(1)))
	if err != nil {
		t.Fatal(err)
	}
	bound, err1 := k.Seal([]byte("secret"), "connection", "default", "github", "https://api.github.com")
	unbound, err2 := k.Seal([]byte("secret"), "connection", "default", "github")
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, sealed, system string
		opens                bool
	}{
		{"its own", bound, "https://api.github.com", true},
		{"another", bound, "https://evil.example", false},
		{"other scheme", bound, "http://api.github.com", false},
		{"sealed without a system", unbound, "https://api.github.com", false},
	} {
		got, err := k.Open(c.sealed, "connection", "default", "github", c.system)
		if (err == nil) != c.opens || c.opens && string(got) != "secret" {
			t.Errorf("%s: got %q, %v", c.name, got, err)
		}
	}
}

func TestKeyOf_returnsTheKeyOfASecret(t *testing.T) {
	k := ring(t, line(1)+line(2))
	sealed, err := k.Seal([]byte("x"), "n")
	if err != nil {
		t.Fatal(err)
	}
	if id := KeyOf(sealed); !k.Has(id) || ring(t, line(2)).Has(id) {
		t.Errorf("key %q", id)
	}
	if KeyOf("") != "" || k.Has("") {
		t.Error("nothing has a key")
	}
}

func TestKeyring_encryptsWithTheActiveKey(t *testing.T) {
	k := ring(t, line(1)+line(2))
	ids := k.IDs()
	active := ""
	k.Active = func() string { return active }
	for _, x := range []struct{ active, want string }{{"", ids[0]}, {ids[1], ids[1]}} {
		active = x.active
		if sealed, err := k.Seal([]byte("x"), "n"); err != nil || KeyOf(sealed) != x.want || k.Encrypting() != x.want {
			t.Errorf("active %q: encrypted with %q, want %q, %v", x.active, KeyOf(sealed), x.want, err)
		}
	}
	active = "another"
	if sealed, err := k.Seal([]byte("x"), "n"); !errors.Is(err, ErrNoKey) || k.Encrypting() != "" {
		t.Errorf("without the active key: encrypted with %q, %v", KeyOf(sealed), err)
	}
}

func TestKeyring_addsAndRemovesKeys(t *testing.T) {
	k := ring(t, line(1))
	k.Add(ring(t, line(2)+line(1)))
	ids := k.IDs()
	if got := strings.Join(k.Lines(ids...), "\n") + "\n"; got != line(1)+line(2) {
		t.Errorf("got %q", got)
	}
	if got := k.Lines(ids[1], "another"); len(got) != 1 || got[0]+"\n" != line(2) {
		t.Errorf("got %q", got)
	}
	k.Remove(ids[0])
	if k.Has(ids[0]) || !k.Has(ids[1]) {
		t.Errorf("it has %q", k.IDs())
	}
	if created := New(); len(ring(t, created.Lines(created.IDs()...)[0]).IDs()) != 1 {
		t.Error("a new key cannot be read")
	}
}
