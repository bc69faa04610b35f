package e2e

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testservice"
)

// signInFlags are the options of a node at which people sign in.
func signInFlags(t *testing.T, p *testservice.SignInProvider) []string {
	t.Helper()
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte(testservice.SignInSecret+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return []string{"--auth", "token", "--oidc-issuer", p.URL, "--oidc-client-id", testservice.SignInClient, "--oidc-client-secret-file", secret,
		"--oidc-roles", "sales-team=developer:sales,sales-team=viewer:ops,bob@example.com=operator:sales"}
}

// personOf returns the claims of a person.
func personOf(email string, groups ...string) map[string]any {
	return map[string]any{"email": email, "email_verified": true, "groups": groups}
}

// browser keeps cookies and follows redirects, as browsers do.
type browser struct {
	t    *testing.T
	http *http.Client
}

func newBrowser(t *testing.T) *browser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &browser{t, &http.Client{Jar: jar, Timeout: time.Minute}}
}

// webPage is what a browser has received in the end.
type webPage struct {
	url    *url.URL
	status int
	text   string
	header http.Header
}

func (b *browser) do(method, address, body string, headers ...string) webPage {
	b.t.Helper()
	req, err := http.NewRequestWithContext(b.t.Context(), method, address, strings.NewReader(body))
	if err != nil {
		b.t.Fatal(err)
	}
	req.Header.Set("Accept", "text/html,*/*")
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}
	resp, err := b.http.Do(req)
	if err != nil {
		b.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		b.t.Fatal(err)
	}
	return webPage{resp.Request.URL, resp.StatusCode, string(text), resp.Header}
}

// signIn signs in at a node. In the end, the browser must be at the web UI.
func (b *browser) signIn(n *testnode.Node) {
	b.t.Helper()
	if p := b.do("GET", n.URL()+"/signin", ""); p.status != 200 || p.url.Path != "/" {
		b.t.Fatalf("the sign-in ends at %s: %d %s\n%s", p.url, p.status, p.text, n.Log())
	}
}

// TestSignIn_worksOnAllServersUntilRevoked signs a person in at one server of a cluster.
func TestSignIn_worksOnAllServersUntilRevoked(t *testing.T) {
	t.Parallel()
	provider := testservice.NewSignInProvider(t)
	c := inprocess.NewCluster(t, 3, signInFlags(t, provider)...)
	testnode.ShareToken(t, c.Nodes)
	admin := c.Nodes[0].Client()
	provider.SignIn(personOf("ann@example.com", "sales-team", "others"), nil)
	ann := newBrowser(t)
	ann.signIn(c.Nodes[0])
	for _, n := range c.Nodes {
		testnode.Poll(t, "the sign-in", func() error { return wantStatus(ann.do("GET", n.URL()+"/v1/whoami", ""), 200) })
		var me wire.Identity
		if err := json.Unmarshal([]byte(ann.do("GET", n.URL()+"/v1/whoami", "").text), &me); err != nil {
			t.Fatal(err)
		}
		if me.Name != "ann@example.com" || !me.Person || len(me.Roles) != 2 || me.Roles[0].Role != "developer" || !slices.Equal(me.Roles[1].Namespaces, []string{"ops"}) {
			t.Errorf("identity %+v", me)
		}
		for path, status := range map[string]int{"/v1/tasks?namespace=sales": 200, "/v1/tasks?namespace=ops": 200, "/v1/tasks?namespace=hr": 403, "/metrics": 403} {
			if p := ann.do("GET", n.URL()+path, ""); p.status != status {
				t.Errorf("%s: %d %s", path, p.status, p.text)
			}
		}
	}
	// The role of one namespace does not apply in another one.
	url := c.Nodes[1].URL() + "/v1/variables/x?namespace="
	for namespace, status := range map[string]int{"sales": 201, "ops": 403, "hr": 403} {
		if p := ann.do("PUT", url+namespace, `{"value":1}`); p.status != status {
			t.Errorf("a change in %s: %d %s", namespace, p.status, p.text)
		}
	}
	for token, err := range admin.Tokens.List(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		if token.Name == "ann@example.com" {
			if err := admin.Tokens.Revoke(t.Context(), token.ID); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, n := range c.Nodes {
		testnode.Poll(t, "the revocation", func() error { return wantStatus(ann.do("GET", n.URL()+"/v1/whoami", ""), 401) })
	}
}

// wantStatus returns an error if a page has another status.
func wantStatus(p webPage, status int) error {
	if p.status != status {
		return &wire.Problem{Title: p.text, Status: p.status}
	}
	return nil
}

// TestSignIn_verifiesWhoAnswers lets two people answer an approval. A header does not make one the other.
func TestSignIn_verifiesWhoAnswers(t *testing.T) {
	t.Parallel()
	provider := testservice.NewSignInProvider(t)
	n := inprocess.Start(t, signInFlags(t, provider)...)
	testnode.ShareToken(t, []*testnode.Node{n})
	put := n.Do("PUT", "/v1/workflows/buy?namespace=sales", strings.NewReader(`{"tasks":{"ask":{"approve":{"subject":"Buy it?","assignees":["ann@example.com"]}}}}`), "Content-Type: application/json")
	run, err := n.Client().WithNamespace("sales").Workflows.Start(t.Context(), "buy", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(put.Status, string(put.Body), err)
	}
	provider.SignIn(personOf("bob@example.com"), nil)
	bob := newBrowser(t)
	bob.signIn(n)
	provider.SignIn(personOf("ann@example.com", "sales-team"), nil)
	ann := newBrowser(t)
	ann.signIn(n)
	answer := n.URL() + "/v1/runs/" + run.ID + "/tasks/ask/answer?namespace=sales"
	testnode.Poll(t, "the approval", func() error {
		if p := bob.do("POST", answer, `true`, "X-Windrow-User: ann@example.com"); !strings.Contains(p.text, wire.CodeNotAssigned) {
			return wantStatus(p, 0)
		}
		return nil
	})
	if p := ann.do("POST", answer, `true`, "Sec-Fetch-Site: cross-site"); p.status != 403 || !strings.Contains(p.text, wire.CodeForbiddenOrigin) {
		t.Errorf("a page of another site answers for ann: %d %s", p.status, p.text)
	}
	if p := ann.do("POST", answer, `true`, "Origin: https://evil.example"); p.status != 403 || !strings.Contains(p.text, wire.CodeForbiddenOrigin) {
		t.Errorf("a page of another site answers for ann: %d %s", p.status, p.text)
	}
	if p := ann.do("POST", answer, `true`, "Origin: "+n.URL()); p.status != 200 {
		t.Errorf("ann cannot answer: %d %s", p.status, p.text)
	}
	if p := ann.do("GET", n.URL()+"/v1/runs/"+run.ID+"/tasks/ask?namespace=sales", ""); !strings.Contains(p.text, `"answered_by":"ann@example.com"`) {
		t.Errorf("the approval does not say who answered: %s", p.text)
	}
	started := ann.do("POST", n.URL()+"/v1/workflows/buy/runs?namespace=sales", `{}`, "X-Windrow-User: bob@example.com")
	var second wire.Started
	if err := json.Unmarshal([]byte(started.text), &second); err != nil {
		t.Fatal(started.text, err)
	}
	if p := bob.do("PUT", n.URL()+"/v1/runs/"+second.ID+"/note?namespace=sales", `{"note":"too expensive"}`); p.status != 204 {
		t.Errorf("bob cannot write a note: %d %s", p.status, p.text)
	}
	if p := ann.do("GET", n.URL()+"/v1/runs/"+second.ID+"?namespace=sales", ""); !strings.Contains(p.text, `"started_by":"ann@example.com"`) ||
		!strings.Contains(p.text, `"note":"too expensive","note_by":"bob@example.com"`) {
		t.Errorf("the run does not say who did what: %s", p.text)
	}
	var log bytes.Buffer
	for r, err := range n.Client().Audit.List(t.Context(), windrow.AuditFilter{}) {
		if err != nil {
			t.Fatal(err)
		}
		log.Write(append(r.Entry, '\n'))
	}
	for _, part := range []string{`"token":"ann@example.com"`, `"person":true`, `signed in with the role developer, viewer`} {
		if !strings.Contains(log.String(), part) {
			t.Errorf("the audit log lacks %s:\n%s", part, &log)
		}
	}
	// No other token can pretend to be a person.
	if _, err := n.Client().Tokens.Create(t.Context(), wire.TokenSettings{Token: windrow.NewToken(), Name: "ann@example.com", Role: "viewer", Namespaces: []string{"sales"}}); err == nil {
		t.Error("a token has the name of a person")
	}
	if p := ann.do("POST", n.URL()+"/v1/signout", `{}`); p.status != 204 {
		t.Errorf("sign out: %d %s", p.status, p.text)
	}
	if p := ann.do("GET", n.URL()+"/v1/whoami", ""); p.status != 401 {
		t.Errorf("after the sign-out: %d %s", p.status, p.text)
	}
}

// TestSignIn_refusesWhatIsWrong breaks each part of a sign-in.
func TestSignIn_refusesWhatIsWrong(t *testing.T) {
	t.Parallel()
	provider := testservice.NewSignInProvider(t)
	n := inprocess.Start(t, signInFlags(t, provider)...)
	ann := personOf("ann@example.com", "sales-team")
	for what, x := range map[string]struct {
		person map[string]any
		change func(map[string]any)
		text   string
	}{
		"a foreign issuer":      {ann, func(c map[string]any) { c["iss"] = "https://evil.example" }, "not valid here"},
		"another audience":      {ann, func(c map[string]any) { c["aud"] = "another" }, "not valid here"},
		"an expired ID token":   {ann, func(c map[string]any) { c["exp"] = time.Now().Add(-time.Hour).Unix() }, "not valid here"},
		"the nonce of another":  {ann, func(c map[string]any) { c["nonce"] = "another" }, "not valid here"},
		"no role":               {personOf("eve@example.com", "others"), nil, "eve@example.com has no role in this cluster: ask an administrator"},
		"an unverified address": {map[string]any{"email": "ann@example.com", "groups": "sales-team"}, nil, "has not verified the e-mail address"},
		"no name":               {map[string]any{"email_verified": true, "groups": "sales-team"}, nil, "no usable name"},
	} {
		provider.SignIn(x.person, x.change)
		b := newBrowser(t)
		p := b.do("GET", n.URL()+"/signin", "")
		if p.status < 400 || !strings.Contains(p.text, x.text) || !strings.Contains(p.text, "Sign-in failed") {
			t.Errorf("%s: %d %s", what, p.status, p.text)
		}
		if p := b.do("GET", n.URL()+"/v1/whoami", ""); p.status != 401 {
			t.Errorf("%s signs in: %s", what, p.text)
		}
	}
	provider.SignIn(ann, nil)
	b := newBrowser(t)
	var callback string
	b.http.CheckRedirect = func(req *http.Request, _ []*http.Request) error {
		if req.URL.Path == "/signin/callback" {
			callback = req.URL.String()
		}
		return nil
	}
	b.signIn(n)
	other := newBrowser(t) // is in the middle of its own sign-in
	other.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	other.do("GET", n.URL()+"/signin", "")
	for _, again := range []*browser{b, newBrowser(t), other} {
		if p := again.do("GET", callback, ""); p.status != 400 || !strings.Contains(p.text, "has ended") {
			t.Errorf("the callback works again: %d %s", p.status, p.text)
		}
	}
	if p := newBrowser(t).do("GET", n.URL()+"/signin?port=80&state=x&token_sha256="+strings.Repeat("0", 64), ""); p.status != 400 {
		t.Errorf("a sign-in returns to port 80: %d %s", p.status, p.text)
	}
}

// programSignIn is a program that waits for the sign-in of a person.
type programSignIn struct {
	*windrow.Client
	token, userCode string
}

func newProgramSignIn(t *testing.T, n *testnode.Node) *programSignIn {
	t.Helper()
	token := windrow.NewToken()
	c, err := windrow.New(windrow.Config{Servers: []string{n.URL()}, Token: token})
	if err != nil {
		t.Fatal(err)
	}
	return &programSignIn{c, token, windrow.NewUserCode()}
}

// confirm enters a code on the page for a program, and returns the address to which the browser is led.
func (b *browser) confirm(page webPage, userCode string) *url.URL {
	b.t.Helper()
	var end *url.URL
	b.http.CheckRedirect = func(req *http.Request, _ []*http.Request) error {
		end = req.URL
		return http.ErrUseLastResponse
	}
	defer func() { b.http.CheckRedirect = nil }()
	if p := b.submit(page, map[string]string{"user_code": userCode}); end == nil || end.Host != "127.0.0.1:12345" || end.Query().Get("state") != "mine" {
		b.t.Fatalf("the browser is led to %v: %d %s", end, p.status, p.text)
	}
	return end
}

// TestSignIn_needsTheCodeOfTheProgram opens the page of a program that belongs to somebody else.
func TestSignIn_needsTheCodeOfTheProgram(t *testing.T) {
	t.Parallel()
	provider := testservice.NewSignInProvider(t)
	n := inprocess.Start(t, signInFlags(t, provider)...)
	provider.SignIn(personOf("ann@example.com", "sales-team"), nil)
	c, b := newProgramSignIn(t, n), newBrowser(t)
	page := b.do("GET", c.Auth.SignInURL(c.token, 12345, "mine"), "")
	if page.status != 200 || !strings.Contains(page.text, "ann@example.com") || strings.Contains(page.text, "<script") {
		t.Fatalf("no page asks for the code: %s %d %s", page.url, page.status, page.text)
	}
	for _, part := range []string{"default-src 'none'", "frame-ancestors 'none'", "form-action 'self' http://127.0.0.1:12345"} {
		if policy := page.header.Get("Content-Security-Policy"); !strings.Contains(policy, part) {
			t.Errorf("the policy lacks %s: %s", part, policy)
		}
	}
	form := url.Values{"user_code": {c.userCode}}
	for _, m := range hidden.FindAllStringSubmatch(page.text, -1) {
		form.Set(m[1], m[2])
	}
	for _, header := range []string{"Sec-Fetch-Site: cross-site", "Sec-Fetch-Site: same-site", "Origin: https://evil.example", "Origin: null"} {
		if p := b.do("POST", n.URL()+"/signin/confirm", form.Encode(), "Content-Type: application/x-www-form-urlencoded", header); p.status != 403 {
			t.Errorf("%s confirms the sign-in: %d %s", header, p.status, p.text)
		}
	}
	for _, wrong := range []string{"", "12345", "1234567"} {
		if p := b.submit(page, map[string]string{"user_code": wrong}); p.status != 400 || !strings.Contains(p.text, "6 digits") {
			t.Errorf("code %q: %d %s", wrong, p.status, p.text)
		}
	}
	// The person enters another code than the program shows.
	other := "000000"
	if c.userCode == other {
		other = "000001"
	}
	code := b.confirm(page, other).Query().Get("code")
	for _, userCode := range []string{c.userCode, other} { // the first wrong code ends the sign-in
		if _, err := c.Auth.CompleteSignIn(t.Context(), wire.SignInCode{Token: c.token, Code: code, UserCode: userCode}); err == nil {
			t.Errorf("the code %s works", userCode)
		}
	}
	if _, err := c.Auth.WhoAmI(t.Context()); !windrow.IsUnauthorized(err) {
		t.Errorf("the token works: %v", err)
	}
}

// TestSignIn_ofTheCommandLine signs in for a program, which knows the token, by a browser, which
// knows a code.
func TestSignIn_ofTheCommandLine(t *testing.T) {
	t.Parallel()
	provider := testservice.NewSignInProvider(t)
	n := inprocess.Start(t, signInFlags(t, provider)...)
	provider.SignIn(personOf("ann@example.com", "sales-team"), nil)
	c, b := newProgramSignIn(t, n), newBrowser(t)
	page := b.do("GET", c.Auth.SignInURL(c.token, 12345, "mine"), "")
	b.confirm(page, c.userCode)
	code := wire.SignInCode{Token: c.token, Code: b.confirm(page, c.userCode).Query().Get("code"), UserCode: c.userCode} // a second click does not matter
	if _, err := c.Auth.WhoAmI(t.Context()); !windrow.IsUnauthorized(err) {
		t.Errorf("the token works without the code: %v", err)
	}
	for range 2 { // a lost response does not matter
		if s, err := c.Auth.CompleteSignIn(t.Context(), code); err != nil || s.Token.Name != "ann@example.com" {
			t.Fatal(s, err)
		}
	}
	if me, err := c.Auth.WhoAmI(t.Context()); err != nil || me.Name != "ann@example.com" {
		t.Error(me, err)
	}
	if err := c.Auth.SignOut(t.Context()); err != nil {
		t.Error(err)
	}
	if _, err := c.Auth.WhoAmI(t.Context()); !windrow.IsUnauthorized(err) {
		t.Errorf("the token works after the sign-out: %v", err)
	}

	token := windrow.NewToken()
	d, err := c.Auth.StartDeviceSignIn(t.Context())
	if err != nil || d.UserCode == "" {
		t.Fatal(d, err)
	}
	code = wire.SignInCode{Token: token, DeviceCode: d.DeviceCode}
	if s, err := c.Auth.CompleteSignIn(t.Context(), code); err != nil || !s.Pending {
		t.Fatal(s, err)
	}
	provider.EnterCode()
	if s, err := c.Auth.CompleteSignIn(t.Context(), code); err != nil || s.Token == nil || s.Token.Name != "ann@example.com" {
		t.Fatal(s, err)
	}
}

// TestSignIn_withoutItsProvider starts a node whose provider does not exist. Tokens must work.
func TestSignIn_withoutItsProvider(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t, "--auth", "token", "--oidc-issuer", "http://127.0.0.1:1", "--oidc-client-id", "x", "--oidc-roles", "*=viewer:*")
	testnode.ShareToken(t, []*testnode.Node{n})
	testnode.Push(t, n.Client(), guests.Echo)
	testnode.Poll(t, "a warning", func() error {
		if !strings.Contains(n.Log(), "people cannot sign in") {
			return &wire.Problem{Title: n.Log()}
		}
		return nil
	})
	if p := newBrowser(t).do("GET", n.URL()+"/signin", ""); p.status != 502 || !strings.Contains(p.text, "does not work at the moment") {
		t.Errorf("%d %s", p.status, p.text)
	}
}
