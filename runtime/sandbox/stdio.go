package sandbox

import (
	"errors"
	"io"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// errOutput stops a guest whose output exceeds its limit. It is a panic value,
// which wazero returns to the caller of the guest.
var errOutput = errors.New("more output than allowed")

// input is the guest's stdin.
type input struct {
	b []byte
	// file replaces b if the call has a file for stdin. offset is the position in it.
	file   *node
	files  *files
	offset int64
}

func (in *input) Read(p []byte) (int, error) {
	if in.file != nil {
		return in.readFile(p)
	}
	if len(in.b) == 0 {
		return 0, io.EOF
	}
	n := copy(p, in.b)
	in.b = in.b[n:]
	return n, nil
}

func (in *input) readFile(p []byte) (int, error) {
	if in.offset >= in.file.size {
		return 0, io.EOF
	}
	n := in.files.read(in.file, p, in.offset)
	in.offset += int64(n)
	return n, nil
}

// output collects the result: the stdout of a command, or the OUTPUT of a
// reactor. If it exceeds the limit, the guest is stopped immediately. A write
// error would not stop it, because a program may retry forever.
type output struct {
	b   []byte
	max int64
	// log receives the stdout of a reactor, which is not part of its result.
	log *log
}

// keepOutput is the size in bytes of the largest buffer that is reused for the
// next attempt.
const keepOutput = 1 << 20

func (o *output) reset(max int64, log *log) {
	if cap(o.b) > keepOutput {
		o.b = nil
	}
	o.b, o.max, o.log = o.b[:0], max, log
}

func (o *output) Write(p []byte) (int, error) {
	if o.log != nil {
		return o.log.Write(p)
	}
	o.add(p)
	return len(p), nil
}

// add appends to the collected output.
func (o *output) add(p []byte) {
	if int64(len(o.b))+int64(len(p)) > o.max {
		panic(errOutput)
	}
	o.b = append(o.b, p...)
}

// set replaces the collected output.
func (o *output) set(p []byte) {
	if int64(len(p)) > o.max {
		panic(errOutput)
	}
	o.b = append(o.b[:0], p...)
}

// log collects the guest's stderr and LOG. It keeps the end for the result and
// forwards chunks to the parent. Near its limit, the log stops forwarding and
// stores its end on the status page, because the end shows why a guest failed.
// A long log never fails an attempt.
type log struct {
	total int64
	max   int64 // limit of the bytes that the parent accepts
	head  int64 // bytes that are forwarded immediately
	to    logTarget
	muted func() bool // reports whether to drop what is written; can be nil
	used  bool        // something was written, or dropped
	// tail contains the last bytes written. It holds up to twice as many as
	// needed, so that they are rarely moved.
	tail []byte
}

// logTarget receives a log if the parent wants it.
type logTarget interface {
	chunk(p []byte)
	keep(p []byte) // adds bytes to the end of the log
	cut()          // reports that bytes will be missing
	end(kept, missing int64)
}

// reset starts the log of another attempt. to is nil if the parent does not
// want the log.
func (l *log) reset(max int64, to logTarget) {
	l.total = 0
	l.max = max
	l.to = to
	l.tail = l.tail[:0]
	l.used = false
	l.head = max - min(max/2, frame.MaxLogEnd)
}

func (l *log) Write(p []byte) (int, error) {
	l.used = l.used || len(p) > 0
	if l.muted != nil && l.muted() {
		return len(p), nil
	}
	if l.to != nil {
		l.pass(p)
	}
	l.total += int64(len(p))
	keep := p[max(0, len(p)-frame.MaxTail):]
	if len(l.tail)+len(keep) > 2*frame.MaxTail {
		old := max(0, frame.MaxTail-len(keep))
		l.tail = append(l.tail[:0], l.tail[len(l.tail)-old:]...)
	}
	l.tail = append(l.tail, keep...)
	return len(p), nil
}

// pass forwards bytes to the parent, or keeps them for the end.
func (l *log) pass(p []byte) {
	cut := l.total > l.max
	rest := p[min(int64(len(p)), max(0, l.head-l.total)):]
	if now := p[:len(p)-len(rest)]; len(now) > 0 {
		l.to.chunk(now)
	}
	if len(rest) == 0 {
		return
	}
	l.to.keep(rest)
	if !cut && l.total+int64(len(p)) > l.max {
		l.to.cut()
	}
}

// finish forwards the end of a long log.
func (l *log) finish() {
	if l.to == nil || l.total <= l.head {
		return
	}
	kept := min(l.total-l.head, l.max-l.head)
	l.to.end(kept, l.total-l.head-kept)
}

// last returns the end of the log.
func (l *log) last() []byte { return l.tail[max(0, len(l.tail)-frame.MaxTail):] }
