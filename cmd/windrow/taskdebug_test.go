package main

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/test/testnode"
)

func TestRecords_showAndRepeatAFunction(t *testing.T) {
	if testing.Short() {
		t.Skip("run make test FULL=1: the command line compiles Python")
	}
	const secret = "hunter2-hunter3-hunter4"
	use(t, &sandboxed)
	cache := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	do := func(stdin, line string, code int, parts ...string) string {
		t.Helper()
		o := invoke(t, stdin, strings.Fields(line)...).Want(t, code)
		clitest.Outcome{Stderr: o.Stdout + o.Stderr}.Says(t, parts...)
		return o.Stdout
	}
	do(secret, "secret set token --module seen", cli.ExitOK)
	do("", "push testdata/seen.py", cli.ExitOK)
	for _, waits := range []string{"0", "20"} { // a log, and a snapshot
		do("", "variable set price 4711", cli.ExitOK)
		id := strings.TrimSpace(do("", "task submit seen.order --kwarg card=visa4242 --option redact=kwargs.card --arg "+waits, cli.ExitOK))
		testnode.Poll(t, "the wait", func() error {
			if shown := do("", "task show -o json "+id, cli.ExitOK); !strings.Contains(shown, "signal paid") {
				return errors.New(shown)
			}
			return nil
		})
		stack := do("", "task show --stack "+id, cli.ExitOK, "seen.py:23 in pay\n  return amount / wait_for(\"paid\")\n    amount = 25", "waits = "+waits,
			"card = ***", "asks = <Odd instance", "raises = <Odd instance", "exits = <Odd instance", "loops = <Odd instance")
		if strings.Contains(stack, secret[:4]) {
			t.Errorf("the stack has a part of the secret: %s", stack)
		}
		do("", "task replay "+id, cli.ExitRefused, "no failed attempt")
		do("", "signal "+id+" paid 0", cli.ExitOK)
		do("", "task wait "+id, cli.ExitFailed)
		do("", "task show --stack "+id, cli.ExitOK, "seen.py:23 in pay") // where it would resume
		do("", "variable set price 1", cli.ExitOK)
		log := do("", "task logs "+id, cli.ExitOK, "luck")
		do("up\np price, token\np variable('other')\nprint(6 * 111);; continue", "task replay "+id, cli.ExitFailed,
			log, "(4711, '"+secret, "a replay makes no requests", "666\n", "ZeroDivisionError")
		do("", "task replay "+id, cli.ExitFailed, "(Pdb)", "ZeroDivisionError", "not your files. To try a fix, with real requests: windrow task replay "+id+" --live")
	}
	id := strings.TrimSpace(do("", "task submit seen.slow", cli.ExitOK))
	do("", "task wait "+id, cli.ExitFailed)
	do("", "task replay "+id, cli.ExitFailed, "in loop", "(soft_timeout)")
	_ = fs.WalkDir(os.DirFS(cache), ".", func(path string, _ fs.DirEntry, _ error) error {
		if b, _ := fs.ReadFile(os.DirFS(cache), path); bytes.Contains(b, []byte(secret)) {
			t.Errorf("%s has the secret", path)
		}
		return nil
	})
}
