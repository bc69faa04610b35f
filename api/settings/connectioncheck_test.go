package settings

import (
	"encoding/json"
	"testing"
)

func TestExtra_isSecretUnlessKnownToBeOpen(t *testing.T) {
	for member, open := range map[string]bool{
		`{"pwd":"x"}`: false, `{"auth":"x"}`: false, `{"sas":"x"}`: false, `{"conn":"x"}`: false, `{"dsn":"x"}`: false, `{"password":1}`: false,
		`{"code":"x"}`:                       false,
		`{"database":"postgres://u:p@db/x"}`: false, `{"text":"AccountName=a;AccountKey=b"}`: false, `{"hook":"https://hooks.example/services/T0/B0/abc"}`: false,
		`{"region":"-----BEGIN PRIVATE KEY-----"}`: false, `{"a":[{"b":"x"}]}`: false, `{"region":["eu","us"],"other":["x"]}`: false,
		`{"endpoint_url":"https://a:b@minio"}`: false, `{"ca":"-----BEGIN PRIVATE KEY-----"}`: false, `{"endpoint_url":"https://minio:9000"}`: true,
		`{"region":"eu-west-1"}`: true, `{"connect_timeout":10}`: true, `{"tls":"starttls"}`: true, `{"a":{"sslmode":"require","retries":[1,2]}}`: true,
		`{"from_email":"ops@example.com"}`: true, `{"verify":true}`: true, `{"note":""}`: true,
	} {
		if got := isOpen("x", json.RawMessage(member)); got != open {
			t.Errorf("%s: open %v", member, got)
		}
	}
}
