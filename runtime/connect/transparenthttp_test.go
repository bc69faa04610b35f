package connect_test

import (
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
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
			return []exchange{{httpMessage(r, line+"\r\nAccept-Encoding: identity\r\nAuthorization: Bearer "+httpToken, request), httpMessage(r, status, answer)}}
		})
		want := playHTTP(t, r, traffic, func(to *connect.Target) net.Conn { return dialDirectly(t, to) })
		got := playHTTP(t, r, traffic, func(to *connect.Target) net.Conn { return dialHost(t, "http", to) })
		for i := range want {
			if got[i] != want[i] {
				t.Fatalf("message %d is\n%.2000s\nbut directly\n%.2000s", i, got[i], want[i])
			}
		}
	})
}

const httpToken = "k7f3q9x2m5-t0ken"

// httpMessage returns a request or a response with random headers and a random body.
func httpMessage(r *random, start string, size int) []byte {
	b := []byte(start + "\r\n" + oneOf(r, "", "Content-Type: application/json\r\n", "Content-Type: image/png\r\n", "Content-Type: text/event-stream\r\n"))
	for range r.size(10) {
		b = fmt.Appendf(b, "%s: %x\r\n", oneOf(r, "X-Order", "x-lower", "Cookie", "Set-Cookie", "ETag", "X-Forwarded-For"), r.bytes(r.size(500)))
	}
	body := r.bytes(size)
	if size > len(httpToken) { // almost the credential
		copy(body[r.IntN(size-len(httpToken)):], httpToken[:len(httpToken)-1]+"~")
	}
	if r.IntN(2) == 0 {
		return append(fmt.Appendf(b, "Content-Length: %d\r\n\r\n", size), body...)
	}
	b = append(b, "Trailer: X-Sum\r\nTransfer-Encoding: chunked\r\n\r\n"...)
	for _, n := range r.split(size) {
		if n > 0 {
			b, body = append(append(fmt.Appendf(b, "%x\r\n", n), body[:n]...), "\r\n"...), body[n:]
		}
	}
	return fmt.Appendf(b, "0\r\nX-Sum: %d\r\n\r\n", size)
}

// playHTTP sends the traffic, and describes each message as it has arrived.
func playHTTP(t *testing.T, r *random, traffic []exchange, dial func(*connect.Target) net.Conn) (arrived []string) {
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
				received <- describeHTTP(request.Method+" "+request.RequestURI, request.Header, request.Body, &request.Trailer)
			}
		}()
	})
	to.Login, to.Password, to.Token = "", "", httpToken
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
