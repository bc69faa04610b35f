package settings

import (
	"encoding/json"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
)

func TestMovedFrom_needsTheSecretsAgainIfTheyCanLeak(t *testing.T) {
	for _, x := range []struct {
		kind, old, now string
		moved          bool
	}{
		{"postgres", `{}`, `{"tls":"verify"}`, false},
		{"postgres", `{"tls":"off"}`, `{}`, false},
		{"postgres", `{"sslmode":"prefer"}`, `{"sslmode":"require"}`, false},
		{"postgres", `{}`, `{"sslmode":"require"}`, true},
		{"postgres", `{"tls":"verify"}`, `{}`, true}, // a private address would not be verified
		{"postgres", `{"ca":"a"}`, `{}`, true},
		{"postgres", `{"ca":"a","tls":"verify"}`, `{"ca":"a","tls":"verify-ca"}`, true},
		{"postgres", `{"ca":"a","tls":"verify-ca"}`, `{"tls":"verify-ca"}`, true},
		{"tcp", `{"tls":"verify"}`, `{"tls":"verify","server_name":"other"}`, true},
		{"redis", `{"ssl":true}`, `{"ssl":true,"ssl_cert_reqs":"none"}`, true},
		{"smtp", `{}`, `{"tls":"none"}`, true},
		{"smtp", `{"tls":"implicit"}`, `{}`, false},
		{"http", `{}`, `{"verify":false}`, true},
		{"http", `{}`, `{"token_ca":"a"}`, true},
		{"http", `{"token_url":"https://a"}`, `{"token_url":"https://b"}`, true},
		{"http", `{"token_url":"https://a"}`, `{}`, true},
	} {
		old, now := &command.Connection{Type: x.kind}, &command.Connection{Type: x.kind}
		if json.Unmarshal([]byte(x.old), &old.Extra) != nil || json.Unmarshal([]byte(x.now), &now.Extra) != nil {
			t.Fatalf("%+v", x)
		}
		if why := movedFrom(old, now); (why != "") != x.moved {
			t.Errorf("%+v: %q", x, why)
		}
	}
}
