package python

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testservice"
)

// sshFailures has the tasks of remote.py that fail in Airflow, with a part of their errors.
var sshFailures = map[string]string{
	"wrong_password":   "Authentication failed",
	"wrong_host_key":   "does not match",
	"unknown_host_key": "not found in known_hosts",
	"exit_code":        "exit status = 3",
	"timeout":          "SSH command timed out",
}

func TestAirflowProviders_workWithOpenSSH(t *testing.T) {
	if _, isWanted := os.LookupEnv("AIRFLOW_CASES"); !isWanted {
		t.Skip("run make airflow-differences")
	}
	server := testservice.SSH(t)
	c := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1").Client()
	connectSSH(t, c, server)
	archive := withPackages(t, "testdata/ssh", project.Options{CacheDir: packageCache(t, "ssh")})
	if _, _, err := c.Modules.Push(t.Context(), "remote", bytes.NewReader(archive.Bytes)); err != nil {
		t.Fatal(err)
	}
	for name, task := range runDAG(t, c, "remote").Tasks { // order: only that of messages
		want := "success"
		if name == "skip" {
			want = "skipped"
		} else if sshFailures[name] != "" {
			want = "failure"
		}
		if task.State != want || task.Error != nil && !strings.Contains(task.Error.Message, sshFailures[name]) {
			t.Errorf("%s: got %s, %+v, want %s %s", name, task.State, task.Error, want, sshFailures[name])
		}
	}
	files, err := fs.Glob(os.DirFS(server.Dir), "*.done")
	if got := strings.Join(files, " "); err != nil || got != "ed25519.done password.done put.done rsa.done" {
		t.Fatalf("the server has %s, %v\n%s", got, err, server.Log())
	}
	if docs.Read(t, filepath.Join(server.Dir, "put.done")) != docs.Read(t, "testdata/ssh/remote.py") {
		t.Error("the uploaded file differs")
	}
}

// connectSSH follows the guide: it creates a connection for the address, and a secret for each login.
func connectSSH(t *testing.T, c *windrow.Client, server *testservice.Server) {
	t.Helper()
	putConnections(t, c, map[string]string{"tools": fmt.Sprintf(`{"uri": "tcp://%s"}`, server.Addr())})
	key := func(name string) string { return docs.Read(t, filepath.Join(server.Dir, name)) }
	type extra = map[string]string
	for name, login := range map[string]struct {
		password string
		extra    extra
	}{
		"password":         {server.Password, extra{"host_key": key("host.pub")}},
		"ed25519":          {"", extra{"host_key": key("host.pub"), "private_key": key("ed25519")}},
		"rsa":              {"", extra{"host_key": key("host.pub"), "private_key": key("rsa")}},
		"wrong_password":   {"wrong", extra{"host_key": key("host.pub")}},
		"wrong_host_key":   {server.Password, extra{"host_key": key("ed25519.pub")}},
		"unknown_host_key": {server.Password, nil},
	} {
		value := windrow.JSON(map[string]any{
			"conn_type": "ssh", "host": server.Host, "port": server.Port, "login": server.Login, "password": login.password, "extra": login.extra,
		})
		if _, err := c.Secrets.Put(t.Context(), name, wire.SecretSettings{Value: string(value), Modules: []string{"remote"}}); err != nil {
			t.Fatal(err)
		}
	}
}
