package mysql

import (
	"crypto/rsa"
	"crypto/x509"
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
