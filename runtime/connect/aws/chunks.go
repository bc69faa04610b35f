package aws

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
)

// chunkReader reads the content of a body in the format aws-chunked. Each chunk has a line
// with its size in hexadecimal, which a signature can follow. The last chunk is empty.
type chunkReader struct {
	io.Closer
	r    *bufio.Reader
	left int64 // bytes of the current chunk
	err  error
}

// maxLine limits the lines between chunks. A signature has 64 characters.
const maxLine = 4 << 10

var errChunks = &httpproxy.Refusal{Status: http.StatusBadRequest, Message: "the body is not in the format aws-chunked"}

func newChunkReader(body io.ReadCloser) io.ReadCloser {
	return &chunkReader{Closer: body, r: bufio.NewReaderSize(body, maxLine)}
}

// Read implements io.Reader.
func (c *chunkReader) Read(p []byte) (int, error) {
	if c.err == nil && c.left == 0 {
		c.left, c.err = c.next()
		if errors.Is(c.err, io.ErrUnexpectedEOF) {
			c.err = errChunks
		}
	}
	if c.err != nil || len(p) == 0 {
		return 0, c.err
	}
	n, err := c.r.Read(p[:min(int64(len(p)), c.left)])
	c.left -= int64(n)
	if err == nil && c.left == 0 {
		var end string
		if end, err = c.line(); err == nil && end != "" {
			err = errChunks
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errChunks
	}
	c.err = err
	if err != nil {
		return 0, err // the system must not receive the whole content of a wrong body
	}
	return n, nil
}

// next returns the size of the next chunk. It returns io.EOF after the last one, and reads
// the lines behind it, which contain checksums.
func (c *chunkReader) next() (int64, error) {
	line, err := c.line()
	if err != nil {
		return 0, err
	}
	size, _, _ := strings.Cut(line, ";")
	n, err := strconv.ParseUint(size, 16, 62)
	if err != nil {
		return 0, errChunks
	}
	if n > 0 {
		return int64(n), nil
	}
	for line != "" {
		if line, err = c.line(); errors.Is(err, io.ErrUnexpectedEOF) {
			break // some SDKs leave out the empty line at the end
		} else if err != nil {
			return 0, err
		}
	}
	if _, err := c.r.ReadByte(); !errors.Is(err, io.EOF) {
		return 0, errChunks
	}
	return 0, io.EOF
}

// line reads a line without its end.
func (c *chunkReader) line() (string, error) {
	line, err := c.r.ReadSlice('\n')
	switch {
	case errors.Is(err, io.EOF):
		return "", io.ErrUnexpectedEOF
	case errors.Is(err, bufio.ErrBufferFull):
		return "", errChunks
	}
	return strings.TrimRight(string(line), "\r\n"), err
}
