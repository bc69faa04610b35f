package host

import (
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// Names of the protection layers that the parent creates when it starts a
// child.
const (
	layerNamespaces = "namespaces"
	layerUser       = "own_user"
)

// prepareThread sets the flags that children inherit from the forking thread.
func prepareThread() {
	_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) // the child sets the flag again
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, timerSlack, 0, 0, 0)
}

// timerSlack is the time in nanoseconds by which timers of children may be late. Go's runtime
// looks for blocked threads every 20 µs while a guest waits for a stream. With the kernel's
// default of 50 µs, tasks with a database query need a quarter more processor time.
const timerSlack = 1e6

// childUsers lists user ids for children if the node runs as root. The first
// one that works is used. The id above it is for compile children, which write
// the files that other children read.
var childUsers = []int{2147480001, 65533}

const childNamespaces = unix.CLONE_NEWUSER | unix.CLONE_NEWPID | unix.CLONE_NEWIPC |
	unix.CLONE_NEWUTS | unix.CLONE_NEWNET | unix.CLONE_NEWNS

// isolations lists the possible ways to isolate children, strongest first.
func isolations() []isolation {
	var list []isolation
	if os.Geteuid() != 0 {
		list = append(list, isolation{layers: []string{layerNamespaces}, owner: isolationOwnUser, attr: func(bool) *syscall.SysProcAttr {
			return inNamespaces(os.Geteuid(), os.Getegid(), os.Geteuid())
		}})
	} else {
		for _, user := range childUsers {
			list = append(list, isolation{layers: []string{layerNamespaces, layerUser}, owner: user + 1, attr: func(compile bool) *syscall.SysProcAttr {
				id := userOf(user, compile)
				return inNamespaces(id, id, innerUser)
			}})
		}
		for _, user := range childUsers {
			list = append(list, isolation{layers: []string{layerUser}, owner: user + 1, attr: func(compile bool) *syscall.SysProcAttr {
				a := attributes()
				id := uint32(userOf(user, compile))
				a.Credential = &syscall.Credential{Uid: id, Gid: id}
				return a
			}})
		}
	}
	return append(list, isolation{layers: nil, owner: isolationOwnUser, attr: func(bool) *syscall.SysProcAttr {
		return attributes()
	}})
}

// innerUser is the id of the child's user in its own namespace. It is not 0, so
// that the child has no capabilities even there.
const innerUser = 1000

func userOf(run int, compile bool) int {
	if compile {
		return run + 1
	}
	return run
}

// attributes returns the attributes of every child: its own process group, which no
// terminal signal reaches, and death with its parent.
//
// The child stays in the node's session. Linux can give each session an equal share of the processors,
// whatever its nice value (see "autogroup" in sched(7)), and a hundred busy sandboxes would then starve the node.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

func inNamespaces(uid, gid, inner int) *syscall.SysProcAttr {
	a := attributes()
	a.Cloneflags = childNamespaces
	a.UidMappings = []syscall.SysProcIDMap{{ContainerID: inner, HostID: uid, Size: 1}}
	a.GidMappings = []syscall.SysProcIDMap{{ContainerID: inner, HostID: gid, Size: 1}}
	a.Credential = &syscall.Credential{Uid: uint32(inner), Gid: uint32(inner), NoSetGroups: os.Geteuid() != 0}
	return a
}

// withMapping runs f, which forks. The files in /proc of a process that is not
// dumpable belong to root, and the node is not dumpable. Its fork inherits this
// until it executes a program. So the node could only write the fork's user map
// as root. withMapping makes the node dumpable during the fork.
func withMapping(f func() error) error {
	if os.Geteuid() == 0 {
		return f()
	}
	was, err := unix.PrctlRetInt(unix.PR_GET_DUMPABLE, 0, 0, 0, 0)
	if err != nil || was != 0 {
		return f()
	}
	_ = unix.Prctl(unix.PR_SET_DUMPABLE, 1, 0, 0, 0)   // if this fails, the fork reports an error
	defer unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) //nolint:errcheck // it was so before
	return f()
}

// openBinary opens the executable, and children are started through the
// descriptor. Their user may have no access to the path. Also, a running node
// must not start a newer binary that has replaced its own. The number of the
// descriptor must differ from those that a child uses.
func (s *spawner) openBinary() error {
	f, err := os.Open(s.executable)
	if err != nil {
		return err
	}
	defer f.Close()
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 64)
	if err != nil {
		return fmt.Errorf("open %s: %w", s.executable, err)
	}
	s.binary = os.NewFile(uintptr(fd), s.executable)
	return nil
}

// path returns the path of the executable. The descriptor is closed during
// exec.
func (s *spawner) path() string { return fmt.Sprintf("/proc/self/fd/%d", s.binary.Fd()) }

func workingDirectory(string) string { return "/" }

// reopen opens a file again for a child. Otherwise children of different
// namespaces would share its position.
func reopen(f *os.File) (*os.File, error) { return os.Open(fmt.Sprintf("/proc/self/fd/%d", f.Fd())) }

// newStatusPage creates a status page and its file for the child. The file is
// sealed against truncation, because the parent would crash if it read a page
// beyond the end of the file.
func newStatusPage() (*frame.StatusPage, *os.File, error) {
	fd, err := unix.MemfdCreate("windrow", unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING)
	if err != nil {
		return nil, nil, fmt.Errorf("create the status page: %w", err)
	}
	f := os.NewFile(uintptr(fd), "page")
	err = f.Truncate(frame.PageSize)
	if err == nil {
		_, err = unix.FcntlInt(uintptr(fd), unix.F_ADD_SEALS, unix.F_SEAL_SHRINK|unix.F_SEAL_GROW|unix.F_SEAL_SEAL)
	}
	if err != nil {
		_ = f.Close()
		return nil, nil, fmt.Errorf("create the status page: %w", err)
	}
	page, err := frame.MapStatusPage(fd)
	if err != nil {
		_ = f.Close()
		return nil, nil, err
	}
	return page, f, nil
}

// Protect prevents other processes of the same user from tracing this one or
// reading its memory. The node calls it during its start.
func Protect() error { return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }
