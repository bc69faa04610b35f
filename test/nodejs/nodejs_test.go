package nodejs

import (
	"bytes"
	"encoding/json"
	"encoding/pem"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	esbuild "github.com/evanw/esbuild/pkg/api"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testservice"
)

var jobs = flag.Bool("jobs", false, "also run the jobs that need the packages of testdata/package.json")

// TestAPIs needs no packages. The files in testdata/sandbox have no equivalent in Node.js, and check their own results.
func TestAPIs(t *testing.T) {
	s := newSite(t)
	s.each(t, "testdata/apis/*", s.compare)
	s.each(t, "testdata/sandbox/*", func(t *testing.T, file string) { s.inWindrow(t, file) })
	t.Run("random values at import time", func(t *testing.T) {
		file := s.write(t, "seed.js", `const seed = crypto.randomUUID(); require("windrow").task("run", () => seed)`)
		if got := must(s.push(t, file)).Warnings; len(got) != 1 || !strings.HasPrefix(got[0], "seed.js:1: ") {
			t.Errorf("got %q, want a warning that names the line", got)
		}
	})
	t.Run("a missing module at import time", func(t *testing.T) {
		file := s.write(t, "config.js", `try { require("fs").readFileSync(".env") } catch {}; require("windrow").task("run", () => 1)`)
		if _, err := s.push(t, file); err == nil || !strings.Contains(err.Error(), `"optional-packages": ["fs"]`) {
			t.Errorf("got %v, want an error that names the option", err)
		}
	})
}

func TestJobs(t *testing.T) {
	if !*jobs {
		t.Skip("run make nodejs-suite")
	}
	s := newSite(t)
	s.addDatabase(t, "db", "postgres", testservice.Postgres(t))
	s.addDatabase(t, "mysql", "mysql", testservice.MariaDB(t))
	s.addDatabase(t, "cache", "redis", testservice.Redis(t))
	s.each(t, "testdata/jobs/*", s.compare)
}

// site is a node with connections to local stubs.
type site struct {
	client       *windrow.Client
	dir          string
	node, stubs  string   // URLs
	replacements []string // pairs of an address in the files and the real one
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newSite(t *testing.T) *site {
	checkout.NeedsMake(t)
	if version, _ := exec.Command("node", "--version").Output(); !bytes.HasPrefix(version, []byte("v20.")) {
		t.Skip("needs Node.js 20, from which the formats of dates were recorded")
	}
	cmd := exec.CommandContext(t.Context(), "node", "testdata/stubs.js")
	out := must(cmd.StdoutPipe())
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	var api, s3, mail string
	must(fmt.Fscan(out, &api, &s3, &mail))

	n := inprocess.New(t)
	n.Start()
	s := &site{client: n.Client(), dir: t.TempDir(), node: n.URL(), stubs: "http://127.0.0.1:" + api}
	secure := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(must(url.Parse(s.stubs))))
	t.Cleanup(secure.Close)
	ca := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw}))
	s.write(t, "ca.pem", ca)
	s.replacements = []string{"25100", api, "25101", s3, "25102", mail, "https://secure.test", secure.URL}
	s.connect(t, "api", `{"base_url": %q}`, s.stubs)
	s.connect(t, "v1", `{"base_url": "%s/v1"}`, s.stubs)
	s.connect(t, "secure", `{"base_url": %q, "extra": {"ca": %q}}`, secure.URL, ca)
	s.connect(t, "lake", `{"type": "aws", "login": "x", "password": "y", "extra": {"region": "us-east-1", "endpoint_url": "http://127.0.0.1:%s"}}`, s3)
	s.connect(t, "mail", `{"type": "smtp", "host": "127.0.0.1", "port": %s, "extra": {"tls": "off"}}`, mail)
	if err := os.Symlink(must(filepath.Abs("testdata/node_modules")), filepath.Join(s.dir, "node_modules")); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *site) connect(t *testing.T, name, format string, args ...any) {
	var settings wire.ConnectionSettings
	if err := json.Unmarshal(fmt.Appendf(nil, format, args...), &settings); err != nil {
		t.Fatal(err)
	}
	must(s.client.Connections.Put(t.Context(), name, settings))
}

func (s *site) addDatabase(t *testing.T, name, kind string, server *testservice.Server) {
	uri := fmt.Sprintf("%s://%s:%s@%s/%s", kind, server.Login, server.Password, server.Addr(), server.Database)
	s.connect(t, name, `{"uri": %q}`, uri)
	s.replacements = append(s.replacements, kind+"://database.test", uri)
}

func (s *site) write(t *testing.T, name, text string) string {
	file := filepath.Join(s.dir, name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// each runs a test for a copy of each file, which has the real addresses.
func (s *site) each(t *testing.T, pattern string, test func(*testing.T, string)) {
	for _, file := range must(filepath.Glob(pattern)) {
		t.Run(filepath.Base(file), func(t *testing.T) {
			test(t, s.write(t, filepath.Base(file), strings.NewReplacer(s.replacements...).Replace(string(must(os.ReadFile(file))))))
		})
	}
}

// effects returns what the stubs have received since the last call.
func (s *site) effects() string {
	response := must(http.Get(s.stubs + "/effects"))
	defer response.Body.Close()
	return string(must(io.ReadAll(response.Body)))
}

func (s *site) push(t *testing.T, file string) (*wire.Module, error) {
	archive, err := project.Build(t.Context(), file, project.Options{})
	if err != nil {
		t.Fatal(err)
	}
	module, _, err := s.client.Modules.Push(t.Context(), "job", bytes.NewReader(archive.Bytes))
	return module, err
}

func (s *site) inWindrow(t *testing.T, file string) []byte {
	if _, err := s.push(t, file); err != nil {
		t.Fatal(err)
	}
	task, err := s.client.Tasks.SubmitWait(t.Context(), wire.Call{Task: "job.run"})
	if task != nil && task.Error != nil {
		t.Fatalf("%+v", task.Error)
	} else if err != nil {
		t.Fatal(err)
	}
	t.Logf("CPU time: %.0f ms", task.Usage.CPUMS)
	return task.Result
}

// inNode only removes the types, so Node.js resolves the packages itself.
func (s *site) inNode(t *testing.T, file string) []byte {
	sdk := filepath.Join(checkout.Root(t), "sdk/javascript/tasks/windrow/index.js")
	code := esbuild.Transform(string(must(os.ReadFile(file))), esbuild.TransformOptions{Loader: esbuild.LoaderTS}).Code
	job := s.write(t, "job.mjs", strings.ReplaceAll(string(code), `from "windrow"`, fmt.Sprintf("from %q", sdk)))
	cmd := exec.CommandContext(t.Context(), "node", "testdata/run.js", job)
	cmd.Env = append(os.Environ(), "TZ=UTC", "LC_ALL=en_US.UTF-8", "NODE_EXTRA_CA_CERTS="+filepath.Join(s.dir, "ca.pem"))
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func (s *site) compare(t *testing.T, file string) {
	s.effects()
	got, gotEffects := fields(s.inWindrow(t, file)), s.effects()
	want, wantEffects := fields(s.inNode(t, file)), s.effects()
	equal := 0
	for name := range want {
		if reflect.DeepEqual(got[name], want[name]) {
			equal++
		} else {
			t.Errorf("%s:\nWindrow: %s\nNode.js: %s", name, must(json.Marshal(got[name])), must(json.Marshal(want[name])))
		}
	}
	t.Logf("%d of %d values are equal", equal, len(want))
	if gotEffects != wantEffects {
		t.Errorf("effects:\nWindrow: %s\nNode.js: %s", gotEffects, wantEffects)
	}
}

// fields returns the members of an object, or else the whole result.
func fields(result []byte) map[string]any {
	var members map[string]any
	if json.Unmarshal(result, &members) != nil || len(members) == 0 {
		return map[string]any{"result": string(result)}
	}
	return members
}
