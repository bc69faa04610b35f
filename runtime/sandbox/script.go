package sandbox

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"

	"github.com/tetratelabs/wazero/api"
	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// An instance of a language runtime starts with the images that the parent
// sends: the initialized runtime, and the pages that the import of the user's
// module has changed. The parent gets both from attempts with Load.

// receiveFile returns the descriptor of the next file that the parent passes.
func receiveFile() (int, error) {
	var data [1]byte
	oob := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := unix.Recvmsg(frame.FDPassed, data[:], oob, 0)
	if err != nil {
		return 0, fmt.Errorf("receive a file: %w", err)
	}
	messages, err := unix.ParseSocketControlMessage(oob[:n])
	if err != nil || len(messages) != 1 {
		return 0, errors.New("the parent passed no file")
	}
	files, err := unix.ParseUnixRights(&messages[0])
	if err != nil || len(files) != 1 {
		return 0, errors.New("the parent passed no file")
	}
	return files[0], nil
}

// useImage makes following attempts start from an image, whose file arrives from
// the parent.
func (r *runner) useImage(body []byte) error {
	r.garbage.mu.Lock() // an idle process trims the memory that this replaces
	defer r.garbage.mu.Unlock()
	m, err := frame.DecodeImage(body)
	if err != nil {
		return err
	}
	file, err := receiveFile()
	if err != nil {
		return err
	}
	s, err := openImage(m, file)
	if err != nil {
		return err
	}
	images := r.memory.region.images
	kept := 0
	if !m.Base {
		kept = 1
		if len(images) == 0 {
			return errors.New("the base image is missing")
		}
	}
	mod := r.image.mod
	if mod != nil && (m.Base || m.Size != r.image.size) {
		_ = r.close(mod) // nothing of it is used again
		mod = nil
	}
	err = r.memory.region.mapImages(append(images[:kept:kept], s)...)
	for _, old := range images[kept:] {
		old.close()
	}
	r.image.pages.forget()
	r.memory.initial = m.Size
	if err == nil && mod != nil {
		err = r.image.resume(mod, r.image.globals, m) // the next reset restores what it has written
	}
	return err
}

// current returns the image from which instances start.
func (r *region) current() *storedImage { return r.images[len(r.images)-1] }

// resume gives a new instance the state of the image outside the memory.
func (m *image) resume(mod api.Module, globals []global, from *frame.Image) error {
	if !from.Initialized {
		return nil
	}
	// A base image has no values for the globals of libraries. They keep those of a new instance.
	if len(globals) < len(from.Globals) || len(globals) > len(from.Globals) && !from.Base {
		return errors.New("the image does not belong to this language runtime")
	}
	m.globals, m.origin = globals, scriptOrigin(from)
	for i, value := range from.Globals {
		m.globals[i].initial = value
		m.globals[i].Set(value)
	}
	m.mod = mod
	m.size = from.Size
	m.taken = from.Clock
	m.begun = true
	m.restored = false
	m.continueClock()
	return nil
}

// load lets a language runtime load an archive, and stores the image of its
// memory after that.
func (r *runner) load(mod api.Module) error {
	archive, err := receiveArchive()
	if err != nil {
		return err
	}
	out, err := receiveFile()
	if err != nil {
		return err
	}
	defer unix.Close(out) //nolint:errcheck // the image is written through a mapping
	from := r.memory.region.current()
	if init := mod.ExportedFunction("_initialize"); init != nil && !from.Initialized {
		if _, err := init.Call(r.ctx); err != nil {
			return err
		}
	}
	r.host.archive = archive
	if err := r.enter(mod, "windrow_load"); err != nil {
		return err
	}
	m := frame.Image{Base: !from.Initialized, Initialized: true, Size: r.memory.size, Clock: r.image.now()}
	for _, g := range r.linked.globals(mod) {
		m.Globals = append(m.Globals, g.initial)
	}
	if err := r.memory.region.store(&m, out); err != nil {
		return err
	}
	r.stdout.set(m.Append(nil))
	return nil
}

// maxArchive limits an unpacked archive in bytes.
const maxArchive = 256 << 20

// receiveArchive reads an archive from the parent, which may be compressed.
func receiveArchive() ([]byte, error) {
	file, err := receiveFile()
	if err != nil {
		return nil, err
	}
	defer unix.Close(file) //nolint:errcheck // it was only read
	b, err := io.ReadAll(io.LimitReader(fileReader(file), maxArchive+1))
	if err == nil && bytes.HasPrefix(b, []byte{0x1f, 0x8b}) {
		var z *gzip.Reader
		if z, err = gzip.NewReader(bytes.NewReader(b)); err == nil {
			b, err = io.ReadAll(io.LimitReader(z, maxArchive+1))
		}
	}
	if err == nil && len(b) > maxArchive {
		err = fmt.Errorf("the archive is larger than %d MiB", maxArchive>>20)
	}
	if err != nil {
		return nil, fmt.Errorf("read the archive: %w", err)
	}
	return b, nil
}

// fileReader reads a file with only the system calls that a child can use.
type fileReader int

func (f fileReader) Read(p []byte) (int, error) {
	n, err := unix.Read(int(f), p)
	if n == 0 && err == nil {
		return 0, io.EOF
	}
	return max(n, 0), err
}

// gap is the number of unchanged bytes up to which two changed parts become one.
// Each part is a mapping, which costs more than some more pages.
const gap = 8 * frame.ImagePage

// store writes the changed pages of the memory to a file, and lists them in m.
// A base image contains all pages, so that the file has holes for zeros.
func (r *region) store(m *frame.Image, file int) error {
	if m.Base {
		m.Parts = []frame.Part{{Start: 0, End: m.Size}}
	} else {
		m.Parts = r.changed(m.Size)
	}
	if len(m.Parts) > frame.MaxParts {
		return errors.New("the module's memory has too many parts")
	}
	size := m.Bytes()
	if size == 0 {
		return nil
	}
	out, err := unix.Mmap(file, 0, int(size), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return fmt.Errorf("write the image: %w", err)
	}
	defer unix.Munmap(out) //nolint:errcheck // the process ends soon
	var zero [frame.ImagePage]byte
	rest := out
	for _, p := range m.Parts {
		for at := p.Start; at < p.End; at += frame.ImagePage {
			if page := r.bytes[at : at+frame.ImagePage]; !bytes.Equal(page, zero[:]) {
				copy(rest, page)
			}
			rest = rest[frame.ImagePage:]
		}
	}
	return nil
}

// changed lists the parts of the memory that differ from its base image. Later instances do not
// use the other one from which an import can start.
func (r *region) changed(size int64) (parts []frame.Part) {
	base := region{images: r.images[:min(len(r.images), 1)]}
	var zero [frame.ImagePage]byte
	for at := int64(0); at < size; at += frame.ImagePage {
		end := at + frame.ImagePage
		clean, _ := base.initial(at, end)
		if clean == nil {
			clean = zero[:]
		}
		if bytes.Equal(r.bytes[at:end], clean) {
			continue
		}
		if last := len(parts) - 1; last >= 0 && at-parts[last].End <= gap {
			parts[last].End = end
		} else {
			parts = append(parts, frame.Part{Start: at, End: end})
		}
	}
	return parts
}
