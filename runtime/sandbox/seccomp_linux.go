package sandbox

import (
	"fmt"
	"os"
	"slices"

	seccomp "github.com/elastic/go-seccomp-bpf"
	"github.com/elastic/go-seccomp-bpf/arch"
	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// calls is an allow-list of system calls, by name, and by name with conditions
// for the arguments.
type calls struct {
	names []string
	when  []seccomp.NameWithConditions
}

// Flags with which the Go runtime starts a thread, with and without a pointer
// to thread-local storage.
const (
	threadFlags = unix.CLONE_VM | unix.CLONE_FS | unix.CLONE_FILES | unix.CLONE_SIGHAND | unix.CLONE_SYSVSEM | unix.CLONE_THREAD
	archSetFS   = 0x1002 // arch_prctl, amd64
)

// runCalls returns the system calls that a loaded child needs. They allow
// pipes, non-executable memory, threads, clocks and random numbers. They also allow
// receiving files and streams from the parent, over one socket.
func runCalls() calls {
	pid := uint64(os.Getpid())
	return calls{
		names: []string{
			"read", "write", "close", "poll", "ppoll",
			"epoll_pwait", "epoll_wait", "epoll_ctl", "futex",
			"nanosleep", "clock_nanosleep", "clock_gettime", "gettimeofday",
			"getrandom", "getrusage", "getpid", "gettid", "sched_yield",
			"madvise", "munmap",
			"rt_sigaction", "rt_sigprocmask", "rt_sigreturn", "sigaltstack", "restart_syscall",
			"exit", "exit_group",
		},
		when: []seccomp.NameWithConditions{
			// Memory is private or maps a file. The parent does not count shared
			// memory, because it usually consists of files.
			{Name: "mmap", Conditions: seccomp.ArgumentConditions{
				{Argument: 2, Operation: seccomp.BitsNotSet, Value: unix.PROT_EXEC},
				{Argument: 3, Operation: seccomp.BitsNotSet, Value: unix.MAP_SHARED}}},
			{Name: "mmap", Conditions: seccomp.ArgumentConditions{
				{Argument: 2, Operation: seccomp.BitsNotSet, Value: unix.PROT_EXEC},
				{Argument: 3, Operation: seccomp.BitsNotSet, Value: unix.MAP_ANON}}},
			// The guard pages move when the memory grows.
			{Name: "mprotect", Conditions: seccomp.ArgumentConditions{
				{Argument: 2, Operation: seccomp.BitsNotSet, Value: unix.PROT_EXEC}}},
			{Name: "clone", Conditions: seccomp.ArgumentConditions{
				{Argument: 0, Operation: seccomp.Equal, Value: threadFlags}}},
			{Name: "clone", Conditions: seccomp.ArgumentConditions{
				{Argument: 0, Operation: seccomp.Equal, Value: threadFlags | unix.CLONE_SETTLS}}},
			{Name: "arch_prctl", Conditions: seccomp.ArgumentConditions{
				{Argument: 0, Operation: seccomp.Equal, Value: archSetFS}}},
			// The runtime interrupts only its own threads.
			{Name: "tgkill", Conditions: seccomp.ArgumentConditions{
				{Argument: 0, Operation: seccomp.Equal, Value: pid}}},
			// It lists the pages that a guest has written.
			{Name: "ioctl", Conditions: seccomp.ArgumentConditions{
				{Argument: 1, Operation: seccomp.Equal, Value: pagemapScan}}},
			// The runtime names its memory mappings.
			{Name: "prctl", Conditions: seccomp.ArgumentConditions{
				{Argument: 0, Operation: seccomp.Equal, Value: unix.PR_SET_VMA}}},
			{Name: "recvmsg", Conditions: seccomp.ArgumentConditions{
				{Argument: 0, Operation: seccomp.Equal, Value: frame.FDPassed}}},
		},
	}
}

// compileCalls returns the system calls of a compile child. It also needs
// executable memory, and files in the one directory that Landlock allows.
func compileCalls() calls {
	c := runCalls()
	c.names = append(c.names, "mprotect", "mmap", "fstat", "newfstatat", "fstatat", "statx", "getcwd",
		"lseek", "fsync", "mkdirat", "renameat", "renameat2", "unlinkat", "readlinkat", "pread64", "getdents64")
	c.when = slices.DeleteFunc(c.when, func(n seccomp.NameWithConditions) bool {
		return slices.Contains([]string{"mmap", "mprotect", "recvmsg"}, n.Name)
	})
	c.when = append(c.when, []seccomp.NameWithConditions{
		// Before Linux 6.2, Landlock does not check O_TRUNC. So it is allowed only with O_WRONLY, which Landlock does check.
		{Name: "openat", Conditions: seccomp.ArgumentConditions{
			{Argument: 2, Operation: seccomp.BitsNotSet, Value: unix.O_TRUNC}}},
		{Name: "openat", Conditions: seccomp.ArgumentConditions{
			{Argument: 2, Operation: seccomp.BitsSet, Value: unix.O_WRONLY},
			{Argument: 2, Operation: seccomp.BitsNotSet, Value: unix.O_RDWR}}},
		// Package os switches O_NONBLOCK. Other commands could lock files, or send signals to other processes.
		{Name: "fcntl", Conditions: seccomp.ArgumentConditions{
			{Argument: 1, Operation: seccomp.Equal, Value: unix.F_GETFL}}},
		{Name: "fcntl", Conditions: seccomp.ArgumentConditions{
			{Argument: 1, Operation: seccomp.Equal, Value: unix.F_SETFL},
			{Argument: 2, Operation: seccomp.BitsNotSet, Value: unix.O_ASYNC}}},
	}...)
	return c
}

// filterCalls makes every other system call fail with EPERM, on all threads.
// Killing the process would not be safer, because a refused call has no effect.
func filterCalls(c calls) error {
	if builtWithCgo || !seccomp.Supported() {
		return unix.ENOSYS
	}
	here, err := arch.GetInfo("")
	if err != nil {
		return fmt.Errorf("seccomp: %w", err)
	}
	group := seccomp.SyscallGroup{Action: seccomp.ActionAllow}
	for _, n := range c.names {
		if _, ok := here.SyscallNames[n]; ok {
			group.Names = append(group.Names, n)
		}
	}
	for _, n := range c.when {
		if _, ok := here.SyscallNames[n.Name]; ok {
			group.NamesWithCondtions = append(group.NamesWithCondtions, n)
		}
	}
	return seccomp.LoadFilter(seccomp.Filter{
		NoNewPrivs: true,
		Flag:       seccomp.FilterFlagTSync,
		Policy:     seccomp.Policy{DefaultAction: seccomp.ActionErrno, Syscalls: []seccomp.SyscallGroup{group}},
	})
}
