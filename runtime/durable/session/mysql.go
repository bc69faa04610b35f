package session

import (
	"bytes"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// mysql follows a session with MySQL or MariaDB.
type mysql struct {
	Login []byte `json:"login"` // the driver's packets, which the host accepts again
	// Setup has the commands that have changed the session, each once.
	Setup    [][]byte `json:"setup,omitempty"`
	InsertID string   `json:"insert_id,omitempty"` // LAST_INSERT_ID(), unless it is 0

	out              splitter
	loggedIn         bool
	locks            map[string]bool // by their names as in the statements; "" for tables
	unrestorable     bool            // the session has state that Setup does not restore
	nextTxConfigured bool            // it has settings for its next transaction
	foundRowsPending bool            // its last statement has counted rows for the next one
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
	if m.locks == nil {
		m.locks = map[string]bool{}
	}
	for len(p) > 0 {
		var packet []byte
		packet, p = m.out.next(p, mysqlHead, mysqlSize)
		switch {
		case packet == nil:
		case packet[3] == 0 && len(packet) > mysqlHead:
			m.loggedIn = true
			m.command(packet)
		case !m.loggedIn && len(m.Login) < maxKept:
			m.Login = append(m.Login, packet...)
		}
	}
}

// command tracks how a command changes the session. Only a setting with a constant value goes into
// Setup, because any other could have a different effect when it is repeated after a wait.
func (m *mysql) command(packet []byte) {
	const start = 4 << 10
	kind, raw := packet[mysqlHead], strings.ToLower(string(packet[mysqlHead+1:min(len(packet), start)]))
	m.foundRowsPending = strings.HasPrefix(strings.TrimSpace(raw), "select") && strings.Contains(raw, "sql_calc_found_rows")
	if kind == mysqlQuery && isPlain(raw) && !strings.Contains(raw, "@") {
		return
	}
	text := mysqlCode(raw)
	has := func(find func(string, string) bool, parts ...string) bool {
		return kind == mysqlQuery && slices.ContainsFunc(parts, func(part string) bool { return find(text, part) })
	}
	if has(strings.Contains, "_lock") {
		m.namedLocks(raw)
	}
	if has(strings.HasPrefix, "commit", "rollback") {
		m.nextTxConfigured = false
	}
	isConstant := !has(strings.Contains, "(", ";", "insert_id") && !hasVariable(text)
	isRepeatable := has(strings.HasPrefix, "set", "use") && isConstant && len(packet) < start
	switch {
	case has(strings.HasPrefix, "lock table"), has(strings.HasSuffix, "with read lock"):
		m.locks[""] = true
	case has(strings.HasPrefix, "unlock table"):
		delete(m.locks, "")
	case has(strings.HasPrefix, "set transaction", "set @@tx_", "set @@transaction_"):
		m.nextTxConfigured = true
		setsSeveral := has(strings.Contains, "=") && has(strings.Contains, ",")
		if setsSeveral || has(strings.Contains, ";") {
			m.unrestorable = true
		}
	case has(strings.HasPrefix, "set global", "set @@global", "set persist", "set password", "set statement"):
	case kind == mysqlInitDB, isRepeatable:
		m.Setup = append(slices.DeleteFunc(m.Setup, func(old []byte) bool { return bytes.Equal(old, packet) }), bytes.Clone(packet))
		if len(m.Setup) > mysqlMaxSetup {
			m.Setup, m.unrestorable = nil, true
		}
	case kind == mysqlPrepare, has(strings.HasPrefix, "set", "use", "prepare", "/*!", "call", "execute", "begin not atomic"),
		kind == mysqlQuery && hasVariable(text), has(strings.Contains, " temporary table ", "; set ", "; use ", "; lock ", "; call"):
		m.unrestorable = true
	}
}

var mysqlLock = regexp.MustCompile(`(get|release|release_all)_locks?\s*\(\s*([^,)\s]*)`)

func (m *mysql) namedLocks(sql string) {
	for _, call := range mysqlLock.FindAllStringSubmatch(sql, -1) {
		if call[1] != "get" {
			maps.DeleteFunc(m.locks, func(name string, _ bool) bool { return name == call[2] || call[1] == "release_all" && name != "" })
		} else if len(m.locks) < mysqlMaxSetup {
			m.locks[call[2]] = true
		}
	}
}

var mysqlText = regexp.MustCompile(`(?s)(#|-- )[^\n]*|/\*[^!].*?\*/|'(\\.|[^'\\])*'?|"(\\.|[^"\\])*"?|\x60[^\x60]*\x60`)

// mysqlCode returns a statement without its comments and quoted texts, and with single spaces.
func mysqlCode(sql string) string {
	sql = strings.ReplaceAll(mysqlText.ReplaceAllLiteralString(sql, " "), ";", "; ")
	return strings.Trim(strings.Join(strings.Fields(sql), " "), "; ")
}

func hasVariable(sql string) bool { return strings.Count(sql, "@") > 2*strings.Count(sql, "@@") }

// exchange sends packets, and waits until they have succeeded.
func (*mysql) exchange(c Conn, packets []byte) error {
	const ok, failed = 0x00, 0xff
	var in splitter
	var packet, p []byte
	var err error
	for unsent := packets; err == nil; unsent, p, err = c.Transfer(unsent) {
		for len(p) > 0 {
			packet, p = in.next(p, mysqlHead, mysqlSize)
			if len(packet) > mysqlHead && packet[mysqlHead] == failed {
				return ErrLost
			}
			if len(p) == 0 && len(packet) > mysqlHead+4 && packet[mysqlHead] == ok {
				return nil
			}
			if packets[3] == 0 { // only a login has further packets
				return ErrLost
			}
		}
	}
	return ErrLost
}

// mysqlRoundTrip sends packets and a ping. It returns all that arrives before the answer to the ping, and whether a transaction is open.
func mysqlRoundTrip(c Conn, out []byte) (in []byte, open bool, err error) {
	const pong, pongSize = "\x07\x00\x00\x01\x00\x00\x00", 11 // the status and the number of warnings follow
	for out = append(out, 1, 0, 0, 0, mysqlPing); len(in) < pongSize || !bytes.HasPrefix(in[len(in)-pongSize:], []byte(pong)); {
		unsent, p, err := c.Transfer(out)
		out, in = unsent, append(in, p...)
		if err != nil || len(in) > maxUnread {
			return nil, false, ErrLost
		}
	}
	return in[:len(in)-pongSize], in[len(in)-pongSize+len(pong)]&1 != 0, nil
}

// mysqlStatement returns the packet for a statement of less than 255 bytes.
func mysqlStatement(sql string) []byte {
	return append([]byte{byte(len(sql) + 1), 0, 0, 0, mysqlQuery}, sql...)
}

var (
	mysqlInsertID  = regexp.MustCompile(`<id>0?(\d*)<`)
	mysqlLooksBack = regexp.MustCompile(`(?i)\b(row_count|found_rows)\s*\(`) // at the previous statement, which a new session lacks
)

// save prepares the session for a wait, during which its connection is closed. Closing would silently
// roll back a transaction or release a lock, so those are errors. Any other state that a new
// connection cannot restore only marks the session as lost, because the task may never use it again.
func (m *mysql) save(s *Session) error {
	if len(m.Login) < 32 || m.Login[3] != 1 { // another protocol
		s.Lost = true
		return nil
	}
	rows, open, err := mysqlRoundTrip(s.Conn, nil) // those that the driver has not read yet
	s.Unread = append(s.Unread, rows...)
	s.Lost = m.unrestorable || m.foundRowsPending
	switch {
	case err != nil:
		return err
	case open:
		return errTransaction
	case m.nextTxConfigured:
		return errors.New("a task cannot wait after SET TRANSACTION: commit or roll back first, or use SET SESSION TRANSACTION")
	case len(m.locks) > 0:
		return errors.New("a task cannot wait while it holds a lock in MySQL: release it first")
	case s.Lost:
		return nil
	}
	rows, _, err = mysqlRoundTrip(s.Conn, mysqlStatement("SELECT CAST(CONCAT('<id>', LAST_INSERT_ID(), '<') AS BINARY) AS id LIMIT 1"))
	found := mysqlInsertID.FindSubmatch(rows)
	s.Lost = found == nil
	if !s.Lost {
		m.InsertID = string(found[1])
	}
	return err
}

func (m *mysql) reopen(s *Session) error {
	m.loggedIn = true
	err := s.Conn.Open(s.Request)
	for _, packets := range append([][]byte{m.Login}, m.Setup...) {
		if err != nil || len(packets) < mysqlHead {
			return ErrLost
		}
		err = m.exchange(s.Conn, packets)
	}
	if err == nil && m.InsertID != "" {
		err = m.exchange(s.Conn, mysqlStatement("DO LAST_INSERT_ID("+m.InsertID+")"))
	}
	return err
}
