package python

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	connections "github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const hooksInPython = `
# /// script
# dependencies = ["requests"]
# ///
import asyncio
import requests
from windrow import task

def post(url: str, verify: bool = True) -> str:
    try:
        return requests.post(url, data="event", verify=verify, timeout=60).text
    except requests.RequestException as e:
        return f"{type(e).__name__}: {e}"

task(name="any", network="public")(post)
task(name="some", network=["*.customer.example"])(post)
task(name="bare")(post)

@task(network="public")
async def later(host: str) -> str:
    await asyncio.open_connection(host, 80)  # stays open, as after a redirect to HTTPS
    reader, writer = await asyncio.open_connection(host, 443, ssl=True)
    writer.write(b"GET / HTTP/1.0\r\n\r\n")
    return (await reader.read()).decode()
`

const hooksInJavaScript = `
import { task } from "windrow";
task("post", async (url) => (await fetch(url, { method: "POST", body: "event" })).text());
`

// serveCustomer adds the host of a customer to the internet.
func serveCustomer(internet *egresstest.Internet) {
	address := internet.Serve("hooks.customer.example", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if to := r.URL.Query().Get("to"); to != "" {
			http.Redirect(w, r, to, http.StatusTemporaryRedirect)
			return
		}
		body, _ := io.ReadAll(r.Body)
		fmt.Fprintf(w, "%s %s, TLS %v", r.Method, body, r.TLS != nil)
	}))
	internet.Name("impostor.example", address)
	internet.Name("wiki.example", "10.0.0.7")
	internet.Name("metadata.example", "::ffff:169.254.169.254")
}

// checkPublic delivers webhooks to URLs that strangers choose. The node's connections can reach loopback.
func checkPublic(t *testing.T, n *inprocess.Node) {
	const customer = "://hooks.customer.example"
	c := n.Client()
	inside := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a task has reached a private address") }))
	defer inside.Close()
	pushWithPackages(t, c, "hooks", hooksInPython)
	files := map[string]string{"job.js": hooksInJavaScript, "package.json": `{"type": "module", "windrow": {"network": "public"}}`}
	if _, err := source.Push(t, c, "fetcher", "job.js", files); err != nil {
		t.Fatal(err)
	}
	_, err := source.Push(t, c, "wrong", "job.js", map[string]string{"job.js": hooksInJavaScript, "package.json": `{"type": "module", "windrow": {"network": "*"}}`})
	expect(t, err, `"*" is not a valid host`)
	for _, task := range []string{"hooks.any", "fetcher.post"} {
		expect(t, answer(t, c, task, "https"+customer), "namespace default does not allow hooks.customer.example")
	}
	if _, err := c.Namespaces.Update(t.Context(), "default", wire.NamespaceSettings{Network: []string{"public"}}); err != nil {
		t.Fatal(err)
	}
	for _, task := range []string{"hooks.any", "fetcher.post"} {
		for url, want := range map[string]string{
			"https" + customer: "POST event, TLS true", "https" + customer + ":8443": "POST event, TLS true", "http" + customer: "POST event, TLS false",
			"http" + customer + "/?to=https" + customer: "POST event, TLS true",
			"https://impostor.example":                  "certificate is valid for hooks.customer.example",
			"https://unknown.example":                   "the host name unknown.example is unknown",
			inside.URL:                                  "not a public address", n.URL(): "not a public address", "http://metadata.example": "not a public address",
			"https" + customer + "/?to=" + inside.URL: "not a public address", "https" + customer + "/?to=http://169.254.169.254": "not a public address",
		} {
			began := time.Now()
			got := answer(t, c, task, url)
			// If a busy machine delays a refusal that long, the task sees only a reset.
			for i := 0; i < 5 && !strings.Contains(got, want) && !strings.HasPrefix(got, "POST") && time.Since(began) >= connections.DownWithin; i++ {
				began = time.Now()
				got = answer(t, c, task, url)
			}
			expect(t, task+" "+url+": "+got, want)
		}
	}
	expect(t, answer(t, c, "hooks.any", "https://impostor.example"), "SSLError")
	expect(t, answer(t, c, "hooks.any", "https://impostor.example", false), "POST event, TLS true")
	expect(t, answer(t, c, "hooks.any", "https"+customer+":81"), "ConnectionError")
	expect(t, answer(t, c, "hooks.some", "https"+customer), "POST event, TLS true")
	expect(t, answer(t, c, "hooks.some", "https://impostor.example"), "no connection for impostor.example:443")
	expect(t, answer(t, c, "hooks.bare", "https"+customer), "no connection for hooks.customer.example:443")
	expect(t, answer(t, c, "hooks.later", "hooks.customer.example"), "GET , TLS true")
	expect(t, answer(t, c, "hooks.later", "impostor.example"), "SSLCertVerificationError")
}
