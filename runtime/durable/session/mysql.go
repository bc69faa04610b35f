package session

import (
	"bytes"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// mysql tracks a session with MySQL or MariaDB. It records the driver's commands that change the session, and repeats them
// on a new stream. For example:
//
//	SET time_zone = '+00:00'   is repeated after a wait
//	SET @n = 1                 sets a user variable, which is never restored, so the connection is lost at a wait
//	SELECT GET_LOCK('a', 10)   makes a wait fail until the lock is released
type mysql struct {
	Login []byte `json:"login"` // the driver's packets, which are replayed to log in on a new stream
	// Setup has the commands that have changed the session, each once.
	Setup    [][]byte `json:"setup,omitempty"`
	InsertID string   `json:"insert_id,omitempty"` // LAST_INSERT_ID(), unless it is 0

	out              splitter
	loggedIn         bool
	locks            map[string]bool // by their names as in the statements, or tableLocks
	unrestorable     bool            // the session has state that Setup does not restore
	nextTxConfigured bool            // it has settings for its next transaction
	foundRowsPending bool            // its last statement has counted rows for the next one
}

const (
	mysqlMaxSetup     = 64
	mysqlMaxLocks     = 64
	mysqlMaxInspected = 4 << 10 // bytes at the start of a command
	tableLocks        = ""      // the key in locks for all locks on tables
)

// sent tracks bytes from the driver. All packets before its first command belong to the login.
func (m *mysql) sent(p []byte) {
	if m.locks == nil {
		m.locks = map[string]bool{}
	}
	for len(p) > 0 {
		var packet []byte
		packet, p = m.out.next(p, mysqlHeaderSize, measureMySQL)
		switch {
		case packet == nil:
		case mysqlSequence(packet) == 0 && len(packet) > mysqlHeaderSize:
			m.loggedIn = true
			m.trackCommand(packet)
		case !m.loggedIn && len(m.Login) < maxKept:
			m.Login = append(m.Login, packet...)
		}
	}
}

// trackCommand tracks how a command changes the session.
func (m *mysql) trackCommand(packet []byte) {
	sql := strings.ToLower(string(packet[mysqlHeaderSize+1 : min(len(packet), mysqlMaxInspected)]))
	m.foundRowsPending = strings.HasPrefix(strings.TrimSpace(sql), "select") && strings.Contains(sql, "sql_calc_found_rows")
	switch packet[mysqlHeaderSize] {
	case comInitDB:
		m.addSetup(packet)
	case comStmtPrepare:
		m.unrestorable = true
	case comQuery:
		if !isPlain(sql) || strings.Contains(sql, "@") {
			m.trackQuery(packet, sql)
		}
	}
}

// trackQuery tracks a query, given the start of its SQL in lower case. Only a setting with a constant value goes into
// Setup, because any other could have a different effect when it is repeated after a wait.
func (m *mysql) trackQuery(packet []byte, sql string) {
	code := mysqlCode(sql)
	if strings.Contains(code, "_lock") {
		m.trackNamedLocks(sql)
	}
	if hasAnyPrefix(code, "commit", "rollback") {
		m.nextTxConfigured = false
	}
	isSetting := hasAnyPrefix(code, "set", "use")
	isConstant := !containsAny(code, "(", ";", "insert_id") && !hasUserVariable(code)
	switch {
	case strings.HasPrefix(code, "lock table"), strings.HasSuffix(code, "with read lock"):
		m.locks[tableLocks] = true
	case strings.HasPrefix(code, "unlock table"):
		delete(m.locks, tableLocks)
	case hasAnyPrefix(code, "set transaction", "set @@tx_", "set @@transaction_"):
		m.nextTxConfigured = true
		setsSeveral := strings.Contains(code, "=") && strings.Contains(code, ",")
		if setsSeveral || strings.Contains(code, ";") {
			m.unrestorable = true
		}
	case hasAnyPrefix(code, "set global", "set @@global", "set persist", "set password", "set statement"):
		// These apply to the server or to one statement, and must not be repeated. What follows them may apply to the session.
		if strings.Contains(code, ";") || strings.Contains(code, ",") && !strings.HasPrefix(code, "set statement") {
			m.unrestorable = true
		}
	case isSetting && isConstant && len(packet) < mysqlMaxInspected:
		m.addSetup(packet)
	case isSetting, mayLeaveState(code):
		m.unrestorable = true
	}
}

// mayLeaveState reports whether a query that does not start with a setting may still change the session.
func mayLeaveState(code string) bool {
	runsUnknownCode := hasAnyPrefix(code, "/*!", "call", "execute", "begin not atomic")
	createsObject := strings.HasPrefix(code, "prepare") || strings.Contains(code, " temporary table ")
	changesInLaterStatement := containsAny(code, "; set ", "; use ", "; lock ", "; call")
	return runsUnknownCode || createsObject || changesInLaterStatement || hasUserVariable(code)
}

// addSetup appends a command to Setup. A repeated command moves to the end, so that the last value of a setting wins.
func (m *mysql) addSetup(packet []byte) {
	m.Setup = slices.DeleteFunc(m.Setup, func(old []byte) bool { return bytes.Equal(old, packet) })
	m.Setup = append(m.Setup, bytes.Clone(packet))
	if len(m.Setup) > mysqlMaxSetup {
		m.Setup = nil
		m.unrestorable = true
	}
}

// mysqlLockCall captures the verb and the first argument of GET_LOCK, RELEASE_LOCK and RELEASE_ALL_LOCKS.
var mysqlLockCall = regexp.MustCompile(`(get|release|release_all)_locks?\s*\(\s*([^,)\s]*)`)

// trackNamedLocks updates locks from the SQL alone. It cuts a name at its first space or comma, and does not count repeated GET_LOCK calls.
// checkHiddenLocks finds what it misses.
func (m *mysql) trackNamedLocks(sql string) {
	for _, call := range mysqlLockCall.FindAllStringSubmatch(sql, -1) {
		verb, name := call[1], call[2]
		if verb == "get" {
			if len(m.locks) < mysqlMaxLocks {
				m.locks[name] = true
			}
			continue
		}
		delete(m.locks, name)
		if verb == "release_all" {
			maps.DeleteFunc(m.locks, func(held string, _ bool) bool { return held != tableLocks })
		}
	}
}

// mysqlCommentOrString accepts a string without its closing quote, because the query may be truncated.
var mysqlCommentOrString = regexp.MustCompile(`(?s)` + strings.Join([]string{
	`(#|-- )[^\n]*`,
	`/\*[^!].*?\*/`, // the server executes comments that start with /*!
	`'(\\.|[^'\\])*'?`,
	`"(\\.|[^"\\])*"?`,
	"`[^`]*`",
}, "|"))

// mysqlCode returns a query without its comments and quoted strings. One space separates words, and follows each inner semicolon.
func mysqlCode(sql string) string {
	sql = mysqlCommentOrString.ReplaceAllLiteralString(sql, " ")
	sql = strings.ReplaceAll(sql, ";", "; ")
	sql = strings.Join(strings.Fields(sql), " ")
	return strings.Trim(sql, "; ")
}

// hasUserVariable reports whether code has an @name. System variables, written @@name, do not count.
func hasUserVariable(code string) bool { return strings.Count(code, "@") > 2*strings.Count(code, "@@") }

func hasAnyPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(s, prefix) })
}

func containsAny(s string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(s, part) })
}

var (
	mysqlInsertID = regexp.MustCompile(`<id>0?(\d*)<`)
	// mysqlLooksBack matches SQL that asks about the previous statement. A new session has none, so Session.Reopen returns ErrLost.
	mysqlLooksBack = regexp.MustCompile(`(?i)\b(row_count|found_rows)\s*\(`)
)

// save prepares the session for a wait, during which its connection is closed. Closing would silently
// roll back a transaction or release a lock, so those are errors. Any other state that a new
// connection cannot restore only marks the session as lost, because the task may never use it again.
func (m *mysql) save(s *Session) error {
	if !isMySQLLogin(m.Login) { // another protocol
		s.Lost = true
		return nil
	}
	rows, inTransaction, err := mysqlSendAndPing(s.Conn, nil) // those that the driver has not read yet
	s.Unread = append(s.Unread, rows...)
	s.Lost = m.unrestorable || m.foundRowsPending
	switch {
	case err != nil:
		return err
	case inTransaction:
		return errTransaction
	case m.nextTxConfigured:
		return errors.New("a task cannot wait after SET TRANSACTION: commit or roll back first, or use SET SESSION TRANSACTION")
	case len(m.locks) > 0:
		return errors.New("a task cannot wait while it holds a lock in MySQL: release it first")
	}
	if err := checkHiddenLocks(s); err != nil || s.Lost {
		return err
	}
	// The tags let us find the value without decoding a result set.
	rows, _, err = mysqlSendAndPing(s.Conn, mysqlCommand(comQuery, "SELECT CAST(CONCAT('<id>', LAST_INSERT_ID(), '<') AS BINARY) AS id LIMIT 1"))
	found := mysqlInsertID.FindSubmatch(rows)
	s.Lost = found == nil
	if !s.Lost {
		m.InsertID = string(found[1])
	}
	return err
}

// checkHiddenLocks asks the server for named locks that the statements did not show, because they were taken twice
// or in a procedure. The only way to count them is to release them, which closing the connection would do as well.
// A server that lacks this function answers with an error, which counts as no locks.
func checkHiddenLocks(s *Session) error {
	rows, _, err := mysqlSendAndPing(s.Conn, mysqlCommand(comQuery, "SELECT CAST(CONCAT('<held>', RELEASE_ALL_LOCKS() > 0) AS BINARY) AS held LIMIT 1"))
	if bytes.Contains(rows, []byte("<held>1")) {
		return errors.New("a task cannot wait while it holds a lock in MySQL, and has now lost it: call RELEASE_LOCK once for each GET_LOCK")
	}
	return err
}

// reopen repeats the login and Setup on a new stream, and restores LAST_INSERT_ID().
func (m *mysql) reopen(s *Session) error {
	m.loggedIn = true
	err := s.Conn.Open(s.Request)
	for _, packets := range append([][]byte{m.Login}, m.Setup...) {
		if err != nil || len(packets) < mysqlHeaderSize {
			return ErrLost
		}
		err = mysqlExpectOK(s.Conn, packets)
	}
	if err == nil && m.InsertID != "" {
		err = mysqlExpectOK(s.Conn, mysqlCommand(comQuery, "DO LAST_INSERT_ID("+m.InsertID+")"))
	}
	return err
}
