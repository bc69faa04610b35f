package testnode

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Disk is a file system in a file. Tests can fill it and simulate a power
// failure.
type Disk struct {
	t     testing.TB
	image string
	// Dir is the mount point.
	Dir string
}

// NewDisk creates a disk of the given size in MiB. It skips the test if the
// system does not permit this.
func NewDisk(t testing.TB, mib int) *Disk {
	t.Helper()
	image := filepath.Join(t.TempDir(), "disk")
	for _, args := range [][]string{
		{"truncate", "-s", fmt.Sprintf("%dM", mib), image},
		{"mkfs.ext4", "-q", "-F", "-m", "0", image},
	} {
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Skipf("needs %s: apt-get install e2fsprogs (%v %s)", args[0], err, out)
		}
	}
	return mount(t, image)
}

func mount(t testing.TB, image string) *Disk {
	t.Helper()
	d := &Disk{t: t, image: image, Dir: t.TempDir()}
	// The long commit interval makes sure that unsynced data are lost.
	if out, err := exec.Command("mount", "-o", "loop,commit=900", image, d.Dir).CombinedOutput(); err != nil {
		t.Skipf("this system cannot mount a disk, which needs root and loop devices: %s", strings.TrimSpace(string(out)))
	}
	t.Cleanup(func() {
		if err := unix.Unmount(d.Dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return d
}

// CutPower returns a copy of the disk as after a power failure: with all synced
// data and without most other data.
func (d *Disk) CutPower() *Disk {
	d.t.Helper()
	after := filepath.Join(d.t.TempDir(), "after")
	if out, err := exec.Command("cp", "--sparse=always", d.image, after).CombinedOutput(); err != nil {
		d.t.Fatalf("copy the disk: %v: %s", err, out)
	}
	return mount(d.t, after)
}

// Fill fills the disk until the given number of bytes is free.
func (d *Disk) Fill(leave int64) {
	d.t.Helper()
	var st unix.Statfs_t
	if err := unix.Statfs(d.Dir, &st); err != nil {
		d.t.Fatal(err)
	}
	f, err := os.OpenFile(d.filler(), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		d.t.Fatal(err)
	}
	defer f.Close()
	have, err := f.Seek(0, 2)
	if err != nil {
		d.t.Fatal(err)
	}
	// The file system also needs blocks for its own metadata, so the last bytes
	// are allocated in smaller and smaller steps.
	for step := int64(st.Bavail)*st.Bsize - leave; step >= st.Bsize; {
		err := unix.Fallocate(int(f.Fd()), 0, have, step)
		switch {
		case err == nil:
			have += step
			if err := unix.Statfs(d.Dir, &st); err != nil {
				d.t.Fatal(err)
			}
			step = min(step, int64(st.Bavail)*st.Bsize-leave)
		case errors.Is(err, unix.ENOSPC):
			step /= 2
		default:
			d.t.Fatal(err)
		}
	}
}

// Free undoes Fill.
func (d *Disk) Free() {
	d.t.Helper()
	if err := os.Remove(d.filler()); err != nil {
		d.t.Fatal(err)
	}
}

func (d *Disk) filler() string { return filepath.Join(d.Dir, "filler") }

// Node returns a node whose data folder is on this disk.
func (d *Disk) Node(flags ...string) *Node {
	d.t.Helper()
	n := New(d.t, flags...)
	n.Dir = d.Dir
	return n
}
