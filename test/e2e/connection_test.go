package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// callerSource is a part of sharedGuest that sends requests through connections. It declares
// all of them except one.
const callerSource = `package main

import (
	"github.com/windrow-dev/windrow/sdk/guest"
)

type call struct{ Connection, Path string }

var _ = guest.Handle("post", func(ctx *guest.Context, c call) (string, error) {
	r, err := ctx.HTTP(c.Connection).Post(c.Path, map[string]int{"n": 1})
	if err != nil {
		return "error: " + err.Error(), nil
	}
	return string(r.Body), nil
}, guest.Connections("api", "private", "other", "missing", "server", "worker"))
`

// TestConnections sends requests from a guest on a worker to an external
// system. The worker has no key for secrets, and the guest never sees the
// credentials.
func TestConnections(t *testing.T) {
	t.Parallel()
	const token = "t0ken-that-no-guest-sees"
	var asked atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		body, _ := io.ReadAll(r.Body)
		if r.Header.Get("Authorization") != "Bearer "+token {
			t.Errorf("the request carries %q", r.Header.Get("Authorization"))
		}
		if r.URL.Path != "/v1/data" {
			w.WriteHeader(http.StatusBadRequest)
		}
		fmt.Fprintf(w, "%s %s %s %s", r.Method, r.URL, r.Header.Get("Authorization"), body)
	}))
	defer s.Close()
	cluster := inprocess.NewCluster(t, 1, "--role", "server", "--secrets-key-file", hookKey(t))
	worker := cluster.AddWorker("--egress-allow", "127.0.0.1")
	c, ctx := cluster.Client(), t.Context()
	if _, err := c.Secrets.Put(ctx, "token", wire.SecretSettings{Value: token}); err != nil {
		t.Fatal(err)
	}
	named := "${secrets.token}"
	for name, set := range map[string]wire.ConnectionSettings{
		"api":     {BaseURL: s.URL + "/v1", Token: &named},
		"unnamed": {BaseURL: s.URL + "/v1", Token: &named},
		"other":   {BaseURL: s.URL + "/v1", Token: &named, Modules: []string{"billing"}},
		"server":  {BaseURL: "http://" + cluster.Nodes[0].HTTPAddr},
		"worker":  {BaseURL: "http://" + worker.HTTPAddr},
		"private": {BaseURL: strings.Replace(s.URL, "127.0.0.1", "ip6-localhost", 1), Token: &named},
	} {
		if _, err := c.Connections.Put(ctx, name, set); err != nil {
			t.Fatal(err)
		}
	}
	if _, _, err := c.Modules.PushFile(ctx, "caller", sharedGuest(t)); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct{ connection, path, want string }{
		{"api", "/items?a=b", `POST /v1/items?a=b Bearer *** {"n":1}`},
		{"api", "/data", "the response contains a credential"},
		{"api", "/../admin", "leaves the connection's URL"},
		{"unnamed", "/", `failed: the task does not name connection "unnamed"`},
		{"other", "/", "failed: module caller is not allowed"},
		{"missing", "/", `failed: no connection "missing"`},
		{"private", "/", "connection private: "},                            // refused, or unreachable if this machine does not know the name
		{"server", "/v1/tasks", "the address of the system is not allowed"}, // refused although --egress-allow contains its address
		{"worker", "/v1/tasks", "the address of the system is not allowed"},
	} {
		input, err := json.Marshal(map[string]string{"Connection": x.connection, "Path": x.path})
		if err != nil {
			t.Fatal(err)
		}
		got, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "caller.post", Input: input})
		if err != nil {
			t.Fatal(err)
		}
		var text string
		if got.Error != nil && got.Error.Type == "no_connection" { // although the guest has handled the error
			text = "failed: " + got.Error.Message
		} else {
			err = json.Unmarshal(got.Result, &text)
		}
		if err != nil || !strings.Contains(text, x.want) || strings.Contains(text, token) {
			t.Errorf("%s%s: %s %s %+v, want %s", x.connection, x.path, got.State, got.Result, got.Error, x.want)
		}
	}
	if n := asked.Load(); n != 2 {
		t.Errorf("the other system was asked %d times", n)
	}
}
