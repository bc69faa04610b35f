package session

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
)

// Attempt is what CommitMarkers needs of the running attempt.
type Attempt interface {
	// Announce stores in the task's record where the markers are, and how many commits there have been since the last wait.
	// It returns the id of their series. It fails unless the cluster has this attempt as the current one.
	Announce(place []byte, commits uint32) (series []byte, err error)
	// MarkerKey returns the key for a new series. Attempts get the same key only if one can continue from the other's markers.
	MarkerKey() recordkey.Key
	// Progress returns what a later attempt needs to get from the last marker to this moment. Committed makes it the last marker.
	Progress() ([]byte, error)
	Committed()
	// Pause reports a problem in the task's log, and waits. It ends the attempt at its deadline.
	Pause(d time.Duration, problem error)
}

// CommitMarkers adds a row to each transaction of a function that writes. A later attempt continues after the last row.
type CommitMarkers struct {
	Attempt   Attempt
	place     *place // nil before the first marker since the last wait
	last      int    // number of the last row
	series    []byte // the id in all rows since the last wait
	commits   uint32 // number of those rows that are markers, and not fences
	announced bool   // the cluster knows that this attempt commits
}

// place says where the markers since a wait are.
type place struct {
	Began      time.Time     `json:"began"`
	Commits    uint32        `json:"commits"` // as last announced
	Key        recordkey.Key `json:"key"`
	Connection string        `json:"connection"`
	Table      string        `json:"table"`
	Request    []byte        `json:"request"`
	Startup    []byte        `json:"startup"`
}

// Rows are deleted after keptFor. An attempt trusts them for a day less, because clocks differ.
const (
	keptFor    = 8 * 24 * time.Hour
	trustedFor = keptFor - 24*time.Hour
)

func literal(b []byte) string { return fmt.Sprintf("decode('%x', 'hex')", b) }

// errOvertaken ends an attempt that finds rows which it does not know. If it is still the current attempt, as after a restore
// from a backup, the next one reads them.
const errOvertaken = Outage("another attempt at this task has written to the database")

var errRestored = errors.New("the database has commits of this task that the cluster does not know, as after a restore from a backup. " +
	"They were not repeated, and the function cannot continue after them: check what it has committed, and finish its work by hand")

// Recover prevents further commits of earlier attempts, and returns the progress in their markers.
func (m *CommitMarkers) Recover(announced []byte, c Conn) (progress [][]byte, err error) {
	m.place = &place{}
	if err := json.Unmarshal(announced, m.place); err != nil {
		return nil, err
	}
	if time.Since(m.place.Began) > trustedFor {
		return nil, errors.New("the commit markers of this task have expired after 7 days: check what it has committed before you run it again")
	}
	if err := m.announce(m.place.Commits); err != nil { // an old attempt that starts late must not stop the current one
		return nil, err
	}
	defer c.Close()
	s := &Session{Conn: c, Request: m.place.Request, Postgres: &postgres{Startup: m.place.Startup}}
	rows, err := m.fence(s)
	if err != nil {
		return nil, err
	}
	if err := m.checkLastSeries(s); err != nil {
		return nil, err
	}
	for _, row := range rows {
		m.last++
		if len(row) == 0 {
			continue
		}
		plain, err := m.place.Key.Open(row, strconv.Itoa(m.last))
		if err != nil {
			return nil, errRestored
		}
		progress = append(progress, plain)
		m.commits++
	}
	return progress, m.announce(m.commits)
}

// checkLastSeries returns errRestored if the task has committed after a wait that it has yet to reach.
func (m *CommitMarkers) checkLastSeries(s *Session) error {
	rows, err := s.Postgres.query(s, fmt.Sprintf(
		"SELECT 1 FROM %s WHERE id > %s AND id <= substr(%[2]s, 1, 16) || decode('ffffffff', 'hex') AND data <> '' LIMIT 1",
		m.place.Table, literal(m.series)))
	switch {
	case err != nil:
		return Outage(err.Error())
	case len(rows) > 0:
		return errRestored
	}
	return nil
}

func (m *CommitMarkers) announce(commits uint32) (err error) {
	m.place.Commits = commits
	b, _ := json.Marshal(m.place) // it has no value that can fail
	m.series, err = m.Attempt.Announce(b, commits)
	for pause := 100 * time.Millisecond; err != nil && pause < 10*time.Second; pause *= 2 { // an election takes some seconds
		m.Attempt.Pause(pause, err)
		m.series, err = m.Attempt.Announce(b, commits)
	}
	return err
}

// fence adds an empty row on a new stream, and returns all rows after the last known one. That waits for a commit that is under
// way, and takes the number that the next commit of an earlier attempt needs. After a few quick tries it returns
// an Outage, so that the task waits without a worker slot.
func (m *CommitMarkers) fence(s *Session) ([][]byte, error) {
	pg, table, id := s.Postgres, m.place.Table, literal(m.series)
	for pause := 50 * time.Millisecond; ; pause *= 2 {
		var rows [][]byte
		err := pg.login(s)
		for err == nil && len(rows) == 0 {
			rows, err = pg.query(s, fmt.Sprintf("INSERT INTO %s SELECT %s, coalesce(max(number), 0) + 1, '' FROM %[1]s WHERE id = %[2]s "+
				"ON CONFLICT DO NOTHING RETURNING number", table, id))
		}
		if err == nil {
			own, _ := strconv.Atoi(string(rows[0]))
			if rows, err = m.read(s, own); err == nil && (own <= m.last || len(rows) != own-m.last) {
				return nil, fmt.Errorf("%s has lost commit markers of this task", table)
			}
		}
		if err == nil {
			return rows, nil
		}
		if pause > 200*time.Millisecond {
			return nil, Outage(err.Error())
		}
		m.Attempt.Pause(pause, err)
	}
}

// read returns the rows after the last known one, up to a number.
func (m *CommitMarkers) read(s *Session, to int) (all [][]byte, err error) {
	const page = 100
	for from := m.last + 1; from <= to && err == nil; from += page {
		var rows [][]byte
		rows, err = s.Postgres.query(s, fmt.Sprintf("SELECT encode(data, 'hex') FROM %s WHERE id = %s AND number BETWEEN %d AND %d ORDER BY number",
			m.place.Table, literal(m.series), from, min(from+page-1, to)))
		for _, row := range rows {
			row, _ = hex.AppendDecode(nil, row) // the key finds any damage
			all = append(all, row)
		}
	}
	return all, err
}

// Hold keeps the bytes that a guest sends if its connection has the option exactly_once. Release must follow.
func (*CommitMarkers) Hold(s *Session, p []byte) bool {
	pg := s.Postgres
	loggingIn := pg != nil && pg.status == 0 && len(pg.Startup) > 0
	if loggingIn && bytes.ContainsAny(p[:min(len(p), 1)], "QP") && pg.drain(s) != nil { // only the end of the login shows the option
		s.lose()
		return true
	}
	if pg == nil || pg.markerTable == "" {
		return false
	}
	pg.held = append(pg.held, p...)
	return true
}

// Release sends the complete requests that Hold has kept. After an error, the guest must not continue.
func (m *CommitMarkers) Release(s *Session) error {
	for pg := s.Postgres; s.Postgres != nil; {
		var err error
		if request, last := pg.nextRequest(); request != nil {
			err = m.send(s, request, last)
		} else if len(pg.held) > maxUnread {
			err = errLarge
		} else {
			return nil
		}
		if _, refused := errors.AsType[serverError](err); !refused && !errors.Is(err, ErrLost) && err != nil {
			return err
		} else if err != nil {
			s.Unread = append(s.Unread, message('E', "SFATAL\x00VFATAL\x00C08006\x00M"+err.Error()+"\x00\x00")...)
			s.lose()
		}
	}
	return nil
}

// nextRequest removes the held messages up to one after which the driver can wait, and returns them with its letter.
func (t *traffic) nextRequest() (request []byte, last byte) {
	for m := range messages(t.held[t.scanned:]) {
		t.scanned += len(m)
		continues := strings.ContainsRune("PBDEC", rune(m[0])) || m[0] == flush && t.scanned < len(t.held)
		if !continues {
			request, t.held, t.scanned = t.held[:t.scanned], t.held[t.scanned:], 0
			return request, m[0]
		}
	}
	return nil, 0
}

// send sends a request so that it commits nothing without a marker.
func (m *CommitMarkers) send(s *Session, request []byte, last byte) (err error) {
	pg := s.Postgres
	if !strings.ContainsRune("dcfX", rune(last)) { // these belong to COPY, or end the session
		if err = pg.drain(s); err == nil && pg.status == idle && pg.changed {
			_, err = pg.describe(s)
		}
	}
	before := pg.unanswered
	var effects []effect
	for message := range messages(request) {
		for _, statement := range pg.follow(message) {
			effects = append(effects, statement.effect)
		}
	}
	how, refusal := pg.plan(effects, last != flush && len(pg.held) == 0)
	if err != nil {
		return err
	}
	if how == forward {
		if last == flush && len(effects) > 0 { // the server reports a new status only after Sync
			pg.status = inTransaction
		}
		return pg.pass(s, request)
	}
	pg.unanswered = before
	switch {
	case how == refuse && last == flush:
		return fmt.Errorf("%w: with exactly_once, %s", ErrLost, refusal)
	case how == refuse:
		return pg.report(s, pg.raise(s, refusal), false)
	case how == commit:
		return m.commit(s, request, answerToCommit(request))
	}
	return m.wrap(s, request)
}

// wrap runs a request in a transaction of which the driver learns nothing.
func (m *CommitMarkers) wrap(s *Session, request []byte) error {
	pg := s.Postgres
	if _, err := pg.query(s, "BEGIN"); err != nil {
		return err
	}
	pg.unanswered++
	answer, err := pg.exchange(s.Conn, request)
	if err != nil {
		return err
	}
	if err := errorIn(answer); err != nil {
		return pg.report(s, err, true)
	}
	for message := range messages(answer) {
		if message[0] == 'Z' && len(message) > head {
			message[head] = idle
		}
	}
	return m.commit(s, nil, answer)
}

// Ways to send a request.
const (
	forward = iota
	commit  // it is COMMIT
	wrap    // it needs a transaction around it
	refuse
)

// plan chooses the way for a request with some statements. alone reports that it has ended, and that no other follows.
func (t *traffic) plan(effects []effect, alone bool) (how int, refusal string) {
	has := func(e effect) bool { return slices.Contains(effects, e) }
	switch n := len(effects); {
	case n == 0:
		return forward, ""
	case t.oldStrings:
		return refuse, "standard_conforming_strings must be on"
	case has(unmarked):
		return refuse, "there are no prepared transactions and no COMMIT AND CHAIN: use COMMIT"
	case has(commits) && (n > 1 || !alone), slices.Contains(effects[:n-1], rollsBack), has(rollsBack) && !alone:
		return refuse, "COMMIT and ROLLBACK cannot be part of a longer text or a pipeline: use commit() and rollback() of the driver"
	case has(commits) && t.status == inTransaction:
		return commit, ""
	case t.status != idle, has(begins), has(commits), has(rollsBack), n == 1 && has(discards) && alone:
		return forward, ""
	case has(copiesIn), !alone:
		return refuse, "COPY FROM STDIN and pipelines need a transaction: start one first"
	}
	return wrap, ""
}

// answerToCommit returns what the server answers if a request with only COMMIT succeeds.
func answerToCommit(request []byte) (answer []byte) {
	for m := range messages(request) {
		switch m[0] {
		case 'P', 'B', 'C':
			answer = append(answer, message('1'+byte(strings.IndexByte("PBC", m[0])), "")...)
		case 'D':
			if bytes.HasPrefix(m[head:], []byte("S")) {
				answer = append(answer, message('t', "\x00\x00")...)
			}
			answer = append(answer, message('n', "")...)
		case 'E', 'Q':
			answer = append(answer, message('C', "COMMIT\x00")...)
		}
	}
	return append(answer, message('Z', string(idle))...)
}

// raise lets a statement fail in the server, so that its transaction fails too.
func (pg *postgres) raise(s *Session, problem string) error {
	_, err := pg.query(s, "DO $$BEGIN RAISE feature_not_supported USING MESSAGE = $m$with exactly_once, "+problem+"$m$; END$$")
	return err
}

// report makes an error of the server the answer to the driver's request. It returns all other errors.
func (pg *postgres) report(s *Session, err error, endsTransaction bool) error {
	e, ok := errors.AsType[serverError](err)
	if !ok {
		return err
	}
	if endsTransaction && pg.status != idle {
		if _, err := pg.query(s, "ROLLBACK"); err != nil {
			return err
		}
	}
	s.Unread = slices.Concat(s.Unread, e, message('Z', string(pg.status)))
	return nil
}

// commit commits the transaction with the driver's request, if there is one. After a success, the driver receives the answer.
func (m *CommitMarkers) commit(s *Session, request, answer []byte) error {
	pg := s.Postgres
	marker, err := m.insert(s, answer)
	if err != nil {
		return m.commitFailed(s, err)
	}
	if request == nil {
		_, err = pg.query(s, "COMMIT")
	} else {
		var own []byte // it can also have notifications
		pg.unanswered++
		if own, err = pg.exchange(s.Conn, request); err == nil {
			answer, err = own, errorIn(own)
		}
	}
	switch {
	case marker != nil && errors.Is(err, ErrLost):
		return m.resolve(s, marker, answer)
	case err != nil:
		return m.commitFailed(s, err)
	case marker != nil:
		m.last++
		m.commits++
		m.Attempt.Committed()
	}
	s.Unread = append(s.Unread, answer...)
	if marker != nil && rand.N(100) == 0 {
		_, _ = pg.query(s, fmt.Sprintf("DELETE FROM %s WHERE ctid = ANY(ARRAY(SELECT ctid FROM %[1]s WHERE created < now() - interval '%d hours' "+
			"LIMIT 1000 FOR UPDATE SKIP LOCKED))", m.place.Table, keptFor/time.Hour)) // a later commit tries again
	}
	return nil
}

// commitFailed handles an error of a commit. If the server has rejected the only one, such as for a serialization failure,
// the cluster learns that nothing has lasted, so that the retry policy applies.
func (m *CommitMarkers) commitFailed(s *Session, cause error) error {
	if _, rejected := errors.AsType[serverError](cause); rejected && m.announced && m.commits == 0 {
		m.announced = false
		if err := m.announce(0); err != nil {
			return err
		}
	}
	return s.Postgres.report(s, cause, true)
}

// insert adds a marker to a transaction that has written something, and returns it.
func (m *CommitMarkers) insert(s *Session, answer []byte) (marker []byte, err error) {
	pg := s.Postgres
	rows, err := pg.query(s, "SELECT 1 WHERE txid_current_if_assigned() IS NOT NULL")
	if err == nil && len(rows) > 0 && pg.changed {
		_, err = pg.describe(s)
	}
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	connection, table, _ := strings.Cut(pg.markerTable, " ")
	if m.place != nil && m.place.Connection != connection {
		return nil, pg.raise(s, "a task can write through only one such connection between two waits: call sleep(0) in between")
	}
	unread, status, changed := s.Unread, pg.status, pg.changed
	s.Unread, pg.status, pg.changed = slices.Concat(unread, answer), idle, false // as after the commit
	progress, err := m.Attempt.Progress()
	s.Unread, pg.status, pg.changed = unread, status, changed
	if err != nil {
		return nil, pg.raise(s, err.Error())
	}
	if m.place == nil {
		m.place = &place{Began: time.Now(), Key: m.Attempt.MarkerKey(), Connection: connection, Table: table, Request: s.Request, Startup: pg.Startup}
	}
	if !m.announced {
		if err := m.announce(m.commits + 1); err != nil {
			return nil, err
		}
		m.announced = true
	}
	marker = m.place.Key.Seal(progress, strconv.Itoa(m.last+1))
	_, err = pg.query(s, fmt.Sprintf("INSERT INTO %s VALUES (%s, %d, %s)", m.place.Table, literal(m.series), m.last+1, literal(marker)))
	if e, ok := errors.AsType[serverError](err); ok && e.field('C') == "23505" { // unique_violation
		return nil, errOvertaken
	}
	return marker, err
}

// resolve finds out whether a commit has succeeded whose answer is lost. If it has, the attempt continues.
func (m *CommitMarkers) resolve(s *Session, marker, answer []byte) error {
	rows, err := m.fence(s)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(rows, func(row []byte) bool { return len(row) > 0 && !bytes.Equal(row, marker) }) {
		return errOvertaken
	}
	if err := m.announce(m.place.Commits); err != nil { // the empty rows can be those of a later attempt
		return err
	}
	m.last += len(rows)
	if len(rows[0]) == 0 {
		return Outage("the connection was lost before a commit")
	}
	m.commits++
	m.Attempt.Committed()
	s.Unread = append(s.Unread, answer...)
	if s.Lost || s.Postgres.restore(s) != nil {
		s.lose()
	}
	return nil
}

// AtCommit returns the session as an attempt finds it that continues from this moment.
func (s *Session) AtCommit() *Session {
	if !s.Conn.IsOpen() {
		return s
	}
	pg := s.Postgres
	isCurrent := pg != nil && !pg.isBusy() && pg.status == idle && !pg.changed
	isReading := func() bool { return s.MySQL != nil && len(s.Unread) > 0 } // each marker would contain the remaining rows
	if isReading() || !isCurrent && s.Save() != nil || isReading() {
		return &Session{Lost: true}
	}
	return s
}
