package python

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testservice"
)

const (
	bookshop       = "../../../examples/python/bookshop"
	celeryTutorial = "../../../docs/tutorials/move-from-celery.md"
)

// TestBookshop_changesFewLines counts the lines that a Celery project changes for Windrow.
func TestBookshop_changesFewLines(t *testing.T) {
	patch, err := os.ReadFile(filepath.Join(bookshop, "windrow.patch"))
	if err != nil {
		t.Fatal(err)
	}
	changed := regexp.MustCompile(`(?m)^(\+[^+]|-[^-]).*$`).FindAllString(string(patch), -1)
	if len(changed) == 0 || len(changed) > 5 {
		t.Errorf("the patch changes %d lines: %q", len(changed), changed)
	}
}

// checkBookshop runs all commands in the README of the bookshop and in the guide for users of Celery: the
// shop first runs with Celery, Redis and PostgreSQL, then side by side with Windrow, and then without Redis.
func checkBookshop(t *testing.T, n *testnode.Node) {
	checkout.OnlyFull(t)
	db := testservice.Postgres(t)
	redis := testservice.Redis(t)
	requirements := docs.Read(t, bookshop+"/requirements.txt")
	cache := packageCache(t, fmt.Sprintf("bookshop-%.4x", sha256.Sum256([]byte(requirements))))
	packages, pinned := installBookshop(t, cache)
	dir := copyBookshop(t, db)

	authority, err := os.ReadFile(db.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	redisURL := fmt.Sprintf("redis://:%s@%s/0", redis.Password, redis.Addr())
	tools := bookshopTools(t, redisURL)

	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-euxo", "pipefail", "-c", bookshopScript(t, db))
	shell.Dir = dir
	shell.WaitDelay = time.Second
	shell.Env = append(pythonEnv(t, packages),
		"PATH="+tools+":"+os.Getenv("PATH"),
		"WINDROW_SERVER="+n.URL(),
		"REDIS_URL="+redisURL,
		"XDG_CACHE_HOME="+cache,
		fmt.Sprintf(`EXTRA={"tls": "verify", "ca": %q}`, authority))
	shell.Env = append(shell.Env, pinned...)
	var stdout, stderr bytes.Buffer
	shell.Stdout, shell.Stderr = &stdout, &stderr
	if err := shell.Run(); err != nil {
		log, _ := os.ReadFile(filepath.Join(dir, "worker.log"))
		t.Fatalf("%v\nstdout:\n%s\nstderr:\n%s\nworker:\n%s", err, &stdout, &stderr, log)
	}
	checkBookshopOutput(t, stdout.String())
}

// checkBookshopOutput checks that each stage of the migration has the same result, and that the tutorial shows the real output.
func checkBookshopOutput(t *testing.T, out string) {
	t.Helper()
	// With Celery, side by side, with all tasks moved, without Redis, and with the patch.
	const summary = "13 orders are paid and 7 cancelled.\nThe sales of yesterday are 1694.10 EUR.\n"
	if count := strings.Count(out, summary); count != 5 {
		t.Errorf("%d of 5 runs have this result:\n%s\nThe output is\n%s", count, summary, out)
	}
	for _, sales := range []string{"['Art', Decimal('703.40')]", `["Art",{"__type__":"decimal","__value__":"703.40"}]`} {
		if !strings.Contains(out, sales) || !strings.Contains(docs.Read(t, celeryTutorial), sales) {
			t.Errorf("the guide and its commands do not both print %s:\n%s", sales, out)
		}
	}
}

// copyBookshop returns a folder with a copy of the project that uses the database of the test.
func copyBookshop(t *testing.T, db *testservice.Server) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(bookshop)); err != nil {
		t.Fatal(err)
	}
	// Replace the default that follows the name of each variable, such as "POSTGRES_PORT".
	settings := filepath.Join(dir, "bookshop", "settings.py")
	text, err := os.ReadFile(settings)
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{"PORT": fmt.Sprint(db.Port), "DB": db.Database, "USER": db.Login, "PASSWORD": db.Password} {
		text = regexp.MustCompile(`("POSTGRES_`+name+`", )"\w+"`).ReplaceAll(text, []byte(`$1"`+value+`"`))
	}
	if err := os.WriteFile(settings, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// bookshopScript returns the commands of the docs as one shell script, so that the test fails if the docs are wrong.
// They come in the order in which a reader follows them, and the shop's own tests run after each part.
func bookshopScript(t *testing.T, db *testservice.Server) string {
	t.Helper()
	const (
		stopWorkerAtExit = "trap 'celery multi kill shop --pidfile=worker.pid' EXIT\n"
		afterEachPart    = "python manage.py test --no-input\nunset CELERY_LOADER\n"
	)
	onCelery, onWindrow, _ := strings.Cut(docs.Read(t, bookshop+"/README.md"), "## On Windrow")
	var parts []string
	for _, page := range []string{onCelery, docs.Read(t, celeryTutorial), onWindrow} {
		commands, _ := docs.Commands(page)
		parts = append(parts, commands, afterEachPart)
	}

	// The test has already installed the packages and started a node.
	setupCommand := regexp.MustCompile(`(?m)^(python3 -m venv|pip|windrowd) .*\n`)
	script := setupCommand.ReplaceAllString(strings.Join(parts, ""), "")

	// Its database has another password and address. $EXTRA has the settings for TLS.
	useTestDatabase := strings.NewReplacer(
		"echo secret", "echo "+db.Password,
		"postgresql://bookshop@127.0.0.1/bookshop", fmt.Sprintf("postgresql://%s@%s/%s", db.Login, db.Addr(), db.Database),
		"--password-file -", `--password-file - --extra "$EXTRA"`,
	)
	return stopWorkerAtExit + useTestDatabase.Replace(script)
}

// bookshopTools returns a folder for PATH with the commands that the docs use. The databases are already running, so
// docker is a stub. Only "docker stop" has an effect: it stops Redis, to prove that the shop no longer needs it.
func bookshopTools(t *testing.T, redisURL string) string {
	t.Helper()
	tools := t.TempDir()
	if err := os.Symlink(testnode.CommandLine(t), filepath.Join(tools, "windrow")); err != nil {
		t.Fatal(err)
	}
	for name, command := range map[string]string{
		"python": `exec python3 "$@"`,
		"celery": `exec python3 -m celery "$@"`,
		"docker": `if [ "$1" = stop ]; then exec redis-cli -u ` + redisURL + ` shutdown nosave; fi`,
	} {
		if err := os.WriteFile(filepath.Join(tools, name), []byte("#!/bin/sh\n"+command+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	return tools
}

// bookshopDjango is older than the pinned Django, because it also runs with the Python of this machine.
const bookshopDjango = "django==5.2.20"

// installBookshop installs the packages of the bookshop for the Python of this machine. It returns their
// folder, and the variables that pin their versions.
func installBookshop(t *testing.T, cache string) (site string, pinned []string) {
	t.Helper()
	pins := filepath.Join(t.TempDir(), "constraints.txt")
	text := regexp.MustCompile(`(?m)^django==.*$`).ReplaceAllString(docs.Read(t, constraints), bookshopDjango)
	if err := os.WriteFile(pins, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	site = filepath.Join(cache, bookshopDjango)
	pinned = []string{"PIP_CONSTRAINT=" + pins, "UV_CONSTRAINT=" + pins}
	if _, err := os.Stat(site); err == nil {
		return site, pinned
	}
	// The folder gets its name at the end, so that an interrupted installation is never reused.
	tmp, err := os.MkdirTemp(cache, "tmp-") //nolint:usetesting // rename needs the same file system
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(tmp) }()
	pip := exec.CommandContext(t.Context(), "python3", "-m", "pip", "install", "--quiet", "--no-compile", "--target", tmp, "-r", bookshop+"/requirements.txt")
	pip.Env = append(os.Environ(), pinned...)
	if out, err := pip.CombinedOutput(); err != nil {
		t.Fatalf("install the packages of the bookshop: %v\n%s", err, out)
	}
	checkPinned(t, tmp)
	if err := os.Rename(tmp, site); err != nil {
		t.Fatal(err)
	}
	return site, pinned
}
