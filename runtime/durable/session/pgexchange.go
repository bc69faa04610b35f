package session

import (
	"fmt"
	"slices"
)

var errTooLarge = fmt.Errorf("%w: with exactly_once, a request or an answer outside of a transaction can have %d MiB", ErrLost, maxUnread>>20)

// transfer calls c.Transfer, and tracks what arrives.
func (pg *postgres) transfer(c Conn, out []byte) (unsent, in []byte, err error) {
	unsent, in, err = c.Transfer(out)
	pg.received(in)
	if err != nil {
		pg.disconnected(err)
	}
	return unsent, in, err
}

// exchange sends a request, and returns all that arrives until the server has answered everything. It does not track the
// request, so the caller must have counted it in unanswered.
func (pg *postgres) exchange(c Conn, request []byte) (answer []byte, err error) {
	for err == nil && (len(request) > 0 || pg.unanswered > 0 || len(pg.in.message) > 0) {
		var p []byte
		request, p, err = pg.transfer(c, request)
		answer = append(answer, p...)
		if len(answer) > maxUnread {
			return nil, errTooLarge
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
			return errTooLarge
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

// query runs a statement with at most one column, hidden from the driver. Its error is ErrLost or a serverError.
// It uses a named statement and portal, because a simple query would destroy the driver's unnamed statement.
func (pg *postgres) query(s *Session, sql string) (rows [][]byte, err error) {
	const (
		name       = "windrow\x00"
		noRowLimit = "\x00\x00\x00\x00"
	)
	request := slices.Concat(
		message(msgClose, targetPortal+name), // the server has skipped the last Close if the previous query failed
		message(msgClose, targetStatement+name),
		message(msgParse, name+sql+"\x00"+emptyList),
		message(msgBind, name+name+emptyList+emptyList+emptyList), // no parameter formats, parameters or result formats
		message(msgExecute, name+noRowLimit),
		message(msgClose, targetPortal+name),
		message(msgSync, ""),
	)
	pg.unanswered++
	answer, err := pg.exchange(s.Conn, request)

	// Our answer starts at the first CloseComplete. Earlier messages and all notifications belong to the driver.
	started := false
	for m := range messages(answer) {
		started = started || m[0] == msgCloseComplete
		switch {
		case !started, m[0] == msgNotificationResponse:
			s.Unread = append(s.Unread, m...)
		case m[0] == msgDataRow:
			rows = append(rows, skip(m, headerSize+countSize+lengthSize))
		}
	}
	if err != nil || !started {
		return nil, ErrLost
	}
	return rows, errorIn(answer)
}
