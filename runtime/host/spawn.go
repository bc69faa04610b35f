package host

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// spawner starts all children from one thread. A child's parent-death signal
// depends on the thread that forked it, and the child inherits the thread's
// no-new-privileges flag. The thread does nothing else and ends with the
// spawner.
type spawner struct {
	executable string
	mark       string // last argument of every child, by which sweep finds it
	binary     *os.File
	isolation  isolation
	required   []string // arguments that name the layers which the probe had
	todo       chan func()
	once       sync.Once
	ended      chan struct{}
}

// isolation is a way to isolate children when they are started.
type isolation struct {
	layers []string
	attr   func(compile bool) *syscall.SysProcAttr
	owner  int // user id of compile children; -1 means the node's user
}

// isolationOwnUser means that children run as the node's user.
const isolationOwnUser = -1

func newSpawner(executable, mark string) *spawner {
	s := &spawner{executable: executable, mark: mark, todo: make(chan func()), ended: make(chan struct{})}
	go s.run() // ends after close
	return s
}

func (s *spawner) run() {
	defer close(s.ended)
	runtime.LockOSThread() // without unlock, so that the thread ends with the goroutine
	prepareThread()
	for f := range s.todo {
		f()
	}
}

func (s *spawner) close() {
	s.once.Do(func() { close(s.todo) })
	<-s.ended
	if s.binary != nil {
		_ = s.binary.Close()
	}
}

// childEnv is the complete environment of a child. Two threads let the child
// answer while a guest computes. Garbage collection can be rare, because there
// is little live data and the linear memory is outside Go's heap. The runtime
// must not watch the limits of a cgroup, because it would keep files open for
// that.
var childEnv = []string{"GOMAXPROCS=2", "GOGC=400", "GODEBUG=containermaxprocs=0,updatemaxprocs=0"}

// proc is a child process with the parent's ends of its pipes.
type proc struct {
	*os.Process
	toChild   *os.File // nil for a compile child
	fromChild *os.File
	stderr    *os.File
	page      *frame.StatusPage // nil for a compile child
	passing   *os.File          // socket for descriptors; nil for a compile child
	statm     *os.File          // its memory use; nil before residentBytes reads it
	// untrusted is set after the first frame, which reports the start. Only the reader of fromChild uses it.
	untrusted bool
}

// checkOrder refuses a report about the start of a child once guest code may have run in it. The host
// believes such reports: it deletes compiled code that all namespaces share if a child cannot load it.
func (p *proc) checkOrder(kind frame.Kind) error {
	if p.untrusted && kind != frame.KindMessages {
		return fmt.Errorf("%w: a frame of kind %d after the start", frame.ErrProtocol, kind)
	}
	p.untrusted = true
	return nil
}

// spec describes a child to start.
type spec struct {
	args    []string
	compile bool
	module  string // path of the module; empty for a probe
	dir     string // directory for the compiled code; empty for a probe
}

// start starts a child from the spawner's thread.
func (s *spawner) start(sp *spec) (p *proc, err error) {
	finished := make(chan struct{})
	s.todo <- func() {
		defer close(finished)
		p, err = s.startHere(sp)
	}
	<-finished
	return p, err
}

func (s *spawner) startHere(sp *spec) (_ *proc, err error) {
	var open files
	defer open.closeTheirs()
	p := &proc{}
	defer func() {
		if err != nil {
			p.close()
		}
	}()
	theirs, err := open.forChild(p, sp)
	if err != nil {
		return nil, err
	}
	attr := &os.ProcAttr{
		Files: theirs,
		Env:   childEnv,
		Dir:   workingDirectory(sp.dir),
		Sys:   s.isolation.attr(sp.compile),
	}
	argv := slices.Concat([]string{filepath.Base(s.executable)}, sp.args, s.required, []string{s.mark})
	err = withMapping(func() error {
		p.Process, err = os.StartProcess(s.path(), argv, attr)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", s.executable, err)
	}
	return p, nil
}

// files collects the descriptors that only the child keeps.
type files struct {
	theirs []*os.File
}

func (f *files) closeTheirs() {
	for _, t := range f.theirs {
		_ = t.Close()
	}
}

// pipe creates a pipe. If read is set, the parent reads and the child writes.
func (f *files) pipe(read bool) (ours, theirs *os.File, err error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	ours, theirs = w, r
	if read {
		ours, theirs = r, w
	}
	f.theirs = append(f.theirs, theirs)
	return ours, theirs, nil
}

func (f *files) open(path string) (*os.File, error) {
	file, err := os.Open(path)
	if err == nil {
		f.theirs = append(f.theirs, file)
	}
	return file, err
}

// forChild creates all descriptors. It stores the parent's ends in p and
// returns those of the child in the order of the constants in package frame.
func (f *files) forChild(p *proc, sp *spec) ([]*os.File, error) {
	var list []*os.File
	var orders, answers, stderr *os.File
	var err error
	if !sp.compile {
		if p.toChild, orders, err = f.pipe(false); err != nil {
			return nil, err
		}
	} else if orders, err = f.open(os.DevNull); err != nil {
		return nil, err
	}
	if p.fromChild, answers, err = f.pipe(true); err != nil {
		return nil, err
	}
	if p.stderr, stderr, err = f.pipe(true); err != nil {
		return nil, err
	}
	list = append(list, orders, answers, stderr)
	if !sp.compile {
		page, shared, err := newStatusPage()
		if err != nil {
			return nil, err
		}
		f.theirs = append(f.theirs, shared)
		p.page = page
		list = append(list, shared)
	}
	for _, path := range []string{sp.module, sp.dir} {
		if path == "" {
			continue
		}
		file, err := f.open(path)
		if err != nil {
			return nil, err
		}
		list = append(list, file)
	}
	if sp.module != "" && !sp.compile {
		theirs, err := f.socket(p)
		if err != nil {
			return nil, err
		}
		list = append(list, theirs)
	}
	return list, nil
}

// close closes the parent's ends. Call it only after Wait, or if the process
// was never started.
func (p *proc) close() {
	for _, f := range []*os.File{p.toChild, p.fromChild, p.stderr, p.passing, p.statm} {
		if f != nil {
			_ = f.Close()
		}
	}
	if p.page != nil {
		_ = p.page.Close()
	}
}

// probe finds the strongest isolation that works, and returns the names of all
// protection layers. No later child runs with fewer.
func (s *spawner) probe(args []string) ([]string, error) {
	if err := s.openBinary(); err != nil {
		return nil, err
	}
	var first error
	for _, s.isolation = range isolations() {
		layers, err := s.probeOnce(args)
		if err == nil {
			for _, name := range layers {
				s.required = append(s.required, frame.ArgLayer+name)
			}
			return append(s.isolation.layers, layers...), nil
		}
		if first == nil {
			first = err
		}
	}
	return nil, first
}

// probeWithin is the time limit for the start of a child. It is long enough for
// a busy machine.
const probeWithin = 20 * time.Second

func (s *spawner) probeOnce(args []string) ([]string, error) {
	p, err := s.start(&spec{args: args})
	if err != nil {
		return nil, err
	}
	defer p.close()
	defer func() {
		_ = p.Kill() // fails if the child has already ended
		_, _ = p.Wait()
	}()
	load := frame.Load{Probe: true, Slack: mapSlack}
	if _, err := p.toChild.Write(frame.End(load.Append(frame.Begin(nil, frame.KindLoad)))); err != nil {
		return nil, err
	}
	_ = p.fromChild.SetReadDeadline(time.Now().Add(probeWithin)) // pipes support deadlines
	kind, body, err := frame.NewReader(p.fromChild, true).Next(frame.SoftFrame)
	if err == nil && kind != frame.KindReady {
		err = fmt.Errorf("unexpected frame of kind %d", kind)
	}
	if err != nil {
		said, _ := io.ReadAll(io.LimitReader(p.stderr, maxStderr))
		return nil, fmt.Errorf("the test sandbox sent no valid response: %w: %s", err, strings.TrimSpace(string(said)))
	}
	ready, err := frame.DecodeReady(body)
	return ready.Layers, err
}

// socket creates the socket over which a child receives the files of images, and
// streams. The child cannot send anything over it.
func (f *files) socket(p *proc) (theirs *os.File, err error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM, 0)
	if err != nil {
		return nil, fmt.Errorf("create a socket for descriptors: %w", err)
	}
	unix.CloseOnExec(pair[0])
	unix.CloseOnExec(pair[1])
	p.passing, theirs = os.NewFile(uintptr(pair[0]), "passing"), os.NewFile(uintptr(pair[1]), "passing")
	f.theirs = append(f.theirs, theirs)
	return theirs, unix.Shutdown(pair[0], unix.SHUT_RD)
}

// pass gives a file to the child. It does not block.
func (p *proc) pass(file *os.File) error {
	err := unix.Sendmsg(int(p.passing.Fd()), []byte{0}, unix.UnixRights(int(file.Fd())), nil, unix.MSG_DONTWAIT)
	if err != nil {
		return fmt.Errorf("pass a file to a sandbox: %w", err)
	}
	return nil
}

// passImage gives an image to the child, which cannot change it.
func (p *proc) passImage(s *storedImage) error {
	file, err := reopen(s.file)
	if err != nil {
		return fmt.Errorf("open an image: %w", err)
	}
	defer file.Close()
	return p.pass(file)
}

// newID returns an id for an attempt that the host itself creates.
func newID() (id queue.ID, err error) {
	_, err = rand.Read(id[:])
	return id, err
}
