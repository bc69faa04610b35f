package cluster

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc64"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/test/testnode"
)

// list is a StateMachine that stores all commands in order. Checkpoint writes them to
// a file.
type list struct {
	path string
	// restoring is called at the start of Restore. It may be nil.
	restoring func()

	applied, durable atomic.Uint64

	mu      sync.Mutex
	flush   sync.Mutex // held during a checkpoint
	cmds    []string
	term    uint64
	lastT   int64
	wentOld int // number of entries whose T was lower than an earlier one
	sums    map[uint64]uint64
	sum     uint64 // checksum of the first summed commands
	summed  int
}

// forget is a command that makes a list delete all earlier ones.
const forget = "forget"

func openList(path string) (*list, error) {
	l := &list{path: path}
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return l, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return l, l.load(f)
}

func (l *list) Apply(index, term uint64, entry []byte) []command.Result {
	if index <= l.applied.Load() {
		return nil
	}
	t, cmds, err := splitBatch(entry)
	if err != nil {
		panic(err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if t < l.lastT {
		l.wentOld++
	}
	l.lastT = max(l.lastT, t)
	results := make([]command.Result, len(cmds))
	for i, c := range cmds {
		if string(c) == forget {
			l.cmds, l.sum, l.summed = nil, 0, 0
		}
		l.cmds = append(l.cmds, string(c))
		results[i] = command.Result{Version: uint32(len(l.cmds)), Detail: string(c)}
	}
	l.term = term
	l.note(index)
	l.applied.Store(index)
	return results
}

// note stores the checksum after an entry. The caller holds l.mu.
func (l *list) note(index uint64) {
	if l.sums == nil {
		l.sums = map[uint64]uint64{}
	}
	for ; l.summed < len(l.cmds); l.summed++ {
		l.sum = crc64.Update(l.sum, crcTable, []byte(l.cmds[l.summed]))
	}
	l.sums[index] = l.sum | 1
}

var crcTable = crc64.MakeTable(crc64.ECMA)

// Checksum implements StateMachine.
func (l *list) Checksum(index uint64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sums[index]
}

// corrupt makes this list differ from the others in its cluster.
func (l *list) corrupt() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cmds = append(l.cmds, "corrupt")
}

func (l *list) Skips(uint64) json.RawMessage                { return nil }
func (l *list) Follow(uint64, ...json.RawMessage) error     { return nil }
func (l *list) UseLog(func(uint64) ([]byte, uint64, error)) {}

// splitBatch decodes an entry without decoding its commands.
func splitBatch(b []byte) (int64, [][]byte, error) {
	entry, err := codec.Decode[struct {
		T        int64
		Commands [][]byte
	}](b)
	return entry.T, entry.Commands, err
}

func (l *list) AppliedIndex() uint64 { return l.applied.Load() }
func (l *list) Time() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lastT
}

func (l *list) DurableIndex() uint64 { return l.durable.Load() }

func (l *list) Checkpoint(context.Context) error {
	l.flush.Lock()
	defer l.flush.Unlock()
	tmp := l.path + ".tmp"
	f, err := os.Create(tmp)
	if err != nil {
		return err
	}
	index, _, err := l.WriteSnapshot(context.Background(), f)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(tmp, l.path); err != nil {
		return err
	}
	l.durable.Store(max(l.durable.Load(), index))
	return nil
}

func (l *list) WriteSnapshot(_ context.Context, w io.Writer) (uint64, uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := binary.AppendUvarint(nil, l.applied.Load())
	b = binary.AppendUvarint(b, l.term)
	b = binary.AppendVarint(b, l.lastT)
	b = binary.AppendUvarint(b, uint64(len(l.cmds)))
	for _, c := range l.cmds {
		b = binary.AppendUvarint(b, uint64(len(c)))
		b = append(b, c...)
	}
	_, err := w.Write(b)
	return l.applied.Load(), l.term, err
}

func (l *list) Restore(r io.Reader) error {
	if l.restoring != nil {
		l.restoring()
	}
	l.mu.Lock()
	err := l.load(r)
	l.mu.Unlock()
	if err != nil {
		return err
	}
	return l.Checkpoint(context.Background())
}

func (l *list) load(r io.Reader) error {
	br := bufio.NewReader(r)
	index, err := binary.ReadUvarint(br)
	if err != nil {
		return err
	}
	term, _ := binary.ReadUvarint(br)
	lastT, _ := binary.ReadVarint(br)
	count, _ := binary.ReadUvarint(br)
	cmds := make([]string, 0, count)
	for range count {
		n, err := binary.ReadUvarint(br)
		if err != nil {
			return err
		}
		c := make([]byte, n)
		if _, err := io.ReadFull(br, c); err != nil {
			return err
		}
		cmds = append(cmds, string(c))
	}
	l.cmds, l.term, l.lastT = cmds, term, lastT
	l.sum, l.summed = 0, 0
	l.note(index)
	l.applied.Store(index)
	l.durable.Store(index)
	return nil
}

func (l *list) all() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]string(nil), l.cmds...)
}

// server is a node of a test with everything that belongs to it.
type server struct {
	t       testing.TB
	dir     string
	cfg     Config
	name    string // node id; empty: random
	tls     peer.Files
	addr    string
	net     *peer.Net
	folder  *folder.Folder
	state   *list
	void    *void        // replaces state machine if set
	program StateMachine // likewise
	// restoring is passed to the state machine.
	restoring func()
	warnings  *logText // since the last start
	*Node
}

func testLog(name string) *slog.Logger {
	if os.Getenv("WINDROW_TEST_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug})).With("node", name)
}

// start starts a node. A stopped one is started again with its folder and
// address.
func (s *server) start() error {
	var err error
	if s.folder, err = folder.Open(s.dir, s.name); err != nil {
		return err
	}
	s.warnings = &logText{}
	log := slog.New(slog.NewMultiHandler(testLog(s.folder.NodeID()).Handler(),
		slog.NewTextHandler(s.warnings, &slog.HandlerOptions{Level: slog.LevelWarn})))
	addr := s.addr
	if addr == "" {
		addr = testnode.FreeAddr(s.t) // no other test takes it while the server is stopped
	}
	if s.net, err = peer.Listen(
		peer.Config{Addr: addr, NodeID: s.folder.NodeID(), Log: log, Cluster: s.folder.Cluster, TLS: s.tls, Secrets: func() [][]byte { return [][]byte{make([]byte, peer.MinSecret)} }}); err != nil {
		return errors.Join(err, s.folder.Close())
	}
	s.addr = s.net.Addr().String()
	if s.state, err = openList(filepath.Join(s.dir, "list")); err != nil {
		return err
	}
	s.state.restoring = s.restoring
	cfg := s.cfg
	cfg.Folder, cfg.Net, cfg.StateMachine, cfg.Log = s.folder, s.net, s.state, log
	cfg.TimeoutFactor = testTimeoutFactor
	if s.void != nil {
		cfg.StateMachine = s.void
	}
	if s.program != nil {
		cfg.StateMachine = s.program
	}
	if s.Node, err = Start(cfg); err != nil {
		return errors.Join(err, s.net.Close(), s.folder.Close())
	}
	return nil
}

func (s *server) stop() {
	s.t.Helper()
	if s.Node == nil {
		return
	}
	if err := errors.Join(s.Node.Close(), s.net.Close(), s.folder.Close()); err != nil {
		s.t.Errorf("stop %s: %v", s.dir, err)
	}
	s.Node = nil
}

func mustStart(t testing.TB, dir string, cfg Config) *server {
	t.Helper()
	s := &server{t: t, dir: dir, cfg: cfg}
	if err := s.start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.stop)
	return s
}

const patience = 60 * time.Second

func within(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	return ctx
}

// eventually polls until ok holds.
func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	deadline := time.After(patience)
	poll := time.NewTicker(2 * time.Millisecond)
	defer poll.Stop()
	for !ok() {
		select {
		case <-poll.C:
		case <-deadline:
			t.Fatalf("never came true: %s", what)
		}
	}
}

// transferTo makes a server the leader. Raft gives up after an election timeout, which a busy machine can exceed.
func (c servers) transferTo(s *server) {
	s.t.Helper()
	eventually(s.t, s.name+" leads", func() bool {
		if lead := c.leader(); lead != s {
			_ = lead.Transfer(within(s.t), s.name)
			return false
		}
		return true
	})
}

// mustPropose proposes a command until it is in the log exactly once. On a busy
// machine the leader may change at any time. The next leader's state then shows
// whether the command was accepted.
func (s *server) mustPropose(text string) (command.Result, uint64) {
	s.t.Helper()
	ctx := within(s.t)
	for {
		r, index, err := s.Propose(ctx, []byte(text))
		if err == nil {
			if r.Detail != text {
				s.t.Fatalf("propose %.40q: got the result of %.40q", text, r.Detail)
			}
			return r, index
		}
		if !errors.Is(err, command.ErrUnknownOutcome) {
			s.t.Fatalf("propose %.40q: %v", text, err)
		}
		index, err = s.ReadIndex(ctx)
		if err != nil {
			s.t.Fatalf("read after %.40q: %v", text, err)
		}
		if at := slices.Index(s.state.all(), text); at >= 0 {
			return command.Result{Detail: text, Version: uint32(at + 1)}, index
		}
	}
}

func (s *server) waitLead() {
	s.t.Helper()
	eventually(s.t, "node leads", func() bool { l, _ := s.Leadership(); return l.Self })
}

// mustFail waits until the node has failed and returns the reason.
func (s *server) mustFail() error {
	s.t.Helper()
	select {
	case <-s.Failed():
		return s.Err()
	case <-time.After(patience):
		s.t.Fatalf("%s goes on", s.ID())
		return nil
	}
}

// testTimeoutFactor allows for a busy machine, where this process can stand still for longer than a leader's lease.
const testTimeoutFactor = 4
