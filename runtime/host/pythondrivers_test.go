package host

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/mail/mailbox"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/aws"
	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
	"github.com/windrow-dev/windrow/runtime/connect/mysql"
	"github.com/windrow-dev/windrow/runtime/connect/postgres"
	"github.com/windrow-dev/windrow/runtime/connect/redis"
	"github.com/windrow-dev/windrow/runtime/connect/smtp"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testservice"
)

// systems opens streams to real servers.
type systems struct {
	t       testing.TB
	server  connect.Server
	targets map[string]*connect.Target // by name
}

func startSystems(t testing.TB) *systems {
	t.Helper()
	s := newSystems(t)
	s.add("warehouse", "postgres", testservice.Postgres(t))
	s.add("shop", "mysql", testservice.MariaDB(t))
	s.add("cache", "redis", testservice.Redis(t))
	s.addHTTP()
	s.addMail()
	s.addStorage()
	return s
}

// newSystems returns no systems, and all protocols.
func newSystems(t testing.TB) *systems {
	t.Helper()
	allow, err := egress.ParseAllow([]string{"127.0.0.1"})
	if err != nil {
		t.Fatal(err)
	}
	o := connect.Options{Guard: egress.Guard{Allow: allow}, Log: slog.New(slog.DiscardHandler)}
	s := &systems{t: t, targets: map[string]*connect.Target{}, server: connect.Server{Log: o.Log, Protocols: map[string]connect.Protocol{
		"postgres": postgres.New(o),
		"mysql":    mysql.New(o),
		"http":     httpproxy.New(o),
		"smtp":     smtp.New(o),
		"aws":      aws.New(o),
		"redis":    redis.New(o),
	}}}
	t.Cleanup(func() { _ = s.server.Close() })
	return s
}

func (s *systems) add(name, kind string, at *testservice.Server) {
	to := &connect.Target{
		Namespace: "default", Name: name, Type: kind, Host: at.Host, Port: at.Port,
		Schema: at.Database, Login: at.Login, Password: at.Password, HostTLS: true, Extra: map[string]json.RawMessage{},
	}
	if at.CAFile != "" {
		ca, err := os.ReadFile(at.CAFile)
		if err != nil {
			s.t.Fatal(err)
		}
		to.Extra["ca"], _ = json.Marshal(string(ca))
		to.Extra["tls"] = json.RawMessage(`"verify"`)
	}
	s.targets[name] = to
}

// addHTTP adds a server that returns the body of each request.
func (s *systems) addHTTP() {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer secret-token" {
			http.Error(w, "no token", http.StatusUnauthorized)
			return
		}
		body, _ := io.ReadAll(r.Body)
		_, _ = w.Write(body)
	}))
	s.t.Cleanup(api.Close)
	s.targets["api"] = &connect.Target{Namespace: "default", Name: "api", Type: "http", BaseURL: api.URL, Token: "secret-token", HostTLS: true}
}

func (s *systems) addMail() {
	box := mailbox.Start(s.t, mailbox.Options{Password: "secret"})
	ca, _ := json.Marshal(box.CA)
	s.targets["mail"] = &connect.Target{
		Namespace: "default", Name: "mail", Type: "smtp", Host: "127.0.0.1", Port: box.Port, Login: "me", Password: "secret", HostTLS: true,
		Extra: map[string]json.RawMessage{"tls": json.RawMessage(`"starttls"`), "ca": ca},
	}
}

func (s *systems) addStorage() {
	storage := testservice.S3(s.t)
	url, _ := json.Marshal(storage.URL)
	s.targets["storage"] = &connect.Target{
		Namespace: "default", Name: "storage", Type: "aws", Login: storage.AccessKey, Password: storage.SecretKey, HostTLS: true,
		Extra: map[string]json.RawMessage{"endpoint_url": url},
	}
	s.targets["amazonaws.com"] = s.targets["storage"]
}

// TestPythonDrivers runs the tests of testdata/drivers.py, as far as their packages are installed.
func TestPythonDrivers(t *testing.T) {
	h := newLanguageHost(t)
	manifest := source.Manifest{Language: "python", Entry: "drivers", OptionalPackages: []string{"socket", "ssl"}}
	m := sourceModule(t, manifest, driverFiles(t, "drivers.py"))
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	var names []string
	if err := json.Unmarshal(run(t, h, call(m, "names", "{}")).Result, &names); err != nil {
		t.Fatal(err)
	}
	s := startSystems(t)
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			a := call(m, "run", `{"args":["`+name+`"]}`)
			a.MemoryLimit, a.Timeout = 1<<30, time.Minute
			a.OnHostCall = func(_ int32, _ []byte, reply func(int64, []byte)) { reply(abi.CodeRefused, nil) }
			a.OnStream = func(r StreamRequest) { go s.serve(r) }
			o := run(t, h, a)
			if !o.OK {
				t.Fatalf("%+v\n%s", o.Error, o.Log)
			}
			t.Logf("%s", o.Result)
		})
	}
}

func TestPythonDrivers_refuseToConnectDuringImport(t *testing.T) {
	h := newLanguageHost(t)
	file := filepath.Join(t.TempDir(), "early.py")
	if err := os.WriteFile(file, []byte("import socket\nsocket.create_connection(('warehouse', 5432))\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "early"}, map[string]string{"early.py": file})
	if _, err := h.Describe(t.Context(), m); err == nil || !strings.Contains(err.Error(), "connect inside the task") {
		t.Errorf("%v", err)
	}
}

// driverFiles returns a job with the drivers for PostgreSQL, and with the packages in the folder WINDROW_PYTHON_PACKAGES.
func driverFiles(t testing.TB, job string) map[string]string {
	if exec.CommandContext(t.Context(), "python3", "-m", "pip", "--version").Run() != nil {
		t.Skip("needs pip: apt-get install python3-pip")
	}
	t.Setenv("PIP_CONSTRAINT", filepath.Join(checkout.Root(t), "tools", "constraints.txt"))
	cache := checkout.Shared(t, "python/drivers")
	if _, err := project.Build(t.Context(), "testdata/drivers.py", project.Options{CacheDir: cache}); err != nil {
		t.Fatal(err)
	}
	folders, _ := filepath.Glob(filepath.Join(cache, "*", "site"))
	files := map[string]string{job: "testdata/" + job}
	for _, folder := range append(folders, strings.Fields(os.Getenv("WINDROW_PYTHON_PACKAGES"))...) {
		err := fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Type().IsRegular() {
				files["site-packages/"+name] = filepath.Join(folder, name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// serve serves a stream, as a worker does.
func (s *systems) serve(r StreamRequest) {
	var asked struct{ Host string }
	err := json.Unmarshal(r.Data(), &asked)
	if strings.HasSuffix(asked.Host, ".amazonaws.com") {
		asked.Host = "amazonaws.com"
	}
	if asked.Host == "plain" { // a system without TLS
		guest := r.Accept(0)
		_, _ = io.Copy(guest, guest)
		_ = guest.Close()
		return
	}
	to := s.targets[asked.Host]
	if err != nil || to == nil {
		r.Refuse(abi.CodeRefused, "the task has no connection "+asked.Host)
		return
	}
	session, err := s.server.Open(s.t.Context(), to)
	if refused := (*connect.Error)(nil); errors.As(err, &refused) {
		r.Refuse(abi.CodeUnreachable, refused.Message)
		return
	}
	_ = session.Serve(context.Background(), r.Accept(abi.StreamSecure))
}
