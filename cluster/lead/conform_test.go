package lead_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// verdict implements Airflow's table of trigger rules. Of n upstream nodes, s
// have succeeded, k were skipped, f have failed, and u could not run. It
// returns what happens to the node, or "" if it continues to wait.
func verdict(rule workflow.Rule, n, s, k, f, u int) string {
	const run, skip, fail = "run", "skipped", "upstream_failed"
	done := s + k + f + u
	first := func(list ...any) string {
		for i := 0; i < len(list); i += 2 {
			if list[i] == true {
				return list[i+1].(string)
			}
		}
		return ""
	}
	if n == 0 || rule == workflow.Always {
		return run
	}
	switch rule {
	case workflow.AllSuccess:
		return first(f+u > 0, fail, k > 0, skip, s == n, run)
	case workflow.AllFailed:
		return first(s+k > 0, skip, f+u == n, run)
	case workflow.AllDone:
		return first(done == n, run)
	case workflow.AllDoneMinOneSuccess:
		return first(k > 0, skip, done == n && s == 0, fail, done == n, run)
	case workflow.AllSkipped:
		return first(s+f+u > 0, skip, k == n, run)
	case workflow.OneSuccess:
		return first(s > 0, run, k == n, skip, done == n, fail)
	case workflow.OneFailed:
		return first(f+u > 0, run, done == n, skip)
	case workflow.OneDone:
		return first(s+f > 0, run, done == n, skip)
	case workflow.NoneFailed:
		return first(f+u > 0, fail, s+k == n, run)
	case workflow.NoneFailedMinOneSuccess:
		return first(f+u > 0, fail, k == n, skip, s+k == n, run)
	case workflow.NoneSkipped:
		return first(k > 0, skip, done == n, run)
	}
	panic(rule)
}

// fates returns all possible results for a node whose upstream nodes end in
// these states, in any order.
func fates(rule workflow.Rule, ups []queue.State) map[string]bool {
	out := map[string]bool{}
	var order func(left []queue.State, s, k, f, u int)
	order = func(left []queue.State, s, k, f, u int) {
		if v := verdict(rule, len(ups), s, k, f, u); v != "" {
			out[v] = true
			return
		}
		for i, x := range left {
			rest := slices.Delete(slices.Clone(left), i, i+1)
			switch x {
			case queue.Success:
				order(rest, s+1, k, f, u)
			case queue.Skipped:
				order(rest, s, k+1, f, u)
			case queue.UpstreamFailed:
				order(rest, s, k, f, u+1)
			default:
				order(rest, s, k, f+1, u)
			}
		}
	}
	order(ups, 0, 0, 0, 0)
	return out
}

// Every trigger rule gives the result of Airflow's table, for all states of up
// to four upstream nodes.
func TestTriggerRules(t *testing.T) {
	names := map[workflow.Verdict]string{workflow.Wait: "", workflow.Go: "run", workflow.Skip: "skipped", workflow.Fail: "upstream_failed"}
	for rule := workflow.AllSuccess; rule <= workflow.Always; rule++ {
		for way := range 5 * 5 * 5 * 5 * 5 {
			n, s, k, f, u := way%5, way/5%5, way/25%5, way/125%5, way/625
			if s+k+f+u > n {
				continue
			}
			c := workflow.Counts{Total: uint32(n), Success: uint32(s), Skipped: uint32(k), Failed: uint32(f), UpstreamFailed: uint32(u)}
			if got, want := names[rule.Evaluate(c)], verdict(rule, n, s, k, f, u); got != want {
				t.Errorf("%s: %+v gives %q, want %q", rule, c, got, want)
			}
		}
	}
}

// randomStep returns a node of a random kind with a random rule, and the state
// in which it ends if it runs.
func randomStep(r *rand.Rand, behind []string) (s step, runs queue.State) {
	s.rule = workflow.Rule(r.IntN(int(workflow.Always) + 1))
	runs = queue.Success
	switch r.IntN(8) {
	case 0:
		s.input, runs = `{"fail":"no_stock"}`, queue.Failure
	case 1:
		s.rules, s.own, runs = `{"when":"params.n > 5"}`, true, queue.Skipped
	case 2:
		s.rules, s.own = `{"when":"params.n == 2","call":{"input":"${run.id}"}}`, true
	case 3:
		s.rules, runs = `{"map":{"over":[],"skip_if_empty":true,"do":{"task":"mod.main"}}}`, queue.Skipped
	case 4:
		s.rules = `{"map":{"over":[1,2],"do":{"task":"mod.main"}}}`
	case 5:
		var some []string
		for _, name := range behind {
			if r.IntN(2) == 0 {
				some = append(some, "'"+name+"'")
			}
		}
		s.rules = `{"branch":{"choose":"[` + strings.Join(some, ",") + `]"}}`
	default:
		s.input = "1"
	}
	return s, runs
}

// The nodes of random workflows end as Airflow's documentation says, although
// the leader changes.
func TestConformance(t *testing.T) {
	f := newFlows(t)
	for seed, size := range append(slices.Repeat([]int{12}, 150), 1000) {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		ups, behind := make([][]int, size), make([][]string, size)
		for i := range ups {
			for range r.IntN(5) {
				if u := r.IntN(max(i, 1)); u < i && !slices.Contains(ups[i], u) {
					ups[i] = append(ups[i], u)
					behind[u] = append(behind[u], fmt.Sprint("n", i))
				}
			}
			slices.Sort(ups[i])
		}
		steps, runs := make([]step, size), make([]queue.State, size)
		for i := range steps {
			steps[i], runs[i] = randomStep(r, behind[i])
			steps[i].name = fmt.Sprint("n", i)
			for _, u := range ups[i] {
				steps[i].after += fmt.Sprint(" n", u)
			}
		}
		name := fmt.Sprint("w", seed)
		f.put(name, steps...)
		id := f.start(name, `{"params":{"n":2}}`)
		if seed%10 == 0 {
			f.stop()
			f.begin()
		}
		f.await(id)
		nodes, _, err := f.replica.RunTasks("default", id, 0, size)
		if err != nil {
			t.Fatal(err)
		}
		for i, n := range nodes {
			var before []queue.State
			branched := false
			for _, u := range ups[i] {
				before = append(before, nodes[u].Task.State)
				branched = branched || strings.Contains(steps[u].rules, "branch") && nodes[u].Task.State == queue.Success
			}
			may, got := fates(steps[i].rule, before), n.Task.State
			if may["run"] && got == runs[i] || may[got.String()] || branched && got == queue.Skipped {
				continue
			}
			t.Fatalf("seed %d: %s (%s, %s) after %v is %s, and may be %v", seed, n.Name, steps[i].rule, steps[i].rules+steps[i].input, before, got, may)
		}
	}
}
