package e2e

import (
	"encoding/json"
	"errors"
	"html"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

// keycloakRealm is what docs/guides/security.md tells administrators to set up.
const keycloakRealm = `{
  "realm": "company", "enabled": true, "groups": [{"name": "sales-team"}],
  "users": [
    {"username": "ann", "email": "ann@example.com", "emailVerified": true, "firstName": "Ann", "lastName": "A", "enabled": true, "groups": ["/sales-team"],
     "credentials": [{"type": "password", "value": "secret"}]},
    {"username": "bob", "email": "bob@example.com", "emailVerified": true, "firstName": "Bob", "lastName": "B", "enabled": true, "credentials": [{"type": "password", "value": "secret"}]}
  ],
  "clients": [{
    "clientId": "windrow", "secret": "client secret", "publicClient": false, "standardFlowEnabled": true, "redirectUris": ["NODE/signin/callback"],
    "attributes": {"oauth2.device.authorization.grant.enabled": "true", "pkce.code.challenge.method": "S256"},
    "protocolMappers": [{"name": "groups", "protocol": "openid-connect", "protocolMapper": "oidc-group-membership-mapper",
      "config": {"claim.name": "groups", "full.path": "false", "id.token.claim": "true"}}]
  }]
}`

// startKeycloak starts the Keycloak in a folder, with a client for a node, and returns the URL of
// its realm.
func startKeycloak(t *testing.T, folder, node string) string {
	t.Helper()
	imports := filepath.Join(folder, "data", "import")
	realm := filepath.Join(imports, "company-realm.json")
	if err := errors.Join(os.MkdirAll(imports, 0o700), os.WriteFile(realm, []byte(strings.ReplaceAll(keycloakRealm, "NODE", node)), 0o600)); err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	host, port, err := net.SplitHostPort(testnode.FreeAddr(t))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("bash", filepath.Join(folder, "bin", "kc.sh"), "start-dev", "--import-realm", "--db=dev-mem", "--http-host="+host, "--http-port="+port)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait() // the log has the reason
	}()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // kc.sh has replaced itself by Java
		<-ended
	})
	issuer := "http://" + net.JoinHostPort(host, port) + "/realms/company"
	for end := time.Now().Add(keycloakStart); ; <-time.After(200 * time.Millisecond) {
		resp, err := http.Get(issuer + "/.well-known/openid-configuration")
		if err == nil {
			_ = resp.Body.Close()
			if resp.StatusCode == 200 {
				return issuer
			}
		}
		late := time.Now().After(end)
		select {
		case <-ended:
			late = true
		default:
		}
		if late {
			said, _ := os.ReadFile(log.Name())
			t.Fatalf("Keycloak does not start: %v\n%s", err, said)
		}
	}
}

// keycloakStart is the time for Keycloak to start, which includes a build.
const keycloakStart = 8 * time.Minute

// plainCookies removes the attribute Secure. Browsers send such cookies to loopback addresses without TLS, but
// Go does not.
type plainCookies struct{}

func (plainCookies) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := http.DefaultTransport.RoundTrip(r)
	if err == nil {
		for i, c := range resp.Header["Set-Cookie"] {
			resp.Header["Set-Cookie"][i] = strings.ReplaceAll(c, ";Secure", "")
		}
	}
	return resp, err
}

var (
	formAction = regexp.MustCompile(`(?s)<form[^>]* action="([^"]+)"`)
	hidden     = regexp.MustCompile(`(?s)<input[^>]*type="hidden"[^>]*name="([^"]+)"[^>]*value="([^"]*)"`)
)

// submit fills in the form of a page of Keycloak.
func (b *browser) submit(p webPage, fields map[string]string) webPage {
	b.t.Helper()
	m := formAction.FindStringSubmatch(p.text)
	if m == nil {
		b.t.Fatalf("%s has no form: %d %s", p.url, p.status, p.text)
	}
	to, err := p.url.Parse(html.UnescapeString(m[1]))
	if err != nil {
		b.t.Fatal(err)
	}
	form := url.Values{}
	for _, m := range hidden.FindAllStringSubmatch(p.text, -1) {
		form.Set(m[1], html.UnescapeString(m[2]))
	}
	for name, value := range fields {
		form.Set(name, value)
	}
	return b.do("POST", to.String(), form.Encode(), "Content-Type: application/x-www-form-urlencoded")
}

// TestKeycloak signs people in with the forms of a real Keycloak. make signin-test runs it.
func TestKeycloak(t *testing.T) {
	folder := os.Getenv("WINDROW_TEST_KEYCLOAK")
	if folder == "" {
		t.Skip("run make signin-test")
	}
	n := testnode.New(t)
	issuer := startKeycloak(t, folder, n.URL())
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("client secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	n.Flags = []string{"--auth", "token", "--public-url", n.URL(), "--oidc-issuer", issuer, "--oidc-client-id",
		"windrow", "--oidc-client-secret-file", secret, "--oidc-roles", "sales-team=developer:sales"}
	n.Start()
	person := func() *browser {
		jar, err := cookiejar.New(nil)
		if err != nil {
			t.Fatal(err)
		}
		return &browser{t, &http.Client{Jar: jar, Transport: plainCookies{}, Timeout: time.Minute}}
	}
	login := func(name string) map[string]string { return map[string]string{"username": name, "password": "secret"} }

	ann := person()
	if p := ann.submit(ann.do("GET", n.URL()+"/signin", ""), login("ann")); p.status != 200 || p.url.Path != "/" {
		t.Fatalf("ann ends at %s: %d %s\n%s", p.url, p.status, p.text, n.Log())
	}
	var me wire.Identity
	if err := json.Unmarshal([]byte(ann.do("GET", n.URL()+"/v1/whoami", "").text), &me); err != nil || me.Name != "ann@example.com" || len(me.Roles) != 1 || me.Roles[0].Role != "developer" {
		t.Errorf("%+v %v", me, err)
	}
	bob := person()
	if p := bob.submit(bob.do("GET", n.URL()+"/signin", ""), login("bob")); p.status != 403 || !strings.Contains(p.text, "bob@example.com has no role") {
		t.Errorf("bob ends at %s: %d %s", p.url, p.status, p.text)
	}

	// The command line on a machine without a browser.
	token := windrow.NewToken()
	c, err := windrow.New(windrow.Config{Servers: []string{n.URL()}, Token: token})
	if err != nil {
		t.Fatal(err)
	}
	d, err := c.Auth.StartDeviceSignIn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	code := wire.SignInCode{Token: token, DeviceCode: d.DeviceCode}
	if s, err := c.Auth.CompleteSignIn(t.Context(), code); err != nil || !s.Pending {
		t.Fatal(s, err)
	}
	consent := ann.do("GET", d.FullURL, "")
	if p := ann.submit(consent, map[string]string{"accept": "Yes"}); p.status != 200 {
		t.Fatalf("%d %s", p.status, p.text)
	}
	pause := d.Interval.Std()
	testnode.Poll(t, "the sign-in", func() error {
		<-time.After(pause) // Keycloak refuses more frequent requests
		s, err := c.Auth.CompleteSignIn(t.Context(), code)
		switch {
		case err != nil:
			t.Fatal(err)
		case s.Token == nil:
			return errors.New("pending")
		}
		return nil
	})
	if me, err := c.Auth.WhoAmI(t.Context()); err != nil || me.Name != "ann@example.com" {
		t.Error(me, err)
	}
}
