package connect

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/internal/egress"
)

func TestDescribe(t *testing.T) {
	var guard egress.Guard
	_, refused := guard.DialContext(t.Context(), "tcp", "127.0.0.1:5432")
	for want, err := range map[string]error{
		"address not allowed: 127.0.0.1 is loopback: to allow it, start windrowd with --egress-allow 127.0.0.1": fmt.Errorf("connect: %w", refused),
		"the host name db.example.com is unknown: check the host of the connection":                             &net.OpError{Op: "dial", Err: &net.DNSError{Name: "db.example.com", IsNotFound: true}},
		"the system refused the connection: check the host and the port of the connection":                      syscall.ECONNREFUSED,
		"database shop does not exist": errors.New("database shop does not exist"),
		"wrong password for user etl":  fmt.Errorf("log in: %w", &Error{Refused, "wrong password for user etl"}),
	} {
		if got := Describe(err); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
