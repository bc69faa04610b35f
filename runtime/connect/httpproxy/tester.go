package httpproxy

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// Test implements connect.Tester. It requests the connection's URL.
func (p *Protocol) Test(ctx context.Context, to *connect.Target) (connect.Status, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, to.BaseURL, nil)
	if err != nil {
		return connect.Status{}, errors.New("base_url is not a valid URL")
	}
	up, login, err := p.upstreams.ForTest(to)
	if err == nil {
		_, err = login.Authorize(r)
	}
	if err != nil {
		return connect.Status{}, err
	}
	resp, err := up.Send(r)
	if err != nil {
		return connect.Status{}, err
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode == http.StatusUnauthorized, resp.StatusCode == http.StatusForbidden:
		return connect.Status{}, fmt.Errorf("the system refuses the credentials with status %s: check token, login, password and headers", resp.Status)
	case resp.StatusCode >= http.StatusInternalServerError:
		return connect.Status{}, fmt.Errorf("the system responds with status %s", resp.Status)
	}
	return connect.Status{Version: resp.Proto + ", status " + resp.Status, TLS: resp.TLS != nil}, nil
}
