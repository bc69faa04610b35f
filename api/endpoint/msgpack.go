package endpoint

import (
	"errors"
	"io"
	"slices"

	"github.com/windrow-dev/windrow/api/msgpack"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// MsgpackTypes lists the content types of MessagePack. The first one is
// registered.
var MsgpackTypes = []string{wire.TypeMsgpack, "application/msgpack", "application/x-msgpack"}

// WithMsgpack adds the content types of MessagePack to a list.
func WithMsgpack(types ...string) []string { return slices.Concat(types, MsgpackTypes) }

// Content types of bodies that contain calls.
var (
	CallTypes  = WithMsgpack(wire.TypeJSON)
	BatchTypes = WithMsgpack(wire.TypeNDJSON, "application/ndjson", "application/jsonl", wire.TypeJSON)
)

// msgpackBody converts a body to JSON while it is read, up to limit bytes of
// JSON.
type msgpackBody struct {
	in    io.Reader
	left  int64
	limit int64
}

func msgpackToJSON(r io.Reader) io.Reader { return msgpack.NewReader(r) }

// Read implements io.Reader.
func (u *msgpackBody) Read(p []byte) (int, error) {
	n, err := u.in.Read(p)
	if int64(n) > u.left {
		return 0, refusal.New(wire.CodeTooLarge, "the body is too large: the limit is %d bytes, counted as JSON", u.limit)
	}
	u.left -= int64(n)
	if broken := (*msgpack.Error)(nil); errors.As(err, &broken) {
		return n, refusal.New(wire.CodeBadRequest, "the body is not valid MessagePack, or cannot be converted to JSON: %v", broken)
	}
	return n, err
}
