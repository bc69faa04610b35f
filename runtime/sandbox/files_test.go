package sandbox

import (
	"bytes"
	"fmt"
	"io"
	"sort"
	"strings"
	"testing"
	"time"

	wazerosys "github.com/tetratelabs/wazero/experimental/sys"
	"github.com/tetratelabs/wazero/experimental/sysfs"
	"pgregory.net/rapid"
)

const testLimit = 1 << 20

func testFiles(t testing.TB) *files {
	t.Helper()
	m := &memory{}
	if err := m.begin(testLimit); err != nil {
		t.Fatal(err)
	}
	f := newFiles(m)
	f.reset(time.Unix(1, 0))
	return f
}

// step performs an operation on a file system and returns the outcome.
type step struct {
	what, path, other string
	flags             wazerosys.Oflag
	at, size          int64
	data              []byte
}

func (s step) on(fs wazerosys.FS, open map[string]wazerosys.File) string {
	errno := wazerosys.Errno(0)
	f := open[s.path]
	switch s.what {
	case "mkdir":
		errno = fs.Mkdir(s.path, 0o700)
		if errno == wazerosys.ENOTDIR {
			errno = wazerosys.ENOENT // wazero returns this for a folder of the system
		}
	case "rmdir":
		errno = fs.Rmdir(s.path)
	case "unlink":
		errno = fs.Unlink(s.path)
	case "rename":
		if s.path == s.other { // wazero does nothing in this case
			return ""
		}
		errno = fs.Rename(s.path, s.other)
		if errno == wazerosys.ENOTDIR {
			errno = wazerosys.ENOENT // if both are invalid, systems return different errors
		}
		slash := strings.HasSuffix(s.path, "/") || strings.HasSuffix(s.other, "/")
		if errno == wazerosys.ENOTEMPTY && slash && strings.HasPrefix(s.path, s.other) {
			errno = wazerosys.ENOENT // likewise for a file with a slash that would replace its own folder
		}
	case "open":
		if f != nil {
			return ""
		}
		f, errno = fs.OpenFile(s.path, s.flags, 0o600)
		if errno == 0 {
			open[s.path] = f
		}
	case "close":
		if f != nil {
			errno = f.Close()
			delete(open, s.path)
		}
	case "stat":
		st, e := fs.Stat(s.path)
		if st.Mode.IsDir() {
			st.Size = 0
		}
		return fmt.Sprint(e, st.Size, st.Mode.IsDir())
	case "list":
		return list(fs, s.path)
	default:
		if f == nil {
			return ""
		}
		return s.onFile(f)
	}
	return fmt.Sprint(s.what, errno)
}

func (s step) onFile(f wazerosys.File) string {
	if dir, _ := f.IsDir(); dir {
		return ""
	}
	if strings.HasSuffix(s.what, "write") && len(s.data) == 0 { // wazero does not ask the system
		return ""
	}
	switch s.what {
	case "write":
		n, errno := f.Write(s.data)
		return fmt.Sprint(n, errno)
	case "pwrite":
		if f.IsAppend() || s.at < 0 { // systems behave differently
			return ""
		}
		n, errno := f.Pwrite(s.data, s.at)
		return fmt.Sprint(n, errno)
	case "read":
		b := make([]byte, s.size)
		n, errno := f.Read(b)
		return fmt.Sprint(n, errno, b[:n])
	case "pread":
		if s.at < 0 { // WASI has no such offsets
			return ""
		}
		b := make([]byte, s.size)
		n, errno := f.Pread(b, s.at)
		return fmt.Sprint(n, errno, b[:n])
	case "seek":
		at, errno := f.Seek(s.at, int(s.size%3))
		return fmt.Sprint(at, errno)
	case "truncate":
		return fmt.Sprint(f.Truncate(s.at))
	}
	return ""
}

func list(fs wazerosys.FS, path string) string {
	d, errno := fs.OpenFile(path, wazerosys.O_DIRECTORY, 0)
	if errno != 0 {
		return errno.Error()
	}
	defer func() { _ = d.Close() }()
	var names []string
	for {
		found, errno := d.Readdir(2)
		for _, e := range found {
			names = append(names, fmt.Sprint(e.Name, e.IsDir()))
		}
		if errno != 0 || len(found) < 2 {
			sort.Strings(names)
			return fmt.Sprint(errno, names)
		}
	}
}

var (
	paths    = []string{"a", "b", "d", "d/a", "d/b", "d/e", "d/e/a", "a/x", "a/", "d/", "d/e/", "tmp/a", "tmp"}
	openings = []wazerosys.Oflag{0, wazerosys.O_RDWR, wazerosys.O_WRONLY, wazerosys.O_RDWR | wazerosys.O_CREAT, wazerosys.O_RDWR | wazerosys.O_CREAT,
		wazerosys.O_RDWR | wazerosys.O_CREAT | wazerosys.O_EXCL, wazerosys.O_RDWR | wazerosys.O_TRUNC, wazerosys.O_RDWR | wazerosys.O_CREAT | wazerosys.O_APPEND, wazerosys.O_DIRECTORY}
	steps = []string{"mkdir", "mkdir", "rmdir", "unlink", "rename", "open", "open", "open", "close", "stat", "list", "write", "write", "pwrite", "read", "pread", "seek", "truncate"}

	somePath, someFlags, someWhat = rapid.SampledFrom(paths), rapid.SampledFrom(openings), rapid.SampledFrom(steps)
	someAt                        = rapid.OneOf(rapid.Int64Range(-1, 30), rapid.Int64Range(4000, 4200), rapid.Int64Range(0, 20_000))
)

func drawStep(t *rapid.T) step {
	return step{what: someWhat.Draw(t, "what"), path: somePath.Draw(t, "path"), other: somePath.Draw(t, "other"), flags: someFlags.Draw(t, "flags"),
		at: someAt.Draw(t, "at"), size: rapid.Int64Range(0, 9000).Draw(t, "size"), data: bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, rapid.IntRange(0, 9000).Draw(t, "length"))}
}

// TestFiles_likeTheSystems performs the same operations on these files and on a
// folder of the system.
func TestFiles_likeTheSystems(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		ours, native := wazerosys.FS(testFiles(t)), sysfs.DirFS(t.TempDir())
		if errno := native.Mkdir("tmp", 0o700); errno != 0 {
			rt.Fatal(errno)
		}
		open, realOpen := map[string]wazerosys.File{}, map[string]wazerosys.File{}
		defer func() {
			for _, f := range realOpen {
				_ = f.Close()
			}
		}()
		for range rapid.IntRange(1, 40).Draw(rt, "steps") {
			s := drawStep(rt)
			if got, want := s.on(ours, open), s.on(native, realOpen); got != want {
				rt.Fatalf("%s %s %s flags %d at %d: %.100s, the system says %.100s", s.what, s.path, s.other, s.flags, s.at, got, want)
			}
		}
	})
}

// TestFiles_renameLikeTheSystems tries every pair of paths, because random steps
// seldom reach a rename with two faults. The order of the checks decides its error.
func TestFiles_renameLikeTheSystems(t *testing.T) {
	for _, tree := range []string{"a d/ d/e", "a/ b d/ d/a d/e/", "a/ a/x d/ d/e/ d/e/a"} {
		for i := range len(paths) * len(paths) {
			s := step{what: "rename", path: paths[i/len(paths)], other: paths[i%len(paths)]}
			rename := func(fs wazerosys.FS) string {
				for path := range strings.FieldsSeq("tmp/ " + tree) {
					if strings.HasSuffix(path, "/") {
						_ = fs.Mkdir(path, 0o700)
					} else {
						_ = create(t, fs, path).Close()
					}
				}
				return s.on(fs, nil) + list(fs, s.path) + list(fs, s.other)
			}
			if got, want := rename(testFiles(t)), rename(sysfs.DirFS(t.TempDir())); got != want {
				t.Errorf("%s to %s in %q: %s, the system says %s", s.path, s.other, tree, got, want)
			}
		}
	}
}

// checkEmpty verifies that nothing of an attempt remains.
func checkEmpty(t testing.TB, f *files) {
	t.Helper()
	if f.count != 2 || f.open != 0 || f.memory.blocks.low != f.memory.blocks.top || f.memory.blocks.free != 0 {
		t.Fatalf("%d nodes, %d handles, %+v", f.count, f.open, f.memory.blocks)
	}
	if !bytes.Equal(f.memory.region.bytes, make([]byte, len(f.memory.region.bytes))) {
		t.Fatal("the memory is not all zeros")
	}
}

// FuzzFiles performs random operations and then deletes everything. The memory
// must be the same as before. Each operation is encoded in eight bytes.
func FuzzFiles(f *testing.F) {
	f.Add([]byte("open write truncate"))
	f.Add(bytes.Repeat([]byte{5, 0, 0, 3, 9, 9, 9, 9, 11, 0, 0, 3, 1, 255, 255, 7}, 30))
	m := &memory{}
	f.Fuzz(func(t *testing.T, script []byte) {
		if err := m.begin(testLimit); err != nil {
			t.Fatal(err)
		}
		fs, open := newFiles(m), map[string]wazerosys.File{}
		for ; len(script) >= 8; script = script[8:] {
			s := stepOf(script)
			s.on(fs, open)
			if m.blocks.low < 0 || m.blocks.free < 0 || fs.count < 1 {
				t.Fatalf("%+v", m.blocks)
			}
		}
		for _, h := range open {
			_ = h.Close()
		}
		removeAll(fs, "")
		if fs.Mkdir("tmp", 0) != 0 {
			t.Fatal("no room for /tmp")
		}
		checkEmpty(t, fs)
	})
}

func stepOf(b []byte) step {
	at := int64(b[4]) << (b[5] % 56)
	return step{what: steps[int(b[0])%len(steps)], path: paths[int(b[1])%len(paths)], other: paths[int(b[2])%len(paths)],
		flags: openings[int(b[3])%len(openings)], at: at, size: int64(b[6]), data: bytes.Repeat(b[6:7], int(b[7])<<(b[5]%10))}
}

func removeAll(f *files, path string) {
	p, _ := f.find(path)
	for name, e := range p.node.entries {
		if e.node.entries != nil {
			removeAll(f, path+"/"+name)
			_ = f.Rmdir(path + "/" + name)
		} else {
			_ = f.Unlink(path + "/" + name)
		}
	}
}

func create(t testing.TB, f wazerosys.FS, path string) wazerosys.File {
	t.Helper()
	h, errno := f.OpenFile(path, wazerosys.O_CREAT|wazerosys.O_RDWR, 0o600)
	if errno != 0 {
		t.Fatal(path, errno)
	}
	return h
}

func TestFiles_shareTheMemoryLimit(t *testing.T) {
	f := testFiles(t)
	m := f.memory
	linear := m.Allocate(0, 0)
	if linear.Reallocate(testLimit/2) == nil {
		t.Fatal("no linear memory")
	}
	h := create(t, f, "tmp/a")
	if errno := h.Truncate(1 << 50); errno != wazerosys.EIO || !m.refused {
		t.Errorf("a huge sparse file: %v", errno)
	}
	if _, errno := h.Pwrite([]byte("x"), 1<<62); errno != wazerosys.EIO {
		t.Errorf("a byte far out: %v", errno)
	}
	if n, errno := h.Write(make([]byte, testLimit/2+1)); n != 0 || errno != wazerosys.EIO {
		t.Errorf("more than the rest: %d, %v", n, errno)
	}
	if n, errno := h.Write(bytes.Repeat([]byte("x"), testLimit/2)); n != testLimit/2 || errno != 0 {
		t.Errorf("all of the rest: %d, %v", n, errno)
	}
	if linear.Reallocate(testLimit/2+1<<16) != nil {
		t.Error("files and linear memory overlap")
	}
	if errno := h.Truncate(0); errno != 0 {
		t.Error(errno)
	}
	grown := linear.Reallocate(testLimit)
	if grown == nil || bytes.IndexByte(grown, 'x') >= 0 {
		t.Error("the linear memory does not get back zeros")
	}
}

func TestFiles_hostile(t *testing.T) {
	f := testFiles(t)
	for i := range maxFiles - 2 {
		if errno := f.Mkdir(fmt.Sprintf("tmp/%d", i), 0); errno != 0 {
			t.Fatalf("directory %d: %v", i, errno)
		}
	}
	if errno := f.Mkdir("tmp/more", 0); errno != wazerosys.EIO {
		t.Errorf("one too many: %v", errno)
	}
	if errno := f.Rename("tmp/1", "tmp/1/2"); errno != wazerosys.EINVAL {
		t.Errorf("a directory moved into itself: %v", errno)
	}
	if errno := f.Rename("tmp", "tmp/1/tmp"); errno != wazerosys.EINVAL {
		t.Errorf("a directory moved below itself: %v", errno)
	}
	deep := "tmp/1"
	for range 40 {
		if errno := f.Rename(fmt.Sprint("tmp/", len(deep)), deep+"/x"); errno != 0 {
			t.Fatal(deep, errno)
		}
		deep += "/x"
	}
	for path, want := range map[string]wazerosys.Errno{strings.Repeat("a/", 3000): wazerosys.ENAMETOOLONG, strings.Repeat("a", 256): wazerosys.ENAMETOOLONG, "../x": wazerosys.EPERM} {
		if _, errno := f.Stat(path); errno != want {
			t.Errorf("%.20s: %v, want %v", path, errno, want)
		}
	}
	var open []wazerosys.File
	for range maxOpen {
		h, errno := f.OpenFile("tmp", 0, 0)
		if errno != 0 {
			t.Fatal(errno)
		}
		open = append(open, h)
	}
	if _, errno := f.OpenFile("tmp", 0, 0); errno != wazerosys.EIO {
		t.Errorf("one handle too many: %v", errno)
	}
	for _, h := range open {
		_ = h.Close()
		_ = h.Close() // closing again has no effect
	}
	f.reset(time.Now())
	checkEmpty(t, f)
}

// TestFiles_removedStaysOpen verifies that a deleted file remains usable while
// it is open. Programs delete temporary files immediately after opening them.
func TestFiles_removedStaysOpen(t *testing.T) {
	f := testFiles(t)
	if st, errno := f.Stat("tmp/."); errno != 0 || !st.Mode.IsDir() { // openat uses such a path
		t.Error(st, errno)
	}
	h := create(t, f, "tmp/a")
	if errno := f.Unlink("tmp/a"); errno != 0 {
		t.Fatal(errno)
	}
	if _, errno := f.Stat("tmp/a"); errno != wazerosys.ENOENT {
		t.Error(errno)
	}
	if st, errno := h.Stat(); errno != 0 || st.Nlink != 0 {
		t.Errorf("%+v, %v: a removed file has no link", st, errno)
	}
	if _, errno := h.Write([]byte("hello")); errno != 0 {
		t.Error(errno)
	}
	b := make([]byte, 9)
	_, _ = h.Seek(1, io.SeekStart)
	if n, errno := h.Read(b); string(b[:n]) != "ello" || errno != 0 {
		t.Errorf("%q, %v", b[:n], errno)
	}
	_ = h.Close()
	checkEmpty(t, f)
}

// TestFiles_noLinks verifies that no part of a path is a symbolic link, which
// programs check when they resolve a path.
func TestFiles_noLinks(t *testing.T) {
	f := testFiles(t)
	for path, want := range map[string]wazerosys.Errno{"tmp": wazerosys.EINVAL, "tmp/a": wazerosys.ENOENT} {
		if _, errno := f.Readlink(path); errno != want {
			t.Errorf("%s: %v, want %v", path, errno, want)
		}
	}
}

func TestFiles_times(t *testing.T) {
	f := testFiles(t)
	if st, _ := f.Stat("tmp"); st.Mtim != 1e9 || st.Atim != 1e9 {
		t.Errorf("/tmp is not as old as the attempt: %+v", st)
	}
	_ = create(t, f, "tmp/a").Close()
	if errno := f.Utimens("tmp/a", 0, 0); errno != 0 {
		t.Fatal(errno)
	}
	if st, _ := f.Stat("tmp/a"); st.Mtim != 0 || st.Atim != 0 {
		t.Errorf("the times are not those that were set: %+v", st)
	}
}
