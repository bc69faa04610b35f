package command

import (
	"encoding/json"
	"testing"
)

func TestTarget_namesTheSystem(t *testing.T) {
	for want, c := range map[string]Connection{
		"https://api.example.com":      {Type: "http", BaseURL: "https://api.example.com/v1"},
		"http://api.example.com:81":    {Type: "http", BaseURL: "http://api.example.com:81"},
		"smtp://mail.example.com:25":   {Type: "smtp", Host: "mail.example.com", Port: 25},
		"postgres://db.example.com:0":  {Type: "postgres", Host: "db.example.com"},
		"http://minio:9000":            {Type: "aws", Extra: map[string]json.RawMessage{"endpoint_url": json.RawMessage(`"http://minio:9000/"`)}},
		"postgres://db2.example.com:0": {Type: "postgres", Host: "db2.example.com", BaseURL: "https://ignored"},
	} {
		if got := c.Target(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if got := (&Webhook{URL: "https://hooks.example.com/x?y=z"}).Target(); got != "https://hooks.example.com" {
		t.Error(got)
	}
}

func TestConnection_TLSSetting(t *testing.T) {
	for extra, want := range map[string]string{
		`{}`: "", `{"tls":"off","sslmode":"require"}`: TLSOff, `{"sslmode":"disable"}`: TLSOff, `{"sslmode":"verify-full"}`: TLSVerify,
		`{"sslmode":"prefer"}`: TLSPrefer, `{"ssl":true}`: TLSVerify, `{"ssl":{"ca":"x"}}`: "", `{"ssl_mode":"DISABLED"}`: TLSOff,
		`{"disable_ssl":true}`: "", `{"disable_ssl":true,"disable_tls":true}`: TLSOff,
		`{"sslmode":"allow"}`: TLSAllow, `{"sslmode":"require"}`: TLSRequire, `{"sslmode":"require","ca":"x"}`: TLSVerifyCA, `{"sslmode":"typo"}`: "typo",
		`{"ssl_mode":"VERIFY_CA"}`: TLSVerifyCA, `{"ssl":true,"ssl_cert_reqs":"CERT_NONE"}`: TLSRequire, `{"ssl":true,"ssl_check_hostname":false}`: TLSVerifyCA,
		`{"ssl_cert_reqs":"none"}`: "", `{"tls":"starttls","ssl_context":"none"}`: TLSRequire, `{"tls":"off","verify":false}`: TLSOff,
	} {
		var c Connection
		if err := json.Unmarshal([]byte(extra), &c.Extra); err != nil {
			t.Fatal(err)
		}
		if got := c.TLSSetting(); got != want {
			t.Errorf("%s: got %q, want %q", extra, got, want)
		}
	}
}
