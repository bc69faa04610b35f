package cluster

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestOutgoing_timesOutOnlyWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const pieces = 100
		near, far := net.Pipe()
		go func() { // a link that needs a second for each piece, and then fails
			for range pieces {
				<-time.After(time.Second)
				_, _ = io.CopyN(io.Discard, far, progressPiece)
			}
			_, _ = far.Write([]byte{1})
		}()
		c := &outgoing{Conn: near}
		exchange := func() error {
			deadlineErr := c.SetDeadline(time.Now().Add(raftTimeout))
			_, writeErr := c.Write(make([]byte, pieces*progressPiece))
			_, readErr := c.Read(make([]byte, 1))
			return errors.Join(deadlineErr, writeErr, readErr)
		}
		if err := exchange(); err != nil {
			t.Errorf("on a slow link: %v", err)
		}
		if err := exchange(); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("on a dead link: %v", err)
		}
	})
}
