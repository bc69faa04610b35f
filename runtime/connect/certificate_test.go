package connect_test

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress/egresstest"
)

// TestProtocols_sendTheClientCertificate uses a system that ends after the handshake.
func TestProtocols_sendTheClientCertificate(t *testing.T) {
	server := egresstest.Certificate(t, "localhost")
	authority, _ := egresstest.PEM(t, server)
	certificate, key := egresstest.PEM(t, egresstest.Certificate(t, "etl"))
	for name, p := range protocols(t, loopback) {
		clients := make(chan string, 10)
		to := brokenSystem(t, func(c net.Conn) {
			defer c.Close()
			switch name { // these ask for TLS first
			case "postgres":
				_, _ = io.CopyN(io.Discard, c, 8)
				_, _ = io.WriteString(c, "S")
			case "mysql":
				_, _ = c.Write(new(packets).add([]byte(strings.Replace(mysqlGreeting, "\xff\xf7", "\xff\xff", 1))...).b)
				_, _ = io.CopyN(io.Discard, c, 36)
			}
			secure, client := tls.Server(c, &tls.Config{Certificates: []tls.Certificate{server}, ClientAuth: tls.RequestClientCert}), "none"
			if secure.Handshake() == nil && len(secure.ConnectionState().PeerCertificates) > 0 {
				client = secure.ConnectionState().PeerCertificates[0].Subject.CommonName
			}
			clients <- client
		})
		to.Host, to.BaseURL = "localhost", "https://"+netJoin("localhost", to.Port)
		settings := map[string]string{"endpoint_url": to.BaseURL, "ca": authority, "client_cert": certificate, "client_key": key, "tls": "verify"}
		if name == "smtp" {
			settings["tls"] = "implicit"
		}
		for setting, text := range settings {
			to.Extra[setting], _ = json.Marshal(text)
		}
		err := reach(t, p, to)
		if got := <-clients; got != "etl" {
			t.Errorf("%s: the system sees the certificate %s (%v)", name, got, err)
		}
	}
}
