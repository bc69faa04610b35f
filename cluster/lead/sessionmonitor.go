package lead

import (
	"errors"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// watch marks the sessions of silent workers, removes the mark when they return, and
// ends sessions that stay silent. It sleeps until the next session may be due.
func (t *term) watch() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	planned := time.Now()
	for {
		select {
		case <-t.ctx.Done():
			return
		case <-t.wake:
		case <-timer.C:
		}
		now := time.Now()
		t.excuse(planned, now)
		if t.takeUnknown() {
			t.learn(now)
		}
		next, some := t.checkSessions(now)
		planned = now.Add(time.Hour)
		if some {
			planned = next
		}
		timer.Reset(planned.Sub(now))
	}
}

// excuse extends all time limits after this process was suspended, because the workers may have sent
// heartbeats in the meantime. Waiting longer is always safe. A worker that was silent before gains only
// the lost time, or a leader that stalls often would never free its tasks.
func (t *term) excuse(planned, now time.Time) {
	if now.Sub(planned) < silentAfter/2 {
		return
	}
	t.log.Warn("process was suspended", "for", now.Sub(planned))
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.sessions {
		s.heard = s.heard.Add(now.Sub(planned))
		if !s.silent || s.heard.After(now) {
			s.heard = now
		}
		if s.conn != nil {
			s.conn.excuse(now)
		}
	}
}

func (t *term) takeUnknown() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	was := t.unknown
	t.unknown = false
	return was
}

// checkSessions starts what is due for each session, and returns when to check again.
func (t *term) checkSessions(now time.Time) (next time.Time, some bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, s := range t.sessions {
		if s.acting {
			continue // the end of the proposal wakes the watch
		}
		at := t.checkSession(s, now)
		if !s.acting && (!some || at.Before(next)) {
			next, some = at, true
		}
	}
	return next, some
}

// checkSession starts what is due for a session, and returns when it may next be due.
func (t *term) checkSession(s *session, now time.Time) time.Time {
	owes := s.silentSince()
	// A session that was marked as silent stays so until its worker is connected. A closed connection counts at once:
	// its process has probably died, so each further task would wait for the timeout, and fail if it may run only once.
	silent := now.Sub(owes) >= silentAfter || s.conn == nil && (s.silent || s.dropped)
	if s.conn != nil && now.Sub(owes) >= reconnectAfter && now.Sub(s.heard) < reconnectAfter {
		s.detach(workerproto.ErrSilent) // it sends heartbeats but receives nothing: make it reconnect
		owes = s.heard
	}
	lost := now.Sub(s.heard) >= s.timeout
	switch {
	case (lost || silent != s.silent) && now.Before(s.retryAt):
		return s.retryAt
	case lost:
		s.ending = true
		t.act(s, &command.EndSession{Session: s.id, Begun: s.begunFences(), Reason: "the worker sent no heartbeats"})
	case silent != s.silent:
		t.act(s, &command.MarkSessionSilent{Session: s.id, Silent: silent})
	case !silent:
		return owes.Add(silentAfter)
	}
	end := s.heard.Add(s.timeout)
	if d := owes.Add(reconnectAfter); d.After(now) && d.Before(end) {
		return d
	}
	return end
}

// act proposes a change of a session. The caller holds the mutex.
func (t *term) act(s *session, c command.Command) {
	s.acting = true
	var begun []workerproto.Begun
	if _, ends := c.(*command.EndSession); ends {
		begun = s.begun
	}
	t.work.Go(func() {
		record := t.cfg.Traces.Lost(s.worker, begun)
		_, err := t.propose(t.ctx, c) // no time limit: the worker must not return while its end can still be committed
		if err == nil {
			record()
		}
		t.mu.Lock()
		defer t.mu.Unlock()
		defer t.wakeMonitor()
		s.acting = false
		switch c := c.(type) {
		case *command.MarkSessionSilent:
			if err == nil {
				s.silent = c.Silent
				t.log.Info("changed whether a worker gets new tasks", "worker", s.worker, "session", s.id.String(), "silent", c.Silent)
			}
		case *command.EndSession:
			s.ending = err == nil // otherwise its worker can return
			if err == nil {
				t.log.Warn("ended a worker session", "worker", s.worker, "session", s.id.String(), "reason", c.Reason, "begun", len(c.Begun))
			}
		}
		switch {
		case errors.Is(err, workerproto.ErrEnded):
			t.forget(s.id)
		case err != nil:
			if t.ctx.Err() == nil {
				t.log.Warn("failed to suspend or end a worker session, retrying", "worker", s.worker, "session", s.id.String(), "error", err)
			}
			s.retryAt = time.Now().Add(retryAfter)
		}
	})
}
