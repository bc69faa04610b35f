package node_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// clientWith returns a client with a new token for the default namespace, and the id of the token.
func clientWith(t *testing.T, n *inprocess.Node, role string, rights ...string) (*windrow.Client, string) {
	t.Helper()
	text := windrow.NewToken()
	token, err := n.Client().Tokens.Create(t.Context(), wire.TokenSettings{
		Token: text, Name: role + strings.Join(rights, ""), Role: role, Rights: rights, Namespaces: []string{"default"},
	})
	if err != nil {
		t.Fatal(err)
	}
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	c, err := windrow.New(windrow.Config{Servers: []string{n.URL()}, Token: text, Transport: transport})
	if err != nil {
		t.Fatal(err)
	}
	return c, token.ID
}

func codeOf(err error) string {
	if e, ok := errors.AsType[*windrow.APIError](err); ok {
		return e.Code
	}
	return fmt.Sprint(err)
}

func TestToken_isCheckedAgainByTheStateMachine(t *testing.T) {
	t.Parallel()
	n := inprocess.New(t, "--auth", "token", "--role", "server", "--namespaces", "default").UseScript(nil)
	var last atomic.Pointer[command.Authorized]
	n.Parts.CommandFault = func(c command.Command) bool {
		if a, ok := c.(*command.Authorized); ok {
			last.Store(a)
		}
		return false
	}
	n.Start()
	c, id := clientWith(t, n, "developer")
	if a := last.Load(); a == nil || a.Token != "admin" || a.Digest == "" {
		t.Errorf("the administrator has sent %+v", a)
	}
	if _, err := c.Variables.Put(t.Context(), "a", wire.VariableSettings{Value: []byte("1")}); err != nil || last.Load().Token != id {
		t.Errorf("token %s has sent %+v: %v", id, last.Load(), err)
	}
}

func TestBuiltinTask_needsTheRightToConfigure(t *testing.T) {
	t.Parallel()
	n := inprocess.New(t, "--auth", "token", "--role", "server", "--namespaces", "default").UseScript(nil)
	n.Start()
	const call = `{"task":"windrow.http","kwargs":{"connection":"api","path":"/"}}`
	direct := wire.Call{Task: "windrow.http", Kwargs: []byte(`{"connection":"api","path":"/"}`)}
	developer, _ := clientWith(t, n, "developer")
	if _, err := developer.Tasks.Submit(t.Context(), direct); err != nil {
		t.Fatal(err)
	}
	if _, err := developer.Workflows.PutText(t.Context(), "w", []byte(`{"tasks":{"a":`+call+`}}`), false, false); err != nil {
		t.Fatal(err)
	}
	submitter, _ := clientWith(t, n, "submitter")
	if _, err := submitter.Tasks.Submit(t.Context(), direct); codeOf(err) != "forbidden" {
		t.Errorf("a call: %v", err)
	}
	if _, err := submitter.Runs.Submit(t.Context(), wire.Canvas{Chain: []wire.Canvas{{Call: &direct}}}); codeOf(err) != "forbidden" {
		t.Errorf("a canvas: %v", err)
	}
	if _, err := submitter.Workflows.Start(t.Context(), "w", wire.WorkflowStart{}); err != nil {
		t.Errorf("a workflow: %v", err)
	}
	deployer, _ := clientWith(t, n, "submitter", "upload")
	module := inprocess.Module(`"tasks":[{"name":"t"}],"workflows":[{"name":"own","tasks":{"a":` + call + `}}]`)
	if _, _, err := deployer.Modules.Push(t.Context(), "m", bytes.NewReader(module)); err != nil {
		t.Errorf("a module with a workflow: %v", err)
	}
}

func TestUploads_countOnEveryServer(t *testing.T) {
	t.Parallel()
	first := inprocess.New(t, "--role", "server").UseScript(nil)
	first.Start()
	second := inprocess.New(t, "--role", "server", "--join", first.RaftAddr).UseScript(nil)
	second.Start()
	if _, err := first.Client().Namespaces.Update(t.Context(), "default", wire.NamespaceSettings{Quotas: map[string]*int64{"bytes": new(int64(1 << 20))}}); err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "two voters that know the quota", func() error {
		if v := second.Server().Namespace("default"); len(first.Server().Cluster().Voters()) < 2 || v.Limits.Of(command.QuotaBytes) != 1<<20 {
			return errors.New("not yet")
		}
		return nil
	})
	upload := func(n *inprocess.Node, content string) int {
		req, err := http.NewRequestWithContext(t.Context(), "PUT", fmt.Sprintf("%s/v1/blobs/sha256:%x", n.URL(), sha256.Sum256([]byte(content))), strings.NewReader(content))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/octet-stream")
		req.Close = true
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		return resp.StatusCode
	}
	if a, b := upload(first, strings.Repeat("a", 1<<20)), upload(second, "b"); a != http.StatusCreated || b != http.StatusTooManyRequests {
		t.Errorf("the whole quota: %d; more on another server: %d", a, b)
	}
}
