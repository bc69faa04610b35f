package aws

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testservice"
)

// cloud has STS, which lets the keys AKIA and NODE assume one role. All other requests fail with their key and token.
type cloud struct {
	*httptest.Server
	assumed  atomic.Int64
	lifetime atomic.Int64 // minutes
}

func newCloud(t *testing.T) *cloud {
	c := &cloud{}
	c.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, credential, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
		key, _, _ := strings.Cut(credential, "/")
		switch {
		case r.FormValue("Action") != "AssumeRole":
			http.Error(w, "key "+key+" token "+r.Header.Get(tokenHeader), http.StatusTeapot)
		case key != "AKIA" && key != "NODE" || r.FormValue("ExternalId") != "4711" || r.FormValue("RoleSessionName") != "@shop":
			http.Error(w, "<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>", http.StatusForbidden)
		default:
			fmt.Fprintf(w, "<AssumeRoleResponse><AssumeRoleResult><Credentials><AccessKeyId>ROLE%d</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"+
				"<SessionToken>token-of-the-role</SessionToken><Expiration>%s</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>",
				c.assumed.Add(1), time.Now().Add(time.Duration(c.lifetime.Load())*time.Minute).UTC().Format(time.RFC3339))
		}
	}))
	t.Cleanup(c.Close)
	return c
}

const role = "arn:aws:iam::123456789012:role/reports"

func listBucket(t *testing.T, c *http.Client) string {
	t.Helper()
	_, text := send(t, c, http.MethodGet, "http://lake/reports", storage, unsigned, nil, nil)
	return text
}

func TestKeys_assumeAndRenewARole(t *testing.T) {
	s := newCloud(t)
	to := &connect.Target{Namespace: "shop", Name: "lake", Login: "AKIA", Password: "secret-key", Extra: texts("endpoint_url", s.URL, "role_arn", role, "external_id", "4711")}
	c := guest(t, to)
	for _, x := range []struct {
		minutes int64
		want    string
	}{{5, "key ROLE1 token ***"}, {60, "key ROLE2 token ***"}, {60, "key ROLE2 token ***"}} {
		s.lifetime.Store(x.minutes)
		if got := listBucket(t, c); !strings.HasPrefix(got, x.want) {
			t.Errorf("got %s, want %s", got, x.want)
		}
	}
	other := *to
	other.Namespace = "other"
	if got := listBucket(t, guest(t, &other)); !strings.Contains(got, `cannot assume the role: STS says "AccessDenied"`) {
		t.Errorf("another namespace gets %s", got)
	}
}

func TestKeys_ofTheNodeNeedAGrant(t *testing.T) {
	metadata := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"AccessKeyId": "NODE", "SecretAccessKey": "s", "Token": "token-of-the-node"}`)
	}))
	defer metadata.Close()
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"} {
		t.Setenv(name, "")
	}
	t.Setenv("AWS_CONFIG_FILE", t.TempDir()+"/none")
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", t.TempDir()+"/none")
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", metadata.URL)
	s, internet := newCloud(t), egresstest.New(t)
	internet.Serve("s3.us-east-1.amazonaws.com", s.Config.Handler)
	internet.Serve("sts.us-east-1.amazonaws.com", s.Config.Handler)
	to := &connect.Target{Namespace: "shop", Name: "lake", NodeIdentity: true}
	list := func() string { return listBucket(t, guardedGuest(t, to, egress.Guard{Network: internet.Network()})) }
	if got := list(); got != "key  token \n" {
		t.Errorf("a connection that does not ask for it gets %s", got)
	}
	for want, extra := range map[string][]string{"key NODE token ***": nil, "key ROLE1 token ***": {"role_arn", role, "external_id", "4711"}} {
		to.Extra = texts(extra...)
		to.Extra["node_identity"] = json.RawMessage("true")
		if got := list(); !strings.HasPrefix(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	p := New(connect.Options{})
	if _, err := p.Open(t.Context(), to); err != nil {
		t.Fatal(err)
	}
	revoked := *to
	revoked.NodeIdentity = false
	if _, err := p.Open(t.Context(), &revoked); err == nil || !strings.Contains(err.Error(), "--node-identity") {
		t.Errorf("without the grant: %v", err)
	}
}

func TestKeys_ofTheNodeGoOnlyToAWS(t *testing.T) {
	const evil = "https://evil.example"
	p := New(connect.Options{Log: slog.New(slog.DiscardHandler)})
	for _, to := range []*connect.Target{
		{Extra: texts("endpoint_url", evil)}, {Extra: texts("endpoint_url", evil, "role_arn", role)}, {Host: "evil.example", Extra: texts()},
		{Extra: texts("tls", "require")}, {Extra: texts("ca", "any")},
	} {
		to.NodeIdentity, to.Extra["node_identity"] = true, json.RawMessage("true")
		_, opened := p.Open(t.Context(), to)
		_, tested := p.Test(t.Context(), to)
		_, signed := p.Presign(t.Context(), to, &Presigning{Method: http.MethodGet, URL: evil, Expires: 1})
		if got := fmt.Sprint(opened, tested, signed); strings.Count(got, "only sent to AWS") != 3 {
			t.Errorf("%s %s: %s", to.Host, to.Extra, got)
		}
	}
}

func TestProtocol_allowsOnlyListedServices(t *testing.T) {
	s := newCloud(t)
	for services, want := range map[string]int{"": http.StatusForbidden, "s3,sqs": http.StatusForbidden, "s3,iam": http.StatusTeapot} {
		c := guest(t, &connect.Target{Name: "lake", Login: "AKIA", Password: "secret-key", Extra: texts("endpoint_url", s.URL, "services", services)})
		if status, text := send(t, c, http.MethodPost, "http://iam.amazonaws.com/", "iam", "", nil, strings.NewReader("Action=CreateAccessKey")); status != want {
			t.Errorf("with services %q: %d %s", services, status, text)
		}
	}
	only := &session{services: []string{storage}}
	for host, allowed := range map[string]bool{"123456789012.s3-control.eu-west-1.amazonaws.com": false, "s3-control.s3.eu-west-1.amazonaws.com": true} {
		if err := only.allow(nil, &destination{scope{service: storage}, &url.URL{Host: host}}); (err == nil) != allowed {
			t.Errorf("%s: %v", host, err)
		}
	}
}

func TestProtocol_Presign_worksOutside(t *testing.T) {
	s := testservice.S3(t)
	to := &connect.Target{Name: "lake", Login: s.AccessKey, Password: s.SecretKey, Extra: texts("endpoint_url", s.URL)}
	p := New(connect.Options{Log: slog.New(slog.DiscardHandler)})
	outside := func(method, address, body string) string {
		signed, err := p.Presign(t.Context(), to, &Presigning{Method: method, URL: address, Region: fromConnection, Expires: 60})
		if err != nil {
			return err.Error()
		}
		r, _ := http.NewRequest(method, signed, strings.NewReader(body))
		resp, err := s3Client.Do(r)
		if err != nil || strings.Contains(signed, s.SecretKey) {
			t.Fatalf("%s: %v", signed, err)
		}
		defer resp.Body.Close()
		text, _ := io.ReadAll(resp.Body)
		return resp.Status + " " + string(text)
	}
	outside(http.MethodPut, "http://lake/reports/a%20b%2B.csv", "1,2")
	for address, want := range map[string]string{
		"https://reports.s3.from-connection.amazonaws.com/a%20b%2B.csv": "200 OK 1,2", "https://evil.example/reports": "not to evil.example",
	} {
		if got := outside(http.MethodGet, address, ""); !strings.Contains(got, want) {
			t.Errorf("%s: %s", address, got)
		}
	}
}

var s3Client = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
