package api_test

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api/settings"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestVariables(t *testing.T) {
	t.Parallel()
	b := start(t)
	const path = "/v1/variables/limits"
	b.do("GET", path, "").problem(404, "not_found")
	var v wire.Variable
	b.do("PUT", path, `{"value": {"b": [1, "x\ny"], "a": 12345678901234567890}, "description": "how much"}`).ok(201, &v)
	if string(v.Value) != `{"b":[1,"x\ny"],"a":12345678901234567890}` || v.Key != "limits" || v.Description != "how much" || v.Version != 1 {
		t.Errorf("%+v", v)
	}
	for _, value := range []string{"null", "false", `""`, "0"} {
		b.do("PUT", path, `{"value":`+value+`}`).ok(200, &v)
		if string(v.Value) != value {
			t.Errorf("%s became %s", value, v.Value)
		}
	}
	b.do("PUT", "/v1/variables/other", `{"value":1}`).ok(201, nil)
	var list wire.List[wire.Variable]
	b.do("GET", "/v1/variables?limit=1", "").ok(200, &list)
	if len(list.Items) != 1 || list.Items[0].Key != "limits" || list.NextCursor == "" {
		t.Errorf("%+v", list)
	}
	b.do("GET", "/v1/variables?limit=1&cursor="+list.NextCursor, "").ok(200, &list)
	if len(list.Items) != 1 || list.Items[0].Key != "other" {
		t.Errorf("%+v", list)
	}
	b.do("GET", path+"?namespace=else", "").problem(404, "not_found")
	b.do("DELETE", path, "").ok(204, nil)
	b.do("DELETE", path, "").problem(404, "not_found")
	b.do("PUT", path, `{}`).problem(400, "invalid_field")
	b.do("PUT", path, `{"value":"`+strings.Repeat("x", settings.MaxSize)+`"}`).problem(400, "invalid_field")
	b.do("PUT", path, `{"value":1,"about":"x"}`).problem(400, "invalid_field")
	b.do("PUT", "/v1/variables/a%20b", `{"value":1}`).problem(400, "bad_request")
}

func TestSecretsAreNotReadBack(t *testing.T) {
	t.Parallel()
	b := start(t)
	const path = "/v1/secrets/github"
	put := b.do("PUT", path, `{"value":"hunter2","description":"the robot's"}`)
	var s wire.Secret
	put.ok(201, &s)
	if s.Name != "github" || s.Description != "the robot's" {
		t.Errorf("%+v", s)
	}
	for _, p := range []string{path, "/v1/secrets"} {
		if answer := b.do("GET", p, ""); strings.Contains(answer.body+put.body, "hunter2") {
			t.Errorf("%s tells the secret: %s", p, answer.body)
		}
	}
	b.do("PUT", path, `{"description":"x"}`).problem(400, "invalid_field")
	b.do("PUT", path, `{"value":""}`).problem(400, "invalid_field")
	b.do("DELETE", path, "").ok(204, nil)
	b.do("GET", path, "").problem(404, "not_found")
}

// opened returns the decrypted secrets of a connection.
func opened(t *testing.T, b *bench, name string) string {
	t.Helper()
	d, _ := b.node.Server().Document(command.KindConnection, b.ns, name, 0)
	body, err := settings.ReadConnection(&d)
	if err != nil {
		t.Fatal(err)
	}
	if body.Sealed == "" {
		return ""
	}
	secrets, err := b.node.Instance().Backends().Settings.Unseal(body.Sealed, command.KindConnection, b.ns, name, body.Target())
	if err != nil {
		t.Fatal(err)
	}
	return string(secrets)
}

func TestConnections(t *testing.T) {
	t.Parallel()
	b := start(t)
	const path = "/v1/connections/api"
	var c wire.Connection
	b.do("PUT", path, `{"base_url":"https://example.com/v1","token":"t0ken","headers":{"X-Key":"k3y"},"extra":{"region":"eu","api_key":"s3cret",`+
		`"nested":{"deep":[{"password":"p4ss"}]}},"modules":["etl"]}`).ok(201, &c)
	if c.Type != "http" || c.Token != "***" || c.Password != "" || c.Headers["X-Key"] != "***" || string(c.Extra["region"]) != `"eu"` ||
		string(c.Extra["api_key"]) != `"***"` || string(c.Extra["nested"]) != `"***"` || len(c.Modules) != 1 {
		t.Errorf("%+v", c)
	}
	d, _ := b.node.Server().Document(command.KindConnection, b.ns, "api", 0)
	open, _, _ := strings.Cut(string(d.Body), `"sealed"`)
	for _, p := range []string{path, "/v1/connections"} {
		open += b.do("GET", p, "").body
	}
	sealed := opened(t, b, "api")
	for _, secret := range []string{"t0ken", "k3y", "s3cret", "p4ss"} {
		if strings.Contains(open, secret) || !strings.Contains(sealed, secret) {
			t.Errorf("%s is told in %s, or missing in %s", secret, open, sealed)
		}
	}
	// An answer of GET can be sent with PUT. Secrets that the request leaves
	// out remain.
	b.do("PUT", path, `{"base_url":"https://example.com/v2","token":"***","extra":{"api_key":"***","region":"us"}}`).ok(200, &c)
	if got := opened(t, b, "api"); !strings.Contains(got, "t0ken") || !strings.Contains(got, "k3y") || !strings.Contains(got, "s3cret") ||
		strings.Contains(got, "p4ss") {
		t.Errorf("kept %s", got)
	}
	for _, thief := range []string{`{"base_url":"https://evil.example/"}`, `{"base_url":"http://example.com/"}`,
		`{"base_url":"https://evil.example/","token":"","headers":{"X-Key":"***"}}`,
		`{"base_url":"https://evil.example/","token":"","headers":{},"extra":{"api_key":"***"}}`, `{"type":"postgres","host":"evil.example"}`} {
		b.do("PUT", path, thief).problem(400, "invalid_field")
	}
	var bare wire.Connection
	b.do("PUT", path, `{"base_url":"https://evil.example/","token":"","headers":{}}`).ok(200, &bare)
	if got := opened(t, b, "api"); got != "" || bare.Token != "" {
		t.Errorf("kept %s", got)
	}
	b.do("DELETE", path, "").ok(204, nil)
}

func TestConnectionForms(t *testing.T) {
	t.Parallel()
	b := start(t)
	for body, want := range map[string]string{
		`{"host":"example.com"}`:                                            "http://example.com",
		`{"host":"example.com","schema":"https","port":8443}`:               "https://example.com:8443",
		`{"host":"https://example.com/a","port":444}`:                       "https://example.com:444/a",
		`{"type":"postgres","host":"db","port":5432,"login":"me"}`:          "",
		`{"uri":"https://me:secret@a.example/v1"}`:                          "https://a.example/v1",
		`{"type":"gcpcloud","extra":{"pool_size":-1}}`:                      "",
		`{"type":"redis","host":"db","extra":{"pool_size":0}}`:              "",
		`{"base_url":"https://a.example","token":"x ${secrets.nothing"}`:    "https://a.example",
		`{"base_url":"https://a.example","login":"me","password":"secret"}`: "https://a.example",
	} {
		var c wire.Connection
		b.do("DELETE", "/v1/connections/c", "")
		b.do("PUT", "/v1/connections/c", body).ok(201, &c)
		if c.BaseURL != want {
			t.Errorf("%s leads to %s", body, c.BaseURL)
		}
	}
	b.do("DELETE", "/v1/connections/c", "")
	for body, field := range map[string]string{
		`{}`:                                                                          "base_url",
		`{"base_url":"ftp://a"}`:                                                      "base_url",
		`{"base_url":"http://u:p@a"}`:                                                 "base_url",
		`{"base_url":"http://a?b=c"}`:                                                 "base_url",
		`{"base_url":"http://10.0.0.1"}`:                                              "base_url",
		`{"host":"a/../b:1","port":3}`:                                                "",
		`{"type":"aws","base_url":"http://a"}`:                                        "base_url",
		`{"type":"aws","extra":{"endpoint_url":"http://a/b"}}`:                        "extra.endpoint_url: must be a URL without a path",
		`{"type":"aws","extra":{"endpoint_url":"http://a/#key="}}`:                    "extra.endpoint_url: must be a URL without a path",
		`{"type":"aws","extra":{"endpoint_url":"http://10.0.0.1"}}`:                   "extra.endpoint_url",
		`{"type":"postgres"}`:                                                         "host: required",
		`{"type":"postgres","host":"postgres://db"}`:                                  `use the field "uri"`,
		`{"type":"postgres","host":"/var/run/postgresql"}`:                            "Unix sockets",
		`{"type":"postgres","host":"a,b"}`:                                            "one host name",
		`{"type":"postgres","host":"a b"}`:                                            "host: not a valid",
		`{"type":"postgres","host":"10.0.0.1"}`:                                       "host",
		`{"type":"redis","host":"db","extra":{"tls":"prefer"}}`:                       "extra.tls",
		`{"uri":"postgresql://db/shop?sslmode=requrie"}`:                              "extra.tls",
		`{"uri":"postgresql://db/shop?sslcert=/etc/me.pem"}`:                          "extra.client_cert",
		`{"base_url":"http://a","extra":{"client_key":"x"}}`:                          "set both",
		`{"base_url":"http://a","extra":{"query":"a=b"}}`:                             "extra.query",
		`{"base_url":"http://a","extra":{"token_url":"http://b"}}`:                    "login: required",
		`{"base_url":"http://a","login":"c","extra":{"token_url":"http://10.0.0.1"}}`: "extra.token_url",
		`{"type":"mysql","host":"db","extra":{"tls":7}}`:                              "extra.tls",
		`{"type":"mysql","host":"db","extra":{"ca":"x"}}`:                             "extra.ca",
		`{"type":"postgres","host":"db","extra":{"exactlyOnce":true}}`:                "extra.exactlyOnce",
		`{"type":"redis","host":"db","extra":{"pool_size":-1}}`:                       "extra.pool_size",
		`{"type":"tcp","host":"db"}`:                                                  "port: required",
		`{"uri":"postgres:secret"}`:                                                   "uri: not a valid URL",
		`{"type":"A"}`:                                                                "type",
		`{"base_url":"http://a","headers":{"Host":"b"}}`:                              "headers.Host",
		`{"base_url":"http://a","headers":{"a":"b\r\nc: d"}}`:                         "headers.a",
		`{"base_url":"http://a","token":"b\r\nc: d"}`:                                 "token",
		`{"base_url":"http://a","token":"b","login":"c"}`:                             "more than one way",
		`{"base_url":"http://a","token":"b","headers":{"authorization":""}}`:          "more than one way",
		`{"base_url":"http://a","token":"${secrets.nothing}"}`:                        "nothing",
		`{"base_url":"http://a","modules":["A"]}`:                                     "modules[0]",
	} {
		if p := b.do("PUT", "/v1/connections/c", body).problem(400, "invalid_field"); !strings.Contains(p.Detail, field) {
			t.Errorf("%s: %s, which does not tell of %s", body, p.Detail, field)
		}
	}
	b.do("PUT", "/v1/secrets/there", `{"value":"x"}`).ok(201, nil)
	b.do("PUT", "/v1/connections/c", `{"base_url":"http://a","headers":{"X":"key ${secrets.there}"}}`).ok(201, nil)
}

// TestConnectionTypes verifies that aliases are normalised, and that secrets are not kept if
// the connection becomes less safe.
func TestConnectionTypes(t *testing.T) {
	t.Parallel()
	b := start(t)
	const path = "/v1/connections/warehouse"
	var c wire.Connection
	b.do("PUT", path, `{"uri":"postgresql://etl:p4ss@db.example.com/shop?sslmode=verify-full&pool_size=5"}`).ok(201, &c)
	if c.Type != "postgres" || c.Host != "db.example.com" || c.Schema != "shop" || c.Login != "etl" || c.Password != "***" || string(c.Extra["pool_size"]) != "5" {
		t.Errorf("%+v", c)
	}
	b.do("PUT", path, `{"type":"postgres","host":"db.example.com","login":"etl"}`).problem(400, "invalid_field") // a private address is not verified then
	b.do("PUT", path, `{"type":"postgresql","host":"db.example.com","login":"etl","extra":{"tls":"verify"}}`).ok(200, &c)
	if got := opened(t, b, "warehouse"); c.Type != "postgres" || !strings.Contains(got, "p4ss") {
		t.Errorf("%+v, kept %s", c, got)
	}
	b.do("PUT", path, `{"type":"postgres","host":"db.example.com","login":"etl","extra":{"tls":"off"}}`).problem(400, "invalid_field")
	b.do("PUT", path, `{"type":"postgres","host":"db.example.com","login":"etl","password":"p4ss","extra":{"tls":"off"}}`).ok(200, nil)

	var result wire.ConnectionTest
	b.do("PUT", "/v1/connections/local", `{"uri":"postgresql://etl@127.0.0.1:4/shop"}`).ok(201, nil)
	b.do("POST", "/v1/connections/local/test", "").ok(200, &result)
	if result.OK || !strings.Contains(result.Error, "refused") {
		t.Errorf("%+v", result)
	}
	b.do("POST", "/v1/connections/missing/test", "").problem(404, "not_found")
}
