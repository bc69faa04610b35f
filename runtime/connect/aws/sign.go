package aws

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/smithy-go/encoding/httpbinding"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
)

const (
	payloadHeader = "X-Amz-Content-Sha256"
	tokenHeader   = "X-Amz-Security-Token" //nolint:gosec // only its name
	lengthHeader  = "X-Amz-Decoded-Content-Length"

	unsigned = "UNSIGNED-PAYLOAD"
	// chunked is the start of the payload header of a body in chunks. The chunks are
	// signed, or a checksum follows them.
	chunked       = "STREAMING-"
	unsignedChunk = "STREAMING-UNSIGNED-PAYLOAD-TRAILER"
)

// maxHashed is the maximum size of a body that the host reads to sign it. Only S3 accepts
// larger bodies, whose signature does not cover them.
const maxHashed = 16 << 20

// maxMemory limits all large bodies that the host holds to sign them.
const maxMemory = 128 << 20

// sign replaces the guest's signature. Without an access key, it sends the request
// without one, which is enough for public buckets.
func (s *session) sign(out *http.Request, to *destination) error {
	removeSignature(out, to.url)
	if to.service == storage {
		plain := to.url.Path
		to.url.RawPath = httpbinding.EscapePath(plain, false) // as all servers expect it
	}
	out.URL, out.Host = to.url, ""
	if out.Header.Get("Accept-Encoding") == "" {
		out.Header.Set("Accept-Encoding", "identity") // or the transport would unpack stored gzip files
	}
	if err := s.allow(out, to); err != nil {
		return err
	}
	payload, err := s.payload(out, to.service)
	if err != nil {
		return err
	}
	key, err := s.keys.get(out.Context())
	if err != nil || key.AccessKeyID == "" {
		return err
	}
	// Some proxies change headers, so only those are signed that must be.
	signed := &http.Request{Method: out.Method, URL: out.URL, Header: http.Header{}}
	for name, values := range out.Header { // order: the signer sorts them
		if strings.HasPrefix(name, "X-Amz-") || name == "Content-Type" || name == "Content-Md5" {
			signed.Header[name] = values
		}
	}
	err = v4.NewSigner().SignHTTP(out.Context(), key, signed, payload, to.service, to.region, time.Now(), func(o *v4.SignerOptions) {
		o.DisableURIPathEscaping = to.service == storage
	})
	if err != nil {
		return fmt.Errorf("sign the request: %w", err)
	}
	maps.Copy(out.Header, signed.Header)
	out.URL = signed.URL
	return nil
}

// removeSignature removes the signature and the credentials of the guest, also those of a
// presigned URL.
func removeSignature(out *http.Request, u *url.URL) {
	for _, name := range []string{"Authorization", "X-Amz-Date", "X-Amz-Security-Token", "Date"} {
		out.Header.Del(name)
	}
	query := u.Query()
	names := []string{"X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Expires", "X-Amz-SignedHeaders", "X-Amz-Signature", "X-Amz-Security-Token"}
	if !query.Has("X-Amz-Signature") {
		names = []string{"AWSAccessKeyId", "Signature", "Expires"} // version 2
		if !query.Has("AWSAccessKeyId") {
			return
		}
	}
	for _, name := range names {
		query.Del(name)
	}
	u.RawQuery = query.Encode()
}

// payload returns what the signature says about the body. S3 compares the guest's hash with the body. For other
// services, the host does: or it would sign a body that it has not seen.
func (s *session) payload(out *http.Request, service string) (payload string, err error) {
	claimed := out.Header.Get(payloadHeader)
	switch {
	case service != storage:
	case strings.HasPrefix(claimed, chunked) && (claimed != unsignedChunk || s.endpoint != nil):
		// The guest has signed the chunks, or the system may not know this new format.
		return unsigned, decodeBody(out)
	default:
		payload = cmp.Or(claimed, unsigned)
		out.Header.Set(payloadHeader, payload)
		return payload, nil
	}
	payload = hash(nil)
	if out.Body != nil {
		payload, err = s.hashBody(out)
	}
	if err != nil || claimed == "" {
		return payload, err
	}
	if claimed != payload && claimed != unsigned {
		return "", &httpproxy.Refusal{Status: http.StatusBadRequest, Message: "the header " + payloadHeader + " is not the hash of the body"}
	}
	out.Header.Set(payloadHeader, payload)
	return payload, nil
}

// hashBody reads the body and returns its hash. The body stays in memory until the guest has
// received the response, because the system may need it again.
func (s *session) hashBody(out *http.Request) (string, error) {
	size := out.ContentLength
	if size < 0 {
		size = maxHashed + 1
	}
	tooLarge := &httpproxy.Refusal{Status: http.StatusRequestEntityTooLarge,
		Message: fmt.Sprintf("the request is larger than %d MiB, which only S3 supports", maxHashed>>20)}
	if out.ContentLength > maxHashed {
		return "", tooLarge
	}
	body, free, err := s.memory.ReadAll(out.Context(), s.namespace, out.Body, size)
	context.AfterFunc(out.Context(), free)
	switch {
	case errors.Is(err, connect.ErrBusy): // the SDKs try again
		return "", &httpproxy.Refusal{Status: http.StatusServiceUnavailable, Message: "connection " + s.name + ": " + err.Error(), Transient: true}
	case err != nil:
		return "", fmt.Errorf("read the body: %w", err)
	case len(body) > maxHashed:
		return "", tooLarge
	}
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	out.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	return hash(body), nil
}

// allow refuses requests to services that the connection does not list, because many can create keys that
// work outside of the task. A service accepts only signatures with its own name.
func (s *session) allow(out *http.Request, to *destination) error {
	service := to.service
	switch {
	case service == "sts":
		return s.allowIdentity(out, to.url)
	case service == storage && strings.HasPrefix(to.url.Host[len(bucketOf(to.url.Host)):], storageControl): // it is signed like S3, and issues keys
		service = storageControl
	}
	if !slices.Contains(s.services, service) {
		return &httpproxy.Refusal{Status: http.StatusForbidden,
			Message: fmt.Sprintf("connection %s does not allow the service %.50s: add it to extra.services", s.name, service)}
	}
	return nil
}

const storageControl = "s3-control"

// maxQuery is the maximum size of a request to STS.
const maxQuery = 64 << 10

// allowIdentity refuses all requests to STS (Security Token Service) except the question
// who owns the access key. Its other answers contain keys that work outside of the task.
func (s *session) allowIdentity(out *http.Request, u *url.URL) error {
	var body []byte
	if out.Body != nil {
		var err error
		if body, err = io.ReadAll(io.LimitReader(out.Body, maxQuery)); err != nil {
			return err
		}
		out.Body, out.ContentLength, out.TransferEncoding = io.NopCloser(bytes.NewReader(body)), int64(len(body)), nil
		out.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	}
	query, err := url.ParseQuery(u.RawQuery + "&" + string(body))
	query.Del("Version")
	// The other protocols of AWS name the action in a header, or in the path.
	if err != nil || query.Encode() != "Action=GetCallerIdentity" || out.Header["X-Amz-Target"] != nil || strings.Contains(u.Path, "/operation/") {
		return &httpproxy.Refusal{Status: http.StatusForbidden, Message: "connection " + s.name +
			": tasks cannot create keys. Of the service STS, only GetCallerIdentity is available"}
	}
	return nil
}

func hash(body []byte) string {
	sum := sha256.Sum256(body)
	return hex.EncodeToString(sum[:])
}

// decodeBody sends the content of a body in chunks without the chunks.
func decodeBody(out *http.Request) error {
	length, err := strconv.ParseInt(out.Header.Get(lengthHeader), 10, 64)
	if err != nil || length < 0 || out.Body == nil {
		return &httpproxy.Refusal{Status: http.StatusLengthRequired, Message: "the header " + lengthHeader + " must contain the length of the content"}
	}
	out.Body = newChunkReader(out.Body)
	out.GetBody = nil
	out.ContentLength = length
	out.TransferEncoding = nil
	out.Trailer = nil
	for _, name := range []string{lengthHeader, "X-Amz-Trailer", "X-Amz-Sdk-Checksum-Algorithm"} {
		out.Header.Del(name)
	}
	var encodings []string
	for encoding := range strings.SplitSeq(out.Header.Get("Content-Encoding"), ",") {
		encoding = strings.TrimSpace(encoding)
		if encoding != "" && encoding != "aws-chunked" {
			encodings = append(encodings, encoding)
		}
	}
	out.Header.Del("Content-Encoding")
	if len(encodings) > 0 {
		out.Header.Set("Content-Encoding", strings.Join(encodings, ","))
	}
	out.Header.Set(payloadHeader, unsigned)
	return nil
}
