package signin

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

func TestRule_givesRolesToGroupsAndAddresses(t *testing.T) {
	var rules []Rule
	for _, text := range []string{"cn=sales,ou=groups=developer:sales", "ops=operator:ops", "ops=operator:sales", "ops=viewer:*", "ops=viewer:hr",
		"Ann@Example.com=submitter:sales", "*@example.com=viewer:default", "root=cluster_admin", "kim@k.example=cluster_admin", "group:team@k.example=viewer:team"} {
		r, err := ParseRule(text)
		if err != nil {
			t.Fatal(text, err)
		}
		rules = append(rules, r)
	}
	for _, x := range []struct {
		p    person
		want string
	}{
		{person{name: "a", email: "ann@example.com"}, "[{submitter [sales]} {viewer [default]}]"},
		{person{name: "a", email: "ann@EXAMPLE.com.evil"}, "[]"},
		{person{name: "a", email: "ann@sub.example.com"}, "[]"},
		{person{name: "ann@example.com"}, "[]"}, // the address is not verified
		{person{groups: []string{"cn=sales,ou=groups"}}, "[{developer [sales]}]"},
		{person{groups: []string{"ops"}}, "[{operator [ops sales]} {viewer [*]}]"},
		{person{groups: []string{"root", "OPS"}}, "[{cluster_admin [*]}]"},
		{person{groups: []string{"kim@k.example", "ann@example.com"}}, "[]"},
		{person{email: "\u212aim@k.example"}, "[]"},
		{person{email: "team@k.example"}, "[]"},
		{person{groups: []string{"team@k.example"}}, "[{viewer [team]}]"},
		{person{email: "*@example.com"}, "[{viewer [default]}]"},
	} {
		if got := fmt.Sprint(rolesOf(rules, &x.p)); got != x.want {
			t.Errorf("%+v: %s, want %s", x.p, got, x.want)
		}
	}
}

func TestParseRule_explainsErrors(t *testing.T) {
	for text, part := range map[string]string{
		"sales":                   "use GROUP=ROLE:NAMESPACE",
		"=viewer:sales":           "use GROUP=ROLE:NAMESPACE",
		"sales=boss:sales":        "must be one of viewer",
		"sales=viewer":            "use sales=viewer:NAMESPACE",
		"sales=viewer:Sales":      "is not a namespace",
		"ops=cluster_admin:sales": "use ops=cluster_admin",
	} {
		if _, err := ParseRule(text); err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestConfig_readsClaims(t *testing.T) {
	all := claims{"email": "ann@example.com", "email_verified": "true", "preferred_username": "ann", "https://example.com/groups": []any{"a", 1, "b"},
		"realm_access": map[string]any{"roles": []any{"c"}}, "group": "d", "bad": " x\n"}
	for _, x := range []struct{ name, groups, want string }{
		{"email", "https://example.com/groups", "{ann@example.com ann@example.com [a b]}"},
		{"preferred_username", "realm_access.roles", "{ann ann@example.com [c]}"},
		{"preferred_username", "group", "{ann ann@example.com [d]}"},
		{"preferred_username", "realm_access.roles.none", "{ann ann@example.com []}"},
		{"bad", "group", "no usable name"},
		{"none", "group", "no usable name"},
	} {
		p, err := (&Config{NameClaim: x.name, GroupsClaim: x.groups}).personOf(all)
		if got := fmt.Sprint(err); err != nil && !strings.Contains(got, x.want) || err == nil && fmt.Sprint(*p) != x.want {
			t.Errorf("%s, %s: %v %v", x.name, x.groups, p, err)
		}
	}
	all["email_verified"], all["preferred_username"] = false, "admin"
	if p, err := (&Config{NameClaim: "email"}).personOf(all); err == nil {
		t.Errorf("an address that is not verified is the name: %v", p)
	}
	if p, err := (&Config{NameClaim: "preferred_username"}).personOf(all); err == nil {
		t.Errorf("a person has the name of the administrator's token: %v", p)
	}
}

// TestConfig_refusesPersonalGoogleAccounts checks addresses of a company. A former employee can still have a
// personal account with one.
func TestConfig_refusesPersonalGoogleAccounts(t *testing.T) {
	for _, x := range []struct {
		issuer, email, hd string
		counts            bool
	}{
		{googleIssuer, "ann@example.com", "example.com", true},
		{googleIssuer, "ann@Example.com", "example.com", true},
		{googleIssuer, "ann@gmail.com", "", true},
		{googleIssuer, "ann+x@example.com", "", false},
		{googleIssuer, "ann@example.com", "evil.example", false},
		{googleIssuer, "ann", "", false},
		{"https://login.example.com", "ann@example.com", "", true},
	} {
		all := claims{"email": x.email, "email_verified": true, "sub": "1"}
		if x.hd != "" {
			all["hd"] = x.hd
		}
		if _, err := (&Config{Issuer: x.issuer, NameClaim: "email"}).personOf(all); (err == nil) != x.counts {
			t.Errorf("%+v: %v", x, err)
		}
		// With another claim as the name, only the rules for addresses ignore the person.
		if p, err := (&Config{Issuer: x.issuer, NameClaim: "sub"}).personOf(all); err != nil || (p.email != "") != x.counts {
			t.Errorf("%+v: %+v %v", x, p, err)
		}
	}
}

func TestConfig_reportsAllFaults(t *testing.T) {
	err := (&Config{Issuer: "login.example.com", PublicURL: "windrow", Expires: time.Second}).Check()
	for _, part := range []string{"--oidc-issuer \"login", "--oidc-client-id", "--oidc-roles", "--oidc-scopes", "--public-url", "--oidc-expires"} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%v lacks %s", err, part)
		}
	}
}

// TestConfig_protectsCookies checks that only pages of the same host can set the cookies.
func TestConfig_protectsCookies(t *testing.T) {
	for want, c := range map[string]Config{
		"windrow_session":        {},
		"__Host-windrow_session": {TLS: true},
	} {
		if got := c.SessionCookie(); got != want {
			t.Errorf("%+v: %s", c, got)
		}
	}
	if c := (&Config{PublicURL: "https://windrow.example.com"}); !c.secure() {
		t.Error("cookies are sent without TLS behind a proxy")
	}
}

// TestProvider_addsTheUserInfo answers with status 401 where a case has none.
func TestProvider_addsTheUserInfo(t *testing.T) {
	rule, err := ParseRule("sales=viewer:sales")
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		token       claims
		info, email string
		fails       bool
	}{
		{token: claims{"email": "kim@a"}, info: `{"sub":"1","email":"kim@a","email_verified":true}`, email: "kim@a"},
		{token: claims{}, info: `{"sub":"1","email":"kim@a","email_verified":true}`, email: "kim@a"},
		{token: claims{"email": "kim@a"}, info: `{"sub":"1","email":"eve@b","email_verified":true}`},
		{token: claims{"email": "kim@a"}, info: `{"sub":"1","email_verified":true}`},
		{token: claims{"email_verified": true}, info: `{"sub":"1","email":"kim@a"}`},
		{token: claims{"groups": "sales"}},
		{token: claims{}, fails: true},
	} {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if x.info == "" {
				w.WriteHeader(http.StatusUnauthorized)
			}
			fmt.Fprint(w, x.info)
		}))
		defer s.Close()
		p := NewProvider(Config{NameClaim: "name", GroupsClaim: "groups", Rules: []Rule{rule}}, slog.New(slog.DiscardHandler))
		x.token["name"] = "kim"
		found := (&oidc.ProviderConfig{UserInfoURL: s.URL}).NewProvider(t.Context())
		if err := p.addUserInfo(t.Context(), found, &oauth2.Token{AccessToken: "a"}, "1", x.token); (err != nil) != x.fails {
			t.Errorf("%+v: %v", x, err)
		}
		if got, err := p.cfg.personOf(x.token); err != nil || got.email != x.email {
			t.Errorf("%+v: %+v, %v", x, got, err)
		}
	}
}

func TestClaims_verificationOfAnotherAddressDoesNotCount(t *testing.T) {
	for inUserInfo, verified := range map[string]bool{"kim@example.com": true, "eve@evil.test": false} {
		all := claims{"email": "kim@example.com", "preferred_username": "kim"}
		all.add(claims{"email": inUserInfo, "email_verified": true})
		p, err := (&Config{NameClaim: "preferred_username"}).personOf(all)
		if err != nil || (p.email == "kim@example.com") != verified {
			t.Errorf("the user info verifies %s: %+v, %v", inUserInfo, p, err)
		}
	}
}
