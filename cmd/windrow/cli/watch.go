package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TaskWatcher shows the log of a running task. On a terminal, the last line
// shows its progress.
type TaskWatcher struct {
	Out      io.Writer
	Terminal bool
	Log      bool   // also show the log
	line     string // progress text that is currently shown
	begun    bool   // the last line of the log is not complete
}

// show displays one task update.
func (w *TaskWatcher) show(n *windrow.TaskUpdate) error {
	switch {
	case n.Type == wire.UpdateLog && w.Log:
		return w.Text(n.Text)
	case n.Type == wire.UpdateProgress && w.Terminal:
		return w.Progress(n.Progress)
	}
	return nil
}

// Progress shows the progress that a task has reported.
func (w *TaskWatcher) Progress(raw []byte) error {
	w.line = terminal.ProgressText(raw)
	above := "\r\x1b[K"
	if w.begun {
		above, w.begun = "\n", false
	}
	_, err := io.WriteString(w.Out, above+w.line)
	return err
}

// Text writes a part of the log above the progress line.
func (w *TaskWatcher) Text(text string) error {
	if w.Terminal {
		text = terminal.CleanLines(text)
	}
	if w.line == "" {
		w.begun = text != "" && text[len(text)-1] != '\n'
		_, err := io.WriteString(w.Out, text)
		return err
	}
	if len(text) > 0 && text[len(text)-1] != '\n' {
		text += "\n" // the progress line follows
	}
	_, err := fmt.Fprintf(w.Out, "\r\x1b[K%s%s", text, w.line)
	return err
}

// Clear removes the progress line.
func (w *TaskWatcher) Clear() {
	if w.line != "" {
		fmt.Fprint(w.Out, "\r\x1b[K")
		w.line = ""
	}
}

// Follow shows the updates of a task until it has ended. After an interruption,
// it prints the reason once and continues at the same position.
func (w *TaskWatcher) Follow(ctx context.Context, c *windrow.Client, id string, options windrow.LogOptions, errs io.Writer) error {
	defer w.Clear()
	lost := false
	for n, err := range c.Tasks.Follow(ctx, id, options) {
		var cut *windrow.InterruptedError
		switch {
		case errors.As(err, &cut):
			if !lost {
				w.Clear()
				fmt.Fprintln(errs, "windrow: "+terminal.Clean(cut.Error())+", retrying")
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

// Watch shows the updates of a task on stderr. The returned function waits for
// the updates that were sent before the call, and stops.
func (a *App) Watch(ctx context.Context, c *windrow.Client, id string, logs bool) (finish func()) {
	onTerminal := a.ErrScreen.Terminal
	if !logs && !onTerminal {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &TaskWatcher{Out: a.Err, Terminal: onTerminal, Log: logs}
	var work sync.WaitGroup
	work.Go(func() {
		err := w.Follow(ctx, c, id, windrow.LogOptions{}, a.Err)
		if err != nil && ctx.Err() == nil {
			fmt.Fprintln(a.Err, "windrow: the log stream ended: "+terminal.Clean(err.Error()))
		}
	})
	return func() { a.awaitFollowers(&work, cancel) }
}

// TaskError reports that a task failed. The command itself succeeded.
type TaskError struct {
	ID, State, Kind, Message string
	RetriedAs                string // id of the task that runs it again
	Replayed                 bool   // the failure was repeated on this machine
}

// Report returns the exit code and the message for the user.
func (e *TaskError) Report() Report {
	return Report{Code: ExitFailed, Summary: e.Error(), Details: e.next()}
}

// next returns commands that show more details.
func (e *TaskError) next() []string {
	switch {
	case e.RetriedAs != "":
		return []string{"It was retried as a new task. Wait for that one: windrow task wait " + e.RetriedAs}
	case !e.Replayed:
		return []string{"Show its log: windrow task logs " + e.ID, "Show the task: windrow task show " + e.ID}
	}
	return nil
}

func (e *TaskError) Error() string {
	s := fmt.Sprintf("task %s: %s", e.ID, terminal.StateName(e.State))
	if e.Kind != "" {
		s += " (" + e.Kind + ")"
	}
	if e.Message != "" {
		s += ": " + e.Message
	}
	return s
}

// awaitFollowers waits a short time for the goroutines that follow a finished task.
func (a *App) awaitFollowers(work *sync.WaitGroup, cancel context.CancelFunc) {
	late := time.AfterFunc(logTime, cancel)
	work.Wait()
	late.Stop()
	cancel()
}

// logTime limits how long the log can continue after the task has ended.
const logTime = 5 * time.Second
