package queue

import (
	"strings"
)

// Append appends the encoded record to dst.
func (r *Record) Append(dst []byte) []byte {
	dst = appendField(appendField(dst, r.Data), []byte(r.Blob))
	for _, digest := range r.Code {
		dst = appendField(dst, []byte(digest))
	}
	return dst
}

// DecodeRecord decodes the result of Append, unless it exceeds a limit. Data aliases b.
func DecodeRecord(b []byte) (r Record, err error) {
	if r.Data, b, err = cutField(b); err != nil || len(r.Data) > MaxInlineRecord || len(b) > MaxRecordDigests {
		return Record{}, ErrPayload
	}
	digest, b, err := cutField(b)
	for r.Blob = string(digest); len(b) > 0; r.Code = append(r.Code, string(digest)) {
		digest, b, err = cutField(b)
	}
	return r, err
}

// Blobs returns the digests of all blobs that a record needs. None contains a space. r can be nil.
func (r *Record) Blobs() []string {
	if r == nil {
		return nil
	}
	return strings.Fields(strings.Join(r.Code, " ") + " " + r.Blob)
}

// Waits reports whether the attempt has ended in a wait at which its function continues.
func (o *Outcome) Waits() bool { return o.OK && o.Record != nil && o.Defer != nil && !o.Defer.Replace }

// Fail turns a successful attempt into a failed one, none of whose requests take effect.
func (o *Outcome) Fail(e *Error) {
	o.OK, o.Error, o.Result, o.Blob, o.Children, o.Defer, o.State, o.Record = false, e, nil, "", nil, nil, nil, nil
}
