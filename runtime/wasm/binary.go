package wasm

import "crypto/sha256"

// Binary is a valid module of Wasm 2.0, as this package has encoded it. The sandbox passes nothing else to the
// engine, so the engine cannot read other instructions than our checks have read.
type Binary struct {
	b []byte
}

// Normalize validates a module and encodes it again. It applies no limits, so it is for a process that has its own.
//
// The outline has the same declarations and data, but its functions only trap. It is for processes that have
// the machine code, and need not read the original code again. The engine finds machine code by the digest of
// a module, so an outline contains the digest of the whole.
func Normalize(b []byte) (whole, outline Binary, err error) {
	m, err := Decode(b, Options{})
	if err != nil {
		return Binary{}, Binary{}, err
	}
	whole = Binary{m.Encode()}
	trap := []byte{0, OpUnreachable, OpEnd}
	for i := m.Imported(KindFunction); i < len(m.Functions); i++ {
		m.Functions[i].Body = trap
	}
	digest := sha256.Sum256(whole.b)
	return whole, Binary{AppendCustom(m.Encode(), "digest", digest[:])}, nil
}

// Bytes returns the encoded module. Do not change it.
func (b Binary) Bytes() []byte { return b.b }

// StoredOutline returns an outline whose Bytes were stored beside its machine code. It checks nothing: the engine
// finds no code for a damaged outline, and whoever can change the one file can also change the other.
func StoredOutline(b []byte) Binary { return Binary{b} }
