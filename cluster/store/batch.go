package store

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/dgraph-io/badger/v4"
)

// batch holds the changes of one checkpoint. They take effect all or not at
// all.
type batch struct {
	ops   []mutation
	bytes int64
	// values tracks the large values on disk, whose pieces are written and
	// deleted with their keys.
	values *largeValues
}

func (b *batch) put(key, value []byte) { b.values.put(b, key, value) }
func (b *batch) delete(key []byte)     { b.values.delete(b, key) }

func (b *batch) add(r mutation) {
	b.ops = append(b.ops, r)
	b.bytes += opBytes(r)
}

// opBytes returns an upper bound for the bytes that Badger counts for a change.
func opBytes(r mutation) int64 { return int64(len(r.key) + len(r.value) + 16) }

// commit writes and syncs a batch. It returns the Badger version at which the
// batch is complete.
func (s *Store) commit(b *batch, version uint64) (uint64, error) {
	if s.fits(len(b.ops), b.bytes) {
		return version + 1, s.commitTxn(b.ops, version+1)
	}
	s.log.Info("a checkpoint is too large for one transaction", "keys", len(b.ops), "bytes", b.bytes)
	return s.commitLarge(b.ops, version)
}

func (s *Store) fits(keys int, bytes int64) bool {
	return int64(keys)+2 < s.db.MaxBatchCount() && bytes+64 < s.db.MaxBatchSize()
}

func (s *Store) commitTxn(ops []mutation, version uint64) error {
	txn := s.db.NewTransactionAt(math.MaxUint64, true)
	defer txn.Discard()
	for i := range ops {
		giveWay(i)
		var err error
		if ops[i].deleted {
			err = txn.Delete(ops[i].key)
		} else {
			err = txn.Set(ops[i].key, ops[i].value)
		}
		if err != nil {
			return err
		}
	}
	wal, mem := sizes(ops)
	if !s.awaitSpace(wal) {
		return ErrClosed
	}
	if err := txn.CommitAt(version, nil); err != nil {
		return err
	}
	full := s.wal.active
	if err := s.wal.committed(wal, mem); err != nil {
		return err
	}
	if s.wal.active != full {
		s.flushing.begin(s.wal.path(full), s.opt.now())
	}
	return nil
}

// A batch that is too large for one Badger transaction is written in three
// steps. First, all its changes are saved in parts under the store's own keys.
// Second, a marker records that the parts are complete. Third, the changes are
// applied in parts, and the saved parts are deleted. If a crash happens before
// the marker is written, the old checkpoint remains. If it happens later, Open
// completes the batch. Readers never see a partial batch, because they use the
// overlay and the old version until the end.
//
//	part    own 'r', number u32 → changes
//	marker  own 'r' → number of parts
const (
	redoFormat = 1
	redoPart   = 512 << 10
)

func redoKey(part uint32) []byte {
	return binary.BigEndian.AppendUint32(ownKey(ownRedo), part)
}

func (s *Store) commitLarge(ops []mutation, version uint64) (uint64, error) {
	var parts []mutation
	for rest := ops; len(rest) > 0; {
		var body []byte
		body, rest = encodeOps(rest)
		parts = append(parts, mutation{key: redoKey(uint32(len(parts))), value: body})
	}
	version, err := s.commitParts(parts, version)
	if err != nil {
		return 0, err
	}
	marker := binary.AppendUvarint([]byte{redoFormat}, uint64(len(parts)))
	version++
	if err := s.commitTxn([]mutation{{key: ownKey(ownRedo), value: marker}}, version); err != nil {
		return 0, err
	}
	s.opt.seam("marked")
	return s.carryOut(ops, len(parts), version)
}

// carryOut applies the changes of a marked batch.
func (s *Store) carryOut(ops []mutation, parts int, version uint64) (uint64, error) {
	version, err := s.commitParts(ops, version)
	if err != nil {
		return 0, err
	}
	s.opt.seam("applied")
	// Delete the marker first and on its own. A marker without its parts would
	// count as damage.
	version++
	if err := s.commitTxn([]mutation{{key: ownKey(ownRedo), deleted: true}}, version); err != nil {
		return 0, err
	}
	gone := make([]mutation, parts)
	for i := range gone {
		gone[i] = mutation{key: redoKey(uint32(i)), deleted: true}
	}
	return s.commitParts(gone, version)
}

// commitParts writes changes in as many transactions as necessary.
func (s *Store) commitParts(ops []mutation, version uint64) (uint64, error) {
	for len(ops) > 0 {
		n, bytes := 0, int64(0)
		for n < len(ops) && s.fits(n+1, bytes+opBytes(ops[n])) {
			bytes += opBytes(ops[n])
			n++
		}
		if n == 0 {
			return 0, badger.ErrTxnTooBig // Options.fill limits keys and values to less than this
		}
		version++
		if err := s.commitTxn(ops[:n], version); err != nil {
			return 0, err
		}
		ops = ops[n:]
	}
	return version, nil
}

// recoverLarge completes a large batch that a crash interrupted, or deletes its
// parts if the marker is missing.
func (s *Store) recoverLarge() error {
	marker, err := s.Get(ownKey(ownRedo))
	if err != nil && !errors.Is(err, ErrNotFound) {
		return err
	}
	var parts, ops []mutation
	it := s.iterate(s.version, bounds{prefix: ownKey(ownRedo), from: redoKey(0)})
	defer it.Close()
	for ; it.Valid(); it.Next() {
		parts = append(parts, mutation{key: it.Item().KeyCopy(nil), deleted: true})
		body, err := it.Item().ValueCopy(nil)
		if err == nil && marker != nil {
			ops, err = decodeOps(body, ops)
		}
		if err != nil {
			return err
		}
	}
	switch {
	case marker == nil:
		s.version, err = s.commitParts(parts, s.version)
	case len(marker) < 2 || marker[0] != redoFormat:
		err = fmt.Errorf("a large checkpoint has an unknown format: %x", marker)
	default:
		if n, _ := binary.Uvarint(marker[1:]); n != uint64(len(parts)) {
			return fmt.Errorf("a large checkpoint has %d parts instead of %d", len(parts), n)
		}
		s.version, err = s.carryOut(ops, len(parts), s.version)
	}
	return err
}

// encodeOps encodes changes up to the size of a part and returns the rest.
func encodeOps(ops []mutation) (body []byte, rest []mutation) {
	body = []byte{redoFormat}
	for len(ops) > 0 && len(body) < redoPart && (len(body) == 1 || len(body)+len(ops[0].value) < redoPart) {
		r := ops[0]
		body = binary.AppendUvarint(body, uint64(len(r.key)))
		body = append(body, r.key...)
		if r.deleted {
			body = append(body, 0)
		} else {
			body = binary.AppendUvarint(body, uint64(len(r.value))+1)
			body = append(body, r.value...)
		}
		ops = ops[1:]
	}
	return body, ops
}

func decodeOps(body []byte, ops []mutation) ([]mutation, error) {
	if len(body) == 0 || body[0] != redoFormat {
		return nil, errors.New("a part of a large checkpoint has an unknown format")
	}
	r := reader{b: body[1:]}
	for len(r.b) > 0 {
		op := mutation{key: r.bytes(r.uint())}
		if n := r.uint(); n == 0 {
			op.deleted = true
		} else {
			op.value = r.bytes(n - 1)
		}
		if r.bad || len(op.key) == 0 {
			return nil, errors.New("a damaged part of a large checkpoint")
		}
		ops = append(ops, op)
	}
	return ops, nil
}
