package windrow

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// TestRotateToken_lostResponse uses a server that rotates the token and fails
// before it responds. It restarts with an older state.
func TestRotateToken_lostResponse(t *testing.T) {
	const old, next = "wrt_old", "wrt_next"
	accepts := func(token string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.Method == http.MethodPost && token == old:
				panic(http.ErrAbortHandler)
			case r.Header.Get("Authorization") != "Bearer "+token:
				w.WriteHeader(http.StatusUnauthorized)
			default:
				_, _ = w.Write([]byte("{}"))
			}
		}
	}
	behind, current := httptest.NewServer(accepts(old)), httptest.NewServer(accepts(next))
	defer behind.Close()
	defer current.Close()
	c, err := New(Config{Servers: []string{behind.URL, current.URL}, Token: old})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Tokens.RotateAdmin(t.Context(), next); err != nil {
		t.Errorf("the new token holds, but: %v", err)
	}
}
