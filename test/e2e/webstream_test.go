package e2e

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/mail/mailbox"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testservice"
)

// conversation encodes a script for the guest in streamGuest: it connects, and then sends
// each text and receives a response.
func conversation(texts ...string) json.RawMessage {
	var script []byte
	add := func(operation uint32, argument []byte) {
		script = binary.LittleEndian.AppendUint32(script, operation)
		script = binary.LittleEndian.AppendUint32(script, uint32(len(argument)))
		script = append(script, argument...)
	}
	const connect, send, receive = 13, 14, 15
	add(connect, []byte(`{"host":"cache"}`))
	for _, text := range texts {
		if text != "" {
			add(send, append([]byte{1, 0, 0, 0}, text...))
		}
		add(receive, []byte{1, 0, 0, 0, 0, 16, 0, 0, 255, 255, 255, 255})
	}
	return fmt.Appendf(nil, `"%x"`, script)
}

// TestStreams_addCredentials lets a task on a worker use HTTP, S3 and a mail server without
// credentials.
func TestStreams_addCredentials(t *testing.T) {
	t.Parallel()
	token, password := "t0ken-that-no-guest-sees", "pw"
	authorized := make(chan string, 1)
	site := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		authorized <- r.URL.Path + " " + r.Header.Get("Authorization") + " " + string(body)
	}))
	defer site.Close()
	box, s3 := mailbox.Start(t, mailbox.Options{Password: password}), testservice.S3(t)
	cluster := inprocess.NewCluster(t, 1, "--role", "server", "--secrets-key-file", hookKey(t))
	cluster.AddWorker("--egress-allow", "127.0.0.1")
	c, ctx := cluster.Client(), t.Context()
	if _, _, err := c.Modules.PushFile(ctx, "any", streamGuest); err != nil {
		t.Fatal(err)
	}
	run := func(settings wire.ConnectionSettings, texts ...string) {
		t.Helper()
		if _, err := c.Connections.Put(ctx, "cache", settings); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = c.Connections.Delete(ctx, "cache") }() // so that the next one can have another address
		got, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "any.script", Input: conversation(texts...)})
		if err != nil || got.State != wire.StateSuccess {
			t.Fatalf("%s: %s %+v %v", settings.Type, got.Result, got.Error, err)
		}
	}

	run(wire.ConnectionSettings{Type: "http", BaseURL: site.URL + "/v1", Token: &token}, "POST /users HTTP/1.1\r\nHost: cache\r\nContent-Length: 4\r\n\r\nbody")
	if got := <-authorized; got != "/v1/users Bearer "+token+" body" {
		t.Errorf("the system received %s", got)
	}

	run(wire.ConnectionSettings{Type: "aws", Login: s3.AccessKey, Password: &s3.SecretKey, Extra: map[string]json.RawMessage{"endpoint_url": fmt.Appendf(nil, "%q", s3.URL)}},
		"PUT /reports/one HTTP/1.1\r\nHost: cache\r\nContent-Length: 4\r\n\r\nbody")
	if got := s3.Object(t, "one"); got != "body" {
		t.Errorf("the bucket contains %q", got)
	}

	run(wire.ConnectionSettings{Type: "smtp", Host: "127.0.0.1", Port: uint32(box.Port), Login: "me", Password: &password,
		Extra: map[string]json.RawMessage{"from_email": json.RawMessage(`"a@example.com"`), "ca": fmt.Appendf(nil, "%q", box.CA)}},
		"", "EHLO x\r\n", "MAIL FROM:<a@example.com>\r\n", "RCPT TO:<b@example.com>\r\n", "DATA\r\n", "Subject: x\r\n\r\nbody\r\n.\r\n")
	if got := box.Mails(); len(got) != 1 || strings.TrimSpace(got[0].Text) != "body" {
		t.Errorf("%+v", got)
	}
}
