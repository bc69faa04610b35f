package recordkey

import "encoding/binary"

// SealRecord encrypts the record of a task together with the secrets that its function has read.
func (k *Key) SealRecord(record []byte, secrets []string, task string) []byte {
	var plain []byte
	for _, s := range secrets {
		if s != "" {
			plain = append(binary.AppendUvarint(plain, uint64(len(s))), s...)
		}
	}
	return k.Seal(append(append(plain, 0), record...), task)
}

// OpenRecord undoes SealRecord.
func (k *Key) OpenRecord(sealed []byte, task string) (record []byte, secrets []string, err error) {
	rest, err := k.Open(sealed, task)
	for err == nil {
		n, used := binary.Uvarint(rest)
		if used <= 0 || n > uint64(len(rest)-used) {
			break
		}
		if rest = rest[used:]; n == 0 {
			return rest, secrets, nil
		}
		secrets, rest = append(secrets, string(rest[:n])), rest[n:]
	}
	return nil, nil, ErrOpen
}
