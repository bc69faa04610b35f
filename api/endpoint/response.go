package endpoint

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// SetIndex sets the header X-Windrow-Index, which every response has. With index 0
// it is the index that the node has applied, unless the header is set already.
func (s *Service) SetIndex(c *fiber.Ctx, index uint64) {
	head := &c.Response().Header
	if index == 0 {
		if len(head.Peek(wire.HeaderIndex)) > 0 {
			return
		}
		index = s.Backend.Index()
	}
	var b [20]byte
	head.SetBytesV(wire.HeaderIndex, strconv.AppendUint(b[:0], index, 10))
}

// SetIndex sets the log index up to which the response includes all changes.
func (req *Request) SetIndex(index uint64) { req.service.SetIndex(req.HTTP, index) }

// SendRaw responds with JSON that the caller does not use again.
func (req *Request) SendRaw(status int, body []byte) error { return Send(req.HTTP, status, body) }

// Send responds with JSON that the caller does not use again.
func Send(c *fiber.Ctx, status int, body []byte) error {
	c.Status(status)
	c.Response().Header.SetContentType(wire.TypeJSON)
	c.Response().SetBodyRaw(body)
	return nil
}

// Send responds with a value.
func (req *Request) Send(status int, v any) error {
	b, err := json.Marshal(v)
	if err != nil {
		return fmt.Errorf("encode the response: %w", err)
	}
	return req.SendRaw(status, b)
}

// SendNothing responds with 204.
func (req *Request) SendNothing() error { return req.HTTP.SendStatus(fiber.StatusNoContent) }

// SendPage responds with a page of a list. last is the place of its last item if
// more items follow, else empty.
func SendPage[W any](req *Request, items []W, last string) error {
	if items == nil {
		items = []W{}
	}
	return req.Send(fiber.StatusOK, &wire.List[W]{Items: items, NextCursor: Cursor(last)})
}

// SendList responds with the page that the request asks for, of a whole list that is
// sorted by name.
func SendList[V, W any](req *Request, all []V, show func(*V) (name string, w W)) error {
	var items []W
	last := ""
	for i := range all {
		name, w := show(&all[i])
		if req.After != "" && name <= req.After {
			continue
		}
		if len(items) == req.Limit {
			return SendPage(req, items, last)
		}
		items, last = append(items, w), name
	}
	return SendPage(req, items, "")
}

// SendDocuments responds with a page of the documents of a kind. show returns false
// for a document that is not in the list.
func SendDocuments[W any](req *Request, kind string, show func(*command.Document) (w W, listed bool, err error)) error {
	docs := req.service.Backend.Documents(kind, req.Namespace, req.After, req.Limit+1)
	last := ""
	if len(docs) > req.Limit {
		docs = docs[:req.Limit]
		last = docs[req.Limit-1].Name
	}
	var items []W
	for i := range docs {
		w, listed, err := show(&docs[i])
		if err != nil {
			return err
		}
		if listed {
			items = append(items, w)
		}
	}
	return SendPage(req, items, last)
}

// SendStream responds with size bytes of r, at the client's speed. It calls done at
// the end.
func (req *Request) SendStream(status int, contentType string, r io.Reader, size int64, done func()) error {
	req.HTTP.Status(status)
	req.HTTP.Response().Header.SetContentType(contentType)
	req.HTTP.Context().SetBodyStream(&deadlineReader{r: r, conn: req.HTTP.Context().Conn(), done: done}, int(size))
	return nil
}

// SendWritten responds with the bytes that write writes, at the client's speed. The
// context of write ends when the client has gone or the server stops. If write fails, the
// response breaks off, so that the client notices.
func (req *Request) SendWritten(contentType string, write func(ctx context.Context, w io.Writer) error) error {
	ctx, cancel := context.WithCancel(req.service.Running)
	r, w := io.Pipe()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = w.CloseWithError(write(ctx, w)) // never fails
	}()
	stop := context.AfterFunc(ctx, func() { _ = r.CloseWithError(context.Canceled) })
	return req.SendStream(fiber.StatusOK, contentType, r, -1, func() {
		cancel()
		stop()
		_ = r.Close()
		<-ended
	})
}

// deadlineReader limits the time of each piece, not of the whole response. So a
// large response may take long, as long as it moves.
type deadlineReader struct {
	r    io.Reader
	conn net.Conn
	done func()
}

// pieceTime limits the time for one piece.
const pieceTime = time.Minute

// Read implements io.Reader.
func (p *deadlineReader) Read(b []byte) (int, error) {
	if err := p.conn.SetWriteDeadline(time.Now().Add(pieceTime)); err != nil {
		return 0, err
	}
	return p.r.Read(b)
}

// Close implements io.Closer.
func (p *deadlineReader) Close() error {
	p.done()
	return nil
}

// AppendString appends a JSON string.
func AppendString(dst []byte, s string) []byte {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c == '"' || c == '\\' || c >= 0x7f || c == '<' || c == '>' || c == '&' {
			b, err := json.Marshal(s)
			if err != nil { // a string can always be encoded
				b = []byte(`""`)
			}
			return append(dst, b...)
		}
	}
	dst = append(dst, '"')
	dst = append(dst, s...)
	return append(dst, '"')
}

// AppendTime appends a JSON time; t is in Unix nanoseconds.
func AppendTime(dst []byte, t int64) []byte {
	dst = append(dst, '"')
	dst = wire.AppendTime(dst, t)
	return append(dst, '"')
}

// TimeAt converts a stored time, in Unix nanoseconds. 0 means that there is none.
func TimeAt(t int64) wire.Time {
	if t == 0 {
		return wire.Time{}
	}
	return wire.At(t)
}

// JSONOr returns JSON, or a default if it is empty.
func JSONOr(b []byte, usual string) []byte {
	if len(b) == 0 {
		return []byte(usual)
	}
	return b
}

// AppendOptional appends the start of a member, such as `,"worker":`, and its text. It appends
// nothing if the text is empty.
func AppendOptional(b []byte, name, v string) []byte {
	if v == "" {
		return b
	}
	return AppendString(append(b, name...), v)
}
