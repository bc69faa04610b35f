package chaos

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

const (
	clients    = 6  // number of clients that send random requests
	countedPer = 10 // counted tasks per second

	// Lower than the defaults, so that a shared machine can process the largest
	// valid bodies.
	maxValue  = 4 << 20
	maxModule = 4 << 20
)

// coverAll is the minimum duration of a test in which every operation must
// succeed at least once.
const coverAll = 3 * time.Minute

// TestChaos sends requests to every endpoint while processes fail.
// WINDROW_CHAOS_TIME sets the duration (default: 20 s), and WINDROW_CHAOS_SEED
// repeats an earlier run.
func TestChaos(t *testing.T) {
	checkout.OnlyFull(t) // it takes half a minute
	seed, length := seedOf(t), lengthOf(t)
	t.Logf("repeat with: make chaos SEED=%d CHAOSTIME=%s", seed, length)
	c := testnode.Of(t, testnode.New(t), testnode.New(t), testnode.New(t))
	foundForTraffic(t, c)
	testnode.Push(t, c.Client(), guests.Echo)

	end := make(chan struct{})
	load := counted(t, c, int(length.Seconds())*countedPer, end)
	load.Start()
	tr := newTraffic(t, c)
	withFiles := newFileTasks(t, c.Client().WithNamespace(filesNamespace))
	testnode.Poll(t, "a task with files", func() (err error) {
		tr.taskWithFile, err = withFiles.submit(t.Context(), 0)
		return err
	})
	starts := newStartCounter(t, c.Client().WithNamespace("starts"))
	f := &faults{t: t, cluster: c, rand: rand.New(rand.NewPCG(seed, 0)), counts: map[string]int{}}
	waiting, began := startFunctions(t, c.Client().WithNamespace("functions"), int(length.Seconds())/5+1), time.Now()
	f.before = func() { waiting.allow(float64(time.Since(began)) / float64(length)) }
	defer func() { t.Log(summary(t, seed, tr, f, load)) }()
	ctx, cancel := context.WithTimeout(t.Context(), length)
	defer cancel()
	var work sync.WaitGroup
	for i := range clients {
		work.Go(func() { tr.run(ctx, seed+uint64(i)) })
	}
	work.Go(func() { sendHostile(ctx, t, c.Nodes, seed) })
	work.Go(func() { withFiles.run(ctx) })
	work.Go(func() { starts.run(ctx) })
	f.run(ctx)
	work.Wait()
	checkMemory(t, f.all()...)
	// The last random requests may have drained both workers.
	testnode.Poll(t, "the workers to resume", func() error { return resumeWorkers(c.Leader()) })
	close(end)
	if length >= coverAll {
		for _, g := range tr.fillGaps(t.Context(), seed) {
			t.Error("not covered:", g)
		}
	}

	t.Logf("requests by operation:\n%s", tr.table())
	load.Wait()
	waiting.check()
	starts.check()
	withFiles.check()
	quiet(t, c)
	load.Check(c.Client())
	sameStores(t, c)
	if length >= coverAll {
		restoreOwnBackup(t, c)
		withFiles.check()
		load.Check(c.Client())
		sameStores(t, c)
	}
	for _, n := range f.all() {
		f.checkLog(n)
	}
}

// foundForTraffic starts the servers of a cluster and two workers, with the limits that random requests expect.
func foundForTraffic(t *testing.T, c *testnode.Cluster) {
	t.Helper()
	limits := []string{"--max-value", strconv.Itoa(maxValue), "--max-files", strconv.Itoa(maxValue), "--egress-allow", "127.0.0.1", "--drain-timeout", "2s"}
	c.Found(append([]string{"--role", "server", "--secrets-key-file", secretsKey(t), "--max-module", strconv.Itoa(maxModule)}, limits...)...)
	for range 2 {
		c.AddWorker(limits...)
	}
}

// deleteUnusedKeys makes room for another key for secrets. Random rotations can have reached the limit.
func deleteUnusedKeys(t *testing.T, c *windrow.Client) {
	t.Helper()
	testnode.Poll(t, "the unused keys to be deleted", func() error {
		list, err := c.SecretsKeys.List(t.Context())
		if err != nil {
			return err
		}
		for _, key := range list.Keys {
			if key.ID != list.Active && key.Secrets == 0 {
				err = errors.Join(err, c.SecretsKeys.Delete(t.Context(), key.ID))
			}
		}
		return err
	})
}

// restoreOwnBackup replaces the state that the random requests have left by its backup.
func restoreOwnBackup(t *testing.T, c *testnode.Cluster) {
	t.Helper()
	deleteUnusedKeys(t, c.Client())
	file := filepath.Join(t.TempDir(), "backup")
	steps := [][]string{
		{"cluster", "secrets-key", "rotate"}, // gives the keys to servers whose disk was replaced
		{"cluster", "backup", file},
		{"cluster", "restore", "--replace", file},
		{"cluster", "resume"},
	}
	for _, args := range steps {
		cmd := exec.CommandContext(t.Context(), testnode.CommandLine(t), args...)
		cmd.Env = append(os.Environ(), "WINDROW_SERVER="+c.Leader().URL(), "WINDROW_TOKEN="+c.Nodes[0].Token)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("windrow %v: %v\n%s", args, err, out)
		}
	}
}

// summary reports the faults, the requests and the lost tasks.
func summary(t *testing.T, seed uint64, tr *traffic, f *faults, load *testnode.Load) string {
	requests, faults, lost := tr.sum(), 0, "0"
	for _, n := range f.counts {
		faults += n
	}
	if t.Failed() { // otherwise Load.Check has read every task
		lost = countLost(f.cluster.Client(), load)
	}
	return fmt.Sprintf("seed %d\n%d requests, %d answered with 500\n%d faults: %v\n%d panics or different states\n%d tasks acknowledged, %s lost",
		seed, requests.sent, requests.failed, faults, f.counts, f.panics, load.Acked(), lost)
}

func countLost(c *windrow.Client, load *testnode.Load) string {
	ids := make(chan string)
	var lost, unknown atomic.Int64
	var readers sync.WaitGroup
	for range 8 {
		readers.Go(func() {
			for id := range ids {
				switch _, err := c.Tasks.Get(context.Background(), id); {
				case windrow.IsNotFound(err):
					lost.Add(1)
				case err != nil:
					unknown.Add(1)
				}
			}
		})
	}
	for id := range load.IDs() {
		if unknown.Load() > 10 { // the cluster does not respond any more
			break
		}
		ids <- id
	}
	close(ids)
	readers.Wait()
	if unknown.Load() > 0 {
		return "an unknown number"
	}
	return strconv.FormatInt(lost.Load(), 10)
}

// secretsKey writes the key with which all servers encrypt secrets.
func secretsKey(t *testing.T) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "secrets.key")
	if err := os.WriteFile(name, []byte(base64.StdEncoding.EncodeToString(make([]byte, 32))), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func seedOf(t *testing.T) uint64 {
	t.Helper()
	if text := os.Getenv("WINDROW_CHAOS_SEED"); text != "" {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		return seed
	}
	return rand.Uint64() >> 32
}

func lengthOf(t *testing.T) time.Duration {
	t.Helper()
	text := os.Getenv("WINDROW_CHAOS_TIME")
	if text == "" {
		return 20 * time.Second
	}
	length, err := time.ParseDuration(text)
	if err != nil {
		t.Fatal(err)
	}
	return length
}

// counted returns a load in its own namespace that lasts for the whole test.
// After end is closed, it submits the remaining tasks at full speed.
func counted(t *testing.T, c *testnode.Cluster, total int, end <-chan struct{}) *testnode.Load {
	t.Helper()
	load := testnode.NewLoad(t, 4, total, c.ClientFrom)
	pace := time.NewTicker(time.Second / countedPer)
	t.Cleanup(pace.Stop)
	load.Call = func(n int) wire.Call {
		select {
		case <-end:
		case <-t.Context().Done(): // the test has failed
		case <-pace.C:
		}
		return wire.Call{Task: guests.Echo + ".main", Input: fmt.Appendf(nil, `{"n":%d}`, n)}
	}
	return load
}

// quiet ends all random work, so that the servers become idle.
func quiet(t *testing.T, c *testnode.Cluster) {
	t.Helper()
	testnode.Poll(t, "the random work to stop", func() error {
		a, err := c.Leader().Try("POST", "/v1/namespaces/"+namespace+"/stop", strings.NewReader(`{"revoke":true}`), "Content-Type: application/json")
		if err != nil {
			return err
		}
		if a.Status >= 300 {
			return fmt.Errorf("%d %s", a.Status, a.Body)
		}
		return pauseSchedules(t.Context(), c.Client().WithNamespace(namespace))
	})
}

// pauseSchedules ends the ticks. In a stopped namespace, they still add entries to the log.
func pauseSchedules(ctx context.Context, c *windrow.Client) error {
	for s, err := range c.Schedules.List(ctx) {
		if err == nil {
			_, err = c.Schedules.Pause(ctx, s.Name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
