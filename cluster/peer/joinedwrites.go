package peer

import (
	"encoding/binary"
	"net"
	"slices"
)

// joinedWrites sends the header of a yamux frame together with its data. Yamux writes them
// one after the other, so the peer would get two packets and wake up twice. Only
// one goroutine writes.
type joinedWrites struct {
	net.Conn
	held []byte // a header whose data follows
}

// The header of a yamux frame: version, type, flags, stream and length.
const (
	muxHeader   = 12
	muxTypeAt   = 1
	muxLengthAt = 8
	muxData     = 0 // the type of frames with data
)

// Write implements net.Conn.
func (c *joinedWrites) Write(p []byte) (int, error) {
	if len(c.held) > 0 {
		_, err := c.Conn.Write(append(c.held, p...))
		c.held = c.held[:0]
		if err != nil {
			return 0, err
		}
		return len(p), nil
	}
	if len(p) == muxHeader && p[muxTypeAt] == muxData {
		if length := binary.BigEndian.Uint32(p[muxLengthAt:]); length > 0 && length <= keepBuffer {
			c.held = append(slices.Grow(c.held, muxHeader+int(length)), p...)
			return len(p), nil
		}
	}
	return c.Conn.Write(p)
}
