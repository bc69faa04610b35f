// Package connect connects tasks to external systems. It logs in with the
// credentials of a connection, which the sandbox never sees, and then carries the
// bytes of the protocol. It runs on the node that runs the task.
package connect

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"

	"github.com/windrow-dev/windrow/internal/egress"
)

// Target is a connection with its credentials.
type Target struct {
	Namespace, Name string
	Version         uint64 // changes whenever the connection changes
	Type            string // name of the protocol, such as "postgres"
	BaseURL         string // only for HTTP
	IsWebhook       bool   // the path / means BaseURL itself, without a slash at its end
	Host            string
	Port            int    // 0 means the protocol's default
	Schema          string // for databases: the name of the database
	Login           string
	Password, Token string                     // secret
	Headers         map[string]string          // secret
	Extra           map[string]json.RawMessage // partly secret
	// Hide lists texts that no answer may contain, beside the credentials above.
	Hide []string
	// Others lists further connections of the task for the same address. See Choose.
	Others []*Target
	// NodeIdentity reports that the namespace may use the node's own identity.
	NodeIdentity bool
	// HostTLS reports that TLS in the guest has no effect, because its host does TLS. A
	// protocol can then offer TLS without a handshake.
	HostTLS bool
	// Optional reports that the task can do without this host, so that a refusal is an ordinary error.
	Optional bool
	// Attempt names the attempt that opens a session.
	Attempt string
	// Module is the module of that attempt. Modules do not share kept connections.
	Module string
	// Parameters contains what its driver has chosen for the login. A kept connection has the same.
	Parameters map[string]string
}

// Options contains what a protocol needs of its node.
type Options struct {
	Guard egress.Guard
	Log   *slog.Logger
}

// Protocol connects guests to one kind of system.
type Protocol interface {
	// Open logs in to the system, or takes a kept connection. An error is for the
	// guest: it must not contain credentials. If the protocol has a way to report
	// errors, Open can return a session that does.
	Open(ctx context.Context, to *Target) (Session, error)
	// Close closes all kept connections.
	Close() error
}

// Session is one stream of an attempt to a system.
type Session interface {
	// Serve speaks the protocol with the guest until one side ends it or ctx ends. It
	// then closes guest, and closes or keeps the connection to the system. It is always
	// called, also if the attempt has ended in the meantime. ctx ends LingerOf after
	// the attempt. If Serve returns an error, or calls Reset, the guest sees a lost
	// connection.
	Serve(ctx context.Context, guest net.Conn) error
}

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
