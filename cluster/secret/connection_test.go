package secret

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/queue"
)

// documents maps kind/name to the body of a document in the namespace "default".
type documents map[string]any

func (d documents) Document(kind, namespace, name string, _ uint32) (command.Document, bool) {
	v, ok := d[kind+"/"+name]
	if !ok || namespace != "default" {
		return command.Document{}, false
	}
	body, err := json.Marshal(v)
	return command.Document{Body: body}, err == nil
}

// Documents returns the connections only.
func (d documents) Documents(kind, namespace, _ string, _ int) (list []command.Document) {
	for _, key := range slices.Sorted(maps.Keys(d)) {
		if name, ok := strings.CutPrefix(key, kind+"/"); ok && kind == command.KindConnection {
			doc, _ := d.Document(kind, namespace, name, 0)
			doc.Name = name
			list = append(list, doc)
		}
	}
	return list
}

func TestStore_ForTask(t *testing.T) {
	docs := documents{
		command.KindModule +
			"/etl": map[string]any{"tasks": []any{map[string]any{"name": "load", "capabilities": []string{"http:crm", "connection:other", "http:mail", "connection:none", "connection:api"}}}},
		command.KindConnection + "/crm":    command.Connection{Type: "http", BaseURL: "https://crm.example", Modules: []string{"etl"}},
		command.KindConnection + "/api":    command.Connection{Type: "http", BaseURL: "https://crm.example"},
		command.KindConnection + "/other":  command.Connection{Type: "http", Modules: []string{"report"}},
		command.KindConnection + "/mail":   command.Connection{Type: "smtp"},
		command.KindConnection + "/hidden": command.Connection{Type: "http"},
	}
	s := &Store{Documents: docs, Log: slog.New(slog.DiscardHandler)}
	for _, x := range []struct{ task, connection, refused string }{
		{"load", "crm", ""},
		{"load", "api", ""},
		{"load", "other", "not allowed"},
		{"load", "mail", "need type http"},
		{"load", "none", "create it"},
		{"load", "hidden", "does not name"},
		{"clean", "crm", "does not name"},
	} {
		c, err := s.ForTask(&queue.Spec{Namespace: "default", Module: "etl", Task: x.task}, x.connection)
		switch {
		case x.refused == "" && (err != nil || c.BaseURL != "https://crm.example"):
			t.Errorf("%+v: %+v, %v", x, c, err)
		case x.refused != "" && (err == nil || !strings.Contains(err.Error(), x.refused)):
			t.Errorf("%+v: %v", x, err)
		}
	}
}

// TestStore_ForTask_fillsInSecrets verifies that values are decrypted, and hidden from
// responses.
func TestStore_ForTask_fillsInSecrets(t *testing.T) {
	keys := testKeys(t)
	seal := func(v string, to ...string) string {
		sealed, err := keys.Seal([]byte(v), to...)
		if err != nil {
			t.Fatal(err)
		}
		return sealed
	}
	c := command.Connection{Type: "http", BaseURL: "https://crm.example/api"}
	c.Sealed = seal(`{"token":"${secrets.key}","headers":{"Accept":"text/plain","X-Team":"${secrets.key}-7"}}`, command.KindConnection, "default", "crm", c.Target())
	s := &Store{Keys: keys, Log: slog.New(slog.DiscardHandler), Documents: documents{
		command.KindModule + "/etl":     map[string]any{"tasks": []any{map[string]any{"name": "load", "capabilities": []string{"http:crm"}}}},
		command.KindConnection + "/crm": c,
		command.KindSecret + "/key":     command.Secret{Sealed: seal("s3cret", command.KindSecret, "default", "key")},
	}}
	got, err := s.ForTask(&queue.Spec{Namespace: "default", Module: "etl", Task: "load"}, "crm")
	if err != nil {
		t.Fatal(err)
	}
	if got.Token != "s3cret" || got.Headers["X-Team"] != "s3cret-7" || !slices.Contains(got.Hide, "s3cret") || !slices.Contains(got.Hide, "s3cret-7") || slices.Contains(got.Hide, "text/plain") {
		t.Errorf("%+v", got)
	}
	s = &Store{Keys: testKeys(t), Log: s.Log, Documents: s.Documents}
	if _, err := s.ForTask(&queue.Spec{Namespace: "default", Module: "etl", Task: "load"}, "crm"); err == nil || !strings.Contains(err.Error(), "windrow cluster secrets-key rotate") {
		t.Errorf("with another key: %v", err)
	}
}

func TestStore_fill_limitsWhatReferencesBecome(t *testing.T) {
	keys := testKeys(t)
	sealed, err := keys.Seal(make([]byte, 60<<10), command.KindSecret, "default", "key")
	if err != nil {
		t.Fatal(err)
	}
	s := &Store{Keys: keys, Documents: documents{command.KindSecret + "/key": command.Secret{Sealed: sealed}}}
	const reference = "${secrets.key}"
	many := map[string]string{}
	for i := range maxCredentials + 1 {
		many[fmt.Sprint("Token-", i)] = fmt.Sprint("sesame-", i)
	}
	for i, own := range []command.ConnectionSecrets{
		{Token: strings.Repeat(reference, 4000)}, {Headers: map[string]string{"A": reference, "B": reference, "C": reference}}, {Headers: many},
	} {
		if err := s.fill(&reader{from: s.Documents}, &Target{Namespace: "default"}, &own); err == nil || !strings.Contains(err.Error(), "the limit is") {
			t.Errorf("case %d: %v", i, err)
		}
	}
	if _, err := command.FillSecrets(strings.Repeat(reference, 100), func(string) (string, error) { return sealed, nil }); err == nil {
		t.Error("the URL of a webhook can have any size")
	}
}

// testKeys returns a keyring with a new key.
func testKeys(t *testing.T) *keyring.Keyring {
	t.Helper()
	key := make([]byte, 32)
	_, _ = rand.Read(key)
	k, err := keyring.Parse([]byte(base64.StdEncoding.EncodeToString(key)))
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func TestStore_workflowsOfAModuleGetOnlyItsConnections(t *testing.T) {
	s := &Store{Log: slog.New(slog.DiscardHandler), Documents: documents{
		command.KindConnection + "/payroll": command.Connection{Type: "http", Modules: []string{"windrow", "salaries"}},
		command.KindWorkflow + "/own":       submit.WorkflowDoc{Module: "salaries"},
		command.KindWorkflow + "/foreign":   submit.WorkflowDoc{Module: "stranger"},
		command.KindWorkflow + "/stored":    submit.WorkflowDoc{},
	}}
	for name, allowed := range map[string]bool{"own": true, "stored": true, "foreign": false, "deleted": false} {
		by, err := s.WorkflowStarter("default", name, 1)
		if by != nil {
			err = s.CheckStarter("default", by, "payroll")
		}
		if (err == nil) != allowed {
			t.Errorf("workflow %s: %v", name, err)
		}
	}
}

func TestCache_limitsItsBytes(t *testing.T) {
	var c cache[bool]
	large := source{body: make([]byte, maxCachedBytes/4)}
	for i := range 20 {
		_, _ = c.get(documents{}, documentKey{version: uint32(i)}, func(r *reader) (bool, error) {
			r.sources = []source{large}
			return true, nil
		})
		if len(c.entries) > 5 {
			t.Fatalf("it has %d entries", len(c.entries))
		}
	}
}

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
