package smtp

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
)

// maxLine limits the commands of a guest, in bytes.
const maxLine = 8 << 10

// conversation speaks SMTP with one guest.
type conversation struct {
	*session
	in    *bufio.Reader
	out   net.Conn
	lease *pool.Lease[*relay]
	stop  func() bool // ends the watch that closes the relay at the end of ctx
	begun bool        // a message is being prepared
	// broken reports that the relay cannot be used again.
	broken bool
}

func newConversation(guest net.Conn, s *session) *conversation {
	return &conversation{session: s, in: bufio.NewReaderSize(guest, maxLine), out: guest}
}

// errQuit reports that the guest has ended the conversation.
var errQuit = errors.New("the guest has said QUIT")

func (c *conversation) serve(ctx context.Context) error {
	if c.failed != nil {
		return c.reply(421, "windrow: connection "+c.to.Name+": "+c.explain(c.failed))
	}
	c.use(ctx, c.first)
	if err := c.reply(220, "windrow ESMTP"); err != nil {
		return err
	}
	for {
		line, err := c.line()
		if err == nil {
			err = c.handle(ctx, line)
		}
		switch {
		case errors.Is(err, errQuit), errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}

// use continues with a connection to the mail server.
func (c *conversation) use(ctx context.Context, lease *pool.Lease[*relay]) {
	c.lease, c.broken = lease, false
	c.stop = context.AfterFunc(ctx, func() { _ = lease.Conn.Close() })
}

// leave returns the connection to the mail server.
func (c *conversation) leave() {
	if c.lease == nil {
		return
	}
	if !c.stop() || c.broken {
		c.lease.Drop()
	} else if err := c.lease.Keep(); err != nil {
		c.log.Debug("failed to reset a connection to a mail server", "connection", c.to.Name, "err", err)
	}
	c.lease = nil
}

// explain returns the text of an error for the guest, and reports it as a refusal if it is one.
func (c *conversation) explain(err error) string {
	connect.RefuseIfDenied(c.out, c.to.Name, err)
	if busy, ok := errors.AsType[*pool.BusyError](err); ok {
		return busy.Error()
	}
	e := connect.Explain(err)
	c.log.Warn("failed to connect to a mail server for a task", "namespace", c.to.Namespace, "connection", c.to.Name, "err", err)
	return e.Message
}

// line reads a command without its end.
func (c *conversation) line() (string, error) {
	raw, err := c.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		_ = c.reply(500, "line too long")
		return "", errQuit
	}
	return strings.TrimRight(string(raw), "\r\n"), err
}

// reply sends a response, which can have several lines.
func (c *conversation) reply(code int, text string) error {
	var b strings.Builder
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		separator := "-"
		if i == len(lines)-1 {
			separator = " "
		}
		fmt.Fprintf(&b, "%d%s%s\r\n", code, separator, line)
	}
	_, err := io.WriteString(c.out, b.String())
	return err
}

// handle carries out a command. The host answers what concerns only the guest, and passes
// on what concerns the message.
func (c *conversation) handle(ctx context.Context, line string) error {
	if strings.ContainsFunc(line, func(r rune) bool { return r < ' ' || r == 0x7f }) {
		return c.reply(501, "the command contains control characters")
	}
	verb, rest, _ := strings.Cut(line, " ")
	switch strings.ToUpper(verb) {
	case "EHLO":
		return c.reply(250, c.extensions())
	case "HELO":
		return c.reply(250, "windrow")
	case "AUTH":
		return c.authenticate(rest)
	case "STARTTLS":
		if !c.to.HostTLS {
			return c.reply(502, "leave out STARTTLS: the host encrypts the connection to the mail server")
		}
		return c.reply(220, "ready") // the guest continues without a handshake
	case "MAIL":
		return c.begin(ctx, line)
	case "RCPT":
		return c.pass(line)
	case "DATA":
		return c.data()
	case "RSET":
		c.begun = false
		return c.pass(line)
	case "NOOP":
		return c.reply(250, "OK")
	case "VRFY":
		return c.reply(252, "send the message to find out")
	case "QUIT":
		_ = c.reply(221, "bye")
		return errQuit
	}
	return c.reply(502, "unknown command")
}

// passed lists the extensions that work if the host passes on the parameters of MAIL and
// RCPT.
var passed = []string{"8BITMIME", "DSN", "ENHANCEDSTATUSCODES", "LIMITS", "REQUIRETLS", "SIZE", "SMTPUTF8"}

// extensions returns the response to EHLO.
func (c *conversation) extensions() string {
	lines := []string{"windrow", "PIPELINING", "AUTH PLAIN LOGIN"}
	if c.to.HostTLS {
		lines = append(lines, "STARTTLS")
	}
	for _, name := range passed {
		if parameters, ok := c.lease.Conn.Extension(name); ok {
			lines = append(lines, strings.TrimSpace(name+" "+parameters))
		}
	}
	return strings.Join(lines, "\n")
}

// authenticate accepts any login, because the host has already logged in.
func (c *conversation) authenticate(rest string) error {
	mechanism, initial, _ := strings.Cut(rest, " ")
	var prompts []string // in base64
	switch strings.ToUpper(mechanism) {
	case "PLAIN":
		prompts = []string{""}
	case "LOGIN":
		prompts = []string{"VXNlcm5hbWU6", "UGFzc3dvcmQ6"}
	default:
		return c.reply(504, "use AUTH PLAIN with any password")
	}
	if initial != "" {
		prompts = prompts[1:]
	}
	for _, prompt := range prompts {
		if err := c.reply(334, prompt); err != nil {
			return err
		}
		answer, err := c.line()
		if err != nil {
			return err
		}
		if answer == "*" {
			return c.reply(501, "cancelled")
		}
	}
	return c.reply(235, "the host has logged in")
}

// begin starts a message. If the mail server has ended the connection in the meantime, it
// takes another one.
func (c *conversation) begin(ctx context.Context, line string) error {
	for again := !c.begun; ; again = false {
		var a answer
		var err error
		if !again || c.lease.Conn.Alive() {
			a, err = c.do(line)
		}
		if a.code != 0 && a.code != 421 || !again {
			c.begun = c.begun || a.code == 250
			return c.forward(a, err)
		}
		c.broken = true
		c.leave()
		lease, err := c.relays.Get(ctx, c.to)
		if err != nil {
			_ = c.reply(421, "windrow: connection "+c.to.Name+": "+c.explain(err))
			return errQuit
		}
		c.use(ctx, lease)
	}
}

// pass sends a command to the mail server, and its response to the guest.
func (c *conversation) pass(line string) error { return c.forward(c.do(line)) }

func (c *conversation) do(line string) (answer, error) {
	a, err := c.lease.Conn.do(line)
	c.broken = c.broken || err != nil || a.code == 421
	return a, err
}

// forward sends the response of the mail server to the guest.
func (c *conversation) forward(a answer, err error) error {
	if err != nil {
		c.log.Warn("lost the connection to a mail server", "connection", c.to.Name, "err", err)
		_ = c.reply(421, "windrow: the connection to the mail server was lost: send the message again")
		return errQuit
	}
	return c.reply(a.code, a.text)
}

// data streams a message to the mail server.
func (c *conversation) data() error {
	a, err := c.do("DATA")
	if err != nil || a.code != 354 {
		return c.forward(a, err)
	}
	if err := c.reply(a.code, a.text); err != nil {
		c.broken = true
		return err
	}
	to := c.lease.Conn.Text().W
	if err := copyMessage(to, c.in); err != nil {
		c.broken = true // the mail server has an unfinished message
		return err
	}
	err = to.Flush()
	if err == nil {
		a, err = c.lease.Conn.response()
	}
	c.broken = c.broken || err != nil || a.code == 421
	c.begun = false
	return c.forward(a, err)
}

// copyMessage copies the text after DATA, with the line that ends it. It returns the errors of from.
// Those of to appear when the caller flushes it.
//
// Only \r\n.\r\n ends a message, and valid messages pass unchanged. Servers disagree whether a single \r
// or \n ends a line. So each becomes \r\n, and a dot beside one is escaped: otherwise a text could end
// its message and send commands.
func copyMessage(to *bufio.Writer, from *bufio.Reader) error {
	for proper := true; ; { // whether the line before has ended with \r\n
		start, err := from.Peek(len(".\r\n")) // the end is still to come
		if err != nil {
			return err
		}
		last := proper && string(start) == ".\r\n"
		if !last && start[0] == '.' && start[1] != '.' && (!proper || start[1] == '\r' || start[1] == '\n') {
			_ = to.WriteByte('.')
		}
		if proper, err = copyLine(to, from); err != nil || last {
			return err
		}
	}
}

// copyLine copies a line, and reports whether it has ended with \r\n.
func copyLine(to *bufio.Writer, from *bufio.Reader) (proper bool, err error) {
	for {
		if _, err := from.Peek(len("\r\n")); err != nil {
			return false, err
		}
		part, _ := from.Peek(from.Buffered()) // cannot fail for buffered bytes
		end := bytes.IndexAny(part[:len(part)-1], "\r\n")
		if end < 0 {
			_, _ = to.Write(part[:len(part)-1])
			_, _ = from.Discard(len(part) - 1)
			continue
		}
		_, _ = to.Write(part[:end])
		_, _ = to.WriteString("\r\n")
		proper = part[end] == '\r' && part[end+1] == '\n'
		if proper {
			end++
		}
		_, _ = from.Discard(end + 1)
		return proper, nil
	}
}
