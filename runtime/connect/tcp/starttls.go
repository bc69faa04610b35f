package tcp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/abi"
)

// A guest connects before its TLS library knows of the connection, and any port can have TLS. So it asks
// for TLS in its first bytes, in place of a handshake. See abi.TLSRequest.

// tlsRequest is what a guest asks for.
type tlsRequest struct {
	serverName string // empty for the host of the stream
	verify     bool
}

// tlsStart connects the two directions of a session while TLS starts.
type tlsStart struct {
	asked chan tlsRequest
	done  chan net.Conn // is closed without a value after a failure
}

// maxRequest is longer than a request with the longest name of a server.
const maxRequest = 512

func parseRequest(b []byte) (r tlsRequest, ok bool) {
	line, isRequest := strings.CutPrefix(string(b), abi.TLSRequest)
	line, isLine := strings.CutSuffix(line, "\n")
	mode, name, _ := strings.Cut(line, " ")
	return tlsRequest{serverName: name, verify: mode != abi.TLSRequire}, isRequest && isLine
}

// sendFirst passes on the guest's first bytes, or waits for TLS if they ask for it. It returns the
// connection for all further bytes, or nil if the session has ended.
func (s *session) sendFirst(guest net.Conn, start *tlsStart) net.Conn {
	if s.offered == nil {
		return s.conn
	}
	first := make([]byte, maxRequest)
	n, err := guest.Read(first)
	if r, ok := parseRequest(first[:n]); ok {
		start.asked <- r
		_ = s.conn.SetReadDeadline(time.Unix(1, 0)) // fails only if it is closed, which also ends the other direction
		return <-start.done
	}
	if _, failed := s.conn.Write(first[:n]); failed != nil || err != nil {
		return nil
	}
	return s.conn
}

// continueWithTLS performs the handshake, answers the guest, and then copies what the system sends.
func (s *session) continueWithTLS(ctx context.Context, guest net.Conn, start *tlsStart) error {
	r := <-start.asked
	config := s.offered.Clone()
	config.ServerName, config.InsecureSkipVerify = cmp.Or(r.serverName, config.ServerName), !r.verify // the task's own choice
	_ = s.conn.SetReadDeadline(time.Time{})                                                           // the handshake notices a closed connection
	secure := tls.Client(s.conn, config)
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	failed := secure.HandshakeContext(ctx)
	if _, err := io.WriteString(guest, abi.TLSAnswer+answerFor(failed)+"\n"); err != nil || failed != nil {
		return err
	}
	start.done <- secure
	_, err := io.Copy(leavingGuest{guest}, secure)
	return err
}

// answerFor describes the end of a handshake in one line, without addresses.
func answerFor(err error) string {
	if err == nil {
		return abi.TLSDone
	}
	word := abi.TLSFailed
	if certificate, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		word, err = abi.TLSCertificate, certificate.Err
	} else if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return fmt.Sprintf("%s %.300s", word, strings.ReplaceAll(err.Error(), "\n", " "))
}
