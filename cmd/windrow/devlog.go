package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// moduleLog prints the logs and failures of a module's tasks, whoever has started them.
type moduleLog struct {
	a      *app
	client *windrow.Client
	tasks  sync.Map // the names of the module's tasks
	work   sync.WaitGroup
	output sync.Mutex
}

// maxFollowed limits the logs that are open at the same time. Further ones wait.
const maxFollowed = 32

// add notes the tasks of a version.
func (l *moduleLog) add(m *wire.Module) {
	for i := range m.Tasks {
		l.tasks.Store(m.Tasks[i].CallName(m.Name), true)
	}
}

// start follows the tasks that begin from now on, until ctx ends. Wait for l.work then.
func (l *moduleLog) start(ctx context.Context) {
	l.work.Go(func() {
		slots, seen := make(chan struct{}, maxFollowed), map[string]bool{}
		for e, err := range l.client.Events(ctx, windrow.EventFilter{Types: []string{"task.received"}}) {
			if _, own := l.tasks.Load(e.Task); err != nil || !own || seen[e.TaskID] { // the stream continues after an interruption
				continue
			}
			seen[e.TaskID] = true
			l.work.Go(func() {
				slots <- struct{}{}
				defer func() { <-slots }()
				if err := l.follow(ctx, &e); err != nil && ctx.Err() == nil {
					l.print(&e, "the log has ended early: "+err.Error())
				}
			})
		}
	})
}

// follow prints the log of a task, and its error.
func (l *moduleLog) follow(ctx context.Context, e *wire.Event) error {
	log, err := l.client.Tasks.Logs(ctx, e.TaskID, windrow.LogOptions{Follow: true})
	if err != nil {
		return err
	}
	defer log.Close()
	for lines := bufio.NewReader(log); err == nil; {
		var line string
		if line, err = lines.ReadString('\n'); line != "" {
			l.print(e, strings.TrimSuffix(line, "\n"))
		}
	}
	if !errors.Is(err, io.EOF) {
		return err
	}
	t, err := l.client.Tasks.Get(ctx, e.TaskID)
	if err == nil && t.State == wire.StateFailure && t.Error != nil {
		l.print(e, "failed: "+t.Error.Type+": "+t.Error.Message)
	}
	return err
}

func (l *moduleLog) print(e *wire.Event, line string) {
	l.output.Lock()
	defer l.output.Unlock()
	fmt.Fprintf(l.a.errs, "%s %s | %s\n", clean(e.Task), l.a.id(e.TaskID), cleanLines(line))
}
