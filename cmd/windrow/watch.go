package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// taskWatcher shows the log of a running task. On a terminal, the last line
// shows its progress.
type taskWatcher struct {
	out      io.Writer
	terminal bool
	log      bool   // also show the log
	line     string // progress text that is currently shown
	begun    bool   // the last line of the log is not complete
}

// show displays one task update.
func (w *taskWatcher) show(n *windrow.TaskUpdate) error {
	switch {
	case n.Type == wire.UpdateLog && w.log:
		return w.text(n.Text)
	case n.Type == wire.UpdateProgress && w.terminal:
		return w.progress(n.Progress)
	}
	return nil
}

func (w *taskWatcher) progress(raw []byte) error {
	w.line = progressText(raw)
	above := "\r\x1b[K"
	if w.begun {
		above, w.begun = "\n", false
	}
	_, err := io.WriteString(w.out, above+w.line)
	return err
}

// text writes a part of the log above the progress line.
func (w *taskWatcher) text(text string) error {
	if w.terminal {
		text = cleanLines(text)
	}
	if w.line == "" {
		w.begun = text != "" && text[len(text)-1] != '\n'
		_, err := io.WriteString(w.out, text)
		return err
	}
	if len(text) > 0 && text[len(text)-1] != '\n' {
		text += "\n" // the progress line follows
	}
	_, err := fmt.Fprintf(w.out, "\r\x1b[K%s%s", text, w.line)
	return err
}

// clear removes the progress line.
func (w *taskWatcher) clear() {
	if w.line != "" {
		fmt.Fprint(w.out, "\r\x1b[K")
		w.line = ""
	}
}

// follow shows the updates of a task until it has ended. After an interruption,
// it prints the reason once and continues at the same position.
func (w *taskWatcher) follow(ctx context.Context, c *windrow.Client, id string, options windrow.LogOptions, errs io.Writer) error {
	defer w.clear()
	lost := false
	for n, err := range c.Tasks.Follow(ctx, id, options) {
		var cut *windrow.InterruptedError
		switch {
		case errors.As(err, &cut):
			if !lost {
				w.clear()
				fmt.Fprintln(errs, "windrow: "+clean(cut.Error())+", retrying")
			}
			lost = true
			continue
		case err != nil:
			return err
		}
		lost = false
		if err := w.show(&n); err != nil {
			return err
		}
	}
	return nil
}

// watch shows the updates of a task on stderr. The returned function waits for
// the updates that were sent before the call, and stops.
func (a *app) watch(ctx context.Context, c *windrow.Client, id string, logs bool) (finish func()) {
	terminal := a.errScreen.terminal
	if !logs && !terminal {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &taskWatcher{out: a.errs, terminal: terminal, log: logs}
	var work sync.WaitGroup
	work.Go(func() {
		err := w.follow(ctx, c, id, windrow.LogOptions{}, a.errs)
		if err != nil && ctx.Err() == nil {
			fmt.Fprintln(a.errs, "windrow: the log stream ended: "+clean(err.Error()))
		}
	})
	return func() { a.awaitFollowers(&work, cancel) }
}
