package sandbox

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tetratelabs/wazero/experimental/wazerotest"
)

// The tests in this file check limits and invariants. test/wasi compares the behaviour with wasmtime.

const (
	testLimit = 1 << 20
	rootFD    = 3
)

func testDescriptors(t testing.TB) *descriptors {
	t.Helper()
	m := &memory{}
	m.region.bytes = make([]byte, testLimit)
	m.region.files = m.region.bytes
	m.again(testLimit)
	table := &descriptors{files: newFiles(m)}
	table.files.reset(time.Unix(1, 0))
	table.reset(&input{}, io.Discard, io.Discard)
	return table
}

// callWith returns a call whose arguments are numbers, or strings that become a pointer and a length.
// The first 1,024 bytes of its memory are free for results.
func callWith(args ...any) wasiCall {
	memory := &wazerotest.Memory{Bytes: make([]byte, 1024)}
	c := wasiCall{memory: memory}
	for _, arg := range args {
		switch arg := arg.(type) {
		case int:
			c.args = append(c.args, uint64(arg))
		case string:
			c.args = append(c.args, uint64(len(memory.Bytes)), uint64(len(arg)))
			memory.Bytes = append(memory.Bytes, arg...)
		}
	}
	return c
}

func createFile(t testing.TB, table *descriptors, path string) (fd int, n *node) {
	t.Helper()
	c := callWith(rootFD, 0, path, openCreate, rightRead|rightWrite, 0, 0, 0)
	if err := table.openAt(c); err != success {
		t.Fatalf("create %s: errno %d", path, err)
	}
	opened := binary.LittleEndian.Uint32(c.view(0, 4))
	return int(opened), table.get(opened).node
}

func TestFiles_shareTheMemoryLimit(t *testing.T) {
	table := testDescriptors(t)
	f, m := table.files, table.files.memory
	linear := m.Allocate(0, 0)
	if linear.Reallocate(testLimit/2) == nil {
		t.Fatal("no linear memory")
	}
	_, n := createFile(t, table, "a")
	if err := f.resize(n, 1<<50); err != errnoNoSpace || !m.refused {
		t.Errorf("a huge sparse file: %d", err)
	}
	if err := f.write(n, []byte("x"), 1<<62); err != errnoNoSpace {
		t.Errorf("a byte far out: %d", err)
	}
	if err := f.write(n, make([]byte, testLimit/2+1), 0); err != errnoNoSpace || n.size != 0 {
		t.Errorf("more than the rest: %d, with %d bytes written", err, n.size)
	}
	if err := f.write(n, bytes.Repeat([]byte("x"), testLimit/2), 0); err != success {
		t.Errorf("all of the rest: %d", err)
	}
	if err := table.symlinkAt(callWith("a", rootFD, "link")); err != errnoNoSpace {
		t.Errorf("a symbolic link: %d", err)
	}
	if linear.Reallocate(testLimit/2+1<<16) != nil {
		t.Error("files and linear memory overlap")
	}
	f.resize(n, 0)
	if grown := linear.Reallocate(testLimit); grown == nil || bytes.IndexByte(grown, 'x') >= 0 {
		t.Error("the linear memory does not get back zeros")
	}
}

func TestFiles_reportTheirLimits(t *testing.T) {
	table := testDescriptors(t)
	createFile(t, table, "a")
	for i := 0; table.files.count < maxFiles; i++ {
		if err := table.linkAt(callWith(rootFD, 0, "a", rootFD, fmt.Sprint("link", i))); err != success {
			t.Fatalf("link %d: %d", i, err)
		}
	}
	if err := table.mkdirAt(callWith(rootFD, "more")); err != errnoNoSpace || table.files.exceeded != limitFiles {
		t.Errorf("one name too many: %d, %q", err, table.files.exceeded)
	}
	for len(table.table) < maxOpen {
		createFile(t, table, "a")
	}
	if err := table.openAt(callWith(rootFD, 0, "a", 0, 0, 0, 0, 0)); err != errnoMfile || table.files.exceeded != limitOpen {
		t.Errorf("one descriptor too many: %d, %q", err, table.files.exceeded)
	}
	for _, path := range []string{strings.Repeat("./", 3000), strings.Repeat("a", 256)} {
		if err := table.statAt(callWith(rootFD, 0, path, 0)); err != errnoNameTooLong {
			t.Errorf("%.20s: %d", path, err)
		}
	}
}

func TestDescriptors_pristineUntilSomethingRemains(t *testing.T) {
	table := testDescriptors(t)
	table.openAt(callWith(rootFD, 0, ".", 0, 0, 0, 0, 0))
	if table.pristine() {
		t.Error("pristine with an open directory")
	}
	table.close(callWith(len(table.initial)))
	if !table.pristine() {
		t.Error("not pristine after it was closed")
	}
	table.renumber(callWith(1, 2))
	if table.pristine() {
		t.Error("pristine with a redirected stream")
	}
}

// TestReaddir_skipsNothingWhileFilesAreRemoved lists a directory as rm -r does.
func TestReaddir_skipsNothingWhileFilesAreRemoved(t *testing.T) {
	table := testDescriptors(t)
	before := table.files.count
	for i := range 100 {
		createFile(t, table, fmt.Sprint("file", i))
	}
	for cookie := 0; ; {
		c := callWith(rootFD, 8, 40, cookie, 0)
		table.readdir(c)
		if c.view(0, 1)[0] == 0 {
			break
		}
		dirent := c.view(8, 40)
		cookie = int(binary.LittleEndian.Uint64(dirent))
		table.unlinkAt(callWith(rootFD, string(dirent[direntSize:][:dirent[16]])))
	}
	if left := table.files.count - before; left != 0 {
		t.Errorf("%d files were not listed", left)
	}
}

// FuzzFiles calls random functions, each encoded in ten bytes, and then deletes everything. No call may
// panic except for a bad pointer, and the memory must be free and zero again.
func FuzzFiles(f *testing.F) {
	call := func(name string, args ...byte) []byte {
		i := slices.IndexFunc(wasiFunctions, func(f wasiFunction) bool { return f.name == name })
		return slices.Concat([]byte{byte(i)}, args, make([]byte, 9-len(args)))
	}
	f.Add(slices.Concat(call("path_create_directory", 3, 8, 1), call("path_open", 3, 1, 8, 3, 1, 66, 0, 0, 100),
		call("fd_write", 4, 0, 1, 100), call("fd_write", 5, 0, 1, 100), call("path_link", 3, 0, 8, 3, 3, 10, 1),
		call("path_symlink", 8, 6, 3, 15, 1), call("path_rename", 3, 10, 1, 3, 15, 1), call("path_unlink_file", 3, 8, 3)))
	f.Fuzz(func(t *testing.T, script []byte) {
		table := testDescriptors(t)
		memory := &wazerotest.Memory{Bytes: make([]byte, 8192)}
		copy(memory.Bytes, "\x08\x00\x00\x00\x00\x11\x00\x00a/b/../c/./a//") // an iovec, and paths
		for ; len(script) >= 10; script = script[10:] {
			c := wasiCall{memory: memory}
			for _, arg := range script[1:10] {
				c.args = append(c.args, uint64(int8(arg)))
			}
			callUntilTrap(wasiFunctions[int(script[0])%len(wasiFunctions)], table, c)
		}
		for fd := range table.table {
			table.close(callWith(fd))
		}
		files := table.files
		for _, e := range files.root.list(0, maxFiles) {
			files.removeAll(place{dir: files.root, name: e.name, node: e.node})
		}
		if blocks := &files.memory.blocks; files.count != 0 || blocks.low != blocks.top || blocks.free != 0 {
			t.Fatalf("%d names, %+v", files.count, blocks)
		}
		if bytes.Count(files.memory.region.files, []byte{0}) != testLimit {
			t.Fatal("the memory is not all zeros")
		}
	})
}

func callUntilTrap(f wasiFunction, table *descriptors, c wasiCall) {
	defer func() {
		if p := recover(); p != nil && p != any(errPointer) {
			panic(p)
		}
	}()
	f.run(table, c)
}
