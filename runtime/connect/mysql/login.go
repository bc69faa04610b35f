package mysql

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1" //nolint:gosec // the protocol demands it
	"crypto/sha256"
	"crypto/sha512"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"fmt"
	"hash"

	"filippo.io/edwards25519"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// Second bytes of answers with answerMoreAuth, for the method caching_sha2_password.
const (
	fastLogin = 3 // the server knows the password
	fullLogin = 4 // the server needs the password itself
)

// maxLogin limits the number of packets of a login.
const maxLogin = 10

// credentials log in with one of the server's methods.
type credentials struct {
	user, password string
	encrypted      bool // the connection uses TLS
	verified       bool // with a verified certificate
	method         string
	salt           []byte
}

// logIn sends the real user and password, and returns when the server has accepted them.
func (c *conn) logIn(want options) error {
	sequence := byte(1)
	capabilities := always | want.capabilities
	if want.database != "" {
		capabilities |= clientConnectWithDB
	}
	who := credentials{user: c.to.Login, password: c.to.Password, method: c.server.method, salt: c.server.salt, encrypted: c.tls != nil, verified: c.verified}
	if c.tls != nil {
		if c.server.capabilities&clientSSL == 0 {
			return denied("the server offers no TLS: turn it on there, or set the extra setting tls to off")
		}
		capabilities |= clientSSL
		if err := writePacket(c, sequence, loginStart(capabilities, want.charset)...); err != nil {
			return err
		}
		sequence++
		secure := tls.Client(c.Conn, c.tls)
		if err := secure.Handshake(); err != nil {
			return err
		}
		c.Conn = secure
	}
	proof, err := who.prove()
	if err != nil {
		return err
	}
	if len(proof) > 250 {
		return denied("the password is too long")
	}
	b := append(append(loginStart(capabilities, want.charset), c.to.Login...), 0)
	b = append(append(b, byte(len(proof))), proof...)
	if want.database != "" {
		b = append(append(b, want.database...), 0)
	}
	b = append(append(b, who.method...), 0)
	if err := writePacket(c, sequence, b...); err != nil {
		return err
	}
	return who.finish(c)
}

// loginStart returns the part of a login that is also the request for TLS.
func loginStart(capabilities uint32, charset byte) []byte {
	b := binary.LittleEndian.AppendUint32(nil, capabilities)
	b = binary.LittleEndian.AppendUint32(b, maxFrame)
	return append(append(b, charset), make([]byte, 23)...)
}

// denied returns an error about the settings of the connection or the server.
func denied(format string, values ...any) error {
	return &connect.Error{Kind: connect.Denied, Message: fmt.Sprintf(format, values...)}
}

// finish answers the server until it accepts or refuses the login.
func (who *credentials) finish(c *conn) error {
	for range maxLogin {
		packet, sequence, err := readPacket(c)
		if err != nil {
			return err
		}
		var answer []byte
		switch packet[0] {
		case answerOK:
			return nil
		case answerError:
			return parseError(packet)
		case answerEOF:
			f := &fields{rest: packet[1:]}
			who.method, who.salt = f.text(), f.rest
			if f.failed {
				return errMethod(methodOld)
			}
			answer, err = who.prove()
		case answerMoreAuth:
			answer, err = who.proveMore(packet[1:])
		default:
			return errMalformed
		}
		if err != nil {
			return err
		}
		if answer != nil {
			if err := writePacket(c, sequence+1, answer...); err != nil {
				return err
			}
		}
	}
	return errMalformed
}

func errMethod(name string) error {
	return denied("the server asks for the login method %.40q: let the user log in with caching_sha2_password, mysql_native_password or ed25519", name)
}

// prove returns the first proof for the method.
func (who *credentials) prove() ([]byte, error) {
	password := []byte(who.password)
	switch who.method {
	case methodNative, methodCachingSHA2:
		if len(who.salt) < saltBytes {
			return nil, errMalformed
		}
		return scramble(who.method, who.salt[:saltBytes], password), nil
	case methodEd25519:
		return signSalt(who.salt[:min(len(who.salt), 32)], password), nil
	case methodSHA256:
		if who.encrypted {
			return append(password, 0), nil
		}
		return []byte{1}, nil // asks for the server's key
	case methodClear:
		if who.verified {
			return append(password, 0), nil
		}
		return nil, denied("the server asks for the password in clear text: set the extra setting tls to verify")
	}
	return nil, errMethod(who.method)
}

// maxKeyBits limits the key of a server, because the time to encrypt with it grows faster than its size.
const maxKeyBits = 16 << 10

// proveMore answers a server that wants more than the first proof. It returns nil if the
// server only has to be waited for.
func (who *credentials) proveMore(request []byte) ([]byte, error) {
	switch {
	case who.method != methodCachingSHA2 && who.method != methodSHA256 || len(request) == 0:
		return nil, errMalformed
	case request[0] == fastLogin:
		return nil, nil
	case request[0] == fullLogin && who.encrypted:
		return append([]byte(who.password), 0), nil
	case request[0] == fullLogin:
		return []byte{2}, nil // asks for the server's key
	}
	block, _ := pem.Decode(request)
	if block == nil {
		return nil, errMalformed
	}
	key, err := x509.ParsePKIXPublicKey(block.Bytes)
	public, ok := key.(*rsa.PublicKey)
	if err != nil || !ok || public.N.BitLen() > maxKeyBits || len(who.salt) < saltBytes {
		return nil, errMalformed
	}
	return encryptPassword(who.password, who.salt[:saltBytes], public)
}

// Login methods. MySQL's and MariaDB's descriptions of the connection phase define their proofs.
const (
	methodOld         = "mysql_old_password"
	methodNative      = "mysql_native_password"
	methodClear       = "mysql_clear_password"
	methodSHA256      = "sha256_password"
	methodCachingSHA2 = "caching_sha2_password"
	methodEd25519     = "client_ed25519"
)

func digest(h hash.Hash, parts ...[]byte) []byte {
	h.Reset()
	for _, part := range parts {
		h.Write(part)
	}
	return h.Sum(nil)
}

// scramble returns the proof of methodNative or methodCachingSHA2. It is empty, but not nil, without a password.
func scramble(method string, salt, password []byte) []byte {
	if len(password) == 0 {
		return []byte{}
	}
	var proof, mask []byte
	if method == methodNative {
		h := sha1.New() //nolint:gosec // the protocol demands it
		proof = digest(h, password)
		mask = digest(h, salt, digest(h, proof))
	} else {
		h := sha256.New()
		proof = digest(h, password)
		mask = digest(h, digest(h, proof), salt)
	}
	subtle.XORBytes(proof, proof, mask)
	return proof
}

// signSalt returns the proof of methodEd25519: a signature as in RFC 8032, 5.1.6, whose
// private key is the password. crypto/ed25519 accepts only keys of 32 bytes.
func signSalt(salt, password []byte) []byte {
	h := sha512.New()
	key := digest(h, password)
	// The scalars refuse only other lengths than these.
	secret, _ := edwards25519.NewScalar().SetBytesWithClamping(key[:32])
	nonce, _ := edwards25519.NewScalar().SetUniformBytes(digest(h, key[32:], salt))
	public, commitment := new(edwards25519.Point).ScalarBaseMult(secret).Bytes(), new(edwards25519.Point).ScalarBaseMult(nonce).Bytes()
	challenge, _ := edwards25519.NewScalar().SetUniformBytes(digest(h, commitment, public, salt))
	return append(commitment, edwards25519.NewScalar().MultiplyAdd(challenge, secret, nonce).Bytes()...)
}

// encryptPassword encrypts the password for a server that needs it on a connection without TLS.
func encryptPassword(password string, salt []byte, key *rsa.PublicKey) ([]byte, error) {
	plain := append([]byte(password), 0)
	for i := range plain {
		plain[i] ^= salt[i%len(salt)]
	}
	return rsa.EncryptOAEP(sha1.New(), rand.Reader, key, plain, nil) //nolint:gosec // the protocol demands it
}
