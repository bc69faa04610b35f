package httpproxy

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// Below appends a path and a query to the connection's URL. It returns an error
// for a path that leads out of the URL.
func Below(base, path string) (*url.URL, error) {
	u, err := url.Parse(base)
	if err != nil {
		return nil, errors.New("the connection's URL is not valid")
	}
	for i := range len(path) {
		if c := path[i]; c <= ' ' || c == 0x7f || c == '#' || c == '\\' {
			return nil, errors.New(`the path must not contain spaces, control characters, # or \: encode them as %XX`)
		}
	}
	rel, query, _ := strings.Cut(path, "?")
	if rel != "" && rel[0] != '/' {
		rel = "/" + rel
	}
	plain, err := url.PathUnescape(rel)
	if err != nil {
		return nil, fmt.Errorf("the path: %w", err)
	}
	if hasDotSegments(plain) {
		return nil, errors.New("the path leaves the connection's URL: remove .. from it")
	}
	if rel != "" {
		u.Path, u.RawPath = strings.TrimSuffix(u.Path, "/")+plain, strings.TrimSuffix(u.EscapedPath(), "/")+rel
	}
	u.RawQuery = query
	return u, nil
}

// overlong replaces byte sequences that some lenient UTF-8 decoders read as a
// dot or a slash.
var overlong = strings.NewReplacer("\xc0\xae", ".", "\xc0\xaf", "/", "\xc1\x9c", "/")

// hasDotSegments reports whether any server could find dot segments in a path.
// Some servers decode a path more than once. Others ignore the text after a
// semicolon or a control character, or spaces and dots at the end.
func hasDotSegments(path string) bool {
	for range maxDecodings {
		path = overlong.Replace(path)
		for _, segment := range strings.FieldsFunc(path, func(r rune) bool { return r == '/' || r == '\\' }) {
			end := strings.IndexFunc(segment, func(r rune) bool { return r == ';' || r <= ' ' || r == 0x7f })
			if end >= 0 {
				segment = segment[:end]
			}
			if segment != "" && strings.Trim(segment, ".") == "" {
				return true
			}
		}
		next := decodeLeniently(path)
		if next == path {
			return false
		}
		path = next
	}
	return true
}

// maxDecodings limits how often a path can be encoded.
const maxDecodings = 8

// decodeLeniently decodes %XX and IIS's %u00XX, and keeps wrong escapes, as many servers do.
func decodeLeniently(path string) string {
	var out strings.Builder
	for {
		before, rest, found := strings.Cut(path, "%")
		out.WriteString(before)
		if !found {
			return out.String()
		}
		digits := rest
		if len(rest) > 3 && strings.EqualFold(rest[:3], "u00") {
			digits = rest[3:]
		}
		if b, err := hex.DecodeString(digits[:min(len(digits), 2)]); err == nil && len(b) == 1 {
			out.Write(b)
			path = digits[2:]
		} else {
			out.WriteByte('%')
			path = rest
		}
	}
}
