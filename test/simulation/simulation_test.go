package simulation

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/valyala/fasthttp"
	"golang.org/x/sys/unix"
)

var (
	firstSeed = flag.Uint64("seed", 1, "first seed")
	seeds     = flag.Uint64("seeds", 6, "number of seeds")
	length    = flag.Duration("length", time.Minute, "virtual time with faults for each seed")
	showLogs  = flag.Bool("logs", false, "print the logs of the nodes for seeds with a finding")
)

// childEnv names the data folder of a process that simulates one seed.
const childEnv = "WINDROW_SIMULATION_DIR"

// TestSimulation runs each seed in a process of its own, because libraries keep timers in pools,
// which a second bubble cannot use.
func TestSimulation(t *testing.T) {
	if dir := os.Getenv(childEnv); dir != "" {
		simulate(t, dir)
		return
	}
	if testing.Short() {
		*seeds, *length = 2, 20*time.Second
	}
	var failed atomic.Bool
	var mu sync.Mutex
	total := map[string]int{}
	t.Cleanup(func() {
		for _, what := range slices.Sorted(maps.Keys(total)) {
			t.Logf("%8d %s", total[what], what)
		}
		// Without these, the checks would pass for no reason. Some need many seeds.
		for what, seeds := range map[string]int{"faults": 1, "tasks": 1, "events": 1, "register operations": 1, "clears": 3, "functions": 1,
			"repeated tasks": 30, "snapshots": 30, "replaced disks": 30} {
			if total["seeds"] >= seeds && total[what] == 0 {
				t.Errorf("%d seeds had no %s", total["seeds"], what)
			}
		}
	})
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			if failed.Load() && flag.Lookup("test.failfast").Value.String() == "true" { // parallel tests ignore this flag
				t.Skip("another seed has failed")
			}
			defer func() { failed.CompareAndSwap(false, t.Failed()) }()
			counts := runChild(t, seed)
			mu.Lock()
			defer mu.Unlock()
			for what, n := range counts {
				total[what] += n
			}
		})
	}
}

func runChild(t *testing.T, seed uint64) (counts map[string]int) {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestSimulation$", "-test.timeout=10m",
		"-test.v", // prints findings at once, so that a later panic does not lose them
		"-seed", strconv.FormatUint(seed, 10), "-length", length.String(), fmt.Sprint("-logs=", *showLogs))
	cmd.Env = append(os.Environ(), childEnv+"="+fastTempDir(t), "GOTRACEBACK=all", "GOMAXPROCS=1", "GOGC=400")
	out, err := cmd.CombinedOutput()
	if err != nil {
		if before, _, cut := bytes.Cut(out, []byte("\n\ngoroutine ")); cut && !*showLogs {
			out = before
		}
		t.Fatalf("%v. For the logs of the nodes, run make simulate SEED=%d SEEDS=1 SIMFLAGS=-logs\n%s", err, seed, out)
	}
	if err := json.Unmarshal(regexp.MustCompile(`(?m)^\{.*\}$`).Find(out), &counts); err != nil {
		t.Fatalf("%v in:\n%s", err, out)
	}
	return counts
}

// fastTempDir returns a folder in memory if the system has enough, because the nodes sync their files all the time.
func fastTempDir(t *testing.T) string {
	var shm unix.Statfs_t
	if unix.Statfs("/dev/shm", &shm) != nil || shm.Bavail*uint64(shm.Bsize) < 4<<30 {
		return t.TempDir()
	}
	dir, err := os.MkdirTemp("/dev/shm", "windrow-simulation-") //nolint:usetesting // see above
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func simulate(t *testing.T, dir string) {
	_, _ = new(fasthttp.ResponseHeader).WriteTo(io.Discard) // starts a goroutine that never ends, so it must be outside of the bubble
	go panicIfStuck()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, dir, *firstSeed)
		w.run(*length)
		w.counts["seeds"], w.counts["attempts"] = 1, w.attempts.count
		w.counts["snapshots"] = len(w.log.with("sending a snapshot"))
		w.counts["terms"] = int(w.servers()[0].process.Load().Server().Cluster().Stats().Term)
		w.close()
		fmt.Printf("%s\n", encode(w.counts))
	})
}

// panicIfStuck ends a process that no longer computes. A goroutine that waits for a mutex stops the
// virtual time, so the bubble does not notice such a deadlock.
func panicIfStuck() {
	var before time.Duration
	for range time.Tick(20 * time.Second) {
		var usage unix.Rusage
		must(unix.Getrusage(unix.RUSAGE_SELF, &usage))
		used := time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
		if used-before < 20*time.Millisecond {
			panic("the virtual time has stopped: look for a goroutine in sync.Mutex.Lock")
		}
		before = used
	}
}
