package compute

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"math/big"
	"strconv"
)

// Formats of signatures. The defaults are PKCS #1 v1.5 for RSA, and DER for ECDSA.
const (
	formatPSS   = "pss"        // Length is rsa.PSSOptions.SaltLength
	formatP1363 = "ieee-p1363" // r and s side by side
)

// signingInput reads the first two inputs, a key and a message. It hashes the message, except for Ed25519.
func signingInput(r *request) (key any, h crypto.Hash, digest []byte, err error) {
	if key, err = parseKey("der", r.inputs[0]); err != nil {
		return nil, 0, nil, err
	}
	if _, ok := publicOf(key).(ed25519.PublicKey); ok {
		return key, 0, r.inputs[1], nil
	}
	if r.Length > maxKeyBytes {
		return nil, 0, nil, rsa.ErrMessageTooLong
	}
	if h, err = r.hash(); err != nil {
		return nil, 0, nil, err
	}
	sum := h.New()
	sum.Write(r.inputs[1])
	return key, h, sum.Sum(nil), nil
}

func scalarSize(key *ecdsa.PublicKey) int { return (key.Params().BitSize + 7) / 8 }

func sign(r *request) ([]byte, error) {
	key, h, digest, err := signingInput(r)
	if err != nil {
		return nil, err
	}
	if k, ok := key.(*rsa.PrivateKey); ok && r.Format == formatPSS {
		return rsa.SignPSS(rand.Reader, k, h, digest, &rsa.PSSOptions{SaltLength: r.Length})
	}
	if k, ok := key.(*ecdsa.PrivateKey); ok && r.Format == formatP1363 {
		first, second, err := ecdsa.Sign(rand.Reader, k, digest)
		if err != nil {
			return nil, err
		}
		size := scalarSize(&k.PublicKey)
		return append(first.FillBytes(make([]byte, size)), second.FillBytes(make([]byte, size))...), nil
	}
	if signer, ok := key.(crypto.Signer); ok {
		return signer.Sign(rand.Reader, digest, h)
	}
	return nil, errKeyType
}

// verify takes a key, a message and a signature, and returns "true" or "false".
func verify(r *request) ([]byte, error) {
	key, h, digest, err := signingInput(r)
	if err != nil {
		return nil, err
	}
	signature := r.inputs[2]
	var valid bool
	switch k := publicOf(key).(type) {
	case ed25519.PublicKey:
		valid = ed25519.Verify(k, digest, signature)
	case *rsa.PublicKey:
		switch {
		case k.N.BitLen() < 1024: // Go would reject every signature
			return nil, errKeyType
		case r.Format == formatPSS:
			valid = rsa.VerifyPSS(k, h, digest, signature, &rsa.PSSOptions{SaltLength: r.Length}) == nil
		default:
			valid = rsa.VerifyPKCS1v15(k, h, digest, signature) == nil
		}
	case *ecdsa.PublicKey:
		if size := scalarSize(k); r.Format != formatP1363 {
			valid = ecdsa.VerifyASN1(k, digest, signature)
		} else if len(signature) == 2*size {
			valid = ecdsa.Verify(k, digest, new(big.Int).SetBytes(signature[:size]), new(big.Int).SetBytes(signature[size:]))
		}
	default:
		return nil, errKeyType
	}
	return strconv.AppendBool(nil, valid), nil
}
