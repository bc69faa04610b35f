package connect_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// TestHTTP_carriesMessagesUnchanged verifies that a client and a system receive the same messages, directly and through
// the host. The host can change the order of headers and the chunks of a body.
func TestHTTP_carriesMessagesUnchanged(t *testing.T) {
	eachCase(t, func(t *testing.T, r *random, size int) {
		traffic := r.exchanges(size, func(request, answer int) []exchange {
			line := fmt.Sprintf("%s /%x/a%%2Fb?q=%x;a=%%zz&b HTTP/1.1\r\nHost: x", oneOf(r, "POST", "PUT", "PATCH", "REPORT"), r.bytes(r.size(50)+1), r.bytes(r.size(50)))
			status := fmt.Sprintf("HTTP/1.1 %d Any\r\nDate: Sat, 26 Dec 2026 12:00:00 GMT", oneOf(r, 200, 201, 206, 404, 500))
			line += "\r\nAccept-Encoding: identity\r\nAuthorization: Bearer " + httpToken
			return []exchange{{httpMessage(r, line, nearCredential(r, request), true), httpMessage(r, status, nearCredential(r, answer), true)}}
		})
		compareHTTP(t, r, "http", traffic, func(request *http.Request) string { return request.RequestURI })
	})
}

// TestAWS_carriesMessagesUnchanged does the same for S3 and for a service whose bodies the host reads to sign them.
func TestAWS_carriesMessagesUnchanged(t *testing.T) {
	eachCase(t, func(t *testing.T, r *random, size int) {
		traffic := r.exchanges(size, func(request, answer int) []exchange {
			service, body, more := "s3", r.bytes(request), "X-Amz-Content-Sha256: UNSIGNED-PAYLOAD"
			switch kind := r.IntN(4); {
			case kind == 0 && request <= 16<<20:
				service, more = "sqs", "X-Amz-Target: AmazonSQS.SendMessage"
			case kind == 1:
				more = fmt.Sprintf("X-Amz-Content-Sha256: %x", sha256.Sum256(body))
			case kind == 2:
				more = fmt.Sprint("X-Amz-Content-Sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER\r\nContent-Encoding: aws-chunked\r\nX-Amz-Decoded-Content-Length: ", request)
				body = append(appendChunks(r, nil, body), "\r\n"...)
			}
			line := fmt.Sprintf("%s /b//%s?uploads&q=%s HTTP/1.1\r\nHost: x\r\nAccept-Encoding: identity\r\nAuthorization: Credential=k/20270131/eu-west-1/%s/aws4_request,\r\n%s",
				oneOf(r, "PUT", "POST"), url.PathEscape(string(r.bytes(r.size(50)))), url.QueryEscape(string(r.bytes(r.size(50)))), service, more)
			status := fmt.Sprintf("HTTP/1.1 %d Any\r\nDate: Sat, 26 Dec 2026 12:00:00 GMT\r\nx-amz-meta-id: 7", oneOf(r, 200, 206, 404, 500))
			return []exchange{{httpMessage(r, line, body, false), httpMessage(r, status, nearCredential(r, answer), true)}}
		})
		compareHTTP(t, r, "aws", traffic, func(request *http.Request) string {
			if request.Header.Get("Content-Encoding") == "aws-chunked" {
				framed, _ := io.ReadAll(request.Body) // the checksum shows a missing part
				request.Body = io.NopCloser(httputil.NewChunkedReader(bytes.NewReader(framed)))
			}
			for _, name := range []string{"Authorization", "X-Amz-Date", "X-Amz-Content-Sha256", // the signature
				"Content-Length", "Content-Encoding", "X-Amz-Decoded-Content-Length"} { // the chunks
				request.Header.Del(name)
			}
			return fmt.Sprintf("%q %q", request.URL.Path, request.URL.Query())
		})
	})
}

// compareHTTP plays the traffic directly and through the host. normalize returns the target of a request, and
// removes from it what the protocol changes.
func compareHTTP(t *testing.T, r *random, protocol string, traffic []exchange, normalize func(*http.Request) string) {
	want := playHTTP(t, r, traffic, normalize, func(to *connect.Target) net.Conn { return dialDirectly(t, to) })
	got := playHTTP(t, r, traffic, normalize, func(to *connect.Target) net.Conn { return dialHost(t, protocol, to) })
	for i := range want {
		if got[i] != want[i] {
			t.Fatalf("message %d is\n%.2000s\nbut directly\n%.2000s", i, got[i], want[i])
		}
	}
}

const httpToken = "k7f3q9x2m5-t0ken"

// nearCredential returns a random body with almost the credential.
func nearCredential(r *random, size int) []byte {
	body := r.bytes(size)
	if size > len(httpToken) {
		copy(body[r.IntN(size-len(httpToken)):], httpToken[:len(httpToken)-1]+"~")
	}
	return body
}

// httpMessage returns a request or a response with random headers.
func httpMessage(r *random, start string, body []byte, trailer bool) []byte {
	b := []byte(start + "\r\n" + oneOf(r, "", "Content-Type: application/json\r\n", "Content-Type: image/png\r\n", "Content-Type: text/event-stream\r\n"))
	for range r.size(10) {
		b = fmt.Appendf(b, "%s: %x\r\n", oneOf(r, "X-Order", "x-lower", "Cookie", "Set-Cookie", "ETag", "X-Forwarded-For"), r.bytes(r.size(500)))
	}
	switch {
	case r.IntN(2) == 0:
		return append(fmt.Appendf(b, "Content-Length: %d\r\n\r\n", len(body)), body...)
	case trailer:
		return fmt.Appendf(appendChunks(r, append(b, "Trailer: X-Sum\r\nTransfer-Encoding: chunked\r\n\r\n"...), body), "X-Sum: %d\r\n\r\n", len(body))
	}
	return append(appendChunks(r, append(b, "Transfer-Encoding: chunked\r\n\r\n"...), body), "\r\n"...)
}

// appendChunks appends a body in random chunks, up to the trailers.
func appendChunks(r *random, b, body []byte) []byte {
	for _, n := range r.split(len(body)) {
		if n > 0 {
			b, body = append(append(fmt.Appendf(b, "%x\r\n", n), body[:n]...), "\r\n"...), body[n:]
		}
	}
	return append(b, "0\r\n"...)
}

// playHTTP sends the traffic, and describes each message as it has arrived.
func playHTTP(t *testing.T, r *random, traffic []exchange, normalize func(*http.Request) string, dial func(*connect.Target) net.Conn) (arrived []string) {
	seed, received, answers := r.Uint64(), make(chan string, len(traffic)), make(chan []byte, len(traffic))
	to := brokenSystem(t, func(c net.Conn) {
		go func() {
			defer c.Close()
			for system := newPeer(c, seed); ; system.send(<-answers) {
				request, err := http.ReadRequest(system.in)
				if err != nil {
					return
				}
				request.Header.Del("Connection")
				target := normalize(request)
				received <- describeHTTP(request.Method+" "+target, request.Header, request.Body, &request.Trailer)
			}
		}()
	})
	to.Password, to.Token, to.Extra["services"] = httpToken, httpToken, json.RawMessage(`"s3,sqs"`)
	client := newPeer(dial(to), r.Uint64())
	for _, x := range traffic {
		answers <- x.answer
		client.send(x.request)
		response, err := http.ReadResponse(client.in, nil)
		if err != nil || len(received) == 0 {
			t.Fatalf("%+v, %v, %v", response, client.err, err)
		}
		arrived = append(arrived, <-received, describeHTTP(fmt.Sprint(response.StatusCode), response.Header, response.Body, &response.Trailer))
		_ = response.Body.Close()
	}
	return arrived
}

func describeHTTP(start string, header http.Header, body io.Reader, trailer *http.Header) string {
	sum := crc32.NewIEEE()
	n, err := io.Copy(sum, body)
	return fmt.Sprintf("%s\n%d bytes with the checksum %x, %v\n%q\n%q", start, n, sum.Sum32(), err, *trailer, header)
}
