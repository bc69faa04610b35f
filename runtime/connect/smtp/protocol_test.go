package smtp

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/smtp"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	server "github.com/emersion/go-smtp"
	"go.uber.org/goleak"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/mail/mailbox"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testnode"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// connection returns a connection to a mail server, and a function that opens a stream.
// The streams before it must have ended.
func connection(t testing.TB, box *mailbox.Server, mode string) (*connect.Target, func() net.Conn) {
	t.Helper()
	allow, err := egress.ParseAllow([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	to := &connect.Target{Namespace: "default", Name: "mail", Type: "smtp", Host: "127.0.0.1", Port: box.Port, Login: "me", Password: "pw", HostTLS: true, Extra: map[string]json.RawMessage{}}
	to.Extra["tls"], _ = json.Marshal(mode)
	to.Extra["ca"], _ = json.Marshal(box.CA)
	p := New(connect.Options{Guard: egress.Guard{Allow: allow}, Log: slog.New(slog.DiscardHandler)})
	var served sync.WaitGroup
	t.Cleanup(func() {
		served.Wait()
		_ = p.Close()
	})
	return to, func() net.Conn {
		served.Wait() // so that the connection of the last stream is free
		target := *to
		s, err := p.Open(t.Context(), &target)
		if err != nil {
			t.Fatal(err)
		}
		guest, host := net.Pipe()
		served.Go(func() { _ = s.Serve(context.Background(), host) })
		return guest
	}
}

// answerLines serves one connection as a mail server that answers each line.
func answerLines(t *testing.T, l net.Listener, answer func(line string) string) {
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		fmt.Fprint(conn, "220 ready\r\n")
		for in := bufio.NewScanner(conn); in.Scan(); {
			fmt.Fprint(conn, answer(in.Text()))
		}
	}()
}

// TestProtocol_hidesThePassword uses a server that repeats what it has received.
func TestProtocol_hidesThePassword(t *testing.T) {
	authority := testnode.NewAuthority(t)
	pair, err := tls.LoadX509KeyPair(authority.Issue("127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	ca, err := os.ReadFile(authority.File)
	if err != nil {
		t.Fatal(err)
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12})
	if err != nil {
		t.Fatal(err)
	}
	answerLines(t, l, func(line string) string {
		if strings.HasPrefix(line, "AUTH") {
			return "535 secret-password and " + line + " are wrong\r\n"
		}
		return "250-ready\r\n250 AUTH PLAIN\r\n"
	})
	to, dial := connection(t, &mailbox.Server{Port: l.Addr().(*net.TCPAddr).Port, CA: string(ca)}, "implicit")
	to.Password = "secret-password"
	answer, err := io.ReadAll(dial())
	if text := string(answer); err != nil || !strings.Contains(text, "*** and AUTH PLAIN") || strings.Contains(text, "c2VjcmV0LXBhc3N3b3Jk") || strings.Contains(text, "secret-password") {
		t.Errorf("%s, %v", answer, err)
	}
}

// TestProtocol_serverWithoutTLS verifies that the error says what to do about a server for tests, such as Mailpit.
func TestProtocol_serverWithoutTLS(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	answerLines(t, l, func(string) string { return "250 ready\r\n" })
	to, dial := connection(t, &mailbox.Server{Port: l.Addr().(*net.TCPAddr).Port}, "starttls")
	delete(to.Extra, "ca")
	answer, err := io.ReadAll(dial())
	if err != nil || !strings.Contains(string(answer), "set tls to off") {
		t.Errorf("%s, %v", answer, err)
	}
}

// post sends a message as a guest in Go does.
func post(conn net.Conn, from, to, text string) error {
	c, err := smtp.NewClient(conn, "mail")
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	if err := c.Mail(from); err != nil {
		return err
	}
	for one := range strings.SplitSeq(to, ",") {
		if err := c.Rcpt(one); err != nil {
			return err
		}
	}
	w, err := c.Data()
	if err != nil {
		return err
	}
	if _, err := io.Copy(w, struct{ io.Reader }{strings.NewReader(text)}); err != nil { // in parts
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	return c.Quit()
}

func TestProtocol_sendsMail(t *testing.T) {
	for mode, o := range map[string]mailbox.Options{"starttls": {Password: "pw"}, "implicit": {Password: "pw", Implicit: true}} {
		box := mailbox.Start(t, o)
		_, dial := connection(t, box, mode)
		for i := range 3 {
			if err := post(dial(), "a@example.com", "b@example.com,c@example.com", fmt.Sprintf("Subject: %d\r\n\r\n.\r\n..x\rMAIL\r\n", i)); err != nil {
				t.Fatalf("%s: %v", mode, err)
			}
		}
		mails := box.Mails()
		if len(mails) != 3 || box.Connections() != 1 {
			t.Errorf("%s: %d mails, %d connections", mode, len(mails), box.Connections())
		}
		if m := mails[2]; m.From != "a@example.com" || !slices.Equal(m.To, []string{"b@example.com", "c@example.com"}) || m.Header.Get("Subject") != "2" || m.Text != ".\n..x\nMAIL\n" {
			t.Errorf("%s: %+v", mode, m)
		}
	}
}

func TestProtocol_passesOnRefusals(t *testing.T) {
	box := mailbox.Start(t, mailbox.Options{Password: "pw", Refuse: func(string) error { return &server.SMTPError{Code: 550, Message: "no such user"} }})
	to, dial := connection(t, box, "starttls")
	if err := post(dial(), "a@example.com", "b@example.com", "x"); err == nil || !strings.Contains(err.Error(), "550") || !strings.Contains(err.Error(), "no such user") {
		t.Errorf("an unknown recipient gives %v", err)
	}
	to.Password = "wrong"
	if err := post(dial(), "a@example.com", "b@example.com", "x"); err == nil || !strings.Contains(err.Error(), "wrong password for user me") {
		t.Errorf("a wrong password gives %v", err)
	}
}

// talk sends lines and returns the codes of the responses.
func talk(t *testing.T, conn net.Conn, lines ...string) (codes []string, last string) {
	t.Helper()
	r := bufio.NewReader(conn)
	for _, line := range append([]string{""}, lines...) {
		if line != "" {
			go func() { _, _ = io.WriteString(conn, line+"\r\n") }() // the host can refuse it before its end
		}
		for {
			text, err := r.ReadString('\n')
			if errors.Is(err, io.EOF) {
				return append(codes, "end"), last
			}
			if err != nil {
				t.Fatal(err)
			}
			last += text
			if text[3] == ' ' {
				codes = append(codes, text[:3])
				break
			}
		}
	}
	return codes, last
}

// TestProtocol_answersItself tests what concerns only the guest: any login works, and
// Python's starttls needs no handshake.
func TestProtocol_answersItself(t *testing.T) {
	box := mailbox.Start(t, mailbox.Options{Password: "pw"})
	to, dial := connection(t, box, "starttls")
	for _, x := range []struct {
		lines []string
		want  string
	}{
		{[]string{"EHLO x", "STARTTLS", "EHLO x", "AUTH PLAIN AGEAYg==", "QUIT"}, "220 250 220 250 235 221"},
		{[]string{"HELO x", "AUTH LOGIN", "YQ==", "Yg==", "auth login YQ==", "Yg=="}, "220 250 334 334 235 334 235"},
		{[]string{"AUTH PLAIN", "*", "AUTH CRAM-MD5", "NOOP", "VRFY a", "HELP"}, "220 334 501 504 250 252 502"},
		{[]string{"MAIL FROM:<a@example.com>\rRCPT TO:<b@example.com>", "XCLIENT a", "RCPT TO:<b@example.com>", "DATA", "RSET"}, "220 501 502 502 502 250"},
		{[]string{strings.Repeat("x", maxLine+1)}, "220 500"},
	} {
		conn := dial()
		codes, text := talk(t, conn, x.lines...)
		if got := strings.Join(codes, " "); got != x.want {
			t.Errorf("%.80q: %s, want %s\n%s", x.lines, got, x.want, text)
		}
		_ = conn.Close()
	}
	to.HostTLS = false
	conn := dial()
	defer conn.Close()
	if codes, text := talk(t, conn, "EHLO x", "STARTTLS"); codes[2] != "502" || strings.Contains(text, "250-STARTTLS") || !strings.Contains(text, "SIZE") {
		t.Errorf("without TLS in the host's hands: %s", text)
	}
}

// TestProtocol_forgetsUnfinishedMail verifies that nothing remains of a guest that leaves
// in the middle of a message.
func TestProtocol_forgetsUnfinishedMail(t *testing.T) {
	box := mailbox.Start(t, mailbox.Options{Password: "pw"})
	_, dial := connection(t, box, "starttls")
	begin := []string{"EHLO x", "MAIL FROM:<secret@example.com>", "RCPT TO:<secret@example.com>"}
	for _, lines := range [][]string{begin, append(slices.Clone(begin), "DATA")} {
		conn := dial()
		if codes, text := talk(t, conn, lines...); codes[3] != "250" {
			t.Fatal(text)
		}
		_, _ = io.WriteString(conn, "Subject: unfinished\r\n")
		_ = conn.Close()
		if err := post(dial(), "a@example.com", "b@example.com", "Subject: x\r\n\r\n"); err != nil {
			t.Error(err)
		}
	}
	mails := box.Mails()
	if len(mails) != 2 || strings.Contains(fmt.Sprint(mails), "secret") || strings.Contains(fmt.Sprint(mails), "unfinished") {
		t.Errorf("%+v", mails)
	}
}

// TestProtocol_streamsMessages verifies that the memory does not depend on the size.
func TestProtocol_streamsMessages(t *testing.T) {
	box := mailbox.Start(t, mailbox.Options{Password: "pw", Discard: true})
	_, dial := connection(t, box, "starttls")
	text := "Subject: large\r\n\r\n" + strings.Repeat(strings.Repeat("x", 76)+"\r\n", 50_000)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if err := post(dial(), "a@example.com", "b@example.com", text); err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; used > 2<<20 {
		t.Errorf("%d KiB of memory for a message of %d KiB", used>>10, len(text)>>10)
	}
}

// BenchmarkMail compares a mail through a kept connection with one that logs in.
func BenchmarkLargeMail(b *testing.B) {
	box := mailbox.Start(b, mailbox.Options{Password: "pw", Discard: true})
	_, dial := connection(b, box, "starttls")
	text := "Subject: large\r\n\r\n" + strings.Repeat(strings.Repeat("x", 76)+"\r\n", 50_000)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		if err := post(dial(), "a@example.com", "b@example.com", text); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkMail(b *testing.B) {
	box := mailbox.Start(b, mailbox.Options{Password: "pw", Discard: true})
	_, dial := connection(b, box, "starttls")
	for b.Loop() {
		if err := post(dial(), "a@example.com", "b@example.com", "Subject: x\r\n\r\n"); err != nil {
			b.Fatal(err)
		}
	}
}
