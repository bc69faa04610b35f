package webhook

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Decrypter decrypts values that the keyring has encrypted.
type Decrypter interface {
	Open(sealed string, to ...string) ([]byte, error)
}

// HTTPSender delivers events by HTTP as defined by Standard Webhooks. Three
// headers hold the event's id, the time of the attempt, and a signature of both
// and the body.
type HTTPSender struct {
	Client *http.Client // refuses private addresses and does not follow redirects
	Keys   Decrypter
	// Secret returns the value of a secret that a URL references as
	// ${secrets.NAME}.
	Secret func(namespace, name string) (string, error)
	Mail   Sender // for mailto: URLs
	Tasks  Sender // for task: URLs
	// Details may be nil.
	Details EventDetailSource
	// Page is the URL of the web UI, or "" if it is not known.
	Page string
}

// Headers of Standard Webhooks, and one of Windrow.
const (
	headerID        = "Webhook-Id"
	headerTime      = "Webhook-Timestamp"
	headerSignature = "Webhook-Signature"
	headerAttempt   = "Windrow-Attempt"
)

// webhookBody is the JSON body of a request.
type webhookBody struct {
	ID        string `json:"id"`
	Type      string `json:"type"`
	Time      string `json:"time"`
	Webhook   string `json:"webhook"`
	Namespace string `json:"namespace"`
	TaskID    string `json:"task_id,omitempty"`
	Task      string `json:"task,omitempty"`
	Queue     string `json:"queue,omitempty"`
	RunID     string `json:"run_id,omitempty"`
	Kind      string `json:"kind,omitempty"`
	Schedule  string `json:"schedule,omitempty"`
	State     string `json:"state,omitempty"`
	Attempt   uint32 `json:"attempt,omitempty"`
	Error     string `json:"error,omitempty"`
	Subject   string `json:"subject,omitempty"`
	Workflow  string `json:"workflow,omitempty"`
	Step      string `json:"step,omitempty"`
	URL       string `json:"url,omitempty"`
}

const letterTime = "2006-01-02T15:04:05.000000000Z"

// NewWebhookBody encodes an event in the format of the event stream.
func NewWebhookBody(p *Delivery) ([]byte, error) {
	e := &p.Event
	l := webhookBody{ID: EventID(e), Type: e.Type(), Time: time.Unix(0, e.Time).UTC().Format(letterTime), Webhook: p.Name, Namespace: p.Namespace, Error: e.Error,
		Workflow: p.details.Workflow, Step: p.details.Step, URL: p.link}
	if (e.InRun || e.Run || e.Schedule != 0) && !e.ID.IsZero() {
		l.RunID = e.ID.Run().String()
	}
	switch {
	case e.Ping:
	case e.Schedule != 0:
		l.Schedule = e.Task
	case e.Run:
		state, _ := workflow.EventOf(e.To)
		l.Kind, l.State = e.Task, state.String()
	default:
		l.TaskID = e.ID.String()
		l.Task = e.Task
		l.Queue = e.Queue
		l.State = e.To.String()
		l.Attempt = e.Attempt
		l.Subject = e.Subject
	}
	return json.Marshal(l)
}

// EventID returns the id of an event, which is the same on every server.
func EventID(e *outbox.Event) string { return fmt.Sprintf("%d-%d", e.Index, e.N) }

// Send implements Sender.
func (m *HTTPSender) Send(ctx context.Context, p *Delivery) DeliveryResult {
	if m.Details != nil && (p.Event.To == queue.Failure || p.Event.Subject != "") { // people read these, and the others are too many
		p.details = m.Details.Account(&p.Event)
	}
	p.link = link(m.Page, p, &p.details)
	switch {
	case m.repeats(p):
		return DeliveryResult{Status: http.StatusNoContent}
	case p.Webhook.Connection != "":
		return m.Mail.Send(ctx, p)
	case strings.HasPrefix(p.Webhook.URL, command.TaskURL):
		return m.Tasks.Send(ctx, p)
	}
	var secrets command.WebhookSecrets
	if p.Webhook.Sealed != "" {
		raw, err := m.Keys.Open(p.Webhook.Sealed, command.KindWebhook, p.Namespace, p.Name, p.Webhook.Target())
		if err == nil {
			err = json.Unmarshal(raw, &secrets)
		}
		if err != nil {
			return DeliveryResult{LocalFault: true, Err: fmt.Errorf("decrypt its secret: %w", err)}
		}
	}
	to, err := m.address(p)
	if err != nil {
		return DeliveryResult{LocalFault: true, Err: err}
	}
	sent := *p
	sent.Webhook.URL = to
	r, err := request(ctx, &sent, &secrets, time.Now())
	if err != nil {
		return DeliveryResult{Err: errors.New("its URL with the secrets filled in is not valid")} // leave out the cause, because it contains the URL
	}
	resp, err := m.Client.Do(r)
	if err != nil {
		if named, ok := errors.AsType[*url.Error](err); ok { // leave out the URL, because it may contain secrets
			err = named.Err
		}
		return DeliveryResult{Err: err}
	}
	defer func() { _ = resp.Body.Close() }()
	_, _ = io.Copy(io.Discard, resp.Body) // lets the client reuse the connection
	after, _ := strconv.Atoi(resp.Header.Get("Retry-After"))
	return DeliveryResult{Status: resp.StatusCode, After: time.Duration(min(max(after, 0), int(longRest/time.Second))) * time.Second}
}

// repeats reports whether the failure of a run would be the second alert about one failed task. A webhook that also
// selects run.success follows runs, and needs the end of each.
func (m *HTTPSender) repeats(p *Delivery) bool {
	if !p.details.TaskFailed || len(p.Webhook.Labels) > 0 {
		return false
	}
	f := m.Details.Filter(p.Namespace, p.Name)
	return outbox.Selects(f.Events, "task.failure") && !outbox.Selects(f.Events, "run.success") && f.Tasks == "" && len(f.Queues) == 0
}

// address returns a webhook's URL with its secrets filled in. It refuses
// secrets that change the host.
func (m *HTTPSender) address(p *Delivery) (string, error) {
	to, err := command.FillSecrets(p.Webhook.URL, func(name string) (string, error) { return m.Secret(p.Namespace, name) })
	if err != nil {
		return "", fmt.Errorf("decrypt a secret of its URL: %w", err)
	}
	if filled := (&command.Webhook{URL: to}).Target(); filled != p.Webhook.Target() {
		return "", errors.New("a secret in its URL changes the host")
	}
	return to, nil
}

func request(ctx context.Context, p *Delivery, secrets *command.WebhookSecrets, now time.Time) (*http.Request, error) {
	body, err := NewWebhookBody(p)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, p.Webhook.URL, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	for name, value := range secrets.Headers {
		r.Header.Set(name, value)
	}
	id, at := EventID(&p.Event), strconv.FormatInt(now.Unix(), 10)
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("User-Agent", "windrow-webhook")
	r.Header.Set(headerID, id)
	r.Header.Set(headerTime, at)
	r.Header.Set(headerAttempt, strconv.FormatUint(uint64(p.Attempt), 10))
	r.Header.Del(headerSignature)
	if secrets.Secret != "" {
		keys, err := command.SigningKeys(secrets.Secret)
		if err != nil {
			return nil, err
		}
		var signatures []string
		for _, key := range keys {
			signatures = append(signatures, "v1,"+sign(key, id, at, body))
		}
		r.Header.Set(headerSignature, strings.Join(signatures, " "))
	}
	return r, nil
}

// sign returns the signature of an attempt.
func sign(key []byte, id, at string, body []byte) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(id + "." + at + "."))
	mac.Write(body)
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
