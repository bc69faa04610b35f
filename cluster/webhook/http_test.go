package webhook

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/queue"
)

// opened is a keyring that encrypts nothing.
type opened struct{ err error }

func (o opened) Open(sealed string, to ...string) ([]byte, error) {
	if len(to) != 4 || strings.Join(to[:3], "/") != "webhook/default/h" {
		return nil, errors.New("it belongs elsewhere")
	}
	return []byte(sealed), o.err
}

func parcel(url, secret string) *Delivery {
	sealed, _ := json.Marshal(command.WebhookSecrets{Secret: secret, Headers: map[string]string{"Authorization": "Bearer x", "Webhook-Signature": "v1,forged"}})
	id := queue.ID{1, 15: 3}
	return &Delivery{Namespace: "default", Name: "h", Webhook: command.Webhook{URL: url, Sealed: string(sealed)}, Attempt: 2,
		Event: outbox.Event{Index: 42, N: 1, Time: 1e18, Transition: entry.Transition{ID: id, Namespace: "default", Queue: "q", Task: "mod.main", To: queue.Failure, Attempt: 3, Error: "trap"}}}
}

func TestHTTPSender_signs(t *testing.T) {
	raw := []byte("0123456789abcdef0123456789abcdef")
	for _, secret := range []string{string(raw), command.SecretPrefix + base64.StdEncoding.EncodeToString(raw)} {
		var head http.Header
		var body []byte
		s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			head = r.Header
			body, _ = io.ReadAll(r.Body)
		}))
		m := &HTTPSender{Client: s.Client(), Keys: opened{}}
		if got := m.Send(t.Context(), parcel(s.URL, secret)); got.Err != nil || got.Status != 200 {
			t.Fatalf("%+v", got)
		}
		s.Close()
		mac := hmac.New(sha256.New, raw)
		mac.Write([]byte("42-1." + head.Get("webhook-timestamp") + "." + string(body)))
		if want := "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil)); head.Get("webhook-signature") != want {
			t.Errorf("signed %q, not %q", head.Get("webhook-signature"), want)
		}
		if head.Get("webhook-id") != "42-1" || head.Get("windrow-attempt") != "2" || head.Get("authorization") != "Bearer x" {
			t.Errorf("headers %v", head)
		}
		var l webhookBody
		if err := json.Unmarshal(body, &l); err != nil || l.Type != "task.failure" || l.Task != "mod.main" || l.State != "failure" || l.Error != "trap" || l.Webhook != "h" || l.RunID != "" {
			t.Errorf("body %s, %v", body, err)
		}
	}
}

func TestHTTPSender_withoutSecretSignsNothing(t *testing.T) {
	p := parcel("http://there", "")
	r, err := request(t.Context(), p, &command.WebhookSecrets{Headers: map[string]string{"webhook-signature": "v1,forged"}}, time.Now())
	if err != nil || r.Header.Get("webhook-signature") != "" {
		t.Errorf("signed %v, %v", r.Header, err)
	}
}

func TestHTTPSender_withoutKeyIsUnready(t *testing.T) {
	m := &HTTPSender{Client: http.DefaultClient, Keys: opened{errors.New("no key")}}
	if got := m.Send(t.Context(), parcel("http://there", "x")); !got.LocalFault {
		t.Errorf("%+v", got)
	}
}

func TestErrorsDoNotTellTheURL(t *testing.T) {
	m := &HTTPSender{Client: &http.Client{}, Keys: opened{}}
	got := m.Send(t.Context(), parcel("http://127.0.0.1:1/hooks/s3cret", "x"))
	if got.Err == nil || strings.Contains(got.Err.Error(), "s3cret") {
		t.Errorf("%v", got.Err)
	}
}

func TestRestGrows(t *testing.T) {
	for tries := uint32(1); tries < 60; tries++ {
		d := rest(tries)
		if d < firstRest/2 || d > longRest || tries < 12 && d > firstRest<<(tries-1) || tries > 13 && d < longRest/2 {
			t.Errorf("after %d attempts a rest of %s", tries, d)
		}
	}
}

func TestHTTPSender_fillsSecretsOfTheURL(t *testing.T) {
	m := &HTTPSender{Secret: func(namespace, name string) (string, error) {
		if namespace != "default" || name != "slack" {
			return "", errors.New("no such secret")
		}
		return "T0/B0/x", nil
	}}
	for text, want := range map[string]string{
		"https://hooks.example/services/${secrets.slack}": "https://hooks.example/services/T0/B0/x",
		"https://hooks.example/plain":                     "https://hooks.example/plain",
		"https://hooks.example/${secrets.other}":          "",
		"https://hooks.example:${secrets.slack}":          "",
	} {
		if got, err := m.address(parcel(text, "")); got != want || (err == nil) != (want != "") {
			t.Errorf("%s became %q, %v", text, got, err)
		}
	}
}

func TestHTTPSender_signsWithBothSecretsDuringAReplacement(t *testing.T) {
	signatures := func(secret string) string {
		r, err := request(t.Context(), parcel("http://there", ""), &command.WebhookSecrets{Secret: secret}, time.Unix(9, 0))
		if err != nil {
			t.Fatal(err)
		}
		return r.Header.Get("webhook-signature")
	}
	next, old := "whsec_bmV3LW5ldy1uZXctbmV3", "whsec_b2xkLW9sZC1vbGQtb2xk"
	if got, want := signatures(next+" "+old), signatures(next)+" "+signatures(old); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := signatures("a plain text with " + old); strings.Contains(got, " ") {
		t.Errorf("a text with spaces has the signatures %q", got)
	}
}

func TestHTTPSender_oneFailureIsOneAlertWithALink(t *testing.T) {
	bodies := make(chan webhookBody, 1)
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body webhookBody
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		bodies <- body
	}))
	defer s.Close()
	run := queue.ID{2}
	for _, x := range []struct {
		events      string
		ofRun, sent bool
	}{{"task.failure,run.failed", false, true}, {"task.failure,run.failed", true, false}, {"run.failed", true, true}, {"task.failure,run.", true, true}} {
		m := &HTTPSender{Client: s.Client(), Page: "https://there",
			Details: desk{events: strings.Split(x.events, ","), known: EventDetails{Run: run, Workflow: "etl", Step: "each", TaskFailed: x.ofRun}}}
		got := m.Send(t.Context(), mailParcel(1, func(p *Delivery) { p.Webhook, p.Event.Run = command.Webhook{URL: s.URL}, x.ofRun }))
		if got.Status/100 != 2 || (len(bodies) == 1) != x.sent {
			t.Fatalf("%+v: %+v, %d requests", x, got, len(bodies))
		}
		if x.sent {
			if body := <-bodies; body.URL != "https://there/#/runs/"+run.String()+"?node=each" || body.Workflow != "etl" || body.Step != "each" {
				t.Errorf("%+v: %+v", x, body)
			}
		}
	}
}
