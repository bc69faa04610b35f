package aws

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/test/testservice"
)

func texts(pairs ...string) map[string]json.RawMessage {
	extra := map[string]json.RawMessage{}
	for i := 0; i < len(pairs); i += 2 {
		extra[pairs[i]], _ = json.Marshal(pairs[i+1])
	}
	return extra
}

// guest returns an HTTP client whose requests go through a connection, whatever their URL.
func guest(t testing.TB, to *connect.Target) *http.Client {
	t.Helper()
	allow, err := egress.ParseAllow([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	return guardedGuest(t, to, egress.Guard{Allow: allow})
}

func guardedGuest(t testing.TB, to *connect.Target, guard egress.Guard) *http.Client {
	p := New(connect.Options{Guard: guard, Log: slog.New(slog.DiscardHandler)})
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		s, err := p.Open(t.Context(), to)
		if err != nil {
			return nil, err
		}
		guest, host := net.Pipe()
		go func() { _ = s.Serve(context.Background(), host) }()
		return guest, nil
	}}
	t.Cleanup(func() {
		transport.CloseIdleConnections()
		_ = p.Close()
	})
	return &http.Client{Transport: transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

// send signs a request with a wrong key, as a guest does, and returns the response.
func send(t *testing.T, c *http.Client, method, url, service, payload string, header http.Header, body io.Reader) (int, string) {
	t.Helper()
	r, err := http.NewRequest(method, url, body)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(r.Header, header)
	if payload != "" {
		r.Header.Set(payloadHeader, payload)
	}
	nonsense := aws.Credentials{AccessKeyID: "windrow", SecretAccessKey: "windrow", SessionToken: "windrow"}
	if err := v4.NewSigner().SignHTTP(t.Context(), nonsense, r, payload, service, fromConnection, time.Now()); err != nil {
		t.Fatal(err)
	}
	resp, err := c.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// TestProtocol_signsAgain stores objects in a server that checks signatures, with all host
// names that a guest can use and all kinds of bodies.
func TestProtocol_signsAgain(t *testing.T) {
	s := testservice.S3(t)
	to := &connect.Target{Name: "archive", Type: "aws", Login: s.AccessKey, Password: s.SecretKey, Extra: texts("endpoint_url", s.URL)}
	c := guest(t, to)
	chunks := http.Header{"Content-Encoding": {"aws-chunked"}, lengthHeader: {"11"}, "X-Amz-Trailer": {"x-amz-checksum-crc32"}, "X-Amz-Sdk-Checksum-Algorithm": {"CRC32"}}
	for i, x := range []struct {
		url, payload string
		header       http.Header
		body         string
	}{
		{"http://archive/reports/", hash([]byte("hello world")), nil, "hello world"},
		{"http://reports.archive/", unsigned, nil, "hello world"},
		{"http://reports.s3.from-connection.amazonaws.com/", unsigned, nil, "hello world"},
		{"http://s3.amazonaws.com/reports/", unsigned, nil, "hello world"},
		{s.URL + "/reports/", unsignedChunk, chunks, "5\r\nhello\r\n6\r\n world\r\n0\r\nx-amz-checksum-crc32:DUoRhQ==\r\n\r\n"},
		{"http://archive/reports/", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", chunks, "b;chunk-signature=ab\r\nhello world\r\n0;chunk-signature=cd\r\n\r\n"},
	} {
		key := fmt.Sprintf("a b+(%d)~ü%%2F..x", i)
		if status, text := send(t, c, http.MethodPut, x.url+strings.ReplaceAll(key, " ", "%20"), storage, x.payload, x.header, strings.NewReader(x.body)); status != http.StatusOK {
			t.Errorf("PUT %s: %d %s", x.url, status, text)
		}
		if status, text := send(t, c, http.MethodGet, x.url+strings.ReplaceAll(key, " ", "%20"), storage, unsigned, nil, nil); text != "hello world" {
			t.Errorf("GET %s: %d %s", x.url, status, text)
		}
	}
	if status, text := send(t, c, http.MethodGet, "http://archive/reports?prefix=a%20b&list-type=2", storage, unsigned, nil, nil); status != http.StatusOK || strings.Count(text, "<Key>") != 6 {
		t.Errorf("%d %s", status, text)
	}
	to.Password = "wrong"
	if status, text := send(t, guest(t, to), http.MethodGet, "http://archive/reports", storage, unsigned, nil, nil); status != http.StatusForbidden {
		t.Errorf("with the wrong key: %d %s", status, text)
	}
}

// TestProtocol_acceptsPresignedURLs verifies that a guest can use the URLs that it has
// signed.
func TestProtocol_acceptsPresignedURLs(t *testing.T) {
	s := testservice.S3(t)
	c := guest(t, &connect.Target{Name: "archive", Login: s.AccessKey, Password: s.SecretKey, Extra: texts("endpoint_url", s.URL)})
	for _, signature := range []string{"X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=windrow%2F20260101%2Feu-west-1%2Fs3%2Faws4_request" +
		"&X-Amz-Date=x&X-Amz-Expires=3600&X-Amz-SignedHeaders=host&X-Amz-Signature=ab",
		"AWSAccessKeyId=windrow&Signature=ab&Expires=1"} {
		resp, err := c.Get("http://archive/reports?max-keys=1&" + signature)
		if err != nil {
			t.Fatal(err)
		}
		_ = resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", signature, resp.Status)
		}
	}
}

// TestProtocol_signsOtherServices verifies the signature of a request that has no hash of
// its body.
func TestProtocol_signsOtherServices(t *testing.T) {
	key := aws.Credentials{AccessKeyID: "AKIA", SecretAccessKey: "secret-key", SessionToken: "session-token"}
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		date, err := time.Parse("20060102T150405Z", r.Header.Get("X-Amz-Date"))
		if err != nil {
			t.Error(err)
		}
		again, _ := http.NewRequest(r.Method, "http://"+r.Host+r.URL.String(), nil)
		again.Header.Set("X-Amz-Target", r.Header.Get("X-Amz-Target"))
		if err := v4.NewSigner().SignHTTP(r.Context(), key, again, hash(body), "sqs", "eu-central-1", date); err != nil {
			t.Error(err)
		}
		if again.Header.Get("Authorization") != r.Header.Get("Authorization") {
			w.WriteHeader(http.StatusForbidden)
			fmt.Fprintf(w, "%s is not %s; the token is %s", r.Header.Get("Authorization"), again.Header.Get("Authorization"), r.Header.Get("X-Amz-Security-Token"))
		}
	}))
	defer s.Close()
	to := &connect.Target{Name: "queue", Login: key.AccessKeyID, Password: key.SecretAccessKey,
		Extra: texts("endpoint_url", s.URL, "services", "sqs", "session_token", key.SessionToken, "region", "eu-central-1")}
	c := guest(t, to)
	header := http.Header{"X-Amz-Target": {"AmazonSQS.SendMessage"}}
	for _, size := range []int{0, 10, 100 << 10} {
		if status, text := send(t, c, http.MethodPost, "http://sqs.from-connection.amazonaws.com/a%2Fb", "sqs", "", header, bytes.NewReader(make([]byte, size))); status != http.StatusOK {
			t.Errorf("%d bytes: %d %s", size, status, text)
		}
	}
	if status, _ := send(t, c, http.MethodPost, "http://queue/", "sqs", "", header, bytes.NewReader(make([]byte, maxHashed+1))); status != http.StatusRequestEntityTooLarge {
		t.Errorf("a body that is too large gives %d", status)
	}
	to.Password = "other"
	if status, text := send(t, guest(t, to), http.MethodPost, "http://queue/", "sqs", "", header, nil); status != http.StatusForbidden || strings.Contains(text, key.SessionToken) {
		t.Errorf("%d %s", status, text)
	}
}

// TestProtocol_limitsMemoryOfBodies uses all memory of a namespace. A large body then waits for
// some time, and the SDKs send it again later.
func TestProtocol_limitsMemoryOfBodies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(connect.Options{Log: slog.New(slog.DiscardHandler)})
		s, err := p.Open(t.Context(), &connect.Target{Name: "queue", Login: "AKIA", Password: "secret-key", Extra: texts("endpoint_url", "http://127.0.0.1:1", "services", "sqs")})
		if err != nil {
			t.Fatal(err)
		}
		if !p.memory.Take("", maxMemory*3/4) {
			t.Fatal("a namespace cannot have three quarters")
		}
		r := httptest.NewRequest(http.MethodPost, "http://queue/", bytes.NewReader(make([]byte, 100<<10)))
		r.Header.Set("Authorization", "Credential=any/20270131/eu-central-1/sqs/aws4_request,")
		w := httptest.NewRecorder()
		s.(http.Handler).ServeHTTP(w, r)
		if w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "try again later") {
			t.Errorf("%d %s", w.Code, w.Body)
		}
	})
}

// TestProtocol_freesMemoryOfBodies sends more bodies than fit into the memory at the same time.
// Their length is unknown, so each counts like the largest.
func TestProtocol_freesMemoryOfBodies(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }))
	defer s.Close()
	c := guest(t, &connect.Target{Name: "queue", Login: "AKIA", Password: "secret-key", Extra: texts("endpoint_url", s.URL, "services", "sqs")})
	for range maxMemory/maxHashed + 1 {
		body := io.MultiReader(bytes.NewReader(make([]byte, 100<<10)))
		if status, text := send(t, c, http.MethodPost, "http://queue/", "sqs", "", http.Header{}, body); status != http.StatusOK {
			t.Fatalf("%d %s", status, text)
		}
	}
}

// TestProtocol_refusesNewKeys verifies that a task cannot create keys that outlive it.
func TestProtocol_refusesNewKeys(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) }))
	defer s.Close()
	c := guest(t, &connect.Target{Name: "lake", Login: "AKIA", Password: "secret-key", Extra: texts("endpoint_url", s.URL)})
	header := http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}
	for _, x := range []struct {
		query, body string
		want        int
	}{
		{"", "Action=GetCallerIdentity&Version=2011-06-15", http.StatusOK},
		{"Action=GetCallerIdentity", "", http.StatusOK},
		{"", "Action=GetSessionToken", http.StatusForbidden},
		{"Action=GetSessionToken", "", http.StatusForbidden},
		{"Action=GetCallerIdentity", "Action=GetSessionToken", http.StatusForbidden},
		{"", "Action=GetCallerIdentity;Action=GetSessionToken", http.StatusForbidden},
		{"Action=GetCallerIdentity", "Operation=GetSessionToken", http.StatusForbidden},
		{"Action=GetCallerIdentity", "{}", http.StatusForbidden},
		{"", "", http.StatusForbidden},
	} {
		status, text := send(t, c, http.MethodPost, "http://sts.from-connection.amazonaws.com/?"+x.query, "sts", "", header, strings.NewReader(x.body))
		if status != x.want || status == http.StatusOK && text != x.body {
			t.Errorf("%+v: %d %s", x, status, text)
		}
	}
	const harmless = "Action=GetCallerIdentity"
	if status, _ := send(t, c, http.MethodPost, "http://lake/?"+harmless, "sts", "", http.Header{"X-Amz-Target": {"Sts.GetSessionToken"}}, nil); status != http.StatusForbidden {
		t.Errorf("an action in a header gives %d", status)
	}
	for signed, want := range map[string]int{harmless: http.StatusOK, "Action=GetSessionToken": http.StatusBadRequest} {
		if status, _ := send(t, c, http.MethodPost, "http://lake/", "sts", hash([]byte(signed)), header, strings.NewReader(harmless)); status != want {
			t.Errorf("the hash of %s gives %d", signed, status)
		}
	}
}

// TestProtocol_sendsLengths verifies that systems receive the length of a body that the
// guest sends in chunks. Some refuse parts of an upload without it.
func TestProtocol_sendsLengths(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		fmt.Fprintf(w, "%d %s %q", r.ContentLength, body, r.Header.Get("Content-Encoding"))
	}))
	defer s.Close()
	c := guest(t, &connect.Target{Name: "archive", Extra: texts("endpoint_url", s.URL)})
	header := http.Header{"Content-Encoding": {"gzip, aws-chunked"}, lengthHeader: {"5"}}
	body := struct{ io.Reader }{strings.NewReader("5\r\nhello\r\n0\r\n\r\n")} // its length is unknown
	if _, text := send(t, c, http.MethodPut, "http://archive/b/k", storage, unsignedChunk, header, body); text != `5 hello "gzip"` {
		t.Error(text)
	}
	for _, broken := range []string{"5\r\nhel", "5\r\nhello0\r\n", "x"} {
		if status, text := send(t, c, http.MethodPut, "http://archive/b/k", storage, unsignedChunk, header, strings.NewReader(broken)); status != http.StatusBadRequest {
			t.Errorf("%q: %d %s", broken, status, text)
		}
	}
}

func TestSession_route(t *testing.T) {
	for _, x := range []struct{ host, scope, region, url, wantRegion string }{
		{"s3.amazonaws.com", "us-east-1/s3", "eu-west-1", "https://s3.amazonaws.com/k", "us-east-1"},
		{"b.s3.from-connection.amazonaws.com", "from-connection/s3", "eu-west-1", "https://b.s3.eu-west-1.amazonaws.com/k", "eu-west-1"},
		{"b.s3.from-connection.amazonaws.com", "from-connection/s3", "", "https://b.s3.us-east-1.amazonaws.com/k", "us-east-1"},
		{"es.s3.eu-west-1.amazonaws.com", "", "", "https://es.s3.eu-west-1.amazonaws.com/k", "eu-west-1"},
		{"SQS.us-west-2.amazonaws.com", "us-west-2/sqs", "eu-west-1", "https://sqs.us-west-2.amazonaws.com/k", "us-west-2"},
		{"sqs.from-connection.amazonaws.com", "from-connection/sqs", "eu-west-1", "https://sqs.eu-west-1.amazonaws.com/k", "eu-west-1"},
		{"sqs.from-connection.amazonaws.com", "from-connection/sqs", "", "has no region", ""},
		{"iam.amazonaws.com", "us-east-1/iam", "eu-west-1", "https://iam.amazonaws.com/k", "us-east-1"},
		{"archive", "us-east-1/s3", "eu-west-1", "https://s3.eu-west-1.amazonaws.com/k", "eu-west-1"},
		{"b.archive", "from-connection/s3", "eu-west-1", "https://b.s3.eu-west-1.amazonaws.com/k", "eu-west-1"},
		{"evil.example", "us-east-1/s3", "", "leads to AWS", ""},
		{"evilamazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
		{"amazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
		{"evil-1.eu-west-1.elb.amazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
		{"b.s3.evil-1.elb.amazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
		{"ec2-1-2-3-4.compute-1.amazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
		{"abcdefghij.execute-api.eu-west-1.amazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
		{"abcdefghijklmnopqrstuvwxyz.appsync-api.eu-west-1.amazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
		{"0a1b.gr7.eu-west-1.eks.amazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
		{"s3-0a1b.elb.eu-west-1.amazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
		{"rds.eu-west-1.amazonaws.com", "eu-west-1/rds", "", "https://rds.eu-west-1.amazonaws.com/k", "eu-west-1"},
		{"api.ecr.eu-west-1.amazonaws.com", "eu-west-1/ecr", "", "https://api.ecr.eu-west-1.amazonaws.com/k", "eu-west-1"},
		{"b.s3.dualstack.eu-west-1.amazonaws.com", "eu-west-1/s3", "", "https://b.s3.dualstack.eu-west-1.amazonaws.com/k", "eu-west-1"},
		{"archive", "us-east-1/@evil.example#", "", "https://s3.us-east-1.amazonaws.com/k", "us-east-1"},
		{"a@b.amazonaws.com", "us-east-1/s3", "", "leads to AWS", ""},
	} {
		s, err := newSession(&connect.Target{Name: "archive", Extra: texts("region", x.region)})
		if err != nil {
			t.Fatal(err)
		}
		r := httptest.NewRequest(http.MethodGet, "/k", nil)
		r.Host = x.host
		if x.scope != "" {
			r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=windrow/20260101/"+x.scope+"/aws4_request, SignedHeaders=host")
		}
		to, err := s.route(r, readScope(r))
		switch {
		case err != nil && (x.wantRegion != "" || !strings.Contains(err.Error(), x.url)):
			t.Errorf("%+v: %v", x, err)
		case err == nil && (to.url.String() != x.url || to.region != x.wantRegion):
			t.Errorf("%+v: %s, region %s", x, to.url, to.region)
		}
	}
}

func TestOpen_refusesWrongSettings(t *testing.T) {
	for _, to := range []*connect.Target{
		{Login: "AKIA"}, {Extra: texts("endpoint_url", "ftp://x")}, {Extra: texts("endpoint_url", "https://me:pw@x")}, {Extra: texts("role_arn", "arn:aws:iam::1:role/x")}, {Host: "a b"},
		{Extra: texts("region", "evil.elb")},
	} {
		if _, err := newSession(to); err == nil {
			t.Errorf("%+v is accepted", to)
		}
	}
}

// FuzzChunks verifies that the content does not depend on how the body is divided, and
// that no body makes the reader panic.
func FuzzChunks(f *testing.F) {
	for _, s := range []string{"5\r\nhello\r\n0\r\n\r\n", "5;chunk-signature=ab\r\nhello\r\n0;chunk-signature=cd\r\nx-amz-checksum-crc32:ab\r\n\r\n",
		"-1\r\n", "ffffffffffffffff\r\n", "0\r\n", "1\r\nab\r\n"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, body string) {
		peakmem.Check(t, 1<<20+4*int64(len(body)), func() {
			all, err := io.ReadAll(newChunkReader(io.NopCloser(strings.NewReader(body))))
			if len(all) > len(body) || err == nil && !strings.Contains(body, "0") {
				t.Errorf("%q contains %q, %v", body, all, err)
			}
		})
	})
}

// FuzzRoute verifies that no host, scope or path leads a signed request out of AWS.
func FuzzRoute(f *testing.F) {
	f.Add("b.s3.from-connection.amazonaws.com", "k/20270131/eu-west-1/s3/aws4_request", "/k?X-Amz-Signature=1")
	f.Add("b.archive", "k/20270131/a.elb/sts/aws4_request", "//evil.example/?Action=GetCallerIdentity")
	s, err := New(connect.Options{}).open(&connect.Target{Name: "archive", Login: "AKIA", Password: "secret-key"})
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, host, credential, target string) {
		u, err := url.ParseRequestURI(target)
		if err != nil {
			return
		}
		peakmem.Check(t, 1<<20+256*int64(len(host)+len(credential)+len(target)), func() {
			r := &http.Request{Method: http.MethodGet, URL: u, Host: host, Header: http.Header{"Authorization": {"Credential=" + credential}}}
			if to, err := s.route(r, readScope(r)); err == nil && s.sign(r, to) == nil && (r.URL.Scheme != "https" || !hostName.MatchString(r.URL.Host) || !isAWS(r.URL.Host)) {
				t.Errorf("the request goes to %s", r.URL)
			}
		})
	})
}
