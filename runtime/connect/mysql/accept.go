package mysql

import (
	"encoding/binary"
	"errors"
	"io"
)

// options contains what a driver can choose when it logs in.
type options struct {
	capabilities uint32 // of those in chosen
	charset      byte
	database     string
}

// wish is the login of a driver.
type wish struct {
	options
	user, method string
	password     bool // it is not empty
}

const loginCapabilities = clientProtocol41 | clientSecureConnection

// accept reads the login of a driver, with any user and password. It also returns the
// sequence number of the next packet to the driver.
func accept(guest io.ReadWriter, in io.Reader, g *greeting, hostTLS bool) (*wish, byte, error) {
	if err := writePacket(guest, 0, g.payload(hostTLS)...); err != nil {
		return nil, 0, err
	}
	packet, sequence, err := readPacket(in)
	if err == nil && hostTLS && len(packet) == 32 && binary.LittleEndian.Uint32(packet)&clientSSL != 0 {
		// The driver asks for TLS, which does nothing in this guest.
		packet, sequence, err = readPacket(in)
	}
	if err != nil {
		return nil, 0, err
	}
	w, err := parseLogin(packet)
	if err != nil {
		return nil, 0, err
	}
	switch {
	case w.method == methodNative || w.method == "":
	case w.method == methodCachingSHA2:
		if w.password {
			sequence++
			err = writePacket(guest, sequence, answerMoreAuth, fastLogin)
		}
	default:
		change := append([]byte{answerEOF}, methodNative...)
		change = append(append(append(change, 0), g.salt[:saltBytes]...), 0)
		if err := writePacket(guest, sequence+1, change...); err != nil {
			return nil, 0, err
		}
		sequence, err = skipPacket(in)
	}
	return w, sequence + 1, err
}

// skipPacket reads a short packet that can be empty.
func skipPacket(r io.Reader) (byte, error) {
	var h header
	if _, err := io.ReadFull(r, h[:]); err != nil {
		return 0, err
	}
	if h.length() > maxPacket {
		return 0, errMalformed
	}
	_, err := io.CopyN(io.Discard, r, h.length())
	return h[3], err
}

var errOldDriver = errors.New("the driver is too old: use one for MySQL 5.7 or newer")

// parseLogin reads the answer of a driver to the greeting.
func parseLogin(packet []byte) (*wish, error) {
	f := &fields{rest: packet}
	capabilities := binary.LittleEndian.Uint32(f.take(4))
	if capabilities&loginCapabilities != loginCapabilities {
		return nil, errOldDriver
	}
	f.take(4) // largest packet
	w := &wish{options: options{capabilities: capabilities & chosen, charset: f.take(1)[0]}}
	f.take(23) // reserved
	w.user = f.text()
	if capabilities&clientPluginAuthLenencClientData != 0 {
		w.password = len(f.sized()) > 1
	} else {
		w.password = len(f.take(int(f.take(1)[0]))) > 1
	}
	if capabilities&clientConnectWithDB != 0 && len(f.rest) > 0 {
		w.database = f.text()
	}
	if capabilities&clientPluginAuth != 0 && len(f.rest) > 0 {
		w.method = f.text()
	}
	if f.failed {
		return nil, errMalformed
	}
	return w, nil
}
