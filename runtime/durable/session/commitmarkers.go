package session

import (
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
	// The count is approximate: an attempt announces its first commit just before making it, and does not announce later ones.
	Announce(location []byte, commits uint32) (series []byte, err error)
	// MarkerKey returns the key for a new series. Attempts get the same key only if one can continue from the other's markers.
	MarkerKey() recordkey.Key
	// Progress returns what a later attempt needs to get from the last marker to this moment. Committed makes it the last marker.
	Progress() ([]byte, error)
	Committed()
	// Pause reports a problem in the task's log, and waits. It ends the attempt at its deadline.
	Pause(d time.Duration, problem error)
}

// CommitMarkers adds a row, the marker, to each transaction of a function that writes. The marker holds the function's
// progress and commits together with its writes, so a later attempt can continue after the last commit.
//
// The rows between two waits form a series, in which they are numbered from 1 without gaps. A row without data is a fence:
//
//	number  data
//	1       progress  attempt 1 commits
//	2       progress  attempt 1 commits, and then loses contact with the cluster
//	3       (empty)   attempt 2 inserts a fence, and reads rows 1 and 2
//	4       progress  attempt 2 commits
//
// Invariant: an attempt inserts marker n+1 only if it knows rows 1 to n. Series and number are the table's key. So if
// attempt 1 is still running, its next marker collides with row 3, and its transaction cannot commit.
type CommitMarkers struct {
	Attempt   Attempt
	location  *markerLocation // nil before the first marker since the last wait
	lastRow   int             // number of the last row
	series    []byte          // the id in all rows since the last wait
	commits   uint32          // number of those rows that are markers, and not fences
	announced bool            // the cluster knows that this attempt commits
}

// markerLocation says where the markers since a wait are.
type markerLocation struct {
	Began      time.Time     `json:"began"`
	Commits    uint32        `json:"commits"` // as last announced
	Key        recordkey.Key `json:"key"`
	Connection string        `json:"connection"`
	Table      string        `json:"table"`
	Request    []byte        `json:"request"`
	Startup    []byte        `json:"startup"`
}

// Rows are deleted after markerRetention. An attempt trusts them for a day less, because clocks differ.
const (
	markerRetention = 8 * 24 * time.Hour
	markerValidity  = markerRetention - 24*time.Hour
)

func byteaLiteral(b []byte) string { return fmt.Sprintf("decode('%x', 'hex')", b) }

// errOvertaken ends an attempt that finds rows which it does not know. If it is still the current attempt, as after a restore
// from a backup, the next one reads them.
const errOvertaken = Outage("another attempt at this task has written to the database")

var errRestored = errors.New("the database has commits of this task that the cluster does not know, as after a restore from a backup. " +
	"They were not repeated, and the function cannot continue after them: check what it has committed, and finish its work by hand")

// announce stores the location of the markers in the cluster. Success also proves that this attempt is the current one.
func (m *CommitMarkers) announce(commits uint32) (err error) {
	m.location.Commits = commits
	b, _ := json.Marshal(m.location) // it has no value that can fail
	m.series, err = m.Attempt.Announce(b, commits)
	for pause := 100 * time.Millisecond; err != nil && pause < 10*time.Second; pause *= 2 { // an election takes some seconds
		m.Attempt.Pause(pause, err)
		m.series, err = m.Attempt.Announce(b, commits)
	}
	return err
}

// commit inserts a marker and commits the transaction. request is the driver's COMMIT, and answer is the predicted reply to it.
// If wrap has opened the transaction, request is nil and answer is the reply to the wrapped statements.
// The driver receives the answer only after a successful commit.
func (m *CommitMarkers) commit(s *Session, request, answer []byte) error {
	pg := s.Postgres
	marker, err := m.insert(s, answer)
	if err != nil {
		return m.commitFailed(s, err)
	}
	if request == nil {
		_, err = pg.query(s, "COMMIT")
	} else {
		var actual []byte // unlike the predicted answer, it can have notifications
		pg.unanswered++
		actual, err = pg.exchange(s.Conn, request)
		if err == nil {
			answer = actual
			err = errorIn(actual)
		}
	}
	switch {
	case marker != nil && errors.Is(err, ErrLost):
		return m.resolve(s, marker, answer)
	case err != nil:
		return m.commitFailed(s, err)
	case marker != nil:
		m.lastRow++
		m.commits++
		m.Attempt.Committed()
	}
	s.Unread = append(s.Unread, answer...)
	if marker != nil && rand.N(100) == 0 {
		m.deleteExpired(s)
	}
	return nil
}

// deleteExpired deletes some expired rows of any task. It ignores errors, because a later commit tries again.
func (m *CommitMarkers) deleteExpired(s *Session) {
	expired := fmt.Sprintf("SELECT ctid FROM %s WHERE created < now() - interval '%d hours' LIMIT 1000 FOR UPDATE SKIP LOCKED",
		m.location.Table, markerRetention/time.Hour)
	_, _ = s.Postgres.query(s, fmt.Sprintf("DELETE FROM %s WHERE ctid = ANY(ARRAY(%s))", m.location.Table, expired))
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

// insert adds a marker to the transaction, and returns its data. It returns nil if the transaction has written nothing,
// which is safe to repeat. PostgreSQL gives a transaction an id at its first write.
func (m *CommitMarkers) insert(s *Session, answer []byte) (marker []byte, err error) {
	pg := s.Postgres
	rows, err := pg.query(s, "SELECT 1 WHERE txid_current_if_assigned() IS NOT NULL")
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	if pg.setupStale {
		if _, err := pg.captureState(s); err != nil {
			return nil, err
		}
	}
	connection, table, _ := strings.Cut(pg.markerTable, " ")
	if m.location != nil && m.location.Connection != connection {
		return nil, pg.raise(s, "a task can write through only one such connection between two waits: call sleep(0) in between")
	}
	progress, err := m.progressAfterCommit(s, answer)
	if err != nil {
		return nil, pg.raise(s, err.Error())
	}
	if m.location == nil {
		m.location = &markerLocation{
			Began:      time.Now(),
			Key:        m.Attempt.MarkerKey(),
			Connection: connection,
			Table:      table,
			Request:    s.Request,
			Startup:    pg.Startup,
		}
	}
	if !m.announced {
		if err := m.announce(m.commits + 1); err != nil {
			return nil, err
		}
		m.announced = true
	}
	marker = m.location.Key.Seal(progress, strconv.Itoa(m.lastRow+1))
	_, err = pg.query(s, fmt.Sprintf("INSERT INTO %s VALUES (%s, %d, %s)", m.location.Table, byteaLiteral(m.series), m.lastRow+1, byteaLiteral(marker)))
	if e, ok := errors.AsType[serverError](err); ok && e.field(fieldCode) == uniqueViolation {
		return nil, errOvertaken
	}
	return marker, err
}

// progressAfterCommit returns the attempt's progress as if the commit had succeeded, because only then can a later attempt
// read it. The progress includes this session, which must look idle and have the answer ready for the driver.
func (m *CommitMarkers) progressAfterCommit(s *Session, answer []byte) ([]byte, error) {
	pg := s.Postgres
	unread, status, stale := s.Unread, pg.status, pg.setupStale
	s.Unread = slices.Concat(unread, answer)
	pg.status = txIdle
	pg.setupStale = false
	progress, err := m.Attempt.Progress()
	s.Unread, pg.status, pg.setupStale = unread, status, stale
	return progress, err
}

// AtCommit returns the session to store in a marker: s itself, or a lost session if a later attempt could not continue it.
func (s *Session) AtCommit() *Session {
	if !s.Conn.IsOpen() {
		return s
	}
	if s.hasUnreadMySQLRows() {
		return &Session{Lost: true}
	}
	pg := s.Postgres
	isSaved := pg != nil && !pg.isBusy() && pg.status == txIdle && !pg.setupStale
	if isSaved {
		return s
	}
	if err := s.Save(); err != nil || s.hasUnreadMySQLRows() { // Save receives the rows that were on their way
		return &Session{Lost: true}
	}
	return s
}

// hasUnreadMySQLRows reports whether the driver is reading a result, whose remaining rows every marker would have to contain.
func (s *Session) hasUnreadMySQLRows() bool { return s.MySQL != nil && len(s.Unread) > 0 }
