package sandbox

import (
	"bytes"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// parentReader reads the frames of the parent: attempts, and replies to host
// calls of the running one.
type parentReader struct {
	r *frame.Reader
	// aside contains frames with attempts that arrived while an attempt waited
	// for a reply.
	aside    [][]byte
	detached bool // the reader no longer writes to the memory of the current attempts
	useImage func([]byte) error
}

// next waits for the next attempts. They are valid until the next call.
func (o *parentReader) next() ([]byte, error) {
	o.detached = false
	if len(o.aside) > 0 {
		body := o.aside[0]
		o.aside = o.aside[1:]
		return body, nil
	}
	kind, body, err := o.r.Next(frame.MaxFrame)
	for err == nil && kind == frame.KindImage {
		if err = o.useImage(body); err == nil {
			kind, body, err = o.r.Next(frame.MaxFrame)
		}
	}
	if err == nil && kind != frame.KindAttempts {
		err = fmt.Errorf("unexpected frame of kind %d", kind)
	}
	return body, err
}

// more reports whether further attempts have already arrived.
func (o *parentReader) more() bool { return len(o.aside) > 0 || o.r.Buffered() }

// reply waits for the parent's reply to a host call.
func (o *parentReader) reply(seq uint64) (frame.HostCallReply, error) {
	if !o.detached {
		o.r.Detach()
		o.detached = true
	}
	for {
		kind, body, err := o.r.Next(frame.MaxFrame)
		if err != nil {
			return frame.HostCallReply{}, err
		}
		body = bytes.Clone(body)
		switch kind {
		case frame.KindAttempts:
			o.aside = append(o.aside, body)
		case frame.KindHostCallReply:
			reply, err := frame.DecodeReply(body)
			if err == nil && reply.Seq != seq {
				err = fmt.Errorf("a response to attempt %d instead of %d", reply.Seq, seq)
			}
			return reply, err
		default:
			return frame.HostCallReply{}, fmt.Errorf("unexpected frame of kind %d", kind)
		}
	}
}

// quickReader reads from a pipe that does not block. It waits briefly on its own thread
// before it lets Go wait, which takes two more thread switches.
type quickReader struct {
	*os.File
	fd int32
}

// Read implements io.Reader.
func (r quickReader) Read(p []byte) (int, error) {
	pollBriefly([]unix.PollFd{{Fd: r.fd, Events: unix.POLLIN}}, briefWait)
	return r.File.Read(p)
}

// briefWait is the longest time for which a thread waits without telling Go. Timers can be
// late by as much.
const briefWait = 3 * time.Millisecond
