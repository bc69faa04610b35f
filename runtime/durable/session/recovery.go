package session

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Recover prevents further commits of earlier attempts, and returns the progress in their markers.
func (m *CommitMarkers) Recover(announced []byte, c Conn) (progress [][]byte, err error) {
	m.location = &markerLocation{}
	if err := json.Unmarshal(announced, m.location); err != nil {
		return nil, err
	}
	if time.Since(m.location.Began) > markerValidity {
		return nil, errors.New("the commit markers of this task have expired after 7 days: check what it has committed before you run it again")
	}
	if err := m.announce(m.location.Commits); err != nil { // an old attempt that starts late must not stop the current one
		return nil, err
	}
	defer c.Close()
	s := &Session{Conn: c, Request: m.location.Request, Postgres: &postgres{Startup: m.location.Startup}}
	rows, err := m.fence(s)
	if err != nil {
		return nil, err
	}
	if err := m.checkLastSeries(s); err != nil {
		return nil, err
	}
	for _, row := range rows {
		m.lastRow++
		if len(row) == 0 { // a fence
			continue
		}
		plain, err := m.location.Key.Open(row, strconv.Itoa(m.lastRow))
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
		m.location.Table, byteaLiteral(m.series)))
	switch {
	case err != nil:
		return Outage(err.Error())
	case len(rows) > 0:
		return errRestored
	}
	return nil
}

// resolve finds out whether a commit has succeeded after its answer was lost. It inserts a fence and reads the new rows:
//
//	our marker, then fences  the commit has succeeded, and the attempt continues
//	only fences              it has failed, and can no longer succeed
//	any other marker         another attempt has taken over
func (m *CommitMarkers) resolve(s *Session, marker, answer []byte) error {
	rows, err := m.fence(s)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(rows, func(row []byte) bool { return len(row) > 0 && !bytes.Equal(row, marker) }) {
		return errOvertaken
	}
	if err := m.announce(m.location.Commits); err != nil { // the empty rows can be those of a later attempt
		return err
	}
	m.lastRow += len(rows)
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

// fence inserts an empty row on a new stream, and returns all rows after the last known one, including the fence. The insert
// waits for a commit that is in progress, and takes the number that the next commit of an earlier attempt needs.
// After a few quick tries it returns an Outage, so that the task waits without a worker slot.
func (m *CommitMarkers) fence(s *Session) ([][]byte, error) {
	for pause := 50 * time.Millisecond; ; pause *= 2 {
		number, rows, err := m.tryFence(s)
		if err == nil {
			if number <= m.lastRow || len(rows) != number-m.lastRow {
				return nil, fmt.Errorf("%s has lost commit markers of this task", m.location.Table)
			}
			return rows, nil
		}
		if pause > 200*time.Millisecond {
			return nil, Outage(err.Error())
		}
		m.Attempt.Pause(pause, err)
	}
}

// tryFence makes one try for fence. It also returns the number of the new row.
func (m *CommitMarkers) tryFence(s *Session) (number int, rows [][]byte, err error) {
	if err := s.Postgres.login(s); err != nil {
		return 0, nil, err
	}
	insert := fmt.Sprintf("INSERT INTO %[1]s SELECT %[2]s, coalesce(max(number), 0) + 1, '' FROM %[1]s WHERE id = %[2]s "+
		"ON CONFLICT DO NOTHING RETURNING number", m.location.Table, byteaLiteral(m.series))
	var inserted [][]byte
	for len(inserted) == 0 { // another transaction can take the number first
		inserted, err = s.Postgres.query(s, insert)
		if err != nil {
			return 0, nil, err
		}
	}
	number, _ = strconv.Atoi(string(inserted[0])) // fence rejects 0
	rows, err = m.read(s, number)
	return number, rows, err
}

// read returns the rows after the last known one, up to a number.
func (m *CommitMarkers) read(s *Session, to int) (all [][]byte, err error) {
	const page = 100
	for from := m.lastRow + 1; from <= to && err == nil; from += page {
		var rows [][]byte
		rows, err = s.Postgres.query(s, fmt.Sprintf("SELECT encode(data, 'hex') FROM %s WHERE id = %s AND number BETWEEN %d AND %d ORDER BY number",
			m.location.Table, byteaLiteral(m.series), from, min(from+page-1, to)))
		for _, row := range rows {
			row, _ = hex.AppendDecode(nil, row) // the key finds any damage
			all = append(all, row)
		}
	}
	return all, err
}
