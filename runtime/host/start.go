package host

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// maybeStart starts another child for m if that helps. The first one starts
// immediately, and so does one whose siblings all run slow attempts. Otherwise jobs first wait briefly for a sibling.
func (l *loop) maybeStart(m *module, yield bool) {
	brisk, fit := 0, 0 // children that run no slow attempt; children with enough memory
	need := m.waiting[0].a.memory()
	for _, c := range m.children {
		if c.dying != "" {
			continue
		}
		if l.headTime(c) < slowHead {
			brisk++
		}
		if c.memory >= need {
			fit++
		}
	}
	waited := time.Duration(l.now - m.waiting[0].since)
	switch {
	case m.starting >= startsAtOnce || m.starting >= len(m.waiting):
		return
	case fit == 0 && m.starting == 0:
	case yield || waited < slowHead && brisk+m.starting > 0:
		return
	case m.mean > 0 && m.mean < int64(quick) && brisk+m.starting >= runtime.NumCPU():
		return
	}
	if c := m.idleInterpreter(); c != nil {
		// Each call raises the limit of one more child, so the recursion ends.
		if c.memory < need && l.mayBegin(m.expected(m.waiting[0])-c.reserve(), c) {
			c.memory = m.memory
			l.dispatch(m, yield)
		}
		return
	}
	if l.mayBegin(m.expected(m.waiting[0]), nil) {
		l.start(m)
	}
}

// idleInterpreter returns an idle child of a script module, or nil. Such a child has reserved
// enough address space for any attempt, so a higher memory limit needs no new process.
func (m *module) idleInterpreter() *child {
	for _, c := range m.children {
		if c.isIdle() && !c.writes && c.language != nil {
			return c
		}
	}
	return nil
}

// start starts a child for m.
func (l *loop) start(m *module) {
	h, ready, memory := l.h, m.ready, m.memory
	sp := &spec{args: h.cfg.SandboxArgs}
	if ready.language != nil {
		sp.dir = ready.language.dir
	} else {
		dir, err := h.compiler.directory(m.Digest)
		if err != nil {
			l.failAll(m, queue.ErrUnavailable, err.Error())
			return
		}
		sp.dir = dir
	}
	sp.module = filepath.Join(sp.dir, frame.ModuleFile)
	l.starting++
	m.starting++
	h.work.Go(func() {
		p, err := h.spawner.start(sp)
		_, found := os.Stat(sp.module)
		h.post(startedEvent{m: m, p: p, err: err, missing: errors.Is(found, fs.ErrNotExist), memory: memory})
	})
}

type startedEvent struct {
	m       *module
	p       *proc
	err     error
	missing bool // the compiled code does not exist
	memory  int64
}

func (e startedEvent) apply(l *loop) {
	m := e.m
	l.starting--
	m.starting--
	if e.err != nil {
		l.startFailed(m, e.err.Error(), e.missing)
		return
	}
	c := &child{
		proc: e.p, m: m, language: m.ready.language, code: m.ready.code, memory: e.memory, first: 1, started: l.now, idle: l.now,
		frameSlots: make(chan struct{}, framesAhead), killed: make(chan struct{}),
	}
	l.children = append(l.children, c)
	m.children = append(m.children, c)
	load := frame.Load{Reactor: m.Kind == KindReactor, Reusable: m.Reusable, Memory: c.memory, Slack: mapSlack + MaxMemoryLimit - c.memory}
	if c.language != nil {
		load = frame.Load{Reactor: true, Script: true, Memory: maxImport + MaxMemoryLimit, Slack: mapSlack}
	}
	c.out = frame.End(load.Append(frame.Begin(c.out, frame.KindLoad)))
	if c.language != nil {
		l.sendImages(c, c.language.base, m.ready.image)
	}
	c.write(l.h)
	l.h.work.Go(func() { c.read(l.h) })
}

// sendImages passes images to a child, and appends their messages to its next frame.
func (l *loop) sendImages(c *child, images ...*storedImage) {
	for _, s := range images {
		if err := c.passImage(s); err != nil {
			l.kill(c, errCrashed, err.Error())
			return
		}
		c.out = append(c.out, s.frame()...)
	}
}
