package endpoint

import (
	"encoding/base64"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// MaxWait is the longest ?wait=.
const MaxWait = time.Hour

// Param returns a parameter of the path.
func (req *Request) Param(name string) string { return strings.Clone(req.HTTP.Params(name)) }

// Header returns a header of the request.
func (req *Request) Header(name string) string { return string(req.HTTP.Request().Header.Peek(name)) }

// Has reports whether a query parameter is given, even if it is empty.
func (req *Request) Has(name string) bool { return req.HTTP.Context().QueryArgs().Has(name) }

// Query returns a query parameter.
func (req *Request) Query(name string) string {
	return string(req.HTTP.Context().QueryArgs().Peek(name))
}

// QueryList returns all values of a query parameter that can be repeated.
func (req *Request) QueryList(name string) []string {
	var list []string
	for _, v := range req.HTTP.Context().QueryArgs().PeekMulti(name) {
		list = append(list, string(v))
	}
	return list
}

// Flag reads a boolean query parameter. Without a value it is true.
func (req *Request) Flag(name string) (bool, error) {
	if !req.Has(name) {
		return false, nil
	}
	switch text := req.Query(name); text {
	case "", "true", "1":
		return true, nil
	case "false", "0":
		return false, nil
	default:
		return false, refusal.New(wire.CodeBadRequest, "?%s=%s must be true or false", name, Clip(text))
	}
}

// Number reads a whole number from 1 to highest. If it is not given, Number
// returns usual.
func (req *Request) Number(name string, highest, usual int) (int, error) {
	text := req.Query(name)
	if text == "" {
		return usual, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > highest {
		return 0, refusal.New(wire.CodeBadRequest, "?%s=%s must be a whole number from 1 to %d", name, Clip(text), highest)
	}
	return n, nil
}

// Version parses ?version=. 0 means the newest version.
func (req *Request) Version() (uint32, error) {
	n, err := req.Number("version", 1<<31-1, 0)
	return uint32(n), err
}

// Time parses a time, or an age, and returns it in Unix nanoseconds. It returns
// 0 if the parameter is missing.
func (req *Request) Time(name string) (int64, error) {
	text := req.Query(name)
	if text == "" {
		return 0, nil
	}
	e, err := wire.ParseExpires(text)
	if err != nil {
		return 0, refusal.New(wire.CodeBadRequest, "?%s: %v", name, err)
	}
	if !e.At.IsZero() {
		return e.At.UnixNano(), nil
	}
	return time.Now().Add(-e.In.Std()).UnixNano(), nil
}

// namespace returns the namespace from the header or the query.
func (req *Request) namespace() (string, error) {
	header, name := req.Header(wire.HeaderNamespace), req.Query("namespace")
	switch {
	case header == "" && name == "":
		return req.usualNamespace(), nil
	case name == "":
		name = header
	case header != "" && header != name:
		return "", refusal.New(wire.CodeBadRequest, "%s is %q, but ?namespace= is %q: use one of them", wire.HeaderNamespace, Clip(header), Clip(name))
	}
	if !submit.IsLowerName(name) {
		return "", refusal.New(wire.CodeBadRequest, "invalid namespace %q: use a lower-case letter, followed by up to 62 of a-z, 0-9, _ and -", Clip(name))
	}
	return name, nil
}

func (req *Request) minIndex() (uint64, error) {
	text := req.Query("min_index")
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, refusal.New(wire.CodeBadRequest, "invalid min_index %q: pass the value of the %s header", Clip(text), wire.HeaderIndex)
	}
	return n, nil
}

// wait reads ?wait=. Without a value it is 30 s.
func (req *Request) wait() (wait time.Duration, given bool, err error) {
	if !req.Has("wait") {
		return 0, false, nil
	}
	text := req.Query("wait")
	if text == "" {
		return 30 * time.Second, true, nil
	}
	d, err := wire.ParseDuration(text)
	if err != nil {
		return 0, false, refusal.New(wire.CodeBadRequest, "?wait: %v", err)
	}
	if d.Std() > MaxWait {
		return 0, false, refusal.New(wire.CodeBadRequest, "?wait=%s is too long: the limit is %s. Repeat the request to wait longer", Clip(text),
			wire.Duration(MaxWait))
	}
	return d.Std(), true, nil
}

// cursor decodes ?cursor=.
func (req *Request) cursor() (string, error) {
	text := req.Query("cursor")
	if text == "" {
		return "", nil
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(b) == 0 || len(b) > 1024 {
		return "", req.BadCursor()
	}
	return string(b), nil
}

// BadCursor refuses the cursor of the request.
func (req *Request) BadCursor() error {
	return refusal.New(wire.CodeBadRequest, "invalid cursor %q: pass next_cursor from the previous page unchanged", Clip(req.Query("cursor")))
}

// Cursor encodes the place where the next page starts. Clients see no structure in
// it, so that it may change.
func Cursor(at string) string {
	if at == "" {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString([]byte(at))
}

// Clip shortens a text that an error message quotes.
func Clip(s string) string {
	return queue.Clip(s, 80)
}
