package connect

import (
	"encoding/json"
	"net"
	"strings"
	"testing"
)

func TestTarget_TLS(t *testing.T) {
	private := &net.TCPAddr{IP: net.IPv4(10, 1, 2, 3), Port: 3306}
	public := &net.TCPAddr{IP: net.IPv4(8, 8, 8, 8), Port: 3306}
	for _, test := range []struct {
		extra string
		addr  net.Addr
		uses  bool
		fault string
	}{
		{`{}`, private, false, ""},
		{`{}`, public, true, ""},
		{`{"tls": null}`, public, true, ""},
		{`{"tls": "verify"}`, private, true, ""},
		{`{"tls": "off"}`, public, false, ""},
		{`{"tls": "prefer"}`, public, false, ""}, // only for protocols that can ask
		{`{"tls": "perhaps"}`, public, false, `"perhaps", not one of`},
		{`{"tls": {}}`, public, false, "must be a text"},
		{`{"ca": "nothing"}`, public, false, "no certificate"},
		{`{"ca": 7}`, public, false, "must be a text"},
	} {
		to := &Target{Host: "db.example.com"}
		if err := json.Unmarshal([]byte(test.extra), &to.Extra); err != nil {
			t.Fatal(err)
		}
		config, err := to.TLS(test.addr)
		if (config != nil) != test.uses || (err == nil) != (test.fault == "") || err != nil && !strings.Contains(err.Error(), test.fault) {
			t.Errorf("%s, %s: TLS %v, error %v", test.extra, test.addr, config != nil, err)
		}
		if test.uses && (config.ServerName != to.Host || config.InsecureSkipVerify) {
			t.Errorf("%s: the certificate is not verified", test.extra)
		}
	}
}
