package session

import "bytes"

// A packet of MySQL starts with the length of its payload in three bytes, little-endian, and a sequence number.
// That number is 0 in the server's greeting and in the first packet of each command.
const mysqlHeaderSize = 4

// First bytes of commands, which MySQL calls COM_….
const (
	comInitDB      = 0x02
	comQuery       = 0x03
	comPing        = 0x0e
	comStmtPrepare = 0x16
)

// First bytes of answers.
const (
	mysqlOK    = 0x00
	mysqlError = 0xff
)

func measureMySQL(header []byte) (payloadSize int, keep bool) {
	return int(header[0]) | int(header[1])<<8 | int(header[2])<<16, true
}

func mysqlSequence(packet []byte) byte { return packet[3] }

// isMySQLGreeting recognizes the first bytes from a server, even if only the header has arrived.
func isMySQLGreeting(p []byte) bool {
	const protocolVersion = 10
	if len(p) < mysqlHeaderSize {
		return false
	}
	size, _ := measureMySQL(p)
	versionFits := len(p) == mysqlHeaderSize || p[mysqlHeaderSize] == protocolVersion
	return size < 256 && mysqlSequence(p) == 0 && versionFits
}

// isMySQLLogin reports whether packets can start with a driver's response to the greeting.
func isMySQLLogin(packets []byte) bool {
	const minSize = 32
	return len(packets) >= minSize && mysqlSequence(packets) == 1
}

// mysqlCommand returns the packet for a command whose argument has less than 255 bytes.
func mysqlCommand(command byte, argument string) []byte {
	return append([]byte{byte(1 + len(argument)), 0, 0, 0, command}, argument...)
}

// mysqlExpectOK sends a command or a login, and waits for the server's OK. Any failure is ErrLost.
func mysqlExpectOK(c Conn, packets []byte) error {
	const minOKSize = 5 // the type, the affected rows, the insert id and two bytes of status
	isCommand := mysqlSequence(packets) == 0
	var in splitter
	for {
		unsent, received, err := c.Transfer(packets)
		if err != nil {
			return ErrLost
		}
		packets = unsent
		for len(received) > 0 {
			var packet []byte
			packet, received = in.next(received, mysqlHeaderSize, measureMySQL)
			payload := skip(packet, mysqlHeaderSize)
			switch {
			case len(payload) > 0 && payload[0] == mysqlError:
				return ErrLost
			case len(payload) >= minOKSize && payload[0] == mysqlOK && len(received) == 0:
				return nil
			case isCommand: // only a login has other packets before its OK
				return ErrLost
			}
		}
	}
}

// mysqlSendAndPing sends packets and a ping, and returns all that arrives before the answer to the ping. That answer has a
// known form, so it shows where the others end without decoding them.
func mysqlSendAndPing(c Conn, out []byte) (in []byte, inTransaction bool, err error) {
	const (
		pongStart           = "\x07\x00\x00\x01" + "\x00\x00\x00" // a header, and OK without affected rows or an insert id
		pongSize            = len(pongStart) + 4                  // with the status and the number of warnings
		statusInTransaction = 1 << 0
	)
	out = append(out, mysqlCommand(comPing, "")...)
	for {
		var received []byte
		out, received, err = c.Transfer(out)
		in = append(in, received...)
		if err != nil || len(in) > maxUnread {
			return nil, false, ErrLost
		}
		if end := len(in) - pongSize; end >= 0 && bytes.HasPrefix(in[end:], []byte(pongStart)) {
			status := in[end+len(pongStart)]
			return in[:end], status&statusInTransaction != 0, nil
		}
	}
}
