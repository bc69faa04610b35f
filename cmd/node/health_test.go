package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/node"
)

func TestCheckHealth_failsUnlessReady(t *testing.T) {
	ready := true
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/readyz" || !ready {
			http.Error(w, "no leader", http.StatusServiceUnavailable)
		}
	})
	plain, encrypted := httptest.NewServer(handler), httptest.NewTLSServer(handler)
	defer plain.Close()
	defer encrypted.Close()
	_, port, _ := strings.Cut(plain.Listener.Addr().String(), ":")
	nodes := []node.Config{
		{HTTPAddr: plain.Listener.Addr().String()},
		{HTTPAddr: "0.0.0.0:" + port},
		{HTTPAddr: encrypted.Listener.Addr().String(), TLSCert: "node.pem"},
	}
	for _, cfg := range nodes {
		if err := checkHealth(t.Context(), cfg); err != nil {
			t.Errorf("%s: %v", cfg.HTTPAddr, err)
		}
	}
	ready = false
	if err := checkHealth(t.Context(), nodes[0]); err == nil || !strings.Contains(err.Error(), "no leader") {
		t.Errorf("a node that is not ready: %v", err)
	}
	plain.Close()
	if err := checkHealth(t.Context(), nodes[0]); err == nil {
		t.Error("a node that does not run is healthy")
	}
}
