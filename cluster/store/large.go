package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"
)

// Badger stores values below 1 MiB in its tables, and a transaction must fit
// into its memtable. So a larger value is written in pieces, and its key refers
// to them. Each new value gets a new number, so readers never mix pieces of two
// values.
//
//	reference  key → largeMark, number u64, length uvarint
//	owner      own 'v', number u64, 0 u32 → the key
//	piece      own 'v', number u64, place u32 from 1 on → up to pieceSize bytes
const (
	// plainValue is the size of the largest value that is written as one
	// record.
	plainValue = 896 << 10
	pieceSize  = 512 << 10
)

// largeMark is the start of each reference. A value that starts with it is
// itself written in pieces, so that it cannot be mistaken for a reference.
var largeMark = []byte("\x00windrow: pieces\x00")

// errReplaced reports that a piece of a large value is missing. Either a newer
// value has replaced it since the reference was read, or the database is
// damaged.
var errReplaced = errors.New("a part of a large value is missing")

func pieceKey(number uint64, place uint32) []byte {
	k := binary.BigEndian.AppendUint64(ownKey(ownPiece), number)
	return binary.BigEndian.AppendUint32(k, place)
}

// largeValues tracks the values on disk that are stored in pieces. Only the
// flusher uses it.
type largeValues struct {
	plain, piece int    // plainValue and pieceSize, except in tests
	last         uint64 // the highest used number
	byKey        map[string]largeValue
}

type largeValue struct {
	number uint64
	pieces uint32
}

// put adds the changes that store a value under a key. A batch may be committed
// in parts. So the reference comes after its pieces and before the deletion of
// the older ones.
func (l *largeValues) put(b *batch, key, value []byte) {
	old, replaced := l.byKey[string(key)]
	if len(value) <= l.plain && !bytes.HasPrefix(value, largeMark) {
		b.add(mutation{key: key, value: value})
		if replaced {
			l.drop(b, key, old)
		}
		return
	}
	l.last++
	v := largeValue{number: l.last}
	ref := binary.BigEndian.AppendUint64(bytes.Clone(largeMark), v.number)
	ref = binary.AppendUvarint(ref, uint64(len(value)))
	b.add(mutation{key: pieceKey(v.number, 0), value: key})
	for len(value) > 0 {
		n := min(len(value), l.piece)
		v.pieces++
		b.add(mutation{key: pieceKey(v.number, v.pieces), value: value[:n]})
		value = value[n:]
	}
	b.add(mutation{key: key, value: ref})
	if replaced {
		l.drop(b, key, old)
	}
	l.byKey[string(key)] = v
}

// delete adds the changes that delete a key and its value.
func (l *largeValues) delete(b *batch, key []byte) {
	b.add(mutation{key: key, deleted: true})
	if old, ok := l.byKey[string(key)]; ok {
		l.drop(b, key, old)
	}
}

func (l *largeValues) drop(b *batch, key []byte, old largeValue) {
	for place := range old.pieces + 1 {
		b.add(mutation{key: pieceKey(old.number, place), deleted: true})
	}
	delete(l.byKey, string(key))
}

// readLarge reads which values are stored in pieces.
func (s *Store) readLarge() error {
	s.values.byKey = map[string]largeValue{}
	it := s.iterate(s.version, bounds{prefix: ownKey(ownPiece)})
	defer it.Close()
	var owner string
	for ; it.Valid(); it.Next() {
		k := it.Item().Key()[len(ownKey(ownPiece)):]
		if len(k) != 12 {
			return fmt.Errorf("not the key of a part: %x", it.Item().Key())
		}
		number, place := binary.BigEndian.Uint64(k), binary.BigEndian.Uint32(k[8:])
		if place == 0 {
			key, err := it.Item().ValueCopy(nil)
			if err != nil {
				return err
			}
			owner = string(key)
		}
		s.values.last = number
		s.values.byKey[owner] = largeValue{number: number, pieces: place}
	}
	return nil
}

// whole returns the value for a stored one: the stored value itself, or the
// joined pieces if it is a reference. It returns errReplaced if a piece is
// missing.
func whole(txn *badger.Txn, stored []byte) ([]byte, error) {
	ref, ok := bytes.CutPrefix(stored, largeMark)
	if !ok {
		return stored, nil
	}
	if len(ref) < 9 {
		return nil, errors.New("a damaged reference to a large value")
	}
	number := binary.BigEndian.Uint64(ref)
	size, n := binary.Uvarint(ref[8:])
	if n <= 0 {
		return nil, errors.New("a damaged reference to a large value")
	}
	var value []byte
	for place := uint32(1); uint64(len(value)) < size; place++ {
		item, err := txn.Get(pieceKey(number, place))
		if errors.Is(err, badger.ErrKeyNotFound) {
			return nil, fmt.Errorf("%w: part %d of value %d", errReplaced, place, number)
		}
		if err != nil {
			return nil, err
		}
		err = item.Value(func(piece []byte) error {
			if len(piece) == 0 {
				return errors.New("an empty part of a large value")
			}
			value = append(value, piece...)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return value, nil
}
