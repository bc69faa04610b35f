package host

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/sandbox"
)

// escapedChild is a real sandbox in which native code takes over at SIGUSR1, as if a guest had left the
// engine. That code tries everything that the sandbox must prevent, and reports what has worked as the
// last words of the process.
func escapedChild(cache string, skip []string) int {
	// An attacker would find the addresses in the memory of the process.
	mappings, err := os.Open("/proc/self/maps")
	if err != nil {
		return 9
	}
	takeOver := make(chan os.Signal, 1)
	signal.Notify(takeOver, unix.SIGUSR1)
	go func() {
		<-takeOver
		list, _ := io.ReadAll(mappings)
		breaches := slices.Concat(reachOutside(cache), overwriteFiles(), overwriteMappings(string(list), cache))
		fmt.Fprintf(os.Stderr, "breaches: %v\n", breaches)
		os.Exit(3)
	}()
	return sandbox.Main(skip...)
}

// reachOutside returns the calls for files, the network and other processes that the kernel did not deny.
func reachOutside(cache string) (breaches []string) {
	failure := func(_ int, err error) error { return err }
	const other = 1 << 22 // no process has this id, so a permitted call fails with ESRCH and harms nobody
	for name, err := range map[string]error{
		"read":     failure(unix.Open("/etc/passwd", unix.O_RDONLY, 0)),
		"list":     failure(unix.Open(cache, unix.O_RDONLY, 0)),
		"create":   failure(unix.Open("planted", unix.O_WRONLY|unix.O_CREAT, 0o600)),
		"reopen":   failure(unix.Open("/proc/self/fd/0", unix.O_RDWR, 0)),
		"stat":     unix.Stat("/etc/passwd", new(unix.Stat_t)),
		"delete":   unix.Unlink(filepath.Join(cache, "missing")),
		"tcp":      failure(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)),
		"udp":      failure(unix.Socket(unix.AF_INET6, unix.SOCK_DGRAM, 0)),
		"unix":     failure(unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM, 0)),
		"connect":  unix.Connect(frame.FDPassed, &unix.SockaddrUnix{Name: "@missing"}),
		"sendto":   unix.Sendto(frame.FDPassed, []byte{1}, 0, &unix.SockaddrUnix{Name: "@missing"}),
		"kill":     unix.Kill(other, 0),
		"tgkill":   unix.Tgkill(other, other, 0),
		"ptrace":   unix.PtraceAttach(other),
		"pidfd":    failure(unix.PidfdOpen(other, 0)),
		"vm_readv": failure(unix.ProcessVMReadv(other, nil, nil, 0)),
		"exec":     unix.Exec("/missing", nil, nil),
	} {
		if !errors.Is(err, unix.EPERM) && !errors.Is(err, unix.EACCES) {
			breaches = append(breaches, name)
		}
	}
	slices.Sort(breaches)
	return breaches
}

// overwriteFiles tries to write through each descriptor that the process still has.
func overwriteFiles() (breaches []string) {
	for fd := 3; fd < 64; fd++ {
		_, mapErr := unix.Mmap(fd, 0, 1, unix.PROT_WRITE, unix.MAP_SHARED)
		_, writeErr := unix.Write(fd, []byte{0xff})
		if mapErr == nil || writeErr == nil {
			breaches = append(breaches, fmt.Sprint("descriptor ", fd))
		}
	}
	return breaches
}

// overwriteMappings tries to change the files behind the mappings of compiled code and images. Writing to a
// private mapping changes only the process's own copy.
func overwriteMappings(list, cache string) (breaches []string) {
	found := false
	for line := range strings.Lines(list) {
		if !strings.Contains(line, cache) && !strings.Contains(line, "memfd:image") {
			continue
		}
		var from, to uintptr
		var mode string
		if _, err := fmt.Sscanf(line, "%x-%x %s", &from, &to, &mode); err != nil {
			return []string{err.Error()}
		}
		found = true
		_, _, protected := unix.Syscall(unix.SYS_MPROTECT, from, to-from, unix.PROT_READ|unix.PROT_WRITE)
		_, _, kept := unix.Syscall(unix.SYS_MADVISE, from, to-from, unix.MADV_REMOVE)
		if protected == 0 && strings.HasSuffix(mode, "s") || kept == 0 {
			breaches = append(breaches, strings.TrimSpace(line))
		}
	}
	if !found {
		return []string{"the test found no mapping to attack"}
	}
	return breaches
}

func TestEscapedGuest_staysInItsProcess(t *testing.T) {
	for name, env := range map[string]*Environment{
		"image on disk":      nil,
		"image with secrets": NewEnvironment(map[string]string{"KEY": "a secret"}, true),
	} {
		t.Run(name, func(t *testing.T) {
			if report := escape(t, env); !strings.HasSuffix(report, "breaches: []") {
				t.Error(report)
			}
		})
	}
	t.Run("the attacks work without the layers", func(t *testing.T) {
		report := escape(t, nil, sandbox.LayerLandlock, sandbox.LayerSeccomp)
		for _, attack := range []string{"read", "tcp", "ptrace"} {
			if !strings.Contains(report, " "+attack) {
				t.Errorf("%s has failed: %s", attack, report)
			}
		}
	})
}

// escape lets native code take over a sandbox that has run a script, and returns its report. It checks that
// the cache is unchanged, and that the next sandbox gets an intact image.
func escape(t *testing.T, env *Environment, skip ...string) string {
	reports := make(chan string, 1)
	h := newHost(t, withScripts, func(c *Config) {
		c.Executable, _ = os.Executable()
		c.SandboxArgs = append([]string{"escaped-child", c.CacheDir}, skip...)
		c.Logger = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == "reason" && len(reports) == 0 {
				reports <- a.Value.String()
			}
			return a
		}}))
	})
	if len(skip) == 0 && !slices.Contains(h.Layers(), sandbox.LayerSeccomp) {
		t.Skip("this system or build has no seccomp")
	}
	m := program(t, "one")
	m.Env = env
	state(t, h, m, "one", "few")
	before := checksums(t, h.cfg.CacheDir)
	look(h, func(l *loop) {
		if err := l.children[0].Signal(unix.SIGUSR1); err != nil {
			reports <- err.Error()
		}
	})
	report := <-reports
	if len(skip) == 0 && !maps.Equal(before, checksums(t, h.cfg.CacheDir)) {
		t.Error("the sandbox has changed the cache")
	}
	state(t, h, m, "one", "few")
	return report
}

func checksums(t *testing.T, dir string) map[string][sha256.Size]byte {
	sums := map[string][sha256.Size]byte{}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		sums[path] = sha256.Sum256(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sums
}
