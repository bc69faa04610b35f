package mysql

import (
	"encoding/binary"
	"fmt"
	"io"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
)

const (
	headerBytes = 4
	// maxPacket limits the packets that the host reads itself. Those of queries pass
	// through.
	maxPacket = 64 << 10
	// maxFrame is the size of the parts of a longer packet.
	maxFrame = 1<<24 - 1
)

// First bytes of answers.
const (
	answerOK       = 0x00
	answerMoreAuth = 0x01
	answerEOF      = 0xfe // when logging in: use another method
	answerError    = 0xff
)

// null stands for the length of a value that is NULL.
const null = 0xfb

var errMalformed = &connect.Error{Kind: connect.Unreachable, Message: "the system does not speak MySQL: check the host and the port of the connection"}

// header contains the length and the sequence number of a packet.
type header [headerBytes]byte

func (h header) length() int64 { return int64(h[0]) | int64(h[1])<<8 | int64(h[2])<<16 }

// readPacket reads a short packet and returns its sequence number.
func readPacket(r io.Reader) ([]byte, byte, error) {
	var h header
	if _, err := io.ReadFull(r, h[:]); err != nil {
		return nil, 0, err
	}
	if h.length() == 0 || h.length() > maxPacket {
		return nil, 0, errMalformed
	}
	packet := make([]byte, h.length())
	_, err := io.ReadFull(r, packet)
	return packet, h[3], err
}

// appendPacket appends a short packet with its header.
func appendPacket(b []byte, sequence byte, payload ...byte) []byte {
	n := len(payload)
	return append(append(b, byte(n), byte(n>>8), byte(n>>16), sequence), payload...)
}

func writePacket(w io.Writer, sequence byte, payload ...byte) error {
	_, err := w.Write(appendPacket(nil, sequence, payload...))
	return err
}

// serverError is an error in the words of a MySQL server.
type serverError struct {
	code    uint16
	state   string // SQLSTATE, five characters
	message string
}

// Error implements error.
func (e *serverError) Error() string { return fmt.Sprintf("%s (MySQL error %d)", e.message, e.code) }

// wrongLogin is the code for a wrong user or password.
const wrongLogin = 1045

// hide returns the error for users, without the password.
func (e *serverError) hide(to *connect.Target) *serverError {
	shown := *e
	if to.Password != "" && strings.Contains(e.message, to.Password) {
		shown.message = "the server refused the login"
	}
	if e.code == wrongLogin {
		shown.message += ": check the login and the password of the connection"
	}
	return &shown
}

// payload returns the packet for a driver. Before the login, it has no SQLSTATE.
func (e *serverError) payload(greeted bool) []byte {
	b := binary.LittleEndian.AppendUint16([]byte{answerError}, e.code)
	if greeted {
		b = append(b, "#"+e.state...)
	}
	return append(b, e.message...)
}

// parseError reads the packet of an error.
func parseError(packet []byte) error {
	if len(packet) < 3 || packet[0] != answerError {
		return errMalformed
	}
	e := &serverError{code: binary.LittleEndian.Uint16(packet[1:]), state: "HY000", message: string(packet[3:])}
	if len(packet) >= 9 && packet[3] == '#' {
		e.state, e.message = string(packet[4:9]), string(packet[9:])
	}
	e.message = strings.ToValidUTF8(e.message, "?")
	return e
}

// fields reads the parts of a packet. After the first error, all parts are empty.
type fields struct {
	rest   []byte
	failed bool
}

// take returns the next n bytes.
func (f *fields) take(n int) []byte {
	if n < 0 || n > len(f.rest) {
		f.rest, f.failed = nil, true
		return make([]byte, min(max(n, 0), 32)) // long enough for any number
	}
	part := f.rest[:n]
	f.rest = f.rest[n:]
	return part
}

// text returns the bytes up to the next zero.
func (f *fields) text() string {
	for i, b := range f.rest {
		if b == 0 {
			s := string(f.rest[:i])
			f.rest = f.rest[i+1:]
			return s
		}
	}
	f.rest, f.failed = nil, true
	return ""
}

// sized returns bytes after their length.
func (f *fields) sized() []byte {
	n := f.take(1)[0]
	switch {
	case n < null:
		return f.take(int(n))
	case n == 0xfc:
		return f.take(int(binary.LittleEndian.Uint16(f.take(2))))
	}
	f.rest, f.failed = nil, true // longer than any field that we read
	return nil
}

// protocolVersion is the first byte of a greeting.
const protocolVersion = 10

// Capabilities, which MySQL calls CLIENT_….
const (
	clientLongPassword               uint32 = 1 << 0
	clientFoundRows                  uint32 = 1 << 1
	clientLongFlag                   uint32 = 1 << 2
	clientConnectWithDB              uint32 = 1 << 3
	clientLocalFiles                 uint32 = 1 << 7
	clientIgnoreSpace                uint32 = 1 << 8
	clientProtocol41                 uint32 = 1 << 9
	clientInteractive                uint32 = 1 << 10
	clientSSL                        uint32 = 1 << 11
	clientTransactions               uint32 = 1 << 13
	clientSecureConnection           uint32 = 1 << 15
	clientMultiStatements            uint32 = 1 << 16
	clientMultiResults               uint32 = 1 << 17
	clientPSMultiResults             uint32 = 1 << 18
	clientPluginAuth                 uint32 = 1 << 19
	clientConnectAttrs               uint32 = 1 << 20
	clientPluginAuthLenencClientData uint32 = 1 << 21
)

// Commands, which MySQL calls COM_….
const (
	comQuit             byte = 0x01
	comInitDB           byte = 0x02
	comQuery            byte = 0x03
	comFieldList        byte = 0x04
	comShutdown         byte = 0x08
	comStatistics       byte = 0x09
	comProcessInfo      byte = 0x0a
	comProcessKill      byte = 0x0c
	comPing             byte = 0x0e
	comChangeUser       byte = 0x11
	comBinlogDump       byte = 0x12
	comStmtPrepare      byte = 0x16
	comStmtExecute      byte = 0x17
	comStmtSendLongData byte = 0x18
	comStmtClose        byte = 0x19
	comStmtReset        byte = 0x1a
	comSetOption        byte = 0x1b
	comStmtFetch        byte = 0x1c
	comResetConnection  byte = 0x1f
)

// Flags of a session, which MySQL calls SERVER_STATUS_….
const (
	statusAutocommit         uint16 = 1 << 1
	statusNoBackslashEscapes uint16 = 1 << 9
)
