package api

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/gofiber/fiber/v2"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// maxUncompressed is the size in bytes up to which a response is not compressed. It
// fits one packet, so that compression would save no time.
const maxUncompressed = 1 << 10

// compress compresses a response if the client accepts it. It leaves out
// streams, because compression would delay their parts. It also leaves out
// responses with an ETag, which names one encoding of the bytes.
func compress(c *fiber.Ctx) error {
	resp := c.Response()
	if resp.IsBodyStream() || len(resp.Body()) <= maxUncompressed || len(resp.Header.ContentEncoding()) > 0 ||
		len(resp.Header.Peek(fiber.HeaderETag)) > 0 || !isText(string(resp.Header.ContentType())) {
		return nil
	}
	c.Vary(fiber.HeaderAcceptEncoding)
	encoding := encodingOf(c.Get(fiber.HeaderAcceptEncoding))
	if encoding == "" || c.Method() == fiber.MethodHead {
		return nil
	}
	small, err := smaller(encoding, resp.Body())
	if err != nil {
		return fmt.Errorf("compress the response: %w", err)
	}
	if len(small) < len(resp.Body()) {
		resp.Header.SetContentEncoding(encoding)
		resp.SetBodyRaw(small)
	}
	return nil
}

func isText(contentType string) bool {
	media, _, _ := strings.Cut(contentType, ";")
	return strings.HasPrefix(media, "text/") || media == wire.TypeJSON || slices.Contains(endpoint.MsgpackTypes, media)
}

// encodingOf chooses an encoding from the Accept-Encoding header. It prefers
// zstd if the client ranks both equally, and returns "" without a header.
func encodingOf(accept string) string {
	best, highest := "", 0.0
	for part := range strings.SplitSeq(accept, ",") {
		name, params, _ := strings.Cut(part, ";")
		name = strings.ToLower(strings.TrimSpace(name))
		if name != "gzip" && name != "zstd" {
			continue
		}
		weight := 1.0
		if text, ok := strings.CutPrefix(strings.ReplaceAll(params, " ", ""), "q="); ok {
			q, err := strconv.ParseFloat(text, 64)
			if err != nil || !(q >= 0 && q <= 1) {
				continue
			}
			weight = q
		}
		if weight > highest || weight == highest && weight > 0 && name == "zstd" {
			best, highest = name, weight
		}
	}
	return best
}

// zstdWriter is shared, because many goroutines may call EncodeAll at the same
// time. A window of 1 MiB limits the memory of both sides.
var zstdWriter = sync.OnceValues(func() (*zstd.Encoder, error) {
	return zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(1<<20), zstd.WithLowerEncoderMem(true))
})

// gzipWriters reuses writers, because a new writer clears much memory.
var gzipWriters sync.Pool

func smaller(encoding string, body []byte) ([]byte, error) {
	if encoding == "zstd" {
		z, err := zstdWriter()
		if err != nil {
			return nil, err
		}
		return z.EncodeAll(body, make([]byte, 0, len(body)/4)), nil
	}
	z, ok := gzipWriters.Get().(*gzip.Writer)
	if !ok {
		var err error
		if z, err = gzip.NewWriterLevel(io.Discard, gzip.BestSpeed); err != nil {
			return nil, err
		}
	}
	defer gzipWriters.Put(z)
	out := bytes.NewBuffer(make([]byte, 0, len(body)/4))
	z.Reset(out)
	if _, err := z.Write(body); err != nil {
		return nil, err
	}
	err := z.Close()
	return out.Bytes(), err
}
