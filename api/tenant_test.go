package api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/auth"
)

// namespaceTokens accepts the name of a namespace as the token of its administrator.
type namespaceTokens struct{}

func (namespaceTokens) Empty() bool { return false }

func (namespaceTokens) Identify(authorization []byte) *auth.Access {
	name := strings.TrimPrefix(string(authorization), "Bearer ")
	a, _ := (&auth.StoredToken{Name: name, Role: auth.NamespaceAdmin, Namespaces: []string{name}}).Access(name)
	return a
}

func TestStreams_areSharedOutByNamespace(t *testing.T) {
	t.Parallel()
	b := start(t, func(c *api.Config) { c.Auth, c.Limits.Streams = namespaceTokens{}, 4 })
	for i, namespace := range []string{"greedy", "greedy", "greedy", "greedy", "other"} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.url+"/v1/events", nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+namespace)
		resp, err := b.client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if (resp.StatusCode == http.StatusOK) != (i != 3) {
			t.Errorf("stream %d, of %s: status %d", i, namespace, resp.StatusCode)
		}
	}
}
