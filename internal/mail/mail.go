// Package mail sends text messages through an SMTP server. Its callers decide
// about the text and the recipients.
package mail

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"time"

	mail "github.com/wneessen/go-mail"

	"github.com/windrow-dev/windrow/internal/egress"
)

// Security defines how the connection to a server is encrypted.
type Security uint8

// Values of Security. With encryption, the server needs a valid certificate for
// its host.
const (
	StartTLS Security = iota // encrypt before anything is sent; refuse a server without STARTTLS
	Implicit                 // encrypt from the first byte
	Clear                    // no encryption; passwords are then refused
)

// Server contains the address and the credentials of an SMTP server.
type Server struct {
	Host            string
	Port            int
	Security        Security
	Login, Password string      // empty if the server needs no login
	TLS             *tls.Config // nil verifies the certificate with the roots of the Sender
}

// Message is an e-mail.
type Message struct {
	// ID identifies a message that is sent repeatedly. It consists of letters,
	// digits, dots and dashes.
	ID      string
	From    string
	To      []string
	Subject string
	Text    string // plain text in UTF-8
}

// Sender sends messages through servers that its guard allows.
type Sender struct {
	Guard egress.Guard
	// Roots contains the trusted certificate authorities. Nil means those of
	// the system.
	Roots *x509.CertPool
}

// accepted is the SMTP status of an accepted message.
const accepted = 250

// defaultTime limits an attempt whose context has no deadline.
const defaultTime = time.Minute

// Send sends a message. It returns the server's last status, which is 250 for
// an accepted message and 0 without a response. Either all recipients get the
// message, or none.
func (s *Sender) Send(ctx context.Context, to *Server, m *Message) (status int, err error) {
	msg, err := write(m)
	if err != nil {
		return 0, err
	}
	within := defaultTime
	if end, ok := ctx.Deadline(); ok {
		within = time.Until(end)
	}
	if within <= 0 {
		return 0, context.DeadlineExceeded
	}
	line := &line{sender: s, server: to}
	defer line.close()
	defer context.AfterFunc(ctx, line.close)()
	client, err := mail.NewClient(to.Host, options(to, within, line, s.config(to))...)
	if err != nil {
		return 0, err
	}
	err = client.DialAndSendWithContext(ctx, msg)
	if msg.IsDelivered() { // later errors do not affect the message
		return accepted, nil
	}
	if err == nil {
		err = errors.New("the server did not confirm the mail")
	}
	if ctx.Err() != nil {
		return 0, ctx.Err()
	}
	if refused, ok := errors.AsType[*mail.SendError](err); ok {
		status = refused.ErrorCode()
	}
	return status, err
}

func (s *Sender) config(to *Server) *tls.Config {
	if to.TLS != nil {
		return to.TLS
	}
	return &tls.Config{ServerName: to.Host, MinVersion: tls.VersionTLS12, RootCAs: s.Roots}
}

func options(to *Server, within time.Duration, line *line, config *tls.Config) []mail.Option {
	policy := mail.TLSMandatory
	if to.Security != StartTLS {
		policy = mail.TLSOpportunistic // on an encrypted connection, the server does not offer STARTTLS
	}
	if to.Security == Clear {
		policy = mail.NoTLS
	}
	o := []mail.Option{mail.WithPort(to.Port), mail.WithTimeout(within),
		mail.WithTLSConfig(config), mail.WithTLSPolicy(policy), mail.WithDialContextFunc(line.dial)}
	if to.Login != "" || to.Password != "" {
		o = append(o, mail.WithSMTPAuth(mail.SMTPAuthAutoDiscover), mail.WithUsername(to.Login), mail.WithPassword(to.Password))
	}
	return o
}

func write(m *Message) (*mail.Msg, error) {
	msg := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := msg.From(m.From); err != nil {
		return nil, fmt.Errorf("the sender's address: %w", err)
	}
	if err := msg.To(m.To...); err != nil {
		return nil, fmt.Errorf("the recipients' addresses: %w", err)
	}
	msg.Subject(oneLine(m.Subject))
	msg.SetDate()
	_, domain, _ := strings.Cut(m.From, "@")
	msg.SetMessageIDWithValue(m.ID + "@" + domain)
	msg.SetGenHeader("Auto-Submitted", "auto-generated") // prevents automatic replies
	msg.SetBodyString(mail.TypeTextPlain, m.Text)
	return msg, nil
}

// oneLine removes control characters, so that a text cannot add a header.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r >= 0x7f && r < 0xa0 || r == '\u2028' || r == '\u2029' {
			return ' '
		}
		return r
	}, text)
}
