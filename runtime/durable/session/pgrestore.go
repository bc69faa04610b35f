package session

import (
	"errors"
	"fmt"
)

// isBusy reports whether the login or a request is incomplete or unanswered.
func (pg *postgres) isBusy() bool {
	return pg.status == 0 || pg.unanswered > 0 || len(pg.out.message) > 0 || len(pg.held) > 0
}

// save prepares the session for a wait. See Session.Save for its errors.
func (pg *postgres) save(s *Session) error {
	switch {
	case pg.isBusy():
		return errors.New("a task cannot wait while one of its queries is running: await it first")
	case pg.status != txIdle:
		return errTransaction
	case pg.drain(s) != nil:
		return ErrLost
	}
	obstacle, err := pg.captureState(s)
	// Other databases speak this protocol too, and may reject the query. That loses the session, but allows the wait.
	if errors.Is(err, ErrLost) {
		return err
	}
	if pg.computedSetting {
		return errors.New("a task cannot wait after SQL has computed the name of a setting: pass the whole name to set_config, or close the connection")
	}
	if obstacle != "" {
		return fmt.Errorf("a task cannot wait while its session in PostgreSQL has %s: end that first, or close the connection", obstacle)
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

// restore repeats the settings and prepared statements on a stream that has just logged in.
func (pg *postgres) restore(s *Session) error {
	var request []byte
	for _, sql := range pg.Setup {
		request = append(request, message(msgQuery, string(sql)+"\x00")...)
		pg.unanswered++
	}
	answer, err := pg.exchange(s.Conn, request)
	if err != nil || errorIn(answer) != nil {
		return ErrLost
	}
	request = nil
	for _, m := range pg.Prepared { // order: they are independent. One that fails now also fails when the driver uses it
		if isComplete(m) {
			request = append(request, m...)
			request = append(request, message(msgSync, "")...)
			pg.unanswered++
		}
	}
	_, err = pg.exchange(s.Conn, request)
	return err
}
