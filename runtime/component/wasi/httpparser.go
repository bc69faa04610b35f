package wasi

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

// responseParser reads an HTTP/1.1 response (RFC 9112) from bytes that arrive in any pieces. Package net/http cannot be used
// instead: its parser blocks, and importing it would slow down the start of each sandbox.
type responseParser struct {
	headOnly bool // the request's method was HEAD

	state             parserState
	status            uint16
	headers, trailers fieldList
	fieldBytes        int   // their size
	left              int64 // bytes of the body or the chunk
}

type parserState uint8

const (
	inStatusLine parserState = iota
	inHeaders
	inBody
	inBodyUntilClose
	inChunkSize
	inChunk
	inChunkEnd
	inTrailers
	complete
)

// maxFieldBytes limits one line, and the size of all fields of a response.
const maxFieldBytes = 256 << 10

func (p *responseParser) hasHead() bool { return p.state > inHeaders }

func (p *responseParser) inContent() bool {
	return p.state == inBody || p.state == inBodyUntilClose || p.state == inChunk
}

// available returns how many of the bytes that parse has left are content.
func (p *responseParser) available(in []byte) int {
	if !p.inContent() {
		return 0
	}
	return int(min(int64(len(in)), p.left))
}

// consume removes available content.
func (p *responseParser) consume(in []byte, n int) (rest []byte) {
	p.left -= int64(n)
	switch {
	case p.left > 0:
	case p.state == inBody:
		p.state = complete
	case p.state == inChunk:
		p.state = inChunkEnd
	}
	return in[n:]
}

// parse removes whole lines, until it reaches content or the end.
func (p *responseParser) parse(in []byte) (rest []byte, err *httpError) {
	for err == nil && p.state != complete && !p.inContent() {
		line, after, found := bytes.Cut(in, []byte("\n"))
		if max(len(line), p.fieldBytes) > maxFieldBytes {
			return in, &httpError{HTTPResponseHeaderSectionSize: &canon.Option[uint32]{}}
		}
		if !found {
			break
		}
		in, err = after, p.line(strings.TrimSuffix(string(line), "\r"))
	}
	return in, err
}

func (p *responseParser) line(line string) *httpError {
	switch {
	case p.state == inStatusLine:
		return p.statusLine(line)
	case p.state == inChunkSize:
		return p.chunkSize(line)
	case p.state == inHeaders && line == "":
		return p.beginBody()
	case p.state == inHeaders:
		return p.field(&p.headers, line)
	case p.state == inTrailers && line == "":
		p.state = complete
	case p.state == inTrailers:
		return p.field(&p.trailers, line)
	case line == "":
		p.state = inChunkSize
	default: // a chunk is longer than its size
		return errProtocol
	}
	return nil
}

func (p *responseParser) statusLine(line string) *httpError {
	version, rest, _ := strings.Cut(line, " ")
	code, _, _ := strings.Cut(rest, " ")
	status, err := strconv.ParseUint(code, 10, 16)
	if version != "HTTP/1.1" && version != "HTTP/1.0" || err != nil || len(code) != 3 || status < 100 {
		return errProtocol
	}
	p.state, p.status = inHeaders, uint16(status)
	return nil
}

func (p *responseParser) field(to *fieldList, line string) *httpError {
	name, value, found := strings.Cut(line, ":")
	f := field{Name: name, Value: []byte(strings.Trim(value, " \t"))}
	if !found || !f.isValid() {
		return errProtocol
	}
	f.Name = strings.Clone(strings.ToLower(name)) // or it would keep the line
	p.fieldBytes += fieldList{f}.size()
	*to = append(*to, f)
	return nil
}

func (p *responseParser) beginBody() *httpError {
	const switchingProtocols, firstFinal, noContent, notModified = 101, 200, 204, 304
	codings := p.headers.values("transfer-encoding")
	switch length, valid := p.headers.contentLength(); {
	case p.status == switchingProtocols:
		return &httpError{HTTPUpgradeFailed: true}
	case p.status < firstFinal:
		*p = responseParser{headOnly: p.headOnly}
	case p.headOnly, p.status == noContent, p.status == notModified:
		p.state = complete
	case len(codings) == 1 && bytes.EqualFold(codings[0], []byte("chunked")):
		p.state = inChunkSize
	case len(codings) > 0:
		return &httpError{HTTPResponseTransferCoding: &canon.Option[string]{}}
	case !valid:
		return errProtocol
	case length < 0:
		p.state, p.left = inBodyUntilClose, math.MaxInt64
	case length > 0:
		p.state, p.left = inBody, length
	default:
		p.state = complete
	}
	return nil
}

func (p *responseParser) chunkSize(line string) *httpError {
	digits, _, _ := strings.Cut(line, ";") // extensions have no meaning for us
	switch size, err := strconv.ParseUint(strings.TrimRight(digits, " \t"), 16, 63); {
	case err != nil:
		return errProtocol
	case size == 0:
		p.state = inTrailers
	default:
		p.state, p.left = inChunk, int64(size)
	}
	return nil
}
