package queue

import (
	"bytes"
	"slices"
	"strings"
)

// Append appends the encoded record to dst: a line with Blob, a line with Code, and Data.
func (r *Record) Append(dst []byte) []byte {
	return append(append(dst, r.Blob+"\n"+strings.Join(r.Code, " ")+"\n"...), r.Data...)
}

// DecodeRecord decodes the result of Append. Data aliases b.
func DecodeRecord(b []byte) (r Record, err error) {
	parts := bytes.SplitN(b, []byte("\n"), 3)
	if len(parts) < 3 || len(parts[0])+len(parts[1]) > MaxRecordDigests || len(parts[2]) > MaxInlineRecord {
		return r, ErrPayload
	}
	r.Blob, r.Code = string(parts[0]), slices.Collect(strings.FieldsSeq(string(parts[1])))
	if len(parts[2]) > 0 {
		r.Data = parts[2]
	}
	return r, nil
}

// Blobs returns the digests of all blobs that a record needs. r can be nil.
func (r *Record) Blobs() []string {
	if r == nil {
		return nil
	}
	return slices.Concat(r.Code, strings.Fields(r.Blob))
}

// Waits reports whether the attempt has ended in a wait at which its function continues.
func (o *Outcome) Waits() bool { return o.OK && o.Record != nil && o.Defer != nil && !o.Defer.Replace }

// Fail turns a successful attempt into a failed one, none of whose requests take effect.
func (o *Outcome) Fail(e *Error) {
	o.OK, o.Error, o.Result, o.Blob, o.Children, o.Defer, o.State, o.Record = false, e, nil, "", nil, nil, nil, nil
}
