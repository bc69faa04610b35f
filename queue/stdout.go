package queue

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/internal/codec"
)

// StdoutForm says where the exact stdout of a command is. The result of a successful command nearly always determines
// it, so most tasks store only this one byte.
type StdoutForm uint8

// The forms of stdout. They are stored, so add new ones at the end.
const (
	NoCommand      StdoutForm = iota // the task is not a command, or its sandbox was killed
	StdoutDropped                    // it was not kept
	StdoutOwn                        // in Artifacts.StdoutData or StdoutBlob
	StdoutJSON                       // the result
	StdoutJSONLine                   // the result, and a newline
	StdoutText                       // the string in the result
	StdoutTextLine                   // the string in the result, and a newline
	StdoutBase64                     // the bytes that the result encodes
)

// IsKept reports whether stdout can be read.
func (f StdoutForm) IsKept() bool { return f >= StdoutOwn }

// NeedsResult reports whether stdout is computed from the result.
func (f StdoutForm) NeedsResult() bool { return f > StdoutOwn }

// Stdout returns the exact stdout of a finished command whose form IsKept. open opens a blob.
func (d *Detail) Stdout(open func(digest string) (io.ReadCloser, error)) (io.ReadCloser, error) {
	a := &d.Artifacts
	data, digest := a.StdoutData, a.StdoutBlob
	if a.Stdout.NeedsResult() {
		data, digest = d.Result, d.ResultBlob
	}
	if digest == "" {
		return io.NopCloser(a.Stdout.decode(bytes.NewReader(data))), nil
	}
	blob, err := open(digest)
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{a.Stdout.decode(blob), blob}, nil
}

func (f StdoutForm) decode(r io.Reader) io.Reader {
	if f == StdoutText || f == StdoutTextLine || f == StdoutBase64 {
		r = &unquoter{in: bufio.NewReader(r)}
	}
	switch f {
	case StdoutJSONLine, StdoutTextLine:
		return io.MultiReader(r, strings.NewReader("\n"))
	case StdoutBase64:
		return base64.NewDecoder(base64.StdEncoding, r)
	default:
		return r
	}
}

// unquoter streams the content of a string that encoding/json has written. All escapes of that encoder are also Go's.
type unquoter struct {
	in  *bufio.Reader
	out bytes.Buffer
	err error
}

// Read implements io.Reader.
func (u *unquoter) Read(p []byte) (int, error) {
	for u.out.Len() < len(p) && u.err == nil {
		u.err = u.next()
	}
	if u.out.Len() == 0 {
		return 0, u.err
	}
	return u.out.Read(p)
}

// next decodes one byte or escape. Only the two quotes around the string are not escaped, so it skips every bare one.
func (u *unquoter) next() error {
	c, err := u.in.ReadByte()
	if err != nil || c == '"' {
		return err
	}
	if c != '\\' {
		return u.out.WriteByte(c)
	}
	ahead, _ := u.in.Peek(len("u0000")) // it is shorter near the end
	char, _, rest, err := strconv.UnquoteChar(`\`+string(ahead), '"')
	if err != nil {
		return fmt.Errorf("%w: result: %w", codec.ErrDamaged, err)
	}
	u.out.WriteRune(char)
	_, err = u.in.Discard(len(ahead) - len(rest))
	return err
}
