package tcp

import (
	"context"
	"net"
	"strconv"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
)

// OpenPublic connects a task to a host of the public internet. The guard must allow no other addresses.
// An error has the type *connect.Error.
//
// It waits for at most connect.DownWithin. After that, the session continues to connect, so that the
// guest's own time limits count.
func OpenPublic(ctx context.Context, guard *egress.Guard, host string, port int) (connect.Session, error) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	d := &dialing{done: make(chan struct{}), cancel: cancel, session: session{offered: guard.TLS(host)}}
	go func() { // Open or Serve waits for it
		defer close(d.done)
		d.conn, d.err = guard.Tunnel(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
	}()
	select {
	case <-time.After(connect.DownWithin):
	case <-d.done:
		if d.err != nil {
			cancel()
			return nil, connect.ExplainPublic(host, d.err)
		}
	}
	return d, nil
}

// dialing is a session whose connection exists when done is closed.
type dialing struct {
	session
	done   chan struct{}
	cancel context.CancelFunc
	err    error
}

// Serve implements connect.Session.
func (d *dialing) Serve(ctx context.Context, guest net.Conn) error {
	defer d.cancel()
	defer context.AfterFunc(ctx, d.cancel)()
	if <-d.done; d.err != nil {
		connect.Reset(guest)
		return d.err
	}
	return d.session.Serve(ctx, guest)
}
