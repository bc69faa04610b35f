package mysql

import (
	"encoding/binary"
	"strings"
)

const (
	// always has the capabilities that the host uses for every connection. None of
	// those that change the format of answers is among them, so that the answers suit
	// all drivers.
	always = clientLongPassword | clientLongFlag | clientProtocol41 | clientTransactions |
		clientSecureConnection | clientMultiResults | clientPSMultiResults | clientPluginAuth
	// chosen has the capabilities that the driver of the task decides about.
	chosen = clientFoundRows | clientLocalFiles | clientMultiStatements | clientIgnoreSpace | clientInteractive
	// offered has the capabilities that only concern the driver's login.
	offered = clientConnectWithDB | clientConnectAttrs | clientPluginAuthLenencClientData

	// sessionStatus has the flags that describe a session, not its last query. The last one is ANSI_QUOTES in MariaDB.
	sessionStatus = statusAutocommit | statusNoBackslashEscapes | 1<<15

	saltBytes = 20
)

// greeting is the first packet of a server.
type greeting struct {
	version      string
	thread       uint32
	capabilities uint32
	charset      byte
	status       uint16
	method       string // to log in
	salt         []byte
}

// parseGreeting reads a server's first packet.
func parseGreeting(packet []byte) (*greeting, error) {
	if packet[0] == answerError {
		return nil, parseError(packet)
	}
	f := &fields{rest: packet}
	if protocol := f.take(1)[0]; protocol != protocolVersion {
		return nil, errMalformed
	}
	g := &greeting{version: f.text(), thread: binary.LittleEndian.Uint32(f.take(4))}
	g.salt = append(g.salt, f.take(8)...)
	f.take(1)
	low := binary.LittleEndian.Uint16(f.take(2))
	g.charset = f.take(1)[0]
	g.status = binary.LittleEndian.Uint16(f.take(2))
	g.capabilities = uint32(low) | uint32(binary.LittleEndian.Uint16(f.take(2)))<<16
	salt := int(f.take(1)[0])
	f.take(10) // reserved
	g.salt = append(g.salt, f.take(max(13, salt-8))...)
	g.salt = g.salt[:len(g.salt)-1] // a zero
	g.method = methodNative
	if g.capabilities&clientPluginAuth != 0 {
		g.method = f.text()
	}
	if f.failed {
		return nil, errMalformed
	}
	if missing := (always &^ clientLongPassword) &^ g.capabilities; missing != 0 {
		return nil, denied("the server has version %.40s: tasks need MySQL 5.7, MariaDB 10.2 or newer", g.version)
	}
	return g, nil
}

// name returns the name and the version of the server, such as "MariaDB 10.11.6".
func (g *greeting) name() string {
	version := strings.TrimPrefix(g.version, "5.5.5-") // for drivers that know only MySQL
	number, rest, _ := strings.Cut(version, "-")
	if strings.Contains(rest, "MariaDB") {
		return "MariaDB " + number
	}
	return "MySQL " + version
}

// payload returns the greeting for the driver of a task.
func (g *greeting) payload(hostTLS bool) []byte {
	capabilities := always | offered | g.capabilities&chosen
	if hostTLS {
		capabilities |= clientSSL
	}
	b := append([]byte{protocolVersion}, g.version...)
	b = binary.LittleEndian.AppendUint32(append(b, 0), g.thread)
	b = append(append(b, g.salt[:8]...), 0)
	b = binary.LittleEndian.AppendUint16(b, uint16(capabilities&0xffff))
	b = binary.LittleEndian.AppendUint16(append(b, g.charset), g.status)
	b = binary.LittleEndian.AppendUint16(b, uint16(capabilities>>16))
	b = append(append(b, saltBytes+1), make([]byte, 10)...)
	b = append(append(b, g.salt[8:saltBytes]...), 0)
	return append(append(b, g.offeredMethod()...), 0)
}

// offeredMethod returns the login method for drivers: that of the server if it is usual,
// because the drivers for this server know it.
func (g *greeting) offeredMethod() string {
	if g.method == methodCachingSHA2 {
		return g.method
	}
	return methodNative
}
