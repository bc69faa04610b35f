package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/test/testnode"
)

// mutant is a windrowd with a change that breaks a promise on purpose, and the
// test that must notice it. docs/design/promises.md describes the promises.
type mutant struct {
	promise string
	changes []change
	test    string // followed by a space and the package, if it is another one
	says    string // matches a part of the test's error message
}

// change replaces a piece of code. For a file of another Go module, the name is
// MODULE//PATH.
type change struct{ file, old, new string }

var mutants = []mutant{
	{"an acknowledged task is on the disk", []change{{"cluster/raftstore/disk.go",
		"BoltOptions: options,", "BoltOptions: options, NoSync: true,"}},
		"TestPowerLoss", "acknowledged tasks number|waited|but the log ends at"},
	{"an acknowledged task is on a majority", []change{{"github.com/hashicorp/raft//commitment.go",
		"quorumMatchIndex := matched[(len(matched)-1)/2]", "quorumMatchIndex := matched[len(matched)-1]"}},
		"TestKillLeaderUnderLoad|TestUnknownOutcomes|TestPartitionedLeader", "is lost|is there 0 times|changed from|asked again as|it acknowledged|never acknowledged|acknowledged were"},
	{"an idempotency key makes one task", []change{{"cluster/state/idempotency/idempotency.go",
		"	if !ok || e.due <= now {", "	if ok || !ok || e.due <= now {"}},
		"TestKillUnderLoad", "asked again as"},
	{"an unknown outcome is said to be unknown", []change{{"api/endpoint/problem.go",
		"return refusal.New(wire.CodeUnknownOutcome, ", "return refusal.New(wire.CodeNoLeader, "}},
		"TestUnknownOutcomes", "refused as not done and is there 1 times"},
	{"a lost worker's tasks go to others", []change{{"cluster/lead/attach.go",
		"timeout: time.Duration(v.Timeout), silent", "timeout: 100 * time.Duration(v.Timeout), silent"}},
		"TestDeadWorker", "waited"},
	{"a task that may run once runs once", []change{{"cluster/state/sessions.go",
		"	case t.spec.AtMostOnce() &&", "	case false &&"}},
		"TestDeadWorker", "what may run once to fail"},
	{"a worker that is cut off stops before others begin", []change{{"runtime/worker/lease.go",
		"return timeout - max(", "return 100*timeout - max("}},
		"TestPartitionedWorker", "first sandbox was killed|waited"},
	{"each repeat has a recorded cause", []change{{"cluster/state/sessions.go", "x.repeats = x.repeats.With(r)", "x.repeats = nil"}},
		"TestLeader_survivesRandomFaults ./cluster/lead", "with the repeats"},
	{"a transaction commits exactly once", []change{{"runtime/sandbox/commitmarkers.go", "if from.CommitMarkers != nil &&", "if false &&"}},
		"TestSessions ./runtime/host", "already exists|AssertionError|does not end"},
	{"a tick fires once", []change{{"cluster/state/schedules.go",
		"	sc.scheduleChanged(s)\n	s.seen, s.next = max(c.Expected, c.Tick), c.Next\n", "	sc.scheduleChanged(s)\n	s.seen = max(c.Expected, c.Tick)\n"}},
		"TestTickFiresOnce ./cluster/state", "fired twice"},
	{"missed ticks are made up for", []change{{"cluster/scheduler/schedule.go",
		"s.startOf(next) > now || s.catchup && !s.tooLate(tick, now) {", "s.startOf(next) > now {"}},
		"TestScheduleOutlivesKills", "has no run"},
	{"a stale result is refused", []change{
		{"cluster/state/attempts.go",
			"t == nil || t.assignment == nil || t.assignment.fence != r.Fence {\n" +
				"			out.Refused = append(out.Refused, uint32(i))\n			continue\n		}\n		as.entry.Spend()\n" +
				"		as.applyOutcome",
			"t == nil || t.assignment == nil {\n			out.Refused = append(out.Refused, uint32(i))\n			continue\n		}\n		as.entry.Spend()\n		as.applyOutcome"},
	}, "TestNewIncarnationEndsTheOldSession ./cluster/state", "was accepted"},
	{"a read sees one index", []change{{"cluster/replica/read.go", "	if r.fixed {", "	if true {"}},
		"TestReads_seeOneIndex ./cluster/replica -stories 200", "read from index"},
	{"a late snapshot deletes no entries", []change{{"cluster/requestfilter.go", "	if !has || request.Term", "	if has || !has || request.Term"}},
		"TestRaft_lateSnapshotDeletesNoEntries ./cluster", "has lost entry|Success:false"},
	{"sessions outlive a change of leader", []change{{"cluster/lead/attach.go",
		"	if !open || v.Incarnation != h.Incarnation ||", "	if !open || v.Incarnation != h.Incarnation || h.Session != (queue.Fence{}) ||"}},
		"TestLeaderChangeInFlight", "the session was|deliveries"},
	{"reads are never of the past", []change{{"node/server/server.go",
		"	if level == endpoint.Linearizable {", "	if level == endpoint.Linearizable && false {"}},
		"TestReadsNeverGoBack|TestPartitionedLeader", "further before|404|revoked by now"},
	{"a guest ends at its deadline", []change{
		{"runtime/sandbox/stop.go", "	case !now.Before(s.deadline):", "	case !now.Before(s.deadline):\n		return\n	case false:"},
		{"runtime/host/watch.go", "		l.killFor(c, c.began, queue.ErrTimeout,", "		_ = min(queue.ErrTimeout,"}},
		"TestHostileModules", "doubling"},
	{"a sandbox that ignores a deadline is killed", []change{{"runtime/host/watch.go",
		"		l.killFor(c, c.began, queue.ErrTimeout,", "		_ = min(queue.ErrTimeout,"}},
		"TestHostileChild ./runtime/host", "TestHostileChild/late"},
	{"no sandbox outlives its node", []change{
		{"runtime/host/spawn_linux.go", "Setpgid: true, Pdeathsig: syscall.SIGKILL}", "Setpgid: true}"},
		{"runtime/sandbox/harden_linux.go", "			return unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0)", "			return nil"},
	}, "TestHostileModules", "sandboxes of a dead node"},
	{"a stream of events goes on where it was", []change{{"node/http.go",
		"	err = r.journal.Follow(ctx, id, func", "	if id.N < 1000 {\n		id.N++\n	}\n	err = r.journal.Follow(ctx, id, func"}},
		"TestEventStream", "reader [0-9]+: event"},
	{"an attempt has all that it asks for or fails", []change{{"cluster/lead/children.go",
		"		r.ChildError = cmp.Or(r.ChildError, failed)\n", ""}},
		"TestChildren_startAlsoIfTheParentFails", "runs began|canvas"},
	{"the next leader decides what is left", []change{{"cluster/lead/decide.go",
		"	d.wakeUp() // to continue the work of the previous leader\n", ""}},
		"TestNextLeaderDecides ./cluster/lead", "has not ended"},
	{"a large value is on a majority", []change{{"cluster/blob/replicate.go",
		"	return info, r.Ensure(ctx, info.Digest)", "	return info, nil"}},
		"TestLargeValues", "no other server"},
	{"a full disk takes no new work", []change{{"node/server/space.go",
		"	if !command.IsNewWork(c) || isOfAttempt(c) {\n		return command.Result{}", "	if true || !command.IsNewWork(c) {\n		return command.Result{}"}},
		"TestFullDisk", "new work to be refused"},
	{"damage is not read", []change{{"cluster/raftstore/checksum.go",
		"func verify(l *raft.Log) error {\n", "func verify(l *raft.Log) error {\n	if true {\n		return nil\n	}\n"}},
		"TestDamagedServer", "did not end by itself|exit code|acknowledged task"},
	{"what cannot be a module is refused", []change{{"runtime/module/module.go",
		"	info, err := read(b, &lim)\n", "	info, err := &Info{Kind: Command}, error(nil)\n"}},
		"TestBadModules", "422"},
	{"a follower that was away catches up", []change{{"cluster/fsm.go",
		"	if err := f.state.Restore(r); err != nil {", "	if err := error(nil); err != nil {"}},
		"TestFollowerFarBehind", "to catch up|does not have task|another list|ended"},
	{"a folder belongs to one node", []change{{"cluster/folder/folder.go",
		"	if err == nil && !held {", "	if err == nil && !held && false {"}},
		"TestStartRefusals", "in use by pid|did not end by itself"},
	{"nobody is let in without the token", []change{{"node/guard/guard.go",
		"	if !ok {\n		return nil\n	}\n	if admin", "	if !ok {\n		return adminAccess\n	}\n	if admin"}},
		"TestSelfHosted", "answers 200"},
	{"nodes prove who they are", []change{{"cluster/peer/tls.go",
		"tls.RequireAndVerifyClientCert", "tls.RequireAnyClientCert"}},
		"TestSelfHosted", "stranger|sessions"},
	{"no web page drives a node", []change{{"api/origincheck.go",
		"func (s *Server) checkWithoutAuth(c *fiber.Ctx) error {", "func (s *Server) checkWithoutAuth(c *fiber.Ctx) error {\n	if true {\n		return nil\n	}"}},
		"TestBadRequests", "forbidden"},
}

// simulated has the promises that the simulation must notice, too, with a part of its finding. The others need real
// sandboxes, files, certificates or power cuts. A tick that fires without end keeps the virtual time from passing.
var simulated = map[string]string{
	"an acknowledged task is on a majority":              "not_found|not linearizable|differs between nodes|has two ends|has failed|panic: ([^t]|t[^e])",
	"an idempotency key makes one task":                  "has created",
	"an unknown outcome is said to be unknown":           "nothing was done|not linearizable",
	"a lost worker's tasks go to others":                 "still waits",
	"a task that may run once runs once":                 "with ack early has run",
	"a worker that is cut off stops before others begin": "runs in two places",
	"each repeat has a recorded cause":                   "causes for a repeat",
	"missed ticks are made up for":                       "schedule has",
	"reads are never of the past":                        "not_found|not linearizable|went back|two ends",
	"a stream of events goes on where it was":            "after event",
	"a follower that was away catches up":                "still waits|has failed|differs|not_found",
}

func simulatedMutants() (list []mutant) {
	for _, m := range mutants {
		if says, ok := simulated[m.promise]; ok {
			list = append(list, mutant{"simulation " + m.promise, m.changes, "TestSimulation ./test/simulation -failfast -seeds 40", says})
		}
	}
	return list
}

// TestMutants breaks each promise and verifies that its test fails. It builds a
// node for each promise, so it only runs in the long form. To run a single one,
// use -run TestMutants/NAME.
func TestMutants(t *testing.T) {
	onlyLong(t, "mutants")
	if os.Getenv(testnode.OverlayEnv) != "" {
		t.Skip("this is a mutant's test already")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range slices.Concat(mutants, simulatedMutants()) {
		t.Run(strings.ReplaceAll(m.promise, " ", "-"), func(t *testing.T) {
			began := time.Now()
			out, failed := m.run(t, root)
			if !failed {
				t.Fatalf("%s passes although the promise is broken:\n%s", m.test, out)
			}
			said := regexp.MustCompile("(?m)^.*(" + m.says + ").*$").FindString(out)
			if said == "" {
				t.Errorf("%s fails, but not for the reason %q:\n%s", m.test, m.says, out)
			}
			t.Logf("noticed by %s after %v: %.300s", m.test, time.Since(began).Round(time.Second), strings.TrimSpace(said))
		})
	}
}

// TestMutants_changeExistingCode fails if the code for a change has moved.
func TestMutants_changeExistingCode(t *testing.T) {
	t.Parallel()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range mutants {
		t.Run(strings.ReplaceAll(m.promise, " ", "-"), func(t *testing.T) { m.write(t, root) })
	}
}

// run runs the test with the change, in the short form.
func (m *mutant) run(t *testing.T, root string) (out string, failed bool) {
	t.Helper()
	changed := m.write(t, root)
	name, pkg, beside := strings.Cut(m.test, " ")
	args := []string{"test", "-count=1", "-timeout", "15m", "-run", "^(" + name + ")$"}
	args = append(args, "-overlay", changed) // the test itself contains nodes, too
	if beside {
		args = append(args, strings.Fields(pkg)...)
	}
	cmd := exec.Command("go", args...)
	if beside {
		cmd.Dir = root
	}
	cmd.Env = append(os.Environ(), testnode.OverlayEnv+"="+changed, "WINDROW_LONG=")
	text, err := cmd.CombinedOutput()
	if strings.Contains(string(text), "build windrowd:") || strings.Contains(string(text), "[build failed]") {
		t.Fatalf("the mutant cannot be built:\n%s", text)
	}
	return string(text), err != nil
}

// write makes the changes in copies, and returns the overlay file that lists
// them.
func (m *mutant) write(t *testing.T, root string) string {
	t.Helper()
	if module, _, foreign := strings.Cut(m.changes[0].file, "//"); foreign {
		return m.writeModule(t, root, t.TempDir(), module)
	}
	overlay := testnode.NewOverlay(t)
	for _, c := range m.changes {
		overlay.Replace(c.file, c.old, c.new)
	}
	return overlay.Write()
}

// writeModule copies another Go module, because an overlay cannot change its
// files.
func (m *mutant) writeModule(t *testing.T, root, dir, module string) string {
	t.Helper()
	list := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", module)
	list.Dir = root
	from, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	to := filepath.Join(dir, "module")
	if err := os.CopyFS(to, os.DirFS(strings.TrimSpace(string(from)))); err != nil {
		t.Fatal(err)
	}
	for _, c := range m.changes {
		_, file, _ := strings.Cut(c.file, "//")
		path := filepath.Join(to, file)
		if err := os.Chmod(path, 0o600); err != nil {
			t.Fatal(err)
		}
		testnode.CopyReplacing(t, path, path, c.old, c.new)
	}
	overlay := testnode.NewOverlay(t)
	overlay.Replace("go.work", "\nuse ", "\nreplace "+module+" => "+to+"\nuse ")
	return overlay.Write()
}
