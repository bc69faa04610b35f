package queue

import (
	"errors"
	"strings"

	"github.com/windrow-dev/windrow/internal/codec"
)

// Append appends the encoded record to dst.
func (r *OpaqueRecord) Append(dst []byte) []byte { return codec.Append(dst, r) }

// DecodeRecord decodes the result of Append, unless it exceeds a limit. Data aliases b.
func DecodeRecord(b []byte) (OpaqueRecord, error) { return codec.Decode[OpaqueRecord](b) }

// FinishDecoding checks the limits of a record.
func (r *OpaqueRecord) FinishDecoding() error {
	if len(r.Data) > MaxInlineRecord || len(r.Blob)+textsSize(r.Code) > MaxRecordDigests {
		return errors.New("the record of a function is too large")
	}
	return nil
}

// Blobs returns the digests of all blobs that a record needs. None contains a space. r can be nil.
func (r *OpaqueRecord) Blobs() []string {
	if r == nil {
		return nil
	}
	return strings.Fields(strings.Join(r.Code, " ") + " " + r.Blob)
}

// Waits reports whether the attempt has ended in a wait at which its function continues.
func (o *Outcome) Waits() bool { return o.OK && o.Record != nil && o.Defer != nil && !o.Defer.Replace }

// Fail turns a successful attempt into a failed one, none of whose requests take effect.
func (o *Outcome) Fail(e *Error) {
	o.OK = false
	o.Error = e
	o.Result = nil
	o.Blob = ""
	o.Children = nil
	o.Defer = nil
	o.State = nil
	o.Record = nil
}
