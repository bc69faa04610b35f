package api

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/msgpack"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// encodeMsgpack converts the answer to MessagePack if the client prefers it to
// JSON. Problems remain JSON, as RFC 9457 requires.
func (s *Server) encodeMsgpack(c *fiber.Ctx) error {
	resp := c.Response()
	if string(resp.Header.ContentType()) != wire.TypeJSON || len(resp.Header.Peek(fiber.HeaderETag)) > 0 {
		return nil
	}
	if !bytes.Contains(c.Request().Header.Peek(fiber.HeaderAccept), []byte("msgpack")) {
		return nil
	}
	kind := c.Accepts(slices.Concat([]string{wire.TypeJSON}, endpoint.MsgpackTypes)...)
	if !slices.Contains(endpoint.MsgpackTypes, kind) {
		return nil
	}
	text, free, err := s.wholeAnswer(resp)
	if err != nil {
		return err
	}
	defer free()
	packed, err := msgpack.Append(make([]byte, 0, len(text)), text)
	if err != nil {
		return fmt.Errorf("encode the response as MessagePack: %w", err)
	}
	c.Vary(fiber.HeaderAccept)
	resp.Header.SetContentType(kind)
	resp.SetBodyRaw(packed)
	return nil
}

// wholeAnswer returns the complete text of an answer, even if it is streamed
// from the disk.
func (s *Server) wholeAnswer(resp *fasthttp.Response) (text []byte, free func(), err error) {
	if !resp.IsBodyStream() {
		return resp.Body(), func() {}, nil
	}
	size := int64(max(resp.Header.ContentLength(), 0))
	if !s.submitter.Memory.Take(2 * size) { // for the text and for the packed result
		return nil, nil, refusal.New(wire.CodeBusy, "the node has no memory left for large responses: try again in a few seconds, or accept JSON")
	}
	text = make([]byte, size)
	if _, err := io.ReadFull(resp.BodyStream(), text); err != nil {
		s.submitter.Memory.Give(2 * size)
		return nil, nil, fmt.Errorf("read the response: %w", err)
	}
	return text, func() { s.submitter.Memory.Give(2 * size) }, nil
}
