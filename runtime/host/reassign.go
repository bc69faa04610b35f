package host

import "slices"

// A child of a language runtime serves all script modules of one namespace that have the same
// libraries, one after the other. To change the module, it receives the image of the new one.

// reassignable returns an idle child that can change to m, or nil. It prefers the one
// that has been idle for longest.
func (l *loop) reassignable(m *module) (found *child) {
	for _, c := range l.children {
		if !c.language.sameCode(m.ready.language) || c.m.Namespace != m.Namespace {
			continue
		}
		idle := len(c.sent) == 0 && c.ready && c.dying == "" && !c.writes
		if idle && (found == nil || c.idle < found.idle) {
			found = c
		}
	}
	return found
}

// reassign makes a child serve m.
func (l *loop) reassign(c *child, m *module) {
	old := c.m
	c.memory = m.memory
	if old == m {
		return // it only gets more memory
	}
	old.children = slices.DeleteFunc(old.children, func(o *child) bool { return o == c })
	m.children = append(m.children, c)
	c.m, c.code = m, m.ready.code
	c.out = c.out[:0]
	l.sendImages(c, m.ready.image)
	c.write(l.h)
	l.forget(old)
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
