package chaos

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strconv"
	"syscall"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

// modelOutcome is all that a program has done.
type modelOutcome struct {
	End      string // its state, with its result or the type of its error
	Commits  []int  // in their order
	Children []int  // sorted
}

// modelModule is the output of testdata/model/generate.py.
type modelModule struct {
	Source   string
	Programs []struct {
		Code    string
		Retries int
		Want    modelOutcome
	}
}

func generatePrograms(t *testing.T, seed uint64, count int) (m modelModule) {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("needs python3")
	}
	out, err := exec.CommandContext(t.Context(), "python3", "testdata/model/generate.py", strconv.FormatUint(seed, 10), strconv.Itoa(count)).CombinedOutput()
	if err != nil || json.Unmarshal(out, &m) != nil {
		t.Fatalf("%v: %.2000s", err, out)
	}
	return m
}

// TestModel_functionsBehaveAsOrdinaryPython runs random programs on a node whose sandboxes are killed, and compares
// their results, commits and children with those of the same code in ordinary Python.
func TestModel_functionsBehaveAsOrdinaryPython(t *testing.T) {
	checkout.OnlyFull(t) // it installs a driver
	seed := seedOf(t)
	t.Log("seed", seed)
	module := generatePrograms(t, seed, sizeOf("PROGRAMS", 30))
	db := testservice.Postgres(t)
	n := testnode.Start(t, "--egress-allow", "127.0.0.1")
	c := n.Client()
	connectExactlyOnce(t, c, db)
	execute(t, db, "CREATE TABLE effects (n serial, program int, kind text, value int)")
	if _, err := source.Push(t, c, "model", "model.py", map[string]string{"model.py": module.Source}); err != nil {
		t.Fatal(err)
	}
	const concurrent = 50
	var ids []string
	random, kills := rand.New(rand.NewPCG(seed, 0)), 0
	for batch := range slices.Chunk(module.Programs, concurrent) {
		for _, p := range batch {
			ids = append(ids, submit(t, c, wire.Call{Task: "model.run", Args: windrow.JSON([]int{len(ids)}), Retry: &wire.Retry{Max: p.Retries}}))
		}
		kills += disturb(t, n, db, random)
	}

	const effects = "SELECT json_object_agg(program, list) FROM (SELECT program, array_agg(value ORDER BY %s) AS list FROM effects WHERE kind = '%s' GROUP BY 1) e"
	commits := query[map[int][]int](t, db, fmt.Sprintf(effects, "n", "commit"))
	children := query[map[int][]int](t, db, fmt.Sprintf(effects, "value", "child"))
	states := map[string]int{}
	for i, p := range module.Programs {
		task := awaitEnd(t, c, ids[i])
		got := modelOutcome{End: endOf(task), Commits: commits[i], Children: children[i]}
		if got.End != p.Want.End || !slices.Equal(got.Commits, p.Want.Commits) || !slices.Equal(got.Children, p.Want.Children) {
			t.Errorf("got %+v, want %+v\nerror: %+v\n%s", got, p.Want, task.Error, p.Code)
		}
		states[task.State]++
	}
	recoveries := query[int](t, db, "SELECT count(*) FROM windrow_marks WHERE data = ''")
	t.Logf("programs by state: %v; %d killed sandboxes, %d recoveries from commit markers", states, kills, recoveries)
}

// disturb kills sandboxes and revokes the programs that wait for it, until all tasks have ended. It kills only after
// progress, so that a slow machine finishes too.
func disturb(t *testing.T, n *testnode.Node, db *testservice.Server, random *rand.Rand) (kills int) {
	t.Helper()
	c, conn := n.Client(), dial(t, db)
	defer func() { _ = conn.Close(t.Context()) }()
	for effects, done := 0, false; !done; {
		next := effects + 1 + random.IntN(10)
		testnode.Poll(t, "further commits, or the end", func() error {
			if err := conn.QueryRow(t.Context(), "SELECT count(*) FROM effects").Scan(&effects); err != nil || effects >= next {
				return err
			}
			// A list can miss the last child of a task that ends meanwhile. That child starts no others.
			done = !revokeWaiting(t, c)
			done = done && !revokeWaiting(t, c)
			if done {
				return nil
			}
			return fmt.Errorf("there are %d", effects)
		})
		for _, pid := range n.Children() {
			if random.IntN(3) == 0 && syscall.Kill(pid, syscall.SIGKILL) == nil {
				kills++
			}
		}
	}
	return kills
}

// revokeWaiting revokes the programs that wait for it, and reports whether any task is unfinished.
func revokeWaiting(t *testing.T, c *windrow.Client) (unfinished bool) {
	t.Helper()
	for task, err := range c.Tasks.List(t.Context(), windrow.TaskFilter{States: []string{"pending", "received", "started", "retry", "deferred"}}) {
		if err == nil && task.WaitsFor == "signal revoke" {
			_, err = c.Tasks.Revoke(t.Context(), task.ID, false)
		}
		if err != nil {
			t.Fatal(err)
		}
		unfinished = true
	}
	return unfinished
}
