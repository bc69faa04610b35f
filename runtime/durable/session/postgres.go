package session

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/sdk/abi"
)

// postgres follows a session with PostgreSQL. The letters of messages are in "Message Formats" of its manual.
type postgres struct {
	Startup []byte `json:"startup"` // the driver's message, which the host accepts again
	// Setup has statements that restore the session.
	Setup [][]byte `json:"setup,omitempty"`
	// Prepared has the message Parse of each statement, by its name.
	Prepared map[string][]byte `json:"prepared,omitempty"`
	// Settings has the names of the user's own settings.
	Settings []string `json:"settings,omitempty"`
	// ExactlyOnce reports that a login has shown the option exactly_once.
	ExactlyOnce bool `json:"exactly_once,omitempty"`

	traffic
	// changed reports that Setup can be out of date, and local that the transaction has its own settings.
	// called reports that the transaction has called stored code, whose lasting changes show only at its end.
	changed, local, called bool
	computed               bool            // the driver has made a setting with a computed name
	functions              map[string]bool // the words that it has sent before a parenthesis
}

// traffic is the state of one stream.
type traffic struct {
	out, in     splitter
	status      byte   // of the transaction, at the last ReadyForQuery; 0 before the first
	unanswered  int    // number of these that are still to come
	markerTable string // see abi.ExactlyOnceParameter
	extended    bool   // the last statement was a prepared one
	oldStrings  bool   // a backslash counts in all quoted texts
	held        []byte // see CommitMarkers.Hold
	scanned     int    // bytes of held that do not end a request
	ended       bool   // the reason for the end of the stream is known
	outage      Outage
}

const (
	head          = 5 // bytes: the letter and the length
	idle          = 'I'
	inTransaction = 'T'
	flush         = 'H'
	terminate     = "X\x00\x00\x00\x04"
	maxPrepared   = 1000
	maxSettings   = 100
	maxFunctions  = 10_000
	maxUnread     = 64 << 20
)

// isPostgresStart recognizes the messages that start a session, or ask for encryption.
func isPostgresStart(p []byte) bool {
	return len(p) >= 8 && string(p[:2]) == "\x00\x00" && (string(p[4:6]) == "\x00\x03" || string(p[4:6]) == "\x04\xd2")
}

func size(message []byte) int { return int(binary.BigEndian.Uint32(message[1:])) + 1 }

// messages yields the complete messages at the start of b.
func messages(b []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for len(b) >= head && size(b) >= head && size(b) <= len(b) && yield(b[:size(b)]) {
			b = b[size(b):]
		}
	}
}

func message(letter byte, body string) []byte {
	return append(binary.BigEndian.AppendUint32([]byte{letter}, uint32(len(body)+head-1)), body...)
}

// texts returns the first two texts of a message.
func texts(message []byte) (first, second string) {
	a, rest, _ := bytes.Cut(message[min(head, len(message)):], []byte{0})
	b, _, _ := bytes.Cut(rest, []byte{0})
	return string(a), string(b)
}

func (pg *postgres) sent(p []byte) {
	var m []byte
	for len(p) > 0 && pg.Startup == nil { // these messages have no letter
		m, p = pg.out.next(p, 8, func(h []byte) (int, bool) { return int(binary.BigEndian.Uint32(h)) - 8, true })
		if m != nil && m[4] == 0 {
			pg.Startup, pg.unanswered = bytes.Clone(m), 1
		}
	}
	for len(p) > 0 {
		m, p = pg.out.next(p, head, func(h []byte) (int, bool) { return size(h) - head, h[0] != 'd' })
		if m != nil {
			pg.follow(m)
		}
	}
}

// follow follows a message of the driver, which can lack its end. It returns the statements that the message runs.
func (pg *postgres) follow(m []byte) (list []statement) {
	first, second := texts(m)
	switch m[0] {
	case 'Q':
		list, pg.extended = pg.statements(first), false
		delete(pg.Prepared, "")
		pg.unanswered++
	case 'F':
		list = []statement{{}}
		pg.unanswered++
	case 'S':
		pg.unanswered++
	case 'X':
		pg.ended = true
	case 'P':
		if pg.Prepared == nil {
			pg.Prepared = map[string][]byte{}
		}
		if len(pg.Prepared) < maxPrepared || first == "" || pg.markerTable != "" { // the server says if one is missing after a wait
			pg.Prepared[first] = bytes.Clone(m)
		}
	case 'C':
		if name, isStatement := strings.CutPrefix(first, "S"); isStatement {
			delete(pg.Prepared, name)
		}
	case 'p': // a password, for which only a connection of the type tcp asks. It cannot log in again
		pg.Startup = []byte{}
	case 'B':
		pg.extended = true
		_, sql := texts(pg.Prepared[second])
		list = append(pg.statements(bindNames(sql, m[min(len(m), head+len(first)+len(second)+2):])), statement{})[:1]
	}
	for _, s := range list {
		pg.changed, pg.local, pg.called = pg.changed || s.changes, pg.local || s.local, pg.called || s.calls
		pg.computed = pg.computed || s.computes
		for _, name := range s.settings {
			if len(pg.Settings) < maxSettings && !slices.Contains(pg.Settings, name) {
				pg.Settings = append(pg.Settings, name)
			}
		}
	}
	return list
}

var boundName = regexp.MustCompile(`(?i)set_config"?\s*\(\s*\$\d+`)

// bindNames writes the parameters that are names of settings into a statement. bind is the message Bind after its two texts.
func bindNames(sql string, bind []byte) string {
	if len(bind) < 2 || !strings.Contains(strings.ToLower(sql), "set_config") {
		return sql
	}
	values := map[string][]byte{}
	for rest := bind[min(len(bind), 4+2*int(binary.BigEndian.Uint16(bind))):]; len(rest) >= 4; { // after the formats
		end := min(len(rest), 4+max(0, int(int32(binary.BigEndian.Uint32(rest)))))
		values[strconv.Itoa(len(values)+1)], rest = rest[4:end], rest[end:]
	}
	return boundName.ReplaceAllStringFunc(sql, func(call string) string {
		start, number, _ := strings.Cut(call, "$")
		return start + "'" + strings.ReplaceAll(fmt.Sprintf("%.200s", values[number]), "'", " ") + "'"
	})
}

// statements notes the functions that a text can call. It can leave out the statements that matter only for markers.
func (pg *postgres) statements(sql string) []statement {
	lower := strings.ToLower(sql)
	if pg.functions == nil {
		pg.functions = map[string]bool{}
	}
	for before := range strings.SplitSeq(lower[:max(0, strings.LastIndexByte(lower, '('))], "(") {
		before = strings.TrimRight(before, "\" \t\r\n")
		name := before[strings.LastIndexAny(before, "\" \t\r\n.,;'=<>+-*/|[")+1:]
		if len(name) < 64 && !pg.functions[name] && len(pg.functions) < maxFunctions {
			pg.functions[strings.Clone(name)] = true
		}
	}
	if pg.markerTable == "" && isPlain(strings.TrimPrefix(lower, "begin;")) {
		return nil
	}
	return statements(sql)
}

func (pg *postgres) received(p []byte) {
	for len(p) > 0 && pg.Startup != nil {
		var m []byte
		m, p = pg.in.next(p, head, func(h []byte) (int, bool) { return size(h) - head, h[0] == 'Z' || h[0] == 'S' || h[0] == 'E' })
		switch {
		case len(m) > head && m[0] == 'Z':
			pg.status = m[head]
			if pg.status == idle {
				pg.changed, pg.local, pg.called = pg.changed || pg.called, false, false
			}
			pg.unanswered = max(pg.unanswered-1, 0)
		case len(m) > head && m[0] == 'E':
			pg.receivedError(m)
		case len(m) > head:
			if name, value, _ := bytes.Cut(m[head:len(m)-1], []byte{0}); string(name) == abi.ExactlyOnceParameter {
				pg.markerTable, pg.ExactlyOnce = string(value), true
			} else if string(name) == "standard_conforming_strings" {
				pg.oldStrings = string(value) == "off"
			}
		case m != nil && m[0] == 'G' && pg.extended: // during COPY, the server ignores the Sync that has followed Execute
			pg.unanswered = 0
		}
	}
}

var errLarge = fmt.Errorf("%w: with exactly_once, a request or an answer outside of a transaction can have %d MiB", ErrLost, maxUnread>>20)

// transfer calls c.Transfer, and follows what arrives.
func (pg *postgres) transfer(c Conn, out []byte) (unsent, in []byte, err error) {
	unsent, in, err = c.Transfer(out)
	pg.received(in)
	if err != nil {
		pg.disconnected(err)
	}
	return unsent, in, err
}

// exchange sends bytes that it does not follow, and returns all that arrives until the server has answered everything.
func (pg *postgres) exchange(c Conn, request []byte) (answer []byte, err error) {
	for err == nil && (len(request) > 0 || pg.unanswered > 0 || len(pg.in.message) > 0) {
		var p []byte
		request, p, err = pg.transfer(c, request)
		answer = append(answer, p...)
		if len(answer) > maxUnread {
			return nil, errLarge
		}
	}
	return answer, err
}

// pass sends a request of the driver without waiting for its answer.
func (pg *postgres) pass(s *Session, request []byte) (err error) {
	for err == nil && len(request) > 0 {
		var p []byte
		request, p, err = pg.transfer(s.Conn, request)
		s.Unread = append(s.Unread, p...)
		if len(s.Unread) > maxUnread {
			return errLarge
		}
	}
	return err
}

// drain lets the server answer all requests of the driver.
func (pg *postgres) drain(s *Session) error {
	answer, err := pg.exchange(s.Conn, nil)
	s.Unread = append(s.Unread, answer...)
	return err
}

// serverError is the message ErrorResponse.
type serverError []byte

func (e serverError) field(letter byte) string {
	for f := range bytes.SplitSeq(e[head:], []byte{0}) {
		if len(f) > 0 && f[0] == letter {
			return string(f[1:])
		}
	}
	return ""
}

func (e serverError) Error() string { return e.field('M') }

func errorIn(answer []byte) error {
	for m := range messages(answer) {
		if m[0] == 'E' {
			return serverError(m)
		}
	}
	return nil
}

// query runs a statement with one column, of which the driver learns nothing. A simple query would delete its unnamed statement.
func (pg *postgres) query(s *Session, sql string) (rows [][]byte, err error) {
	const name, none = "windrow\x00", "\x00\x00"
	closePortal := message('C', "P"+name) // also at the start, because the server skips it after an error
	pg.unanswered++
	answer, err := pg.exchange(s.Conn, slices.Concat(closePortal, message('C', "S"+name), message('P', name+sql+"\x00"+none),
		message('B', name+name+none+none+none), message('E', name+none+none), closePortal, message('S', "")))
	ours := false
	for m := range messages(answer) {
		ours = ours || m[0] == '3'
		if !ours || m[0] == 'A' {
			s.Unread = append(s.Unread, m...)
		} else if m[0] == 'D' {
			rows = append(rows, m[min(head+2+4, len(m)):])
		}
	}
	if err != nil || !ours {
		return nil, ErrLost
	}
	return rows, errorIn(answer)
}

// sessionQuery returns the state of a session: what cannot be restored after "!", the names of the driver's prepared statements
// after "=", the functions that lead to settings with computed names after "?", and statements that restore the rest.
// The ids of the user's functions start at 16384.
const sessionQuery = `WITH RECURSIVE known AS (SELECT name, source FROM pg_settings),
code AS (SELECT lower(proname) AS name, lower(CASE prosrc WHEN '' THEN pg_get_functiondef(oid) ELSE prosrc END) AS body FROM pg_proc WHERE oid >= 16384),
computing AS (SELECT name FROM code WHERE strpos(body, 'set') > 0
		AND regexp_replace(body, $r$` + harmlessPattern + `$r$, '', 'g') ~ $r$` + computedPattern + `$r$
	UNION SELECT code.name FROM code JOIN computing c ON strpos(body, c.name) > 0
		AND body ~ ($r$\m$r$ || regexp_replace(c.name, $r$\W$r$, '.', 'g') || $r$"?\s*\($r$))
SELECT '!an advisory lock' FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()
UNION ALL SELECT '!a temporary table' FROM pg_class WHERE pg_my_temp_schema() <> 0 AND relnamespace = pg_my_temp_schema()
UNION ALL SELECT '!a channel of LISTEN' FROM pg_listening_channels()
UNION ALL SELECT '!an open cursor, such as that of iterator()' FROM pg_cursors WHERE is_holdable
UNION ALL SELECT '?' || name FROM computing
UNION ALL SELECT format('SELECT set_config(%L, %L, false)', name, current_setting(name, true))
FROM unnest(ARRAY(SELECT name FROM known WHERE source = 'session' AND name NOT LIKE 'transaction%')
	|| ARRAY(SELECT replace((regexp_matches(body, $r$` + settingPattern + `$r$, 'g'))[1], '"', '')
		FROM code WHERE strpos(body, 'set') > 0 EXCEPT SELECT name FROM known) || '{NAMES}'::text[]) AS name
WHERE current_setting(name, true) IS NOT NULL
UNION ALL SELECT CASE WHEN from_sql THEN '+' || statement ELSE '=' || name END FROM pg_prepared_statements`

// describe updates Setup, and returns what a new session would lack.
func (pg *postgres) describe(s *Session) (lacks string, err error) {
	names := strings.Join(append(slices.Clone(pg.Settings), "role"), ",")
	rows, err := pg.query(s, strings.Replace(sessionQuery, "NAMES", names, 1))
	exists := map[string]bool{"": true}
	pg.Setup = nil
	for _, row := range rows {
		switch text := string(row[min(1, len(row)):]); {
		case bytes.HasPrefix(row, []byte("!")):
			lacks = text
		case bytes.HasPrefix(row, []byte("?")):
			pg.computed = pg.computed || pg.functions[text] || len(pg.functions) == maxFunctions
		case bytes.HasPrefix(row, []byte("=")):
			exists[text] = true
		case !bytes.HasPrefix(row, []byte("+")):
			pg.Setup = append(pg.Setup, row)
		case len(statements(text)) == 1: // the server has the whole request, whose other statements must not run again
			pg.Setup = append(pg.Setup, row[1:])
		}
	}
	s.Lost = lacks != "" || err != nil || pg.computed || pg.local || pg.called || len(pg.Settings) == maxSettings
	if err != nil {
		return "", err
	}
	maps.DeleteFunc(pg.Prepared, func(name string, m []byte) bool { return !exists[name] || size(m) != len(m) })
	pg.changed = s.Lost || pg.status != idle
	return lacks, nil
}

func (pg *postgres) isBusy() bool {
	return pg.status == 0 || pg.unanswered+len(pg.out.message)+len(pg.held) > 0
}

func (pg *postgres) save(s *Session) error {
	switch {
	case pg.isBusy():
		return errors.New("a task cannot wait while one of its queries is running: await it first")
	case pg.status != idle:
		return errTransaction
	case pg.drain(s) != nil:
		return ErrLost
	}
	lacks, err := pg.describe(s)
	if errors.Is(err, ErrLost) { // after an error of the server, only the session is lost. Other databases speak the same protocol
		return err
	}
	if pg.computed {
		return errors.New("a task cannot wait after SQL has computed the name of a setting: pass the whole name to set_config, or close the connection")
	}
	if lacks != "" {
		return fmt.Errorf("a task cannot wait while its session in PostgreSQL has %s: end that first, or close the connection", lacks)
	}
	return nil
}

// login opens a new stream.
func (pg *postgres) login(s *Session) error {
	if len(pg.Startup) == 0 {
		return ErrLost
	}
	pg.traffic = traffic{unanswered: 1, held: pg.held}
	if err := s.Conn.Open(s.Request); err != nil {
		return err
	}
	answer, err := pg.exchange(s.Conn, pg.Startup)
	if refused := errorIn(answer); refused != nil {
		return fmt.Errorf("%w: %s", ErrLost, refused.Error())
	}
	return err
}

func (pg *postgres) reopen(s *Session) error {
	if err := pg.login(s); err != nil {
		return err
	}
	return pg.restore(s)
}

func (pg *postgres) restore(s *Session) error {
	var request []byte
	for _, sql := range pg.Setup {
		request = append(request, message('Q', string(sql)+"\x00")...)
		pg.unanswered++
	}
	answer, err := pg.exchange(s.Conn, request)
	if err != nil || errorIn(answer) != nil {
		return ErrLost
	}
	request = nil
	for _, m := range pg.Prepared { // order: they are independent. One that fails now also fails when the driver uses it
		if len(m) >= head && size(m) == len(m) {
			request = append(append(request, m...), message('S', "")...)
			pg.unanswered++
		}
	}
	_, err = pg.exchange(s.Conn, request)
	return err
}
