package python

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testservice"
)

// TestCelery_answersAsARealWorker runs the table in testdata/celerydiff/cases.py on a worker of Celery with Redis, and
// on a node. WINDROW_CELERY_DIFF lists variants of the application, and WINDROW_CELERY can choose another version.
func TestCelery_answersAsARealWorker(t *testing.T) {
	variants := strings.Fields(os.Getenv("WINDROW_CELERY_DIFF"))
	if len(variants) == 0 {
		t.Skip("run make celery-diff")
	}
	const data = "testdata/celerydiff"
	pins := pinsForCelery(t, docs.Read(t, data+"/constraints.txt"))
	n := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1", "--concurrency", "4")
	redis := testservice.Redis(t)
	journal := wire.ConnectionSettings{Type: "redis", Host: redis.Host, Port: uint32(redis.Port), Password: &redis.Password, Schema: redis.Database}
	if _, err := n.Client().Connections.Put(t.Context(), "redis", journal); err != nil {
		t.Fatal(err)
	}
	var db *testservice.Server
	for _, variant := range variants {
		if variant == "layout" {
			t.Run(variant, func(t *testing.T) { checkLayout(t, n.Client()) })
			continue
		}
		requirements, env := []string{"celery"}, map[string]string{"VARIANT": variant, "REDIS_PORT": strconv.Itoa(redis.Port)}
		native := []string{"WINDROW_SERVER=" + n.URL(), "REDIS_PASSWORD=" + redis.Password}
		if variant == "django" || variant == "cache" {
			if db == nil {
				db = testservice.Postgres(t)
				connect(t, n.Client(), "django", "postgres", db)
			}
			requirements = append(requirements, "django-celery-beat", "django-celery-results", "psycopg")
			env["DATABASE_PORT"], env["DATABASE_NAME"] = strconv.Itoa(db.Port), db.Database
			native = append(native, "DATABASE_USER="+db.Login, "DATABASE_PASSWORD="+db.Password)
		}
		t.Run(variant, func(t *testing.T) {
			folder, settings := t.TempDir(), "[tool.windrow.env]\n"
			for name, value := range env { // order: does not matter
				settings, native = settings+fmt.Sprintf("%s = %q\n", name, value), append(native, name+"="+value)
			}
			if err := cmp.Or(os.CopyFS(folder, os.DirFS(data)), os.WriteFile(filepath.Join(folder, "pyproject.toml"), []byte(settings), 0o600),
				os.WriteFile(filepath.Join(folder, "requirements.txt"), []byte(strings.Join(requirements, "\n")), 0o600)); err != nil {
				t.Fatal(err)
			}
			cache := packageCache(t, fmt.Sprintf("celerydiff-%.4x", sha256.Sum256(fmt.Append(nil, pins, requirements))))
			archive, err := project.Build(t.Context(), folder, project.Options{Entry: "application:app", CacheDir: cache})
			if err == nil {
				_, _, err = n.Client().Modules.Push(t.Context(), "diff", bytes.NewReader(archive.Bytes))
			}
			if err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), "python3", "compare.py")
			cmd.Dir, cmd.Env = folder, append(pythonEnv(t, installNative(t, cache, append(requirements, "redis", "packaging"))), native...)
			out, err := cmd.CombinedOutput()
			t.Logf("%s", out)
			if err != nil {
				t.Error(err)
			}
		})
	}
}

// checkLayout runs a project with a src folder and with imports that cannot work in a sandbox. Building python-ldap for
// a worker needs system libraries, so the worker's answers are recorded here.
func checkLayout(t *testing.T, c *windrow.Client) {
	folder := t.TempDir()
	if err := os.CopyFS(folder, os.DirFS("testdata/celerylayout")); err != nil {
		t.Fatal(err)
	}
	archive, err := project.Build(t.Context(), folder, project.Options{Entry: "jobs:app", CacheDir: packageCache(t, "celerylayout")})
	if err == nil {
		_, _, err = c.Modules.Push(t.Context(), "layout", bytes.NewReader(archive.Bytes))
	}
	if err != nil {
		t.Fatal(err)
	}
	expect(t, answer(t, c, "jobs.rate", "tax"), "21")
	expect(t, answer(t, c, "jobs.branch", "."), "unavailable_package")
	expect(t, answer(t, c, "jobs.whoami", "ldap://directory"), "unavailable_package")
}

// pinsForCelery lets the test install the pinned packages, except that its own pins come first. It returns all of them.
func pinsForCelery(t *testing.T, own string) string {
	t.Helper()
	if version := os.Getenv("WINDROW_CELERY"); version != "" {
		own += "celery==" + version + "\nkombu\n" // each version of Celery needs its own
	}
	return replacePins(t, own)
}

// replacePins does the same for any test. A line of own without a version removes a pin.
func replacePins(t *testing.T, own string) string {
	t.Helper()
	pins := own
	for line := range strings.Lines(docs.Read(t, constraints)) {
		if name, _, _ := strings.Cut(line, "=="); !strings.Contains(own, "\n"+name+"==") && !strings.Contains(own, "\n"+name+"\n") {
			pins += line
		}
	}
	file := filepath.Join(t.TempDir(), "constraints.txt")
	if err := os.WriteFile(file, []byte(pins), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PIP_CONSTRAINT", file)
	t.Setenv("UV_CONSTRAINT", file)
	return pins
}

// installNative installs packages for the Python of this machine, once, and returns their folder.
func installNative(t *testing.T, cache string, requirements []string) string {
	t.Helper()
	folder := filepath.Join(cache, "native")
	if _, err := os.Stat(folder); err != nil {
		args := append([]string{"-m", "pip", "install", "--quiet", "--no-compile", "--target", folder}, requirements...)
		if out, err := exec.CommandContext(t.Context(), "python3", args...).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	return folder
}
