// Package session lets the streams of a function outlive its waits, and commits its transactions in PostgreSQL exactly once.
// It runs in the sandbox process, on the guest's thread, and can send nothing that the guest could not send. See DESIGN.md.
package session

import (
	"bytes"
	"errors"
	"slices"
)

// Conn is the stream of a session. Its methods wait, and end the attempt at its deadline.
type Conn interface {
	// Open replaces the stream by a new one, for an argument of CONNECT.
	Open(request []byte) error
	// Transfer sends or receives some bytes, so that neither side waits for the other. Its error is ErrLost. The received bytes
	// are valid until the next call.
	Transfer(out []byte) (unsent, in []byte, err error)
	Close()
	IsOpen() bool
}

// Session follows the protocol of one stream. Its exported fields are stored in records, as JSON.
type Session struct {
	Request []byte `json:"request"`
	// Unread has bytes that the guest receives before those of the stream.
	Unread []byte `json:"unread,omitempty"`
	// Lost reports that a new stream could not continue the session.
	Lost     bool      `json:"lost,omitempty"`
	HTTP     bool      `json:"http,omitempty"`
	Postgres *postgres `json:"postgres,omitempty"`
	MySQL    *mysql    `json:"mysql,omitempty"`

	Conn    Conn   `json:"-"`
	begun   bool   // the first bytes have shown the protocol
	awaited bool   // the guest has sent bytes, and received none since
	outage  Outage // kept when the protocol's state is forgotten
}

// ErrLost reports that the guest must see a lost connection.
var ErrLost = errors.New("the connection was lost")

// New returns the session of a stream that CONNECT has opened with an argument.
func New(c Conn, arg []byte) *Session {
	request, first, _ := bytes.Cut(arg, []byte{0})
	s := &Session{Conn: c, Request: bytes.Clone(request)}
	s.Sent(first)
	return s
}

// Sent follows bytes of the guest that the stream has accepted.
func (s *Session) Sent(p []byte) {
	if len(p) == 0 {
		return
	}
	if !s.begun {
		s.begun, s.HTTP = true, isHTTPRequest(p)
		if isPostgresStart(p) {
			s.Postgres = &postgres{}
		}
	}
	s.awaited = true
	switch {
	case s.Postgres != nil:
		s.Postgres.sent(p)
	case s.MySQL != nil:
		s.MySQL.sent(p)
	}
}

// Received follows bytes from the stream. None means its end, or an error.
func (s *Session) Received(p []byte) {
	if !s.begun && isMySQLGreeting(p) {
		s.MySQL = &mysql{}
	}
	s.begun, s.awaited = true, false
	if len(p) == 0 {
		if s.Postgres != nil {
			s.Postgres.disconnected(ErrLost)
		}
		s.forget()
	} else if s.Postgres != nil {
		s.Postgres.received(p)
	}
}

func isHTTPRequest(p []byte) bool {
	method, _, _ := bytes.Cut(p[:min(len(p), 8)], []byte(" "))
	return slices.Contains([]string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}, string(method))
}

func (s *Session) forget() {
	s.outage = s.Outage()
	s.Lost, s.Postgres, s.MySQL = true, nil, nil
}

// lose closes the stream for good.
func (s *Session) lose() {
	s.forget()
	s.Conn.Close()
}

// Save prepares the session for a wait. Its error says why the function cannot wait now. After ErrLost it can,
// and the guest finds the connection closed afterwards.
func (s *Session) Save() (err error) {
	switch {
	case !s.Conn.IsOpen():
	case s.Postgres != nil:
		err = s.Postgres.save(s)
	case s.MySQL != nil && !s.awaited:
		err = s.MySQL.save(s)
	default:
		s.Lost = s.awaited
	}
	if errors.Is(err, ErrLost) {
		s.lose()
	}
	return err
}

var errTransaction = errors.New("a task cannot wait inside a transaction: commit or roll back first, or use autocommit")

// IsIdle reports whether a session without a stream looks like a connection on which nothing arrives. All others look lost, which
// makes the clients of HTTP and Redis connect again.
func (s *Session) IsIdle() bool { return s.Postgres != nil || s.MySQL != nil && !s.Lost }

// Reopen gives a session a new stream, before the guest sends its next bytes.
func (s *Session) Reopen(next []byte) (err error) {
	s.begun = true
	switch {
	case s.Lost, s.Postgres != nil && string(next) == terminateMessage, s.MySQL != nil && mysqlLooksBack.Match(next):
		err = ErrLost
	case s.Postgres != nil:
		err = s.Postgres.reopen(s)
	case s.MySQL != nil:
		err = s.MySQL.reopen(s)
	case s.HTTP && isHTTPRequest(next):
		err = s.Conn.Open(s.Request)
	default:
		err = ErrLost
	}
	if err != nil {
		s.lose()
	}
	return err
}

// splitter divides bytes into messages, whichever pieces they arrive in.
type splitter struct {
	message []byte // its start
	left    int    // bytes of it that are still to come after its head
}

// maxKept is the number of bytes of a message that a splitter keeps.
const maxKept = 1 << 20

// next reads from p up to the end of a message, which it then returns. measure returns the number of bytes after the
// head, and whether they are needed.
func (s *splitter) next(p []byte, head int, measure func(head []byte) (size int, keep bool)) (message, rest []byte) {
	missing := max(0, head-len(s.message))
	s.message = append(s.message, p[:min(missing, len(p))]...)
	if len(p) < missing {
		return nil, nil
	}
	size, keep := measure(s.message)
	if missing > 0 {
		p, s.left = p[missing:], max(size, 0)
	}
	n := min(s.left, len(p))
	if keep {
		s.message = append(s.message, p[:min(n, maxKept-len(s.message))]...)
	}
	s.left -= n
	if s.left == 0 {
		message, s.message = s.message, s.message[:0]
	}
	return message, p[n:]
}
