package python

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

func putConnections(t *testing.T, c *windrow.Client, all map[string]string) {
	t.Helper()
	for name, body := range all {
		var settings wire.ConnectionSettings
		if err := json.Unmarshal([]byte(body), &settings); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Connections.Put(t.Context(), name, settings); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
}

const callerInPython = `
import urllib.request
from windrow import http, task

@task(connections=["oauth", "keyed", "appliance"])
def both(name: str) -> str:
    return http(name).get("/private").text + " " + urllib.request.urlopen(f"http://{name}/private").read().decode()
`

// checkLogins reaches HTTP APIs with each way to log in, with short requests and with streams.
func checkLogins(t *testing.T, n *inprocess.Node) {
	api := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch _, password, _ := r.BasicAuth(); {
		case r.URL.Path == "/token" && password == "s3cret-of-app":
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"access_token": "short-lived"}`)
		case r.TLS != nil, r.Header.Get("Authorization") == "Bearer short-lived", r.FormValue("app_id") == "s3cret-of-app":
			_, _ = io.WriteString(w, "welcome")
		}
	})
	plain, selfSigned := httptest.NewServer(api), egresstest.TLSServer(t, api, nil)
	defer plain.Close()
	c := n.Client()
	if _, err := c.Secrets.Put(t.Context(), "app", wire.SecretSettings{Value: "s3cret-of-app"}); err != nil {
		t.Fatal(err)
	}
	all := map[string]string{
		"oauth":     fmt.Sprintf(`{"base_url": %q, "login": "app", "password": "${secrets.app}", "extra": {"token_url": "%[1]s/token"}}`, plain.URL),
		"keyed":     fmt.Sprintf(`{"base_url": %q, "extra": {"query": {"app_id": "${secrets.app}"}}}`, plain.URL),
		"appliance": fmt.Sprintf(`{"base_url": %q, "extra": {"verify": false}}`, selfSigned.URL),
	}
	putConnections(t, c, all)
	if _, err := source.Push(t, c, "caller", "job.py", map[string]string{"job.py": callerInPython}); err != nil {
		t.Fatal(err)
	}
	for name := range all {
		expect(t, name+": "+answer(t, c, "caller.both", name), "welcome welcome")
	}
}

const linksInPython = `
# /// script
# dependencies = ["botocore"]
# ///
import botocore.session
from windrow import task

s3 = botocore.session.get_session().create_client("s3")

@task(connections=["lake"])
def link() -> str:
    s3.put_object(Bucket="reports", Key="a b.csv", Body=b"1,2")
    return s3.generate_presigned_url("get_object", {"Bucket": "reports", "Key": "a b.csv"})

@task
def without() -> str:
    return s3.generate_presigned_url("get_object", {"Bucket": "reports", "Key": "a b.csv"})

@task(connections=["lake"])
def form() -> dict:
    return s3.generate_presigned_post("reports", "a b.csv")
`

// checkPresigned lets the real botocore create a link for a customer.
func checkPresigned(t *testing.T, n *inprocess.Node) {
	checkout.OnlyFull(t) // its import takes some seconds
	s, c := testservice.S3(t), n.Client()
	putConnections(t, c, map[string]string{
		"lake": fmt.Sprintf(`{"type": "aws", "login": %q, "password": %q, "extra": {"endpoint_url": %q}}`, s.AccessKey, s.SecretKey, s.URL)})
	pushWithPackages(t, c, "links", linksInPython)
	link := answer(t, c, "links.link")
	resp, err := http.Get(link)
	if err != nil {
		t.Fatalf("%s: %v", link, err)
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	expect(t, resp.Status+" "+string(body), "200 OK 1,2")
	expect(t, answer(t, c, "links.without"), "PermissionError: the task has no key")
	expect(t, answer(t, c, "links.form"), "a connection cannot sign forms")
}
