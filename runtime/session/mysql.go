package session

import (
	"bytes"
	"errors"
	"slices"
	"strings"
)

// mysql follows a session with MySQL or MariaDB.
type mysql struct {
	Login []byte `json:"login"` // the driver's packets, which the host accepts again
	// Setup has the commands that have changed the session, each once.
	Setup [][]byte `json:"setup,omitempty"`

	out      splitter
	loggedIn bool
	locked   bool
	complex  bool // the session has state that Setup does not restore
}

const (
	mysqlHead     = 4 // bytes: the length and the sequence number
	mysqlInitDB   = 0x02
	mysqlQuery    = 0x03
	mysqlPing     = 0x0e
	mysqlPrepare  = 0x16
	mysqlMaxSetup = 64
)

func mysqlSize(head []byte) (int, bool) {
	return int(head[0]) | int(head[1])<<8 | int(head[2])<<16, true
}

func isMySQLGreeting(p []byte) bool {
	return len(p) >= mysqlHead && strings.HasPrefix("\x00\x00\x00\x0a", string(p[1:min(len(p), 5)]))
}

func (m *mysql) sent(p []byte) {
	for len(p) > 0 {
		var packet []byte
		switch packet, p = m.out.next(p, mysqlHead, mysqlSize); {
		case packet == nil:
		case packet[3] == 0 && len(packet) > mysqlHead:
			m.loggedIn = true
			m.command(packet)
		case !m.loggedIn && len(m.Login) < maxKept:
			m.Login = append(m.Login, packet...)
		}
	}
}

func (m *mysql) command(packet []byte) {
	const start = 4 << 10
	kind, text := packet[mysqlHead], strings.ToLower(strings.Trim(string(packet[mysqlHead+1:min(len(packet), start)]), " \t\r\n;"))
	for strings.HasPrefix(text, "/*") && !strings.HasPrefix(text, "/*!") {
		_, text, _ = strings.Cut(text, "*/")
		text = strings.TrimSpace(text)
	}
	has := func(find func(string, string) bool, parts ...string) bool {
		return kind == mysqlQuery && slices.ContainsFunc(parts, func(part string) bool { return find(text, part) })
	}
	switch {
	case has(strings.HasPrefix, "lock table", "select get_lock(", "do get_lock("):
		m.locked = true
	case has(strings.HasPrefix, "unlock table", "select release_", "do release_"):
		m.locked = false
	case has(strings.HasPrefix, "set transaction", "set global", "set @@global", "set persist", "set password", "set statement"):
	case kind == mysqlInitDB, has(strings.HasPrefix, "set", "use") && !has(strings.Contains, "(", ";") && !hasVariable(text) && len(packet) < start:
		m.Setup = append(slices.DeleteFunc(m.Setup, func(old []byte) bool { return bytes.Equal(old, packet) }), bytes.Clone(packet))
		if len(m.Setup) > mysqlMaxSetup {
			m.Setup, m.complex = nil, true
		}
	case kind == mysqlPrepare, has(strings.HasPrefix, "set", "use", "prepare", "create temporary", "/*!"), has(strings.Contains, " into @", ":="):
		m.complex = true
	}
}

func hasVariable(sql string) bool { return strings.Count(sql, "@") > 2*strings.Count(sql, "@@") }

// exchange sends packets, and returns the packet that says that they have succeeded.
func (*mysql) exchange(c Conn, packets []byte) ([]byte, error) {
	const ok, failed = 0x00, 0xff
	var in splitter
	var packet, p []byte
	var err error
	for unsent := packets; err == nil; unsent, p, err = c.Transfer(unsent) {
		for len(p) > 0 {
			if packet, p = in.next(p, mysqlHead, mysqlSize); len(packet) > mysqlHead && packet[mysqlHead] == failed {
				return nil, ErrLost
			}
			if len(p) == 0 && len(packet) > mysqlHead+4 && packet[mysqlHead] == ok {
				return packet, nil
			}
			if packets[3] == 0 { // only a login has further packets
				return nil, ErrLost
			}
		}
	}
	return nil, ErrLost
}

func (m *mysql) save(s *Session) error {
	if len(m.Login) < 32 || m.Login[3] != 1 { // another protocol
		s.Lost = true
		return nil
	}
	ok, err := m.exchange(s.Conn, []byte{1, 0, 0, 0, mysqlPing})
	switch s.Lost = m.complex; {
	case err != nil:
		return err
	case ok[mysqlHead+3]&1 != 0: // the status follows two numbers that are 0
		return errTransaction
	case m.locked:
		return errors.New("a task cannot wait while it holds a lock in MySQL: release it first")
	}
	return nil
}

func (m *mysql) reopen(s *Session) error {
	m.loggedIn = true
	err := s.Conn.Open(s.Request)
	for _, packets := range append([][]byte{m.Login}, m.Setup...) {
		if err != nil || len(packets) < mysqlHead {
			return ErrLost
		}
		_, err = m.exchange(s.Conn, packets)
	}
	return err
}
