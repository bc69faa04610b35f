package windrow

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestPushModule_waitsForItsTurn(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) <= 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = w.Write([]byte(`{"status":503,"code":"busy"}`))
		}
	}))
	defer server.Close()
	c, err := New(Config{Servers: []string{server.URL}, RetryFor: time.Nanosecond})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Modules.Get(t.Context(), "m", 0); !HasCode(err, wire.CodeBusy) {
		t.Errorf("a read: %v", err)
	}
	if _, _, err := c.Modules.Push(t.Context(), "m", strings.NewReader("\x00asm")); err != nil {
		t.Errorf("an upload: %v", err)
	}
}
