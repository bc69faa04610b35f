package simulation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/windrow-dev/windrow/node"
	"github.com/windrow-dev/windrow/queue"
)

// world is a cluster with its network and its clients.
type world struct {
	t          *testing.T
	seed       uint64
	dir        string
	secretFile string
	join       string
	machines   []*machine // three servers, then two workers
	net        *network
	transport  *http.Transport // of the clients
	attempts   *attempts
	log        journal

	end        time.Time    // of the faults and of new requests
	faultsOver atomic.Int64 // when the last fault has ended, in Unix nanoseconds
	pausing    chan struct{}
	replacing  chan struct{}
	background sync.WaitGroup
	ticks      atomic.Int64 // orders operations, and numbers keys and random sources

	history history
	events  eventLog

	mu     sync.Mutex
	counts map[string]int
	checks []func(*client)
}

// finishWithin limits the time from the end of the last fault until all work has finished.
const finishWithin = 2 * time.Minute

func newWorld(t *testing.T, dir string, seed uint64) *world {
	w := &world{t: t, seed: seed, dir: dir, secretFile: filepath.Join(dir, "secret"), counts: map[string]int{}}
	w.pausing, w.replacing = make(chan struct{}, 1), make(chan struct{}, 1)
	w.history.of, w.events.data, w.events.next = map[string][]porcupine.Operation{}, map[string]string{}, map[string]string{}
	w.net = newNetwork(w.source(0))
	w.attempts = &attempts{fail: w.fail, running: map[queue.ID]*attempt{}, began: map[string][]queue.ID{}, functions: map[queue.ID]continued{}}
	outside := &sockets{net: w.net, machine: "client"}
	w.transport = &http.Transport{
		DialContext:         func(ctx context.Context, _, addr string) (net.Conn, error) { return outside.Dial(ctx, addr) },
		MaxIdleConnsPerHost: 16, DisableCompression: true,
	}
	must(os.WriteFile(w.secretFile, bytes.Repeat([]byte{'x'}, 32), 0o600))
	must(os.WriteFile(w.secretFile+".key", []byte(strings.Repeat("A", 43)+"="), 0o600))
	serverRole := []string{node.RoleServer, node.RoleAll}[seed%2]
	var servers []string
	for i, role := range []string{serverRole, serverRole, serverRole, node.RoleWorker, node.RoleWorker} {
		m := &machine{world: w, name: fmt.Sprint("n", i+1), role: role, owner: make(chan struct{}, 1)}
		m.raftAddr, m.httpAddr, m.dataDir = fmt.Sprint("127.0.0.1:", 101+i), fmt.Sprint("127.0.0.1:", 201+i), filepath.Join(dir, m.name)
		w.machines, servers = append(w.machines, m), append(servers, m.raftAddr)
	}
	w.join = strings.Join(servers[:3], ",")
	return w
}

// source returns one of the random sources of the seed.
func (w *world) source(number uint64) *rand.Rand { return rand.New(rand.NewPCG(w.seed, number)) }

// run starts the cluster, sends requests and causes faults for some time, and checks the results.
func (w *world) run(length time.Duration) {
	for _, m := range w.machines {
		m.start()
	}
	c := w.newClient(w.source(1))
	w.faultsOver.Store(time.Now().UnixNano())
	w.eventually("the cluster to start", w.allReady)
	c.upload(c.insist)
	c.insist(request{method: "PUT", path: "/v1/workflows/diamond", body: json.RawMessage(definition)})
	c.insist(request{method: "PUT", path: "/v1/schedules/tick", body: schedule})
	w.faultsOver.Store(0)
	w.end = time.Now().Add(length)

	var clients, causes sync.WaitGroup
	for i, load := range []struct {
		every time.Duration
		do    func(*client)
	}{
		{300 * time.Millisecond, (*client).submitTask},
		{1500 * time.Millisecond, (*client).submitCanvas},
		{2 * time.Second, (*client).runWorkflow},
		{300 * time.Millisecond, (*client).useKey},
		{4 * time.Second, (*client).uploadModule},
		{2 * time.Second, (*client).runFunction},
	} {
		clients.Go(func() {
			for r := w.source(uint64(10 + i)); !w.ending(); pause(between(r, 0, 2*load.every)) {
				c := w.newClient(w.source(r.Uint64()))
				clients.Go(func() { load.do(c) })
			}
		})
	}
	// Each seed has only some kinds of faults, so that these meet each other more often.
	kinds := slices.Clone(faults)
	c.random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	kinds = kinds[:3+c.random.IntN(len(kinds)-2)]
	for i := range uint64(2) {
		clients.Go(w.newClient(w.source(20 + i)).followEvents)
		causes.Go(func() { w.causeFaults(w.source(30+i), kinds) })
	}
	causes.Wait()
	w.faultsOver.Store(time.Now().UnixNano())
	w.log.note("the last fault has ended")
	clients.Wait()
	w.loseWorker(c)
	w.eventually("all servers to be ready", w.allReady)
	w.check(c)
}

// check checks what must be true after the end.
func (w *world) check(c *client) {
	w.faultsOver.Store(time.Now().UnixNano()) // the checks have their own time
	c.checkSchedule()
	w.eventually("the servers to reach the same state", w.sameState)
	for _, check := range w.checks {
		check(c)
	}
	w.checkLinearizable()
	for _, text := range []string{"panicked", "state differs", "states differ"} {
		if lines := w.log.with(text); len(lines) > 0 {
			w.fail("a node has logged: %s", lines[0])
		}
	}
}

// close stops all nodes. The bubble reports goroutines that do not end then.
func (w *world) close() {
	w.transport.CloseIdleConnections()
	for _, m := range slices.Backward(w.machines) {
		if err := m.stop(); err != nil {
			w.fail("stop %s: %v", m.name, err)
		}
	}
	w.background.Wait()
	pause(time.Hour) // lets the timers of libraries expire
}

func (w *world) servers() []*machine { return w.machines[:3] }

// leader returns a server that believes to lead, or nil.
func (w *world) leader() *machine {
	for _, m := range w.servers() {
		if p := m.process.Load(); p != nil {
			if l, _ := p.Server().Cluster().Leadership(); l.Self {
				return m
			}
		}
	}
	return nil
}

func (w *world) allReady() error {
	for _, m := range w.servers() {
		if err := m.ready(); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
	}
	return nil
}

// sameState returns an error unless all servers vote and have applied the same entries. They must then
// have the same checksum.
func (w *world) sameState() error {
	first := w.servers()[0].process.Load().Server()
	index := first.Index()
	for _, m := range w.servers() {
		s := m.process.Load().Server()
		if s.Index() != index || len(s.Cluster().Voters()) != 3 {
			return fmt.Errorf("%s is at index %d with %d voters, and n1 at index %d", m.name, s.Index(), len(s.Cluster().Voters()), index)
		}
		if s.Checksum(index) != first.Checksum(index) || s.Cluster().Differences() > 0 {
			w.fail("the state of %s differs from that of n1 at index %d", m.name, index)
		}
	}
	if len(first.Workers()) < 2 {
		return errors.New("a worker has not returned")
	}
	return nil
}

func (w *world) ending() bool { return !time.Now().Before(w.end) }

// eventually calls try until it succeeds. It ends the test if the cluster has had no faults for too long.
func (w *world) eventually(what string, try func() error) {
	for delay := 10 * time.Millisecond; ; delay = min(2*delay, time.Second) {
		err := try()
		if err == nil {
			return
		}
		if over := w.faultsOver.Load(); over != 0 && time.Since(time.Unix(0, over)) > finishWithin {
			w.abort("%s after the last fault, the test still waits for %s: %v", finishWithin, what, err)
		}
		pause(delay)
	}
}

// atEnd adds a check for the time when all work has finished.
func (w *world) atEnd(check func(*client)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checks = append(w.checks, check)
}

func (w *world) count(what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.counts[what]++
}

// fail reports a finding.
func (w *world) fail(format string, args ...any) {
	w.log.note("FINDING: "+format, args...)
	w.t.Errorf("%s: %s", time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

// abort reports a finding after which the simulation cannot continue, and ends the process.
func (w *world) abort(format string, args ...any) {
	w.fail(format, args...)
	panic(fmt.Sprintf(format, args...))
}

// pause lets virtual time pass.
func pause(d time.Duration) { <-time.After(d) }

func between(r *rand.Rand, from, to time.Duration) time.Duration {
	return from + time.Duration(r.Int64N(int64(to-from)+1))
}

// must ends the test after an error of the simulation itself.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
