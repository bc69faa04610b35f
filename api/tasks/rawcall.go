package tasks

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/msgpack"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// POST /v1/tasks can name the task in the query. The body is then the input, of
// any content type, and the query parameters are the options of the call:
//
//	curl --data-binary @photo.png 'http://…/v1/tasks?task=photo.shrink&timeout=30s'

// readCall reads the request of POST /v1/tasks. said identifies what the body lacks: the options from the query, or the
// files of a form.
func (h *Handlers) readCall(req *endpoint.Request, call *wire.Call) (body endpoint.Body, said []byte, err error) {
	switch {
	case req.Has("task"):
		body, said, err = h.readQuery(req, call)
		err = adviseOnSize(err)
	case req.IsForm():
		body, said, err = h.readForm(req, call)
	default:
		body, err = req.Body(h.maxCall(), endpoint.CallTypes...)
		err = adviseOnSize(err)
		if err == nil {
			err = decodeCall(&body, call)
		}
	}
	if err != nil {
		body.Free()
	}
	return body, said, err
}

const sizeAdvice = "Send large data as a file, or raise --max-value"

// adviseOnSize adds the remedies to the error about a call that is too large. It returns other errors unchanged.
func adviseOnSize(err error) error {
	if refused, ok := errors.AsType[*refusal.Error](err); ok && refused.Code == wire.CodeTooLarge {
		return refusal.New(refused.Code, "%s. %s", refused.Detail, sizeAdvice)
	}
	return err
}

// maxCall returns the limit of a call in bytes. The input may have the full size, and the call around it needs some more.
func (h *Handlers) maxCall() int64 { return h.submitter.Limits().Value + 1<<20 }

func decodeCall(body *endpoint.Body, call *wire.Call) error {
	if len(body.Bytes) == 0 {
		return refusal.New(wire.CodeInvalidJSON, `the body is empty: send a call such as {"task": "MODULE.TASK", "args": []}`)
	}
	if _, err := reserveLinks(body); err != nil {
		return err
	}
	return wire.DecodeNoCopy(body.Bytes, call)
}

// readQuery reads a call whose options are in the query, and returns them as JSON.
func (h *Handlers) readQuery(req *endpoint.Request, call *wire.Call) (body endpoint.Body, options []byte, err error) {
	options, err = optionsOf(req)
	if err == nil {
		err = wire.DecodeNoCopy(options, call)
	}
	if err == nil {
		body, err = h.inputOf(req, call)
	}
	return body, options, err
}

// inputOf makes the body the input of a call. JSON and MessagePack keep their
// value, text becomes a string, and other bytes become base64. A command
// receives text and other bytes unchanged on its stdin.
func (h *Handlers) inputOf(req *endpoint.Request, call *wire.Call) (endpoint.Body, error) {
	media, limit := req.Media(), h.submitter.Limits().Value
	if slices.Contains(endpoint.CallTypes, media) {
		body, err := req.Body(limit, endpoint.CallTypes...)
		if err == nil && len(body.Bytes) > 0 {
			err = setInput(call, body.Bytes)
		}
		return body, err
	}
	switch {
	case media == "" && req.HTTP.Request().Header.ContentLength() == 0:
		return endpoint.Body{}, nil // nothing is given
	case media == wire.TypeForm:
		return endpoint.Body{}, refusal.New(wire.CodeUnsupportedType, "a form cannot name its task in the query: use the part call, or curl --data-binary")
	}
	text := strings.HasPrefix(media, "text/")
	body, err := req.BodyAs(limit, quoting(text))
	switch {
	case err != nil:
		return body, err
	case len(body.Bytes) == 0: // an empty file
		body.Bytes = []byte(`""`)
	case text && !utf8.Valid(body.Bytes):
		return body, refusal.New(wire.CodeBadRequest, "the text is not valid UTF-8: send it as %s", wire.TypeBinary)
	}
	if call.Stdin == "" {
		call.Stdin = "base64"
		if text {
			call.Stdin = "raw"
		}
	}
	return body, setInput(call, body.Bytes)
}

func setInput(call *wire.Call, value []byte) error {
	if call.Input != nil {
		return endpoint.FieldError("input", "given both as a parameter and as the body: use one of them")
	}
	call.Input = bytes.TrimSpace(value)
	return wire.InField("input", wire.CheckJSON(value))
}

// noOptions lists the query parameters that are not options of the call.
var noOptions = []string{"namespace", "wait", "min_index", "consistency", "reuse_ids"}

// optionsOf returns the options in the query as the JSON of a call. A dot
// separates an object from its field: retry.max=3, labels.customer=4711. The
// order of the parameters does not matter.
func optionsOf(req *endpoint.Request) ([]byte, error) {
	said := map[string]any{}
	for name, text := range req.HTTP.Context().QueryArgs().All() {
		if slices.Contains(noOptions, string(name)) {
			continue
		}
		if err := setOption(said, reflect.TypeFor[wire.Call](), string(name), string(text)); err != nil {
			return nil, wire.InField(string(name), err)
		}
	}
	return json.Marshal(said)
}

var errTwice = endpoint.FieldError("", "given twice")

func setOption(said map[string]any, t reflect.Type, name, text string) error {
	field, rest, dotted := strings.Cut(name, ".")
	if t != nil && t.Kind() == reflect.Map {
		field, dotted = name, false
	}
	of := memberOf(t, field)
	if dotted {
		inner, ok := said[field].(map[string]any)
		if !ok && said[field] != nil {
			return errTwice
		}
		if !ok {
			inner = map[string]any{}
			said[field] = inner
		}
		return setOption(inner, of, rest, text)
	}
	list, more := said[field].([]string)
	switch {
	case of == reflect.TypeFor[[]string]():
		said[field] = append(list, text)
		return nil
	case said[field] != nil || more:
		return errTwice
	}
	said[field] = valueOf(of, text)
	return nil
}

// memberOf returns the type of an object's member, or nil if there is no such
// member.
func memberOf(t reflect.Type, name string) reflect.Type {
	if t == nil {
		return nil
	}
	if t.Kind() == reflect.Map {
		return t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	for _, f := range wire.FieldsOf(t) {
		if f.Key == name || f.Alias != "" && f.Alias == name {
			return f.ValueType()
		}
	}
	return nil
}

// valueOf converts a parameter to JSON. If the option allows it, the result is
// a number, a boolean, a list or an object, and otherwise a string.
func valueOf(t reflect.Type, text string) any {
	switch {
	case t == nil || t.Kind() == reflect.String || t.Kind() == reflect.Struct && !strings.HasPrefix(text, "{"):
		return text
	case t.Kind() == reflect.Bool && text == "":
		return true
	case json.Valid([]byte(text)):
		return json.RawMessage(text)
	}
	return text
}

// quoted converts bytes to the content of a JSON string while they are read.
type quoted struct {
	in    io.Reader
	text  bool
	piece []byte
	out   []byte
	sent  int
	err   error
}

// quotedPiece is the number of bytes that are read at a time. It is divisible
// by 3, so that base64 needs no padding between pieces.
const quotedPiece = 12 << 10

// quoting returns a function that converts bytes to a JSON string. Text stays
// readable, and other bytes become base64.
func quoting(text bool) func(io.Reader) io.Reader {
	return func(in io.Reader) io.Reader {
		q := &quoted{in: in, text: text, piece: make([]byte, quotedPiece)}
		return io.MultiReader(strings.NewReader(`"`), q, strings.NewReader(`"`))
	}
}

// Read implements io.Reader.
func (q *quoted) Read(p []byte) (int, error) {
	for q.sent == len(q.out) {
		if q.err != nil {
			return 0, q.err
		}
		n, err := io.ReadFull(q.in, q.piece)
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = io.EOF
		}
		q.out, q.sent, q.err = msgpack.AppendPiece(q.out[:0], q.piece[:n], !q.text), 0, err
	}
	n := copy(p, q.out[q.sent:])
	q.sent += n
	return n, nil
}
