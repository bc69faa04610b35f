package session

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
)

// Hold keeps the bytes that a guest sends if its connection has the option exactly_once.
// If it returns true, the caller must call Release instead of sending them.
func (*CommitMarkers) Hold(s *Session, p []byte) bool {
	pg := s.Postgres
	loggingIn := pg != nil && pg.status == 0 && len(pg.Startup) > 0
	startsStatement := len(p) > 0 && (p[0] == msgQuery || p[0] == msgParse)
	if loggingIn && startsStatement { // only the end of the login shows the option
		if err := pg.drain(s); err != nil {
			s.lose()
			return true
		}
	}
	if pg == nil || pg.markerTable == "" {
		return false
	}
	pg.held = append(pg.held, p...)
	return true
}

// Release sends the complete requests that Hold has kept. After an error, the guest must not continue.
func (m *CommitMarkers) Release(s *Session) error {
	for s.Postgres != nil {
		var err error
		request, last := s.Postgres.nextRequest()
		switch {
		case request != nil:
			err = m.send(s, request, last)
		case len(s.Postgres.held) > maxUnread:
			err = errTooLarge
		default:
			return nil
		}
		_, rejected := errors.AsType[serverError](err)
		if rejected || errors.Is(err, ErrLost) { // these only end the connection
			s.Unread = append(s.Unread, fatalMessage(err)...)
			s.lose()
		} else if err != nil {
			return err
		}
	}
	return nil
}

// nextRequest removes the first request from the held bytes, and returns it with the type of its last message, or nil if it
// is incomplete. A request ends where the driver may wait for an answer: Query is one, and so is Parse, Bind, Execute, Sync.
func (t *traffic) nextRequest() (request []byte, last byte) {
	for m := range messages(t.held[t.scanned:]) {
		t.scanned += len(m)
		switch m[0] {
		case msgParse, msgBind, msgDescribe, msgExecute, msgClose:
			continue
		case msgFlush:
			if t.scanned < len(t.held) { // the driver has sent more, so it did not wait here
				continue
			}
		}
		request = t.held[:t.scanned]
		t.held = t.held[t.scanned:]
		t.scanned = 0
		return request, m[0]
	}
	return nil, 0
}

// send sends a request so that it commits nothing without a marker.
func (m *CommitMarkers) send(s *Session, request []byte, last byte) (err error) {
	pg := s.Postgres
	isCopy := last == msgCopyData || last == msgCopyDone || last == msgCopyFail
	if !isCopy && last != msgTerminate {
		// The strategy depends on the transaction status after all earlier requests.
		err = pg.drain(s)
		if err == nil && pg.status == txIdle && pg.setupStale {
			_, err = pg.captureState(s)
		}
	}
	unansweredBefore := pg.unanswered
	var effects []effect
	for msg := range messages(request) {
		for _, statement := range pg.trackSent(msg) {
			effects = append(effects, statement.effect)
		}
	}
	if err != nil {
		return err
	}
	pipelined := last == msgFlush || len(pg.held) > 0
	how, refusal := pg.chooseStrategy(effects, pipelined)
	if how == forward {
		if last == msgFlush && len(effects) > 0 { // the server reports a new status only after Sync
			pg.status = txActive
		}
		return pg.pass(s, request)
	}
	pg.unanswered = unansweredBefore // trackSent has counted the request, but it is sent later or never
	switch {
	case how == refuse && last == msgFlush:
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
	// The driver receives the answer after the commit, and must not see an open transaction in it.
	for message := range messages(answer) {
		if message[0] == msgReadyForQuery && len(message) > headerSize {
			message[headerSize] = txIdle
		}
	}
	return m.commit(s, nil, answer)
}

// strategy says how to send a request so that it cannot commit without a marker.
type strategy int

const (
	forward strategy = iota // it commits no writes: send it unchanged
	commit                  // it is COMMIT: insert a marker first
	wrap                    // it would commit implicitly: run it in a transaction with a marker
	refuse                  // it may commit at a point where no marker can be inserted
)

// chooseStrategy decides how to send a request, given the effects of its statements. pipelined reports that the request
// lacks its Sync, or that another one follows. refusal is the message for the user.
func (t *traffic) chooseStrategy(effects []effect, pipelined bool) (how strategy, refusal string) {
	if len(effects) == 0 {
		return forward, ""
	}
	has := func(e effect) bool { return slices.Contains(effects, e) }
	isSingle := len(effects) == 1 && !pipelined
	// Statements after a ROLLBACK would run outside the transaction, and commit implicitly.
	continuesAfterRollback := slices.Contains(effects[:len(effects)-1], rollsBack) || (has(rollsBack) && pipelined)
	controlsTransaction := has(begins) || has(commits) || has(rollsBack)
	switch {
	case t.backslashEscapes: // tokens could mistake a COMMIT for a part of a string
		return refuse, "standard_conforming_strings must be on"
	case has(unmarked):
		return refuse, "there are no prepared transactions and no COMMIT AND CHAIN: use COMMIT"
	case has(commits) && !isSingle, continuesAfterRollback:
		return refuse, "COMMIT and ROLLBACK cannot be part of a longer text or a pipeline: use commit() and rollback() of the driver"
	case has(commits) && t.status == txActive:
		return commit, ""
	case t.status != txIdle, controlsTransaction, has(discards) && isSingle:
		// This includes "INSERT …; BEGIN": PostgreSQL makes the earlier statements part of the new transaction.
		return forward, ""
	case has(copiesIn), pipelined:
		return refuse, "COPY FROM STDIN and pipelines need a transaction: start one first"
	}
	return wrap, ""
}

// answerToCommit predicts the server's answer to a request with a successful COMMIT. The marker must contain that answer,
// and is written before the server sends it.
func answerToCommit(request []byte) []byte {
	var answer []byte
	reply := func(kind byte, body string) { answer = append(answer, message(kind, body)...) }
	for m := range messages(request) {
		switch m[0] {
		case msgParse:
			reply(msgParseComplete, "")
		case msgBind:
			reply(msgBindComplete, "")
		case msgClose:
			reply(msgCloseComplete, "")
		case msgDescribe:
			if bytes.HasPrefix(m[headerSize:], []byte(targetStatement)) {
				reply(msgParameterDescription, emptyList)
			}
			reply(msgNoData, "")
		case msgExecute, msgQuery:
			reply(msgCommandComplete, "COMMIT\x00")
		}
	}
	reply(msgReadyForQuery, string(txIdle))
	return answer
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
	if endsTransaction && pg.status != txIdle {
		if _, err := pg.query(s, "ROLLBACK"); err != nil {
			return err
		}
	}
	s.Unread = slices.Concat(s.Unread, e, message(msgReadyForQuery, string(pg.status)))
	return nil
}
