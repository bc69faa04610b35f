package postgres

import (
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"net"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// Codes of the messages that start a stream, in place of a version.
const (
	cancelCode    = 1234<<16 | 5678
	tlsCode       = 1234<<16 | 5679
	encryptGSS    = 1234<<16 | 5680
	firstMessages = 3 // that a driver may send: two about encryption, and its start
	firstBytes    = 10_000
	majorVersion  = 3
	// extensionPrefix is the prefix of parameters that extend the protocol.
	extensionPrefix = "_pq_."
)

var errGreeting = errors.New("the task does not speak the protocol of PostgreSQL")

// greeting is the start of a stream: exactly one of the fields is set.
type greeting struct {
	start  *pgproto3.StartupMessage
	cancel *pgproto3.CancelRequest
}

// greet reads the first messages of a driver. If hostTLS is true, it agrees to use TLS,
// which costs the guest nothing.
func greet(in io.Reader, guest net.Conn, hostTLS bool) (greeting, error) {
	for range firstMessages {
		body, err := readFirst(in)
		if err != nil {
			return greeting{}, err
		}
		reply := "N"
		switch code := binary.BigEndian.Uint32(body); code {
		case cancelCode:
			m := &pgproto3.CancelRequest{}
			return greeting{cancel: m}, m.Decode(body)
		case tlsCode:
			if hostTLS {
				reply = "S"
			}
		case encryptGSS:
		default:
			if code>>16 != majorVersion {
				return greeting{}, errGreeting
			}
			m := &pgproto3.StartupMessage{}
			binary.BigEndian.PutUint32(body, pgproto3.ProtocolVersion30)
			err := m.Decode(body)
			m.ProtocolVersion = code
			return greeting{start: m}, err
		}
		if _, err := io.WriteString(guest, reply); err != nil {
			return greeting{}, err
		}
	}
	return greeting{}, errGreeting
}

// readFirst reads a message without a type.
func readFirst(in io.Reader) ([]byte, error) {
	var size [4]byte
	if _, err := io.ReadFull(in, size[:]); err != nil {
		return nil, err
	}
	n := int64(binary.BigEndian.Uint32(size[:])) - int64(len(size))
	if n < int64(len(size)) || n > firstBytes {
		return nil, errGreeting
	}
	body := make([]byte, n)
	_, err := io.ReadFull(in, body)
	return body, err
}

// welcome returns what a server sends after a login: any password is fine, the parameters
// of the session, and the key to cancel queries.
func welcome(m *pgproto3.StartupMessage, parameters map[string]string, key cancelKey) []pgproto3.BackendMessage {
	var all []pgproto3.BackendMessage
	var extensions []string
	for name := range maps.Keys(m.Parameters) {
		if strings.HasPrefix(name, extensionPrefix) {
			extensions = append(extensions, name)
		}
	}
	if m.ProtocolVersion > pgproto3.ProtocolVersion30 || len(extensions) > 0 {
		// Despite the name of the field, servers send the whole version, and libpq insists on that.
		all = append(all, &pgproto3.NegotiateProtocolVersion{NewestMinorProtocol: pgproto3.ProtocolVersion30, UnrecognizedOptions: extensions})
	}
	all = append(all, &pgproto3.AuthenticationOk{})
	for name, value := range parameters {
		all = append(all, &pgproto3.ParameterStatus{Name: name, Value: value})
	}
	return append(all, &pgproto3.BackendKeyData{ProcessID: key.process, SecretKey: key.secret[:]}, &pgproto3.ReadyForQuery{TxStatus: idle})
}

// send writes messages to a guest.
func send(guest io.Writer, messages ...pgproto3.BackendMessage) error {
	var out []byte
	for _, m := range messages {
		var err error
		if out, err = m.Encode(out); err != nil {
			return err
		}
	}
	_, err := guest.Write(out)
	return err
}
