package mysql

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"math/big"
	"testing"
)

func TestProveMore_limitsTheKeyOfTheServer(t *testing.T) {
	who := &credentials{password: "sesame", method: methodCachingSHA2, salt: make([]byte, saltBytes)}
	for _, bits := range []int{2048, maxKeyBits + 1} {
		der, err := x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), bits-1, 1), E: 65537})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := who.proveMore(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})); (err == nil) != (bits <= maxKeyBits) {
			t.Errorf("%d bits: %v", bits, err)
		}
	}
}

const testSalt = "0123456789abcdefghijklmnopqrstuv"

func TestProve_equalsPyMySQL(t *testing.T) {
	for _, c := range []struct{ method, password, want string }{
		{methodNative, "", ""},
		{methodCachingSHA2, "", ""},
		{methodNative, "sécret", "671021acaa5bfe444d15a4c3b0a04810ee854dc9"},
		{methodCachingSHA2, "sécret", "c545ab177fbff65d02953402dac71b078f8edc6ed08e9654840057193185153a"},
		{methodEd25519, "sécret", "9621076aaa3353e7126df1e52e7344e02888810444fa3b2f906f904757304c13eedcf9cbab9956d647031d324283f19d72f7ae22bdbf980aefe0cff2bb3de209"},
	} {
		who := credentials{password: c.password, method: c.method, salt: []byte(testSalt)}
		if got, err := who.prove(); err != nil || got == nil || hex.EncodeToString(got) != c.want {
			t.Errorf("%s with %q: %x, %v", c.method, c.password, got, err)
		}
	}
}

func TestEncryptPassword_equalsPyMySQL(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	sent, err := encryptPassword("a password longer than the salt", []byte(testSalt[:saltBytes]), &key.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	got, err := rsa.DecryptOAEP(sha1.New(), nil, key, sent, nil)
	if err != nil || hex.EncodeToString(got) != "51114252474641584a5d410e0c0a020315481d02515f12475c50164459551562" {
		t.Errorf("%x, %v", got, err)
	}
}
