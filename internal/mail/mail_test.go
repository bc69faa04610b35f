package mail_test

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-smtp"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/mail"
	"github.com/windrow-dev/windrow/internal/mail/mailbox"
)

func loopback(t *testing.T) egress.Guard {
	t.Helper()
	allow, err := egress.ParseAllow([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	return egress.Guard{Allow: allow}
}

func letter() *mail.Message {
	return &mail.Message{ID: "windrow.1", From: "windrow@example.com", To: []string{"ops@example.com", "team@example.com"}, Subject: "Task ü.main failed", Text: "Error\n\n.\nµ"}
}

func TestSend_supportsEveryServer(t *testing.T) {
	for name, x := range map[string]struct {
		box      mailbox.Options
		security mail.Security
		password string
		host     string
		strange  bool // the server's certificate is not trusted
		fault    string
	}{
		"starttls":                    {box: mailbox.Options{Password: "pw"}, password: "pw"},
		"implicit":                    {box: mailbox.Options{Password: "pw", Implicit: true}, security: mail.Implicit, password: "pw"},
		"in the clear":                {security: mail.Clear},
		"wrong password":              {box: mailbox.Options{Password: "pw"}, password: "no", fault: "Authentication failed"},
		"no password":                 {box: mailbox.Options{Password: "pw"}, fault: "authenticate first"},
		"password in the clear":       {box: mailbox.Options{Password: "pw"}, security: mail.Clear, password: "pw", fault: "AUTH"},
		"certificate of a stranger":   {strange: true, fault: "certificate"},
		"implicit of a stranger":      {box: mailbox.Options{Implicit: true}, security: mail.Implicit, strange: true, fault: "certificate"},
		"certificate of another host": {host: "localhost", fault: "certificate"},
	} {
		t.Run(name, func(t *testing.T) {
			box := mailbox.Start(t, x.box)
			s := &mail.Sender{Guard: loopback(t), Roots: box.Roots}
			if x.strange {
				s.Roots = nil
			}
			to := &mail.Server{Host: "127.0.0.1", Port: box.Port, Security: x.security, Password: x.password}
			if x.password != "" {
				to.Login = "me"
			}
			if x.host != "" {
				to.Host = x.host
			}
			status, err := s.Send(t.Context(), to, letter())
			got := box.Mails()
			if x.fault != "" {
				if err == nil || !strings.Contains(err.Error(), x.fault) || len(got) != 0 {
					t.Errorf("%d, %v, %d mails; want an error with %q", status, err, len(got), x.fault)
				}
				return
			}
			if err != nil || status != 250 || len(got) != 1 {
				t.Fatalf("%d, %v, %d mails", status, err, len(got))
			}
			if m := got[0]; m.From != "windrow@example.com" || !slices.Equal(m.To, letter().To) || strings.TrimSpace(m.Text) != letter().Text ||
				m.Header.Get("Message-Id") != "<windrow.1@example.com>" || m.Header.Get("Auto-Submitted") != "auto-generated" {
				t.Errorf("%+v", m)
			}
		})
	}
}

func TestSend_preventsHeaderInjection(t *testing.T) {
	box := mailbox.Start(t, mailbox.Options{})
	s := &mail.Sender{Guard: loopback(t), Roots: box.Roots}
	to := &mail.Server{Host: "127.0.0.1", Port: box.Port}
	for _, end := range []string{"\r\n", "\n", "\r", "\u2028", "\u0085", "\x00"} {
		m := letter()
		m.Subject = "failed" + end + "Bcc: evil@example.com" + end + end + strings.Repeat("long ", 60) + end + "X-Evil: 1"
		m.Text = "a" + end + "." + end + "MAIL FROM:<evil@example.com>" + end
		if _, err := s.Send(t.Context(), to, m); err != nil {
			t.Errorf("%q: %v", end, err)
		}
	}
	got := box.Mails()
	if len(got) != 6 {
		t.Fatalf("%d mails", len(got))
	}
	for _, m := range got {
		if m.Header.Get("Bcc")+m.Header.Get("X-Evil") != "" || len(m.To) != 2 || !strings.Contains(m.Text, "MAIL FROM") || !strings.Contains(m.Header.Get("Subject"), "Bcc") {
			t.Errorf("%+v", m)
		}
	}
	for _, bad := range []string{"ops@example.com\r\nBcc: evil@example.com", "ops@example.com>\r\nRCPT TO:<evil@example.com", ""} {
		m := letter()
		m.To = []string{bad}
		if _, err := s.Send(t.Context(), to, m); err == nil {
			t.Errorf("%q is an address", bad)
		}
	}
}

func TestSend_reportsRefusals(t *testing.T) {
	box := mailbox.Start(t, mailbox.Options{Refuse: func(to string) error {
		if to == "team@example.com" {
			return &smtp.SMTPError{Code: 550, Message: "no such user"}
		}
		return nil
	}})
	to := &mail.Server{Host: "127.0.0.1", Port: box.Port}
	s := &mail.Sender{Guard: loopback(t), Roots: box.Roots}
	if status, err := s.Send(t.Context(), to, letter()); status != 550 || err == nil || !strings.Contains(err.Error(), "no such user") || len(box.Mails()) != 0 {
		t.Errorf("%d, %v, %d mails", status, err, len(box.Mails()))
	}
	if _, err := (&mail.Sender{Roots: box.Roots}).Send(t.Context(), to, letter()); !errors.Is(err, egress.ErrRefused) {
		t.Errorf("loopback is reached: %v", err)
	}
}

// TestConnect_limitsAnswers uses a server whose answer never ends.
func TestConnect_limitsAnswers(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	go func() {
		c, err := ln.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		_, _ = io.WriteString(c, "220 ready\r\n")
		_, _ = io.Copy(c, endless("250-more\r\n")) // until the client leaves
	}()
	s := &mail.Sender{Guard: loopback(t)}
	_, err = s.Connect(t.Context(), &mail.Server{Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port, Security: mail.Clear})
	if err == nil || !strings.Contains(err.Error(), "too long an answer") {
		t.Error(err)
	}
}

// endless repeats a text.
type endless string

func (e endless) Read(p []byte) (int, error) { return copy(p, e), nil }

func TestSend_timesOut(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	to := &mail.Server{Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		if conn, err := ln.Accept(); err == nil {
			defer conn.Close()
			cancel()
			_, _ = conn.Read(make([]byte, 1)) // until the client disconnects
		}
	}()
	begun := time.Now()
	if _, err := (&mail.Sender{Guard: loopback(t)}).Send(ctx, to, letter()); !errors.Is(err, context.Canceled) || time.Since(begun) > 20*time.Second {
		t.Errorf("%v after %s", err, time.Since(begun))
	}
}
