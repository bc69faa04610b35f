package connect

import (
	"context"
	"net"
)

// Tester is a protocol that can check a connection for its users.
type Tester interface {
	// Test connects to the system, logs in and closes the connection. It uses no kept
	// connection. An error wraps its cause, so that Describe can explain it.
	Test(ctx context.Context, to *Target) (Status, error)
}

// Status describes a system that a test has reached.
type Status struct {
	Version  string // as the system reports it, such as "PostgreSQL 16.4"; can be empty
	TLS      bool   // whether the connection was encrypted
	Warnings []Warning
}

// Warning describes something harmful that tasks can do, and that only the system can prevent.
type Warning struct {
	Text string
	Fix  string // what to set in the system
}

// HasOnlyPassword reports whether the login to the system at an address uses a password, and no client certificate.
func (t *Target) HasOnlyPassword(addr net.Addr) bool {
	config, _ := t.TLS(addr) // without TLS, there is no certificate either
	return t.Password != "" && (config == nil || len(config.Certificates) == 0 && config.GetClientCertificate == nil)
}
