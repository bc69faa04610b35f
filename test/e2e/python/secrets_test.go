package python

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/backup"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const signerInPython = `
import hmac, os
from windrow import progress, save_checkpoint, secret, task, variable

KEY = os.environ["KEY"]  # as Django's settings do
REGION = os.environ["REGION"]
if KEY.startswith("broken"):
    print(KEY)
    raise ValueError(KEY)

@task
def sign(body: str) -> str:
    return REGION + " " + hmac.new(KEY.encode(), body.encode(), "sha256").hexdigest()

@task(secrets=["webhooks", "db"])
def sign_with(name: str) -> str:
    return variable("region") + " " + hmac.new(secret(name).encode(), b"body", "sha256").hexdigest()

@task(secrets=["webhooks"])
def leak(how: str) -> str:
    both = KEY + " " + secret("webhooks")
    print(both * 200)
    progress({"key": both})
    if how == "error":
        raise ValueError(both)
    if how == "checkpoint":
        save_checkpoint(both)
    return both
`

const signerInJavaScript = `
import { secret, task, variable } from "windrow";
const length = process.env.KEY.length;
task("read", { secrets: ["webhooks"] }, () => [length, process.env.PLAIN, secret("webhooks").length, variable("region")].join());
`

// answer runs a task, and returns its result or its error as a text.
func answer(t *testing.T, c *windrow.Client, task string, args ...any) string {
	t.Helper()
	raw, err := json.Marshal(append([]any{}, args...))
	if err != nil {
		t.Fatal(err)
	}
	got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: task, Args: raw})
	if err != nil {
		t.Fatal(err)
	}
	if got.Error != nil {
		return got.Error.Type + ": " + got.Error.Message
	}
	text := string(got.Result)
	_ = json.Unmarshal(got.Result, &text) // other values stay JSON
	return text
}

// expect checks that a text contains another one.
func expect(t *testing.T, got any, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("got %.1000v\nwant %s", got, want)
	}
}

func signed(key string) string {
	mac := hmac.New(sha256.New, []byte(key))
	mac.Write([]byte("body"))
	return fmt.Sprintf("%x", mac.Sum(nil))
}

// checkSecrets runs tasks that read secrets and variables, also while their module is imported.
func checkSecrets(t *testing.T, n *inprocess.Node) {
	const mark = "t0p-s3cret" // in all values
	c := n.Client()
	putSecret := func(name, value string, modules ...string) {
		t.Helper()
		if _, err := c.Secrets.Put(t.Context(), name, wire.SecretSettings{Value: value + mark, Modules: modules}); err != nil {
			t.Fatal(err)
		}
	}
	putRegion := func(value string) {
		t.Helper()
		if _, err := c.Variables.Put(t.Context(), "region", wire.VariableSettings{Value: []byte(value)}); err != nil {
			t.Fatal(err)
		}
	}
	push := func(code string) error {
		env := "[tool.windrow.env]\nKEY = '${secrets.key}'\nREGION = 'in-${vars.region}'\n"
		_, err := source.Push(t, c, "signer", "job.py", map[string]string{"job.py": code, "pyproject.toml": env})
		return err
	}
	putRegion(`"eu"`)
	putSecret("key", "first")
	expect(t, push(signerInPython), "module signer is not allowed to read secret key")
	putSecret("key", "first", "signer", "script")
	putSecret("webhooks", "hook", "*")
	putSecret("db", "password")
	expect(t, push(signerInPython+"raise ValueError(KEY)"), "ValueError: ***************")
	expect(t, push(signerInPython+"@task\ndef default(key: str = KEY): pass"), "contains the value of a secret")
	if err := push(signerInPython); err != nil {
		t.Fatal(err)
	}
	expect(t, answer(t, c, "signer.sign", "body"), "in-eu "+signed("first"+mark))
	expect(t, answer(t, c, "signer.sign_with", "webhooks"), "eu "+signed("hook"+mark))
	expect(t, answer(t, c, "signer.sign_with", "db"), "LookupError: module signer is not allowed to read secret db")
	expect(t, answer(t, c, "signer.sign_with", "key"), `add secrets=["key"]`)

	putSecret("key", "second") // it keeps its modules
	putRegion(`"us"`)
	expect(t, answer(t, c, "signer.sign", "body"), "in-us "+signed("second"+mark))
	expect(t, answer(t, c, "signer.leak", "error"), "ValueError: **************** **************")
	expect(t, answer(t, c, "signer.leak", "result"), "invalid_output: the result contains the value of a secret")
	expect(t, answer(t, c, "signer.leak", "checkpoint"), "the checkpoint contains the value of a secret")

	files := map[string]string{"job.js": signerInJavaScript, "package.json": `{"type": "module", "windrow": {"env": {"KEY": "${secrets.key}", "PLAIN": 1}}}`}
	if _, err := source.Push(t, c, "script", "job.js", files); err != nil {
		t.Fatal(err)
	}
	expect(t, answer(t, c, "script.read"), "16,1,14,us")

	production := c
	c = c.WithNamespace("staging")
	if _, err := c.Namespaces.Update(t.Context(), "staging", wire.NamespaceSettings{}); err != nil {
		t.Fatal(err)
	}
	putRegion(`"us"`)
	putSecret("key", "staging", "signer")
	if err := push(signerInPython); err != nil {
		t.Fatal(err)
	}
	expect(t, answer(t, c, "signer.sign", "body"), "in-us "+signed("staging"+mark))
	c = production
	expect(t, answer(t, c, "signer.sign", "body"), "in-us "+signed("second"+mark))
	putSecret("key", "broken")
	expect(t, answer(t, c, "signer.sign", "body"), "ValueError: ****************")
	checkNowhere(t, n, mark)

	putSecret("key", "second", []string{}...)
	expect(t, answer(t, c, "signer.sign", "body"), "not allowed to read secret key")
}

// checkNowhere checks that a text is in no file, log or response of a node.
func checkNowhere(t *testing.T, n *inprocess.Node, text string) {
	t.Helper()
	places := map[string][]byte{"the node's log": []byte(n.Log())}
	paths := []string{"/v1/tasks", "/v1/modules", "/v1/secrets", "/v1/audit"}
	for task, err := range n.Client().Tasks.List(t.Context(), windrow.TaskFilter{}) {
		if err != nil {
			t.Fatal(err)
		}
		paths = append(paths, "/v1/tasks/"+task.ID, "/v1/tasks/"+task.ID+"/logs")
	}
	for _, path := range paths {
		resp, err := http.Get(n.URL() + path)
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("%s: %v, %v", path, resp, err)
		}
		places[path], _ = io.ReadAll(resp.Body)
		resp.Body.Close()
	}
	places["the backup"] = backupContent(t, n)
	for place, content := range places {
		if bytes.Contains(content, []byte(text)) {
			t.Errorf("%s contains a secret", place)
		}
	}
	_ = filepath.WalkDir(n.DataDir(), func(path string, _ fs.DirEntry, _ error) error { // the node deletes files meanwhile
		if f, err := os.Open(path); err == nil {
			defer f.Close()
			if content, _ := io.ReadAll(io.LimitReader(f, 32<<20)); bytes.Contains(content, []byte(text)) { // the rest of larger files is empty
				t.Errorf("%s contains a secret", path)
			}
		}
		return nil
	})
}

// backupContent returns all entries of a new backup, without their compression.
func backupContent(t *testing.T, n *inprocess.Node) []byte {
	t.Helper()
	var file, content bytes.Buffer
	if err := n.Client().Backups.Download(t.Context(), &file); err != nil {
		t.Fatal(err)
	}
	r, err := backup.NewReader(&file)
	for err == nil {
		if _, err = r.Next(); err == nil {
			_, err = content.ReadFrom(r)
		}
	}
	content.Write(testnode.SnapshotContent(t, content.Bytes()))
	if !errors.Is(err, io.EOF) || !bytes.Contains(content.Bytes(), []byte("signer")) {
		t.Fatalf("read the backup: %v", err)
	}
	return content.Bytes()
}
