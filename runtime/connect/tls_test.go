package connect

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress/egresstest"
)

func TestTarget_TLSConfig_checksWhatTheModeSays(t *testing.T) {
	server, client := egresstest.Certificate(t, "db.example"), egresstest.Certificate(t, "windrow")
	clients := x509.NewCertPool()
	clients.AddCert(client.Leaf)
	system := egresstest.TLSServer(t, http.NotFoundHandler(),
		&tls.Config{Certificates: []tls.Certificate{server}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clients, MaxVersion: tls.VersionTLS12})
	ca, otherKey := egresstest.PEM(t, server)
	certificate, key := egresstest.PEM(t, client)
	for _, x := range []struct{ host, mode, ca, key, fault string }{
		{"db.example", "verify", ca, key, ""},
		{"db.example", "", ca, key, ""},
		{"db.example", "verify", "", key, "unknown authority"},
		{"other.example", "verify", ca, key, "not other.example"},
		{"other.example", "verify-ca", ca, key, ""},
		{"other.example", "verify-ca", certificate, key, "unknown authority"},
		{"other.example", "verify-ca", "", key, "certificate"},
		{"other.example", "require", "", key, ""},
		{"db.example", "verify", ca, "", "remote error"},
		{"db.example", "verify", ca, key + strings.Repeat("\n", MaxPrivateKey), "too long"},
		{"db.example", "verify", ca, otherKey, "not the key of client_cert"},
	} {
		to := &Target{Host: x.host, Extra: map[string]json.RawMessage{}}
		for name, text := range map[string]string{"tls": x.mode, "ca": x.ca, "client_key": x.key, "client_cert": certificate} {
			if name != "client_cert" || x.key != "" {
				to.Extra[name], _ = json.Marshal(text)
			}
		}
		config, err := to.TLS(system.Listener.Addr())
		if err == nil {
			var conn net.Conn
			if conn, err = tls.Dial("tcp", system.Listener.Addr().String(), config); err == nil {
				_ = conn.Close()
			}
		}
		if (err == nil) != (x.fault == "") || err != nil && !strings.Contains(err.Error(), x.fault) {
			t.Errorf("%s with %q, want %q: %v", x.host, x.mode, x.fault, err)
		}
	}
}

func TestTarget_TLSMode_followsTheAddress(t *testing.T) {
	for address, want := range map[string]TLSMode{"8.8.8.8": TLSVerify, "10.1.2.3": TLSPrefer, "127.0.0.1": TLSAllow} {
		if got, err := new(Target).TLSMode(&net.TCPAddr{IP: net.ParseIP(address)}); err != nil || got != want {
			t.Errorf("%s: %s, %v", address, got, err)
		}
	}
}

func TestTarget_Choose_neverGuesses(t *testing.T) {
	to := &Target{Name: "read", Schema: "shop", Login: "reader", Others: []*Target{
		{Name: "write", Schema: "shop", Login: "etl"}, {Name: "old", Schema: "archive", Login: "etl"}}}
	for login, want := range map[[2]string]string{
		{"archive", "any"}: "old", {"shop", "etl"}: "write", {"shop", "reader"}: "read", {"write", "any"}: "write", {"reader", "reader"}: "read",
		{"shop", "any"}: "", {"other", "reader"}: "", {"", "etl"}: "",
	} {
		if got, err := to.Choose(login[0], login[1]); (err != nil) != (want == "") || err == nil && got.Name != want {
			t.Errorf("%v: %+v, %v", login, got, err)
		}
	}
}
