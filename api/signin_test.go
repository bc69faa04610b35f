package api_test

import (
	"log/slog"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/signin"
)

// TestSignIn_readsTheNewestState completes a sign-in that the browser may have left at another server.
func TestSignIn_readsTheNewestState(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.SignIn = signin.NewProvider(signin.Config{}, slog.New(slog.DiscardHandler)) })
	b.do("POST", "/v1/signin", `{"token":"wrt_hT5mq2yZr5u8x2A4C6E8G1I3K5M7O9Q1S3U5W7Y9a0b","code":"x","user_code":"123456"}`).problem(400, "signin_failed")
	if !slices.Contains(b.spy.synced(), endpoint.Linearizable) {
		t.Error("the server reads its local state, which may lack the sign-in")
	}
}
