package sandbox

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"github.com/landlock-lsm/go-landlock/landlock"
	llsys "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// Names of the protection layers that a child creates itself.
const (
	LayerOOM         = "oom_score"
	LayerNoNewPrivs  = "no_new_privs"
	LayerUndumpable  = "undumpable"
	LayerParentDeath = "parent_death"
	LayerDescriptors = "descriptors"
	LayerLimits      = "rlimits"
	LayerLandlock    = "landlock"
	LayerMDWE        = "mdwe"
	LayerSeccomp     = "seccomp"
	LayerAddresses   = "address_space"
	LayerNice        = "nice"
)

// layer is one protection layer.
type layer struct {
	name string
	up   func() error
}

// applyLayers creates layers, and returns the names of those that work. The first child of a node only finds out which
// these are. All later ones have them in their arguments, and exit here if one fails, before they look at a tenant's code.
func applyLayers(skip []string, layers []layer) []string {
	var held []string
	for _, l := range layers {
		if slices.Contains(skip, l.name) {
			continue
		}
		if err := l.up(); err == nil {
			held = append(held, l.name)
		} else if slices.Contains(os.Args, frame.ArgLayer+l.name) {
			fmt.Fprintf(os.Stderr, "%s%s: %v\n", frame.MissingLayer, l.name, err)
			os.Exit(frame.ExitNodeFault)
		}
	}
	return held
}

// hardenBeforeLoad creates the layers that still allow loading a module. end is
// the first descriptor that the process must not have.
func hardenBeforeLoad(skip []string, end int) []string {
	return applyLayers(skip, append(always(end), layer{LayerLimits, func() error {
		return limits(map[int]uint64{unix.RLIMIT_FSIZE: 0, unix.RLIMIT_NOFILE: maxDescriptors + abi.MaxStreams})
	}}))
}

// Hard limits of a compile child. For comparison, a Go guest of 3.3 MB needs
// 1.5 s and 75 MB.
const (
	compileMemory  = 2 << 30   // in addition to the memory at the start
	workerMemory   = 256 << 20 // for each further thread that compiles a language runtime or a library
	compileSeconds = uint64(frame.CompileCPU / time.Second)
	compileFile    = 1 << 30
)

// hardenCompilerBeforeLoad creates the first layers of a compile child.
func hardenCompilerBeforeLoad(skip []string, end int) []string {
	times := limitTimes(os.Args)
	seconds := compileSeconds * times * uint64(frame.CompileCPUTimes(os.Args))
	memory := int64(compileMemory)
	if isRuntimeCode(os.Args) {
		memory += workerMemory * int64(compileWorkers(os.Args)-1)
	}
	return applyLayers(skip, append(always(end), layer{LayerNice, yieldCPU}, layer{LayerLimits, func() error {
		return limits(map[int]uint64{
			unix.RLIMIT_FSIZE: compileFile * times, unix.RLIMIT_NOFILE: maxDescriptors, unix.RLIMIT_CPU: seconds,
		})
	}}, layer{LayerAddresses, func() error { return limitAddresses(memory * int64(times)) }}))
}

// always returns the layers that every child creates first.
func always(end int) []layer {
	return []layer{
		// This must come first, while the process can still write to
		// /proc/self.
		{LayerOOM, func() error { return os.WriteFile("/proc/self/oom_score_adj", []byte("900"), 0) }},
		{LayerNoNewPrivs, noNewPrivs},
		{LayerUndumpable, func() error { return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }},
		{LayerParentDeath, func() error {
			return unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0)
		}},
		{LayerDescriptors, func() error {
			closeFrom(end)
			return leaveTerminal()
		}},
	}
}

// hardenAfterLoad creates the remaining layers, after the child has opened and
// compiled everything. slack limits the address space that the process can map
// in addition, in bytes. 0 means no limit.
func hardenAfterLoad(skip []string, slack int64) []string {
	return applyLayers(skip, []layer{
		{LayerNice, yieldCPU},
		{LayerAddresses, func() error { return limitAddresses(slack) }},
		{LayerLandlock, func() error { return restrictFiles() }},
		{LayerMDWE, func() error { return unix.Prctl(unix.PR_SET_MDWE, unix.PR_MDWE_REFUSE_EXEC_GAIN, 0, 0, 0) }},
		{LayerSeccomp, func() error { return filterCalls(runCalls()) }},
	})
}

// hardenCompilerAfterLoad restricts a compile child to its directory. It must
// map executable memory and write files, so it cannot use MDWE.
func hardenCompilerAfterLoad(skip []string) []string {
	return applyLayers(skip, []layer{
		{LayerLandlock, func() error {
			return restrictFiles(landlock.RWDirs(directoryPath(frame.FDCompileOut)))
		}},
		{LayerSeccomp, func() error { return filterCalls(compileCalls()) }},
	})
}

// noNewPrivs sets the no-new-privileges flag unless the child inherited it. It
// must then set it on every thread, which stops them and can take milliseconds.
func noNewPrivs() error {
	if n, err := unix.PrctlRetInt(unix.PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0); err == nil && n == 1 {
		return nil // all threads inherited it
	}
	if _, _, errno := syscall.AllThreadsSyscall6(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0, 0); errno == 0 {
		return nil
	}
	return unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
}

// niceness lowers the priority of guests, so that the node's heartbeats are on
// time while guests use every core.
const niceness = 10

// yieldCPU lowers the priority of all threads, including future ones. A run
// child calls it after loading. Loading takes only a few milliseconds and
// should not wait for busy guests.
//
// With the policy SCHED_BATCH, a thread that wakes up lets the running one finish its time slice. Otherwise hundreds of
// sandboxes that wait for responses would keep interrupting each other, and each would find the processor's caches cold.
func yieldCPU() error {
	var priority int32 // struct sched_param
	// This only saves time, so a system that forbids it loses no protection.
	_, _, _ = syscall.AllThreadsSyscall(unix.SYS_SCHED_SETSCHEDULER, 0, unix.SCHED_BATCH, uintptr(unsafe.Pointer(&priority)))
	if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_SETPRIORITY, unix.PRIO_PROCESS, 0, niceness); errno != 0 {
		return errno
	}
	return nil
}

// closeFrom closes inherited descriptors that the process must not have. It
// keeps those that the Go runtime has opened since, which are marked
// close-on-exec.
func closeFrom(end int) {
	for fd := end; fd < 1024; fd++ {
		closeInherited(fd)
	}
}

func closeInherited(fd int) {
	flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0)
	if err == nil && flags&unix.FD_CLOEXEC == 0 {
		_ = unix.Close(fd)
	}
}

// leaveTerminal gives up the controlling terminal of the node's session, so that the process cannot type commands into it.
func leaveTerminal() error {
	fd, err := unix.Open("/dev/tty", unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil //nolint:nilerr // it has none that it can reach
	}
	return errors.Join(unix.IoctlSetInt(fd, unix.TIOCNOTTY, 0), unix.Close(fd))
}

// maxDescriptors suffices for the pipes, the poller and one file.
const maxDescriptors = 16

func limits(of map[int]uint64) error {
	of[unix.RLIMIT_CORE], of[unix.RLIMIT_MEMLOCK], of[unix.RLIMIT_MSGQUEUE] = 0, 0, 0
	for what, max := range of {
		if err := unix.Prlimit(0, what, &unix.Rlimit{Cur: max, Max: max}, nil); err != nil {
			return err
		}
	}
	return nil
}

// limitAddresses sets a hard limit in addition to the parent's memory checks. A
// guest can allocate a gigabyte at once, with a table of 2^27 entries. The
// parent would notice that too late.
func limitAddresses(slack int64) error {
	if slack <= 0 {
		return unix.ENOTSUP
	}
	statm, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return err
	}
	pages, err := strconv.ParseUint(strings.Fields(string(statm))[0], 10, 64)
	if err != nil {
		return err
	}
	max := pages*uint64(os.Getpagesize()) + uint64(slack)
	return unix.Prlimit(0, unix.RLIMIT_AS, &unix.Rlimit{Cur: max, Max: max}, nil)
}

// restrictFiles blocks access to all files except those in the rules, to TCP,
// and to processes outside, as far as the kernel's Landlock version supports
// it.
func restrictFiles(rules ...landlock.Rule) error {
	if v, err := llsys.LandlockGetABIVersion(); err != nil || v < 1 || builtWithCgo {
		return unix.ENOSYS
	}
	return landlock.V9.BestEffort().Restrict(rules...)
}
