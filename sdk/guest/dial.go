package guest

import (
	"context"
	"errors"
	"net"

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest/internal/stream"
)

// Dial opens a connection to an external system, such as a database. The argument is the
// name of a connection in the task's namespace, which the task must declare with
// [Connections]. The host logs in, so drivers can use any user and password.
//
// The connection ends with the attempt. While an operation waits, other goroutines run.
func (c *Context) Dial(connection string) (net.Conn, error) {
	return c.DialContext(c, "tcp", connection)
}

// DialContext is like Dial, for drivers that accept a function. The address is the name
// of a connection, or the address of its system, such as "db.example.com:5432". Other
// goroutines do not run until the connection is open.
//
// For example, pgx needs these settings:
//
//	config.DialFunc = ctx.DialContext
//	config.LookupFunc = guest.Lookup
func (c *Context) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	host := &stream.Host{Call: c.host.Call, IsAgain: func(err error) bool { return errors.Is(err, errAgain) }}
	conn, err := stream.Dial(host, address, &c.streams)
	if errors.Is(err, ErrUnknownOp) {
		err = errors.New("the nodes of this cluster cannot open connections: upgrade them")
	}
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Addr: stream.Addr(address), Err: err}
	}
	return conn, nil
}

// DialTLSContext is like DialContext, and the host encrypts the connection and verifies the
// server's certificate. HTTPS needs it, because a task knows no certificate authorities:
//
//	transport := &http.Transport{DialContext: ctx.DialContext, DialTLSContext: ctx.DialTLSContext}
func (c *Context) DialTLSContext(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	if err = stream.StartTLS(conn); !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		return nil, &net.OpError{Op: "dial", Net: network, Addr: stream.Addr(address), Err: err}
	}
	return conn, nil
}

// errAgain matches the error of RECEIVE without new bytes.
var errAgain error = &HostError{Code: abi.CodeAgain}

// Lookup returns the host itself. Drivers that resolve names before they call
// [Context.DialContext] need it, because a task has no access to DNS.
func Lookup(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
