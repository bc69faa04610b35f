package sandbox

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/tetratelabs/wazero/sys"

	"github.com/windrow-dev/windrow/internal/sharedfiles"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// withFiles runs a guest with the files of its run and its call. If it succeeds, it passes on its changes and its outputs;
// see package taskfiles. A language runtime does all that itself, because its files are in its own memory.
func (r *runner) withFiles(guest func() error) error {
	if (r.attempt.Shares || r.attempt.Files) && r.continuation.repeats() {
		// A replay does not repeat the call that drops what an earlier start of this attempt has written.
		_, _ = r.askQuietly(&frame.HostCall{Op: abi.OpShared, Data: []byte("0")}) // the worker remembers an error
	}
	shares := r.attempt.Shares || r.attempt.Inspect && r.continuation.log.CallFollows() // no other log begins with a call
	if !shares && !r.attempt.Files || r.script {
		return guest()
	}
	cluster := &sharedStream{r: r}
	if err := sharedfiles.Read(cluster, r.receiveFile); errors.Is(err, errNoRoom) {
		return err // the attempt fails as out of memory
	} else if err != nil {
		return r.failSharing(err)
	}
	before := r.files.versions()
	r.files.inTmp = r.startsInTmp()
	defer func() { r.files.inTmp = false }()
	err := guest()
	if exit, exited := errors.AsType[*sys.ExitError](err); err != nil && (!exited || exit.ExitCode() != 0) || r.host.failed != nil {
		return err
	}
	pieces := bufio.NewWriterSize(cluster, frame.MaxHostCall)
	if shares {
		if err := cmp.Or(r.files.writeChanges(pieces, before), pieces.Flush()); err != nil {
			return r.failSharing(err)
		}
	}
	if r.attempt.Files {
		return r.failSharing(cluster.offerOutputs(pieces))
	}
	return nil
}

// receiveFile applies a change, and connects the call's file for stdin to a command.
func (r *runner) receiveFile(c *sharedfiles.Change, offset int64, content io.Reader) error {
	if err := r.files.apply(c, offset, content); err != nil {
		return err
	}
	if c.Input && c.Path == queue.FileFolder+queue.StdinFile && !r.reactor {
		p, _ := r.files.existing(c.Path)
		p.node.opened++ // its content must survive if the guest removes it
		r.stdin = input{file: p.node, files: r.files}
	}
	return nil
}

// startsInTmp reports whether the relative paths of a guest with files lead to /tmp. The choice is in the log, because
// an inspection does not know the task.
func (r *runner) startsInTmp() bool {
	var inTmp int64
	if !r.attempt.OwnDirectory {
		inTmp = 1
	}
	return r.continuation.log.Number(record.Choice, inTmp) != 0
}

// failSharing lets the attempt fail as if the guest had reported the error. It returns nil, as the guest would.
func (r *runner) failSharing(err error) error {
	if err == nil {
		return nil
	}
	r.host.failed, _ = json.Marshal(map[string]string{"type": "shared_files", "message": fmt.Sprintf("%.1000s", err)}) // it has only strings
	return nil
}

// sharedStream reads the files of an attempt, and writes its layer and its outputs.
type sharedStream struct {
	r      *runner
	pieces int
}

func (s *sharedStream) call(op int32, arg []byte) error {
	if int64(s.r.continuation.call(op, arg)) < 0 {
		return errors.New(string(s.r.host.waiting))
	}
	return nil
}

func (s *sharedStream) Read(p []byte) (int, error) {
	if len(s.r.host.waiting) == 0 {
		if err := s.call(abi.OpShared, strconv.AppendInt(nil, int64(s.pieces), 10)); err != nil {
			return 0, err
		}
		s.pieces++
		if len(s.r.host.waiting) == 0 {
			return 0, io.EOF
		}
	}
	n := copy(p, s.r.host.waiting)
	s.r.host.waiting = s.r.host.waiting[n:]
	return n, nil
}

func (s *sharedStream) Write(p []byte) (int, error) {
	for piece := range slices.Chunk(p, frame.MaxHostCall) {
		if err := s.call(abi.OpShare, piece); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// offerOutputs offers everything that the guest can reach by a relative path, and writes the content of the files that
// the call keeps. Besides /tmp, that includes the folders that other steps have shared outside of it; see startOf.
func (s *sharedStream) offerOutputs(w *bufio.Writer) error {
	f := s.r.files
	if tmp := f.root.entries["tmp"]; tmp != nil {
		if err := s.offerFolder(w, tmp.node, "", "tmp/"); err != nil {
			return err
		}
	}
	for _, e := range f.root.list(0, maxFiles) {
		isShadowed := !f.inTmp || e.name == "tmp" || f.startOf(f.root, e.name) != f.root
		if isShadowed {
			continue
		}
		if err := s.offer(w, e.name, e.name); err != nil {
			return err
		}
	}
	return nil
}

// offerFolder offers the entries of a folder. The prefixes are its name as an output and its path from the root.
func (s *sharedStream) offerFolder(w *bufio.Writer, dir *node, namePrefix, pathPrefix string) error {
	for _, e := range dir.list(0, maxFiles) {
		if err := s.offer(w, namePrefix+e.name, pathPrefix+e.name); err != nil {
			return err
		}
	}
	return nil
}

// offer offers a file or a folder, and follows symbolic links. A cycle of links ends, because the worker stops
// accepting folders when their names get too long.
func (s *sharedStream) offer(w *bufio.Writer, name, fromRoot string) error {
	target, errno := s.r.files.resolve(s.r.files.root, fromRoot, followAlways)
	n := target.node
	if errno != success || n == nil {
		n = &node{kind: kindSymlink}
	}
	offered := sharedfiles.Change{Path: queue.FileFolder + name, Size: n.size, Folder: n.isDir()}
	if err := s.call(abi.OpOffer, offered.Line()); err != nil {
		return err
	}
	switch {
	case string(s.r.host.waiting) != "true":
		return nil
	case n.isDir():
		return s.offerFolder(w, n, name+"/", fromRoot+"/")
	case n.kind == kindSymlink:
		return fmt.Errorf("cannot keep %.200q, because it is a symbolic link that is broken or part of a cycle: leave it out of outputs", name)
	}
	s.r.files.writeContent(w, n)
	return w.Flush()
}

var errNoRoom = errors.New("the files do not fit into the memory of this task")

// apply makes one change of a layer.
func (f *files) apply(c *sharedfiles.Change, _ int64, content io.Reader) error {
	if p, errno := f.existing(c.Path); errno == 0 && (!c.Folder || p.node.entries == nil) {
		f.removeAll(p)
	}
	if c.Deleted {
		return nil
	}
	if dir, _ := f.find(path.Dir(c.Path)); dir.node == nil || dir.node.entries == nil {
		if err := f.apply(&sharedfiles.Change{Path: path.Dir(c.Path), Folder: true}, 0, nil); err != nil {
			return err
		}
	}
	p, errno := f.find(c.Path)
	if errno != 0 || f.count >= maxFiles {
		return fmt.Errorf("cannot create %s: its name is too long, or there are too many files", c.Path)
	}
	if p.node != nil { // a folder
		return nil
	}
	kind := kindFile
	if c.Folder {
		kind = kindDirectory
	}
	n := f.newNode(kind)
	f.link(p.dir, p.name, n)
	if f.resize(n, c.Size) != 0 {
		return errNoRoom
	}
	for i, b := range n.blocks {
		if _, err := io.ReadFull(content, f.memory.block(b)[:min(blockSize, c.Size-int64(i)*blockSize)]); err != nil {
			return err
		}
	}
	if !c.Folder {
		n.mtime = c.Modified
	}
	return nil
}

func (f *files) removeAll(p place) {
	for _, e := range p.node.list(0, maxFiles) {
		f.removeAll(place{dir: p.node, name: e.name, node: e.node})
	}
	f.remove(p)
}

// version differs after each change of a file.
type version struct {
	node        *node
	size, mtime int64
}

// versions returns all files and folders by their paths.
func (f *files) versions() map[string]version {
	all := map[string]version{}
	var add func(name string, dir *node)
	add = func(name string, dir *node) {
		for _, e := range dir.list(0, maxFiles) {
			all[name+"/"+e.name] = version{e.node, e.node.size, e.node.mtime}
			if len(name) <= maxPath { // renaming can nest folders without a limit
				add(name+"/"+e.name, e.node)
			}
		}
	}
	add("", f.root)
	return all
}

// writeChanges writes the layer that leads from an earlier state of the files to the current one.
func (f *files) writeChanges(w *bufio.Writer, before map[string]version) error {
	now := f.versions()
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if now[name].node == nil {
			_, _ = w.Write((&sharedfiles.Change{Path: name, Deleted: true}).Line()) // Flush reports all errors
		}
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		n, old := now[name].node, before[name].node
		switch {
		case !utf8.ValidString(name) || len(name) > maxPath:
			return fmt.Errorf("cannot share %.200q: its path is too long or not valid UTF-8", name)
		case n.kind == kindSymlink:
			return fmt.Errorf("cannot share %.200q, because it is a symbolic link: delete it, or copy its target", name)
		case n.entries != nil && (old == nil || old.entries == nil):
			_, _ = w.Write((&sharedfiles.Change{Path: name, Folder: true}).Line())
		case n.entries == nil && now[name] != before[name]:
			_, _ = w.Write((&sharedfiles.Change{Path: name, Size: n.size, Modified: f.time(n.mtime)}).Line())
			f.writeContent(w, n)
		}
	}
	return nil
}

func (f *files) writeContent(w *bufio.Writer, n *node) {
	for i, b := range n.blocks {
		_, _ = w.Write(f.memory.block(b)[:min(blockSize, n.size-int64(i)*blockSize)]) // Flush reports all errors
	}
}
