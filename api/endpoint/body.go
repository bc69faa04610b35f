package endpoint

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// smallBody is the size in bytes up to which a body does not use the memory
// budget.
const smallBody = 64 << 10

// SmallLimit is the limit of bodies other than calls, modules and blobs, in bytes.
const SmallLimit = 1 << 20

var nothingType = reflect.TypeFor[struct{}]()

// Body is a body in memory.
type Body struct {
	Bytes  []byte
	taken  int64
	from   *submit.MemoryBudget
	tenant string
}

// Free returns the memory of the body to the budget. It may be called again.
func (h *Body) Free() {
	if h.taken > 0 {
		h.from.GiveFor(h.tenant, h.taken)
		h.taken = 0
	}
}

// smallWork is the memory in bytes up to which work on a body does not use the budget.
const smallWork = 1 << 20

// Reserve takes the memory for work on the body from the budget, until Free. If that is more than
// the tenant's share, the request takes all of it, and so runs alone.
func (h *Body) Reserve(bytes int64) error {
	if bytes <= smallWork {
		return nil
	}
	return h.take(min(bytes, h.from.Share()))
}

// take increases the memory that the body has taken to size bytes.
func (h *Body) take(size int64) error {
	if size <= h.taken {
		return nil
	}
	if !h.from.TakeFor(h.tenant, size-h.taken) {
		return refusal.New(wire.CodeBusy, "the node has no memory left for large requests: try again in a few seconds")
	}
	h.taken = size
	return nil
}

// grow makes space for at least one more byte.
func (h *Body) grow(limit int64) error {
	size := min(max(int64(cap(h.Bytes))*2, smallBody), limit+1)
	if size > smallBody {
		if err := h.take(size); err != nil {
			return err
		}
	}
	bigger := make([]byte, len(h.Bytes), size)
	copy(bigger, h.Bytes)
	h.Bytes = bigger
	return nil
}

// Decode reads a small JSON body into v, and calls Start. Without a body, and for fields
// that it lacks, v keeps its values.
func (req *Request) Decode(v any) error {
	body, err := req.Body(SmallLimit, wire.TypeJSON)
	if err != nil {
		return err
	}
	return req.DecodeBody(body, v, nil)
}

// DecodeBody works like Decode for a body that has been read, and frees it later. The idempotency key also covers extra.
func (req *Request) DecodeBody(body Body, v any, extra []byte) error {
	req.decoded = body // v needs its memory until the request ends or waits
	if err := req.decoded.Reserve(queue.DecodedSize * int64(len(body.Bytes))); err != nil {
		return err
	}
	if len(body.Bytes) > 0 {
		if err := wire.Decode(body.Bytes, v); err != nil {
			return err
		}
	}
	return req.Start(keyIn(v), extra, body.Bytes)
}

// keyIn returns the idempotency key of a body that can have one.
func keyIn(v any) string {
	switch v := v.(type) {
	case *wire.WorkflowStart:
		return v.IdempotencyKey
	case *wire.BackfillStart:
		return v.IdempotencyKey
	}
	return ""
}

// Value reads a small body of any JSON, and calls Start. Without a body the value is
// null.
func (req *Request) Value() ([]byte, error) {
	body, err := req.Body(SmallLimit, wire.TypeJSON)
	if err != nil {
		return nil, err
	}
	defer body.Free()
	if len(body.Bytes) > queue.MaxInline {
		return nil, refusal.New(wire.CodeTooLarge, "the answer is larger than 64 KiB: pass a reference to large data, such as a URL")
	}
	value := []byte("null")
	if len(body.Bytes) > 0 {
		if err := wire.CheckJSON(body.Bytes); err != nil {
			return nil, err
		}
		value = slices.Clone(body.Bytes)
	}
	return value, req.Start("", value)
}

// Media returns the content type of the body, without its parameters.
func (req *Request) Media() string {
	media, _, _ := strings.Cut(string(req.HTTP.Request().Header.ContentType()), ";")
	return strings.ToLower(strings.TrimSpace(media))
}

// checkType refuses a body of another content type than the given ones. Pages of other
// sites can send forms and text without permission, so the origin of requests is checked, too.
func (req *Request) checkType(types ...string) error {
	if slices.Contains(types, req.Media()) {
		return nil
	}
	given := cmp.Or(string(req.HTTP.Request().Header.ContentType()), "none")
	return refusal.New(wire.CodeUnsupportedType, "unsupported Content-Type: use %s, not %q", strings.Join(types, " or "), given)
}

// Body reads a body of one of the types, decompressed, with up to limit bytes.
// MessagePack becomes JSON. The caller frees the body, and then calls Start. A request
// without a body needs no type.
func (req *Request) Body(limit int64, types ...string) (Body, error) {
	if req.HTTP.Context().RequestBodyStream() == nil || req.HTTP.Request().Header.ContentLength() == 0 {
		return Body{}, nil
	}
	if err := req.checkType(types...); err != nil {
		return Body{}, err
	}
	if slices.Contains(MsgpackTypes, req.Media()) {
		return req.BodyAs(limit, msgpackToJSON)
	}
	return req.BodyAs(limit, nil)
}

// BodyAs reads and decompresses a body of any type. convert turns it into JSON
// while it is read. An empty body stays empty.
func (req *Request) BodyAs(limit int64, convert func(io.Reader) io.Reader) (Body, error) {
	ctx, head := req.HTTP.Context(), &req.HTTP.Request().Header
	h := Body{from: req.service.Memory, tenant: Tenant(req)}
	stream, n := ctx.RequestBodyStream(), int64(head.ContentLength())
	if stream == nil || n == 0 {
		return h, nil
	}
	encoding := head.Peek(fiber.HeaderContentEncoding)
	if n > 0 && n <= smallBody && n <= limit && len(encoding) == 0 && convert == nil {
		h.Bytes = make([]byte, n)
		if _, err := io.ReadFull(stream, h.Bytes); err != nil {
			return h, cutShort(err)
		}
		return h, nil
	}
	r, err := newBodyReader(req.newMinRateReader(stream), n, string(encoding), limit)
	if err != nil {
		return h, err
	}
	defer r.close()
	in := io.Reader(r)
	if convert != nil {
		in = &msgpackBody{in: convert(r), left: limit, limit: limit}
	}
	if err := h.fill(in, limit); err != nil {
		h.Free()
		return h, err
	}
	return h, nil
}

func (h *Body) fill(r io.Reader, limit int64) error {
	for {
		if len(h.Bytes) == cap(h.Bytes) {
			if err := h.grow(limit); err != nil {
				return err
			}
		}
		n, err := r.Read(h.Bytes[len(h.Bytes):cap(h.Bytes)])
		h.Bytes = h.Bytes[:len(h.Bytes)+n]
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// bodyReader reads and decompresses a body. It returns an error if the
// compressed or the decompressed body exceeds the limit.
type bodyReader struct {
	out      io.Reader
	wire     *limited
	encoding string
	left     int64
	limit    int64
	close    func()
}

// Upload waits for an upload slot and returns the body, which is never whole in memory.
// It also starts the time of Context, which is longer for uploads. Closing the body
// passes the slot on to other tenants before the request ends.
func (req *Request) Upload(limit int64, types ...string) (io.ReadCloser, error) {
	slot, err := req.uploadSlot()
	if err != nil {
		return nil, err
	}
	req.releases = append(req.releases, slot.ended)
	if err := req.checkType(types...); err != nil {
		return nil, err
	}
	head := &req.HTTP.Request().Header
	in, n := req.HTTP.Context().RequestBodyStream(), int64(head.ContentLength())
	if in == nil || n == 0 {
		return nil, refusal.New(wire.CodeBadRequest, "the body is empty: send the bytes as the request body")
	}
	r, err := newBodyReader(req.newMinRateReader(in), n, string(head.Peek(fiber.HeaderContentEncoding)), limit)
	if err != nil {
		return nil, err
	}
	req.releases = append(req.releases, r.close)
	req.startTime(req.service.Timeouts.Upload)
	return upload{r, slot}, nil
}

// UploadAgain returns stored bytes as the body of an upload, with the same limits of concurrency and time.
func UploadAgain(req *Request, stored io.Reader) (io.ReadCloser, error) {
	slot, err := req.uploadSlot()
	if err != nil {
		return nil, err
	}
	req.releases = append(req.releases, slot.ended)
	req.TakeLong()
	return upload{stored, slot}, nil
}

// upload is the body of an upload.
type upload struct {
	io.Reader
	slot uploadSlot
}

// Close implements io.Closer.
func (u upload) Close() error { u.slot.stored(); return nil }

func (req *Request) uploadSlot() (uploadSlot, error) {
	ctx, cancel := context.WithTimeout(req.service.Running, req.service.Timeouts.Answer)
	defer cancel()
	slots := req.service.Uploads
	slot, ok := slots.take(ctx, Tenant(req))
	if !ok {
		return slot, refusal.New(wire.CodeBusy, "too many uploads at the same time (limit %d, and %d per namespace): try again in a few seconds",
			cap(slots.all), slots.perTenant)
	}
	return slot, nil
}

func newBodyReader(in io.Reader, length int64, encoding string, limit int64) (*bodyReader, error) {
	if length > limit {
		return nil, tooLarge(limit)
	}
	r := &bodyReader{wire: &limited{r: in, left: limit}, encoding: encoding, left: limit, limit: limit, close: func() {}}
	switch encoding {
	case "", "identity":
		r.out = r.wire
	case "gzip":
		z, err := gzip.NewReader(r.wire)
		if err != nil {
			return nil, r.explain(err)
		}
		r.out = z
	case "zstd":
		z, err := zstd.NewReader(r.wire, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(8<<20))
		if err != nil {
			return nil, r.explain(err)
		}
		r.out, r.close = z, z.Close
	default:
		return nil, refusal.New(wire.CodeUnsupportedType, "Content-Encoding %q is not supported: use gzip, zstd or none", encoding)
	}
	return r, nil
}

// Read implements io.Reader.
func (r *bodyReader) Read(p []byte) (int, error) {
	n, err := r.out.Read(p)
	if int64(n) > r.left {
		return 0, tooLarge(r.limit)
	}
	r.left -= int64(n)
	if err != nil && !errors.Is(err, io.EOF) {
		return n, r.explain(err)
	}
	return n, err
}

// explain distinguishes a truncated body from one that cannot be decompressed.
func (r *bodyReader) explain(err error) error {
	switch {
	case r.wire.over:
		return tooLarge(r.limit)
	case r.wire.failed:
		return cutShort(err)
	case errors.Is(err, zstd.ErrWindowSizeExceeded):
		return refusal.New(wire.CodeBadRequest, "the zstd window is larger than 8 MiB: compress the body with a smaller window")
	}
	return refusal.New(wire.CodeBadRequest, "the body is not a complete %s stream: %v", r.encoding, err)
}

// limited counts the bytes that the connection delivers.
type limited struct {
	r      io.Reader
	left   int64
	over   bool
	failed bool
}

// Read implements io.Reader.
func (l *limited) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	l.left -= int64(n)
	if l.left < 0 {
		l.over = true
		return 0, tooLarge(0)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		l.failed = true
	}
	return n, err
}

func tooLarge(limit int64) error {
	return refusal.New(wire.CodeTooLarge, "the body is too large: the limit is %d bytes after decompression", limit)
}

func cutShort(err error) error {
	return refusal.New(wire.CodeTimeout, "the body ended early or arrived too slowly: send it again (%v)", err)
}

// maxDrainBytes and drainTime limit the part of a refused body that is read.
const (
	maxDrainBytes = 5 << 28
	drainTime     = 10 * time.Second
)

// Drain reads the rest of a body that was refused. If the server closed the
// connection while the client still sends, the client would lose the answer.
func Drain(c *fiber.Ctx) {
	stream := c.Context().RequestBodyStream()
	if stream == nil || c.Request().Header.ContentLength() > math.MaxInt32 {
		return
	}
	if err := c.Context().SetReadDeadline(time.Now().Add(drainTime)); err != nil {
		return
	}
	_, _ = io.CopyN(io.Discard, stream, maxDrainBytes) // the answer is sent in any case
}

// maxDescription is the limit of descriptions, in bytes.
const maxDescription = 1000

// CheckDescription checks the field description of a body.
func CheckDescription(text string) error {
	if len(text) > maxDescription {
		return FieldError("description", fmt.Sprintf("longer than %d bytes", maxDescription))
	}
	return nil
}
