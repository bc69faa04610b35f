package python

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/internal/mail/mailbox"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

// TestAirflowSDK runs those tests of the Python package that need Airflow's providers.
func TestAirflowSDK(t *testing.T) {
	checkout.OnlyFull(t) // it installs large packages
	t.Parallel()
	packages := filepath.Join(packageCache(t, "airflow"), "site-packages")
	if _, err := os.Stat(packages); err != nil {
		names := "apache-airflow-providers-standard apache-airflow-providers-common-compat apache-airflow-providers-common-sql anyio asgiref attrs " +
			"croniter deprecated idna jinja2 lazy-object-proxy markupsafe methodtools more-itertools packaging pendulum python-dateutil pytz " +
			"six sqlalchemy sqlparse tenacity typing-extensions tzdata wirerope wrapt"
		args := append([]string{"-m", "pip", "install", "--quiet", "--no-compile", "--no-deps", "--target", packages}, strings.Fields(names)...)
		if out, err := exec.CommandContext(t.Context(), "python3", args...).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	tests := exec.CommandContext(t.Context(), "python3", "-m", "unittest", "discover", "-t", ".", "-s", "tests", "-p", "test_airflow*.py")
	tests.Dir, tests.Env = "../../../sdk/python", pythonEnv(t, packages)
	if out, err := tests.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// checkCapabilitiesOfDAGs verifies that other tasks cannot use the operations that those of DAGs have.
func checkCapabilitiesOfDAGs(t *testing.T, c *windrow.Client) {
	t.Helper()
	const code = `
from windrow import task
from windrow._tasks import _host

@task
def ask(operation: int):
    _host.ask(operation, b'{"name": "a", "value": "1", "workflow": "shell"}')
`
	if _, err := source.Push(t, c, "plain", "plain.py", map[string]string{"plain.py": code}); err != nil {
		t.Fatal(err)
	}
	for op := abi.OpRuns; op <= abi.OpSetVariable; op++ {
		got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "plain.ask", Args: fmt.Appendf(nil, "[%d]", op)})
		if err != nil || got.Error == nil || !strings.Contains(got.Error.Message, "capability") {
			t.Errorf("operation %d: %+v, %v, want a refusal", op, got, err)
		}
	}
}

// TestAirflowProviders runs the providers that TestAirflowDifferences leaves out, with their default connections.
func TestAirflowProviders(t *testing.T) {
	if _, isWanted := os.LookupEnv("AIRFLOW_CASES"); !isWanted {
		t.Skip("run make airflow-differences")
	}
	posts := make(chan string, 10)
	slack := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		posts <- r.URL.Path + " " + r.Header.Get("Authorization")
		_, _ = io.WriteString(w, map[bool]string{true: `{"ok": true}`, false: "ok"}[strings.HasPrefix(r.URL.Path, "/api")]) // the task would fail
	}))
	t.Cleanup(slack.Close)
	storage, post := testservice.S3(t), mailbox.Start(t, mailbox.Options{})
	c := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1").Client()
	connect(t, c, "mysql_default", "mysql", testservice.MariaDB(t))
	putConnections(t, c, map[string]string{
		"aws_default": fmt.Sprintf(`{"type": "aws", "login": %q, "password": %q, "extra": {"endpoint_url": %q}}`, storage.AccessKey, storage.SecretKey, storage.URL),
		"smtp_default": fmt.Sprintf(`{"type": "smtp", "host": "127.0.0.1", "port": %d, "extra": {"tls": "off", "from_email": "windrow@example.com"}}`,
			post.Port),
		"http_default":      fmt.Sprintf(`{"base_url": "%s/web", "token": "key"}`, slack.URL),
		"slack_api_default": fmt.Sprintf(`{"type": "slack", "host": "%s/api", "password": "xoxb-token"}`, slack.URL),
		"slack_default":     fmt.Sprintf(`{"type": "slackwebhook", "password": "%s/services/T1/hidden"}`, slack.URL),
	})
	archive := withPackages(t, "testdata/providers", project.Options{CacheDir: packageCache(t, "providers")})
	if _, _, err := c.Modules.Push(t.Context(), "providers", bytes.NewReader(archive.Bytes)); err != nil {
		t.Fatal(err)
	}
	for name, task := range runDAG(t, c, "systems").Tasks { // order: only that of messages
		leaks := strings.HasPrefix(name, "leak")
		if (task.Error != nil) != (name == "fail" || leaks) || leaks && task.Error.Type != "hidden_credential" {
			t.Errorf("%s: %s, %+v", name, task.State, task.Error)
		}
	}
	var got []string
	for len(posts) > 0 {
		got = append(got, <-posts)
	}
	for _, mail := range post.Mails() {
		got = append(got, mail.To[0])
	}
	slices.Sort(got)
	want := []string{"/api/chat.postMessage Bearer xoxb-token", "/services/T1/hidden ", "/web/items Bearer key", "ann@example.com", "team@example.com"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
