package compute

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"

	"github.com/go-jose/go-jose/v4"
)

// These limits bound the time of one call.
const (
	maxKeyBytes = 16 << 10
	maxRSABits  = 4096
)

var (
	errKeySize = fmt.Errorf("the key is too large: RSA keys can have up to %d bits", maxRSABits)
	errKeyType = errors.New("the type of the key is not supported for this operation")
)

var curves = map[string]func() elliptic.Curve{"P-256": elliptic.P256, "P-384": elliptic.P384, "P-521": elliptic.P521}

// keyInfo is a key as the guest keeps it.
type keyInfo struct {
	Algorithm string `json:"algorithm"` // "rsa", "ec" or "ed25519"
	Curve     string `json:"curve,omitempty"`
	Bits      int    `json:"bits,omitempty"`
	Exponent  int    `json:"exponent,omitempty"`
	Public    []byte `json:"public"`            // SPKI
	Private   []byte `json:"private,omitempty"` // PKCS #8
}

func publicOf(key any) any {
	if private, ok := key.(crypto.Signer); ok {
		return private.Public()
	}
	return key
}

// describeKey returns a keyInfo as JSON. It passes on the error of the call that has made the key.
func describeKey(key any, err error) ([]byte, error) {
	if err != nil {
		return nil, err
	}
	var info keyInfo
	switch public := publicOf(key).(type) {
	case *rsa.PublicKey:
		info = keyInfo{Algorithm: "rsa", Bits: public.N.BitLen(), Exponent: public.E}
	case *ecdsa.PublicKey:
		info = keyInfo{Algorithm: "ec", Curve: public.Params().Name}
	case ed25519.PublicKey:
		info = keyInfo{Algorithm: "ed25519"}
	default:
		return nil, errKeyType
	}
	if info.Public, err = x509.MarshalPKIXPublicKey(publicOf(key)); err != nil {
		return nil, err
	}
	if _, isPrivate := key.(crypto.Signer); isPrivate {
		if info.Private, err = x509.MarshalPKCS8PrivateKey(key); err != nil {
			return nil, err
		}
	}
	return json.Marshal(info)
}

// generateKey creates a key for an Algorithm: "rsa" with Length bits, "ed25519", or the name of a curve.
func generateKey(r *request) ([]byte, error) {
	switch {
	case r.Length > maxRSABits:
		return nil, errKeySize
	case r.Algorithm == "rsa":
		return describeKey(rsa.GenerateKey(rand.Reader, r.Length))
	case r.Algorithm == "ed25519":
		_, key, err := ed25519.GenerateKey(rand.Reader)
		return describeKey(key, err)
	case curves[r.Algorithm] != nil:
		return describeKey(ecdsa.GenerateKey(curves[r.Algorithm](), rand.Reader))
	}
	return nil, unsupported("key type", r.Algorithm)
}

func importKey(r *request) ([]byte, error) { return describeKey(parseKey(r.Format, r.inputs[0])) }

// parseKey reads a key in the format "pem", "jwk" or "der".
func parseKey(format string, b []byte) (key any, err error) {
	switch {
	case len(b) > maxKeyBytes:
		return nil, errKeySize
	case format == "pem":
		key, err = parsePEM(b)
	case format == "der":
		key, err = parseDER(b)
	case format == "jwk":
		var jwk jose.JSONWebKey
		err = jwk.UnmarshalJSON(b)
		key = jwk.Key
	default:
		err = unsupported("key format", format)
	}
	if public, ok := publicOf(key).(*rsa.PublicKey); ok && public.N.BitLen() > maxRSABits {
		return nil, errKeySize
	}
	return key, err
}

var errNoKey = errors.New("cannot read the key: use an unencrypted RSA, ECDSA or Ed25519 key")

func parsePEM(b []byte) (any, error) {
	for block, rest := pem.Decode(b); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "EC PARAMETERS" {
			return parseDER(block.Bytes)
		}
	}
	return nil, errNoKey
}

func parseDER(b []byte) (any, error) {
	if key, err := x509.ParsePKCS8PrivateKey(b); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKIXPublicKey(b); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKCS1PrivateKey(b); err == nil {
		return key, nil
	}
	if key, err := x509.ParsePKCS1PublicKey(b); err == nil {
		return key, nil
	}
	if key, err := x509.ParseECPrivateKey(b); err == nil {
		return key, nil
	}
	if certificate, err := x509.ParseCertificate(b); err == nil {
		return certificate.PublicKey, nil
	}
	return nil, errNoKey
}

// exportKey converts a key to the Format "jwk", "pkcs1" or "sec1".
func exportKey(r *request) ([]byte, error) {
	key, err := parseKey("der", r.inputs[0])
	if err != nil {
		return nil, err
	}
	if r.Format == "jwk" {
		return jose.JSONWebKey{Key: key}.MarshalJSON()
	}
	if k, ok := key.(*rsa.PrivateKey); ok && r.Format == "pkcs1" {
		return x509.MarshalPKCS1PrivateKey(k), nil
	}
	if k, ok := key.(*rsa.PublicKey); ok && r.Format == "pkcs1" {
		return x509.MarshalPKCS1PublicKey(k), nil
	}
	if k, ok := key.(*ecdsa.PrivateKey); ok && r.Format == "sec1" {
		return x509.MarshalECPrivateKey(k)
	}
	return nil, errKeyType
}
