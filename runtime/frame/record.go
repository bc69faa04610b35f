package frame

import "encoding/binary"

// OpExtendRecord is a host call of the sandbox itself, which no guest can make. Its data is a RecordExtension. When it returns,
// all later attempts start with the longer record. The reply is the id of the current series of commit markers: 16 bytes that
// are the same for all series of the task, then the number of the series as 4 bytes in big-endian order.
const OpExtendRecord int32 = 1000

// RecordExtension is the argument of OpExtendRecord.
type RecordExtension struct {
	Commits uint32 // see queue.OpaqueRecord
	// Parts is appended to the record with which the attempt has started, which may be empty.
	Parts []byte
}

// Append appends the encoded extension to b.
func (e RecordExtension) Append(b []byte) []byte {
	return append(binary.BigEndian.AppendUint32(b, e.Commits), e.Parts...)
}

// DecodeRecordExtension decodes the result of Append. Parts aliases b. Too few bytes decode as an empty extension.
func DecodeRecordExtension(b []byte) RecordExtension {
	if len(b) < 4 {
		return RecordExtension{}
	}
	return RecordExtension{Commits: binary.BigEndian.Uint32(b), Parts: b[4:]}
}

// RecordBase is the number of the part of a record that holds its base snapshot.
const RecordBase = 7

// SplitRecord splits off the base snapshot with which a record can start: RecordBase, a length, and that many bytes.
// Successive records of a function have the same base, so it needs to be stored only once. For any input,
// base and rest together are the record.
func SplitRecord(record []byte) (base, rest []byte) {
	if len(record) == 0 || record[0] != RecordBase {
		return nil, record
	}
	size, n := binary.Uvarint(record[1:])
	if n <= 0 || size > uint64(len(record)-1-n) {
		return nil, record
	}
	end := 1 + n + int(size)
	return record[:end], record[end:]
}
