// Package testservice starts real servers of other systems for tests, such as
// databases. They listen only on loopback, and keep their data in a folder of the test.
package testservice

import (
	"bytes"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
)

// Server is a running server. A test can stop and start it again.
type Server struct {
	Host            string
	Port            int
	Database        string
	Login, Password string
	CAFile          string // certificate authority of the server, in PEM format
	Dir             string // belongs to the server's user

	t     testing.TB
	args  []string
	stop  syscall.Signal
	ready func() error

	cmd  *exec.Cmd
	log  *output
	done chan struct{} // closed when the process has ended
}

// password is the password of all servers. Tests search for it where it must not be.
const password = "testservice-password-7d1c"

// nobody is the user of servers that refuse to run as root.
const nobody = 65534

// find returns the path of a program, in PATH or in one of the folders. It skips the test
// if the program is missing.
func find(t testing.TB, debianPackage, program string, folders ...string) string {
	t.Helper()
	for _, folder := range folders {
		if found, _ := filepath.Glob(filepath.Join(folder, program)); len(found) > 0 {
			return found[len(found)-1]
		}
	}
	path, err := exec.LookPath(program)
	if err != nil {
		t.Skipf("needs %s: apt-get install %s", program, debianPackage)
	}
	return path
}

// newServer returns a server with a free port and a folder, which has not been started.
func newServer(t testing.TB) *Server {
	t.Helper()
	host, port, err := net.SplitHostPort(testnode.FreeAddr(t))
	if err != nil {
		t.Fatal(err)
	}
	s := &Server{t: t, Host: host, Login: "windrow", Password: password, Dir: t.TempDir(), stop: syscall.SIGTERM}
	s.Port, _ = strconv.Atoi(port)
	s.own(s.Dir)
	return s
}

// own gives files of the test to the server's user.
func (s *Server) own(paths ...string) {
	s.t.Helper()
	if os.Getuid() != 0 {
		return
	}
	for _, path := range paths {
		// The folder above belongs to root, and contains all folders of the test.
		err := errors.Join(os.Chown(path, nobody, nobody), os.Chmod(filepath.Dir(s.Dir), 0o711))
		if err != nil {
			s.t.Fatal(err)
		}
	}
}

// write creates a file for the server, and returns its path.
func (s *Server) write(name, text string) string {
	s.t.Helper()
	path := filepath.Join(s.Dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.own(path)
	return path
}

// command returns a command that runs as the server's user.
func (s *Server) command(args ...string) *exec.Cmd {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = s.Dir
	cmd.SysProcAttr = attributes()
	if os.Getuid() == 0 {
		cmd.SysProcAttr.Credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	return cmd
}

// run runs a command to its end, as the server's user.
func (s *Server) run(args ...string) {
	s.t.Helper()
	if out, err := s.command(args...).CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", args[0], err, out)
	}
}

// Start starts the server and waits until it accepts connections.
func (s *Server) Start() {
	s.t.Helper()
	s.cmd, s.log = s.command(s.args...), &output{}
	s.cmd.Stdout, s.cmd.Stderr = s.log, s.log
	if err := s.cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.done = make(chan struct{})
	go func(cmd *exec.Cmd, done chan struct{}) {
		_ = cmd.Wait()
		close(done)
	}(s.cmd, s.done)
	s.t.Cleanup(s.Stop)
	testnode.Poll(s.t, s.args[0], func() error {
		select {
		case <-s.done:
			s.t.Fatalf("%s has ended:\n%s", s.args[0], s.Log())
		default:
		}
		return s.ready()
	})
}

// Stop ends the server and its connections immediately.
func (s *Server) Stop() {
	_ = s.cmd.Process.Signal(s.stop)
	<-s.done
}

// Log returns the output of the server since its last start.
func (s *Server) Log() string { return s.log.String() }

// Addr returns the server's host and port.
func (s *Server) Addr() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

// output collects the output of a server.
type output struct {
	mu sync.Mutex
	b  bytes.Buffer
}

// Write implements io.Writer.
func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return strings.TrimSpace(o.b.String())
}
