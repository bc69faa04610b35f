package capability

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
)

func local(t testing.TB) *HTTP {
	t.Helper()
	allow, err := egress.ParseAllow([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	return NewHTTP(egress.Guard{Allow: allow}, egress.Guard{})
}

// echo returns the whole request as its response, which is an error except for the path /data.
func echo(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if r.URL.Path != "/data" {
		w.WriteHeader(http.StatusBadRequest)
	}
	fmt.Fprintf(w, "%s %s %s|%s|%s|%s", r.Method, r.URL.RequestURI(), r.Host, r.Header.Get("Authorization"), r.Header.Get("X-Key"), body)
}

func do(t *testing.T, h *HTTP, c *connect.Target, ask, body string) (Response, string, error) {
	t.Helper()
	a, rest, err := ReadRequest([]byte(ask + "\n" + body))
	if err != nil {
		return Response{}, "", err
	}
	c.Version++ // tests change their connections
	raw, err := h.Do(t.Context(), c, &a, rest)
	if err != nil {
		return Response{}, "", err
	}
	head, text, _ := bytes.Cut(raw, []byte{'\n'})
	var out Response
	return out, string(text), json.Unmarshal(head, &out)
}

func TestRequest(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(echo))
	defer s.Close()
	host := strings.TrimPrefix(s.URL, "http://")
	c := &connect.Target{BaseURL: s.URL + "/v1/", Token: "t0ken-t0ken", Headers: map[string]string{"X-Key": "k3y-k3y"}, Hide: []string{"k3y-k3y"}}
	for ask, want := range map[string]string{
		`{"method":"GET","path":"/a%2Fb?c=d%20e"}`:                        "GET /v1/a%2Fb?c=d%20e " + host + "|Bearer ***|***|",
		`{"method":"GET","path":"a"}`:                                     "GET /v1/a " + host + "|Bearer ***|***|",
		`{"method":"GET"}`:                                                "GET /v1/ " + host + "|Bearer ***|***|",
		`{"method":"POST","headers":{"authorization":"x","X-Key":"own"}}`: "POST /v1/ " + host + "|Bearer ***|***|body",
	} {
		body := ""
		if strings.Contains(ask, "POST") {
			body = "body"
		}
		if _, got, err := do(t, local(t), c, ask, body); err != nil || got != want {
			t.Errorf("%s gives %q, %v; want %q", ask, got, err, want)
		}
	}
	_, got, err := do(t, local(t), &connect.Target{BaseURL: s.URL, Login: "me", Password: "secret"}, `{"method":"GET"}`, "")
	if err != nil || !strings.Contains(got, "Basic ***") {
		t.Errorf("%q, %v", got, err)
	}
}

func TestRequest_refusesDataWithCredentials(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(echo))
	defer s.Close()
	_, got, err := do(t, local(t), &connect.Target{BaseURL: s.URL, Token: "t0ken-t0ken"}, `{"method":"GET","path":"/data"}`, "")
	if !errors.Is(err, redact.ErrFound) {
		t.Errorf("%q, %v", got, err)
	}
}

func TestHostileRequests(t *testing.T) {
	asked := 0
	inner := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked++ }))
	defer inner.Close()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/v1/away":
			http.Redirect(w, r, strings.Replace(inner.URL, "127.0.0.1", "127.0.0.2", 1), http.StatusTemporaryRedirect)
		case "/v1/long":
			_, _ = w.Write(make([]byte, MaxBody+1))
		case "/v1/broken":
			w.Header().Set("Content-Length", "100")
			_, _ = w.Write([]byte("x"))
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		default:
			t.Errorf("%s was reached", r.URL)
		}
	}))
	defer s.Close()
	c := &connect.Target{BaseURL: s.URL + "/v1", Token: "t0ken-t0ken"}
	if a, _, err := do(t, local(t), c, `{"method":"GET","path":"/away"}`, ""); err != nil || a.Status != http.StatusTemporaryRedirect || asked > 0 {
		t.Errorf("a redirect gives %+v, %v, and was followed %d times", a, err, asked)
	}
	for _, ask := range []string{
		`{"method":"GET","path":"/../admin"}`, `{"method":"GET","path":"/%2e%2E/admin"}`, `{"method":"GET","path":"/a%2f..%2f..%2fadmin"}`, `{"method":"GET","path":"/..\\admin"}`,
		`{"method":"GET","path":"/a b"}`, `{"method":"GET","path":"/a\r\nX: y"}`,
		`{"method":"GET","path":"/%zz"}`, `{"method":"GET","path":"/a#b"}`, `{"method":"get","path":"/a"}`, `{"method":"CONNECT","path":"/a"}`,
		`{"method":"GET HTTP/1.1\r\nX: y"}`, `{"method":"GET","headers":{"X":"y\r\nZ: 1"}}`,
		`{"method":"GET","headers":{"X\r\nZ":"y"}}`, `{"method":"GET","headers":{"Host":"inner"}}`, `{"method":"GET","headers":{"Transfer-Encoding":"chunked"}}`,
		`{"method":"GET","path":"/long"}`, `{"method":"GET","url":"http://a"}`, `[]`, ``,
	} {
		if a, _, err := do(t, local(t), c, ask, ""); err == nil {
			t.Errorf("%s gives %+v", ask, a)
		} else if strings.Contains(err.Error(), "t0ken") {
			t.Errorf("%s: the error tells the secret: %v", ask, err)
		}
	}
	if _, _, err := do(t, local(t), c, `{"method":"GET","path":"/broken"}`, ""); err == nil || err.Error() != (&UnreachableError{Begun: true}).Error() {
		t.Errorf("a broken response gives %v", err)
	}
	if _, _, err := do(t, NewHTTP(egress.Guard{}, egress.Guard{}), c, `{"method":"GET","path":"/away"}`, ""); !errors.Is(err, egress.ErrRefused) || strings.Contains(err.Error(), "127.0.0") {
		t.Errorf("a private address is reached: %v", err)
	}
}

func TestRequest_refusesTwinsOfTheConnectionsHeaders(t *testing.T) {
	c := &connect.Target{BaseURL: "https://x.example", Headers: map[string]string{"X-Sign": "secret"}}
	for header, fine := range map[string]bool{"X_Sign": false, "x_sign": false, "AUTHORIZATION": true, "X_Other": true, "X-Other": true} {
		_, err := newRequest(t.Context(), c, &url.URL{Scheme: "https", Host: "x.example"}, &Request{Method: "GET", Path: "/", Headers: map[string]string{header: "forged"}}, nil)
		if (err == nil) != fine {
			t.Errorf("%s: %v", header, err)
		}
	}
}
