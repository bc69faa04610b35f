package recordkey

import (
	"bytes"
	"testing"
)

func TestKey_opensOnlyItsOwnUnchangedData(t *testing.T) {
	key, other, plain := &Key{1}, &Key{2}, []byte("the token is hunter2")
	sealed := key.Seal(plain, "a")
	if got, err := key.Open(sealed, "a"); err != nil || !bytes.Equal(got, plain) || bytes.Contains(sealed, []byte("hunter2")) {
		t.Fatalf("opened %q as %q: %v", sealed, got, err)
	}
	if !bytes.Equal(sealed, key.Seal(plain, "a")) || bytes.Equal(sealed[:saltSize], key.Seal(plain, "b")[:saltSize]) {
		t.Error("the salt must depend on exactly the data and the owner")
	}
	refused := func(k *Key, b []byte, owner string) {
		t.Helper()
		if _, err := k.Open(b, owner); err == nil {
			t.Errorf("key %d opened %x for %s", k[0], b, owner)
		}
	}
	refused(other, sealed, "a")
	refused(key, sealed, "b")
	for i := range sealed {
		changed := bytes.Clone(sealed)
		changed[i]++
		refused(key, changed, "a")
		refused(key, sealed[:i], "a")
	}
}
