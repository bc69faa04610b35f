package secret

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
)

func TestStore_fill_hidesOnlyCredentials(t *testing.T) {
	for _, c := range []struct{ name, value, hidden string }{
		{"X-GitHub-Api-Version", "2022-11-28", ""},
		{"X-Tenant", "acme-corp", ""},
		{"X-Tenant-Id", "3f2a9c1e-7b4d-4e8a-9c6f-2d1b0a9e8f7c", ""},
		{"X-Author", "Ada Lovelace", ""},
		{"X-Shop", "acme-corporation-europe-2024", ""},
		{"Accept", "application/vnd.github.v3+json", ""},
		{"Prefer", "return=representation", ""},
		{"stage", "production", ""},
		{"X-Partition-Key", "orders", ""},
		{"X-Routing-Key", "3f2a9c1e-7b4d-4e8a-9c6f-2d1b0a9e8f7c", ""},
		{"X-Customer-Key", "acme-corp", ""},
		{"X-Auth-Type", "bearer", ""},
		{"X-Auth-Email", "ada@example.com", ""},
		{"X-Bypass-Cache", "always", ""},
		{"X-Max-Tokens", "100000", ""},
		{"token_url", "https://login.example.com/oauth2/token", ""},
		{"X-Customer-Key", "k7f3q9x2", "k7f3q9x2"},
		{"X-Session-Id", "9f86d081884c7d659a2feaa0", "9f86d081884c7d659a2feaa0"},
		{"apikey", "open-sesame", "open-sesame"},
		{"accessToken", "open-sesame", "open-sesame"},
		{"Ocp-Apim-Subscription-Key", "open-sesame", "open-sesame"},
		{"Authorization", "Token open-sesame", "open-sesame"},
		{"X-Auth", "open-sesame", "open-sesame"},
		{"X-Account-Key", "open-sesame", "open-sesame"},
		{"Cookie", "id=open-sesame", "id=open-sesame"},
		{"client_secret", "open-sesame", "open-sesame"},
		{"X-Acme", "9f86d081884c7d659a2feaa0", "9f86d081884c7d659a2feaa0"},
		{"X-Acme", "qWERtyUiopASDfghJklz", "qWERtyUiopASDfghJklz"},
		{"proxy", "http://me:sesame@proxy", "http://me:sesame@proxy"},
	} {
		text, err := json.Marshal(c.value)
		if err != nil {
			t.Fatal(err)
		}
		for _, own := range []command.ConnectionSecrets{{Headers: map[string]string{c.name: c.value}}, {Extra: map[string]json.RawMessage{c.name: text}}} {
			var to Target
			err := new(Store).fill(nil, &to, &own)
			if err != nil || c.hidden == "" && len(to.Hide) > 0 || c.hidden != "" && !slices.Contains(to.Hide, c.hidden) {
				t.Errorf("%s: %s hides %q, want %q (%v)", c.name, c.value, to.Hide, c.hidden, err)
			}
		}
	}
}
