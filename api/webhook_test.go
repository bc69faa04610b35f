package api_test

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestWebhooks(t *testing.T) {
	t.Parallel()
	b := start(t)
	respond := make(chan struct{})
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-respond:
		case <-r.Context().Done():
		}
	}))
	defer receiver.Close()
	const path = "/v1/webhooks/h"
	b.do("GET", path, "").problem(404, "not_found")
	var w, bare wire.Webhook
	put := b.do("PUT", path, `{"url":"https://example.com/a?b","events":["task.failure","run."],"tasks":"etl.*","queues":["q"],"secret":"0123456789abcdef",`+
		`"headers":{"Authorization":"Bearer t0ken"},"max_attempts":5,"concurrency":4,"timeout":"3s"}`)
	put.ok(201, &w)
	if !w.Signed || !w.Active || !slices.Equal(w.Headers, []string{"Authorization"}) || w.MaxAttempts != 5 || w.Concurrency != 4 || w.Timeout.String() != "3s" ||
		w.MaxAge.Std().Hours() != 24 || w.Tasks != "etl.*" || w.Version != 1 {
		t.Errorf("%+v", w)
	}
	for _, secret := range []string{"0123456789abcdef", "t0ken"} {
		for _, p := range []string{path, "/v1/webhooks"} {
			if answer := b.do("GET", p, ""); strings.Contains(answer.body, secret) {
				t.Errorf("GET %s tells the secret: %s", p, answer.body)
			}
		}
	}
	b.do("PUT", path, `{"url":"https://example.com/other","events":["task."]}`).ok(200, &w)
	if !w.Signed || len(w.Headers) != 1 || w.URL != "https://example.com/other" {
		t.Errorf("a change that does not tell of the secret: %+v", w)
	}
	b.do("PUT", path, `{"url":"https://evil.example/","events":["task."]}`).problem(400, "invalid_field")
	b.do("PUT", path, `{"url":"https://evil.example/","events":["task."],"secret":""}`).problem(400, "invalid_field")
	b.do("PUT", path, `{"url":"https://evil.example/","events":["task."],"secret":"","headers":{}}`).ok(200, &bare)
	if bare.Signed || len(bare.Headers) != 0 {
		t.Errorf("%+v", bare)
	}
	b.do("PUT", path, `{"url":"`+receiver.URL+`","events":["task."]}`).ok(200, nil)
	b.do("POST", path+"/test", "").ok(202, &w)
	close(respond)
	if w.Pending != 1 {
		t.Errorf("%+v", w)
	}
	var log wire.List[wire.WebhookDelivery]
	b.until(func() bool { b.do("GET", path+"/deliveries", "").ok(200, &log); return len(log.Items) > 0 })
	if len(log.Items) != 1 || log.Items[0].Event == "" || log.Items[0].State != "delivered" || log.Items[0].TookMS <= 0 {
		t.Errorf("%+v", log)
	}
	b.do("PUT", path, `{"url":"https://evil.example/","events":["task."],"active":false}`).ok(200, &w)
	if w.Active {
		t.Errorf("%+v", w)
	}
	b.do("POST", path+"/test", "").problem(409, "conflict")
	b.do("DELETE", path, "").ok(204, nil)
	b.do("DELETE", path, "").problem(404, "not_found")
	b.do("GET", path+"/deliveries", "").problem(404, "not_found")
}

func TestWebhookForms(t *testing.T) {
	t.Parallel()
	b := start(t)
	for body, field := range map[string]string{
		`{"events":["task."]}`:                                                                             "url",
		`{"url":"ftp://a/","events":["task."]}`:                                                            "url",
		`{"url":"http://u:p@a/","events":["task."]}`:                                                       "url",
		`{"url":"http://10.0.0.1/","events":["task."]}`:                                                    "url",
		`{"url":"http://a/#b","events":["task."]}`:                                                         "url",
		`{"url":"http://a/"}`:                                                                              "events",
		`{"url":"http://a/","events":[]}`:                                                                  "events",
		`{"url":"http://a/","events":["task"]}`:                                                            "events[0]",
		`{"url":"http://a/","events":["run.","task.fail"]}`:                                                "events[1]",
		`{"url":"http://a/","events":["task.started"]}`:                                                    "events[0]",
		`{"url":"http://a/","events":["worker.lost"]}`:                                                     "events[0]",
		`{"url":"http://a/","events":["run."],"tasks":"[a"}`:                                               "tasks",
		`{"url":"http://a/","events":["run."],"queues":["a b"]}`:                                           "queues[0]",
		`{"url":"http://a/","events":["run."],"secret":"short"}`:                                           "secret",
		`{"url":"http://a/","events":["run."],"secret":"whsec_!"}`:                                         "secret",
		`{"url":"http://a/","events":["run."],"secret":"whsec_MDEyMzQ1Njc4OWFiY2RlZg== 0123456789abcdef"}`: "secret",
		`{"url":"http://a/","events":["run."],"headers":{"Host":"b"}}`:                                     "headers.Host",
		`{"url":"http://a/","events":["run."],"headers":{"webhook-id":"b"}}`:                               "headers.webhook-id",
		`{"url":"http://a/","events":["run."],"headers":{"a":"b\r\nc: d"}}`:                                "headers.a",
		`{"url":"http://a/","events":["run."],"timeout":"2m"}`:                                             "timeout",
		`{"url":"http://a/","events":["run."],"max_age":"0s"}`:                                             "max_age",
		`{"url":"http://a/","events":["run."],"max_attempts":1001}`:                                        "max_attempts",
		`{"url":"http://a/","events":["run."],"concurrency":0}`:                                            "concurrency",
	} {
		if p := b.do("PUT", "/v1/webhooks/h", body).problem(400, "invalid_field"); !strings.Contains(p.Detail, field) {
			t.Errorf("%s: %s, which does not tell of %s", body, p.Detail, field)
		}
	}
}

func TestMailWebhooks(t *testing.T) {
	t.Parallel()
	b := start(t)
	const path = "/v1/webhooks/ops"
	b.do("PUT", "/v1/connections/mail", `{"type":"smtp","host":"smtp.example.com","extra":{"from_email":"windrow@example.com"}}`).ok(201, nil)
	b.do("PUT", "/v1/connections/bare", `{"type":"smtp","host":"smtp.example.com"}`).ok(201, nil)
	b.do("PUT", "/v1/connections/web", `{"base_url":"https://example.com"}`).ok(201, nil)
	// The headers and the secret of the http URL are deleted.
	b.do("PUT", path, `{"url":"https://example.com/","events":["run."],"secret":"0123456789abcdef","headers":{"X":"y"}}`).ok(201, nil)
	var w wire.Webhook
	b.do("PUT", path, `{"url":"mailto:ops@example.com,team@example.com","connection":"mail","events":["task.failure"]}`).ok(200, &w)
	if w.URL != "mailto:ops@example.com,team@example.com" || w.Connection != "mail" || w.Signed || w.Headers != nil || w.Timeout.String() != "30s" ||
		w.Concurrency != 100 {
		t.Errorf("%+v", w)
	}
	for body, field := range map[string]string{
		`{"url":"mailto:ops@example.com"}`:                                                 "connection",
		`{"url":"mailto:ops@example.com","connection":"none"}`:                             "PUT /v1/connections/none",
		`{"url":"mailto:ops@example.com","connection":"web"}`:                              "has type http",
		`{"url":"mailto:ops@example.com","connection":"bare"}`:                             "from_email",
		`{"url":"mailto:ops@example.com?bcc=a@b.org","connection":"mail"}`:                 "url",
		`{"url":"mailto:a%0d%0ab@example.com","connection":"mail"}`:                        "url",
		`{"url":"mailto:ops@example.com","connection":"mail","secret":"0123456789abcdef"}`: "secret",
		`{"url":"mailto:ops@example.com","connection":"mail","headers":{"Bcc":"a@b.org"}}`: "headers",
		`{"url":"mailto:ops@example.com","connection":"mail","concurrency":101}`:           "concurrency",
		`{"url":"https://example.com/","connection":"mail"}`:                               "connection",
	} {
		body = strings.TrimSuffix(body, "}") + `,"events":["run."]}`
		if p := b.do("PUT", path, body).problem(400, "invalid_field"); !strings.Contains(p.Detail, field) {
			t.Errorf("%s: %s, which does not tell of %s", body, p.Detail, field)
		}
	}
}
