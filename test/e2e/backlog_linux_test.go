package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
)

// submitBacklog submits tasks that no worker takes, from several namespaces, each within its quotas.
// It returns early if the server's memory is full.
func submitBacklog(t *testing.T, n *testnode.Node, count int) (accepted int) {
	t.Helper()
	const batch, perNamespace = 10_000, 1_000_000
	body, _ := json.Marshal(slices.Repeat([]wire.Call{{Task: "noop.main", Input: json.RawMessage(`{"user":5}`)}}, batch))
	for ; accepted < count; accepted += batch {
		namespace := fmt.Sprintf("?namespace=team%d", accepted/perNamespace)
		if accepted%perNamespace == 0 {
			n.Do("PUT", "/v1/modules/noop"+namespace, strings.NewReader(string(guests.Wasm(guests.Noop))), "Content-Type: application/wasm")
		}
		if a := n.Do("POST", "/v1/tasks/batch"+namespace, strings.NewReader(string(body)), "Content-Type: application/json"); a.Status >= 300 {
			refused(t, a, 507, wire.CodeMemoryFull)
			break
		}
	}
	return accepted
}

// TestBacklog_isRefusedBeforeMemoryRunsOut fills a server that has 2 GiB.
func TestBacklog_isRefusedBeforeMemoryRunsOut(t *testing.T) {
	onlyLong(t, "backlog")
	const least, tooMany = 1_000_000, 10_000_000
	wrap := limitMemory(t, 2<<30)
	n := testnode.New(t, "--role", "server")
	n.Wrap = wrap
	n.Start()
	accepted := submitBacklog(t, n, tooMany)
	t.Logf("refused after %d tasks, with %d MiB of anonymous memory", accepted, n.Memory("RssAnon")>>20)
	if accepted < least || accepted == tooMany {
		t.Errorf("want a refusal between %d and %d tasks", least, tooMany)
	}
	n.Kill()
	n.Start()
	t.Logf("after a restart: %d MiB", n.Memory("RssAnon")>>20)
	testnode.Of(t, n).AddWorker()
	testnode.Poll(t, "room for new work", func() error {
		a := n.Do("POST", "/v1/tasks?namespace=team0", strings.NewReader(`{"task":"noop.main"}`), "Content-Type: application/json")
		if a.Status >= 300 {
			return fmt.Errorf("%s", a.Body)
		}
		return nil
	})
}

func TestBacklog_isNotReadToListRunningTasks(t *testing.T) {
	onlyLong(t, "backlog")
	const count = 2_000_000
	n := testnode.Start(t, "--role", "server")
	if accepted := submitBacklog(t, n, count); accepted < count {
		t.Fatalf("this machine has memory for only %d tasks", accepted)
	}
	before := testnode.UsageOf(n.Pid()).CPU
	mustCLI(t, []*testnode.Node{n}, "task", "list", "--state", "started", "--namespace", "team0")
	used := testnode.UsageOf(n.Pid()).CPU - before
	t.Logf("the server has used %v of CPU time while it listed the running tasks", used)
	if used >= time.Second {
		t.Error("want less than a second")
	}
}

// limitMemory creates a control group, and returns the command that starts a program in it.
func limitMemory(t *testing.T, bytes int) []string {
	t.Helper()
	parent, file := "/sys/fs/cgroup", "memory.max"
	own, _ := os.ReadFile("/proc/self/cgroup")
	if m := regexp.MustCompile(`:memory:(.*)`).FindSubmatch(own); m != nil { // version 1
		parent, file = filepath.Join(parent, "memory", string(m[1])), "memory.limit_in_bytes"
	}
	group := filepath.Join(parent, fmt.Sprint("windrow-test-", os.Getpid()))
	err := os.Mkdir(group, 0o755)
	if err == nil {
		t.Cleanup(func() { _ = os.Remove(group) })
		err = os.WriteFile(filepath.Join(group, file), []byte(strconv.Itoa(bytes)), 0o600)
	}
	if err != nil {
		t.Skipf("this system cannot limit the memory of a process: %v", err)
	}
	return []string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, group}
}
