package windrow

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestSignInURL_leadsToAServerThatResponds stops the first server.
func TestSignInURL_leadsToAServerThatResponds(t *testing.T) {
	const down = "http://127.0.0.1:4" // no server gets this port
	up := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"provider":"https://login.example.com"}`))
	}))
	defer up.Close()
	c, err := New(Config{Servers: []string{down, up.URL}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Auth.SignInProvider(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := c.Auth.SignInURL("token", 1234, "state"); !strings.HasPrefix(got, up.URL+"/signin?") {
		t.Error(got)
	}
}
