package terminal

import (
	"fmt"
	"io"
	"sync"
	"time"
)

// activityStep is the interval at which an Activity draws its line. Shorter work shows nothing.
const activityStep = 500 * time.Millisecond

// Activity shows the current step of slow work on one line of a terminal, with the elapsed time. It is safe for
// concurrent use.
type Activity struct {
	stop    chan struct{}
	drawing sync.WaitGroup

	mu   sync.Mutex
	step string
}

// StartActivity starts to show a step. The caller must call Stop.
func StartActivity(out io.Writer, step string) *Activity {
	a := &Activity{stop: make(chan struct{}), step: step}
	a.drawing.Go(func() { a.draw(out) })
	return a
}

// Set replaces the step.
func (a *Activity) Set(step string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.step = step
}

// Stop removes the line.
func (a *Activity) Stop() {
	close(a.stop)
	a.drawing.Wait()
}

func (a *Activity) draw(out io.Writer) {
	began, shown := time.Now(), false
	ticker := time.NewTicker(activityStep)
	defer ticker.Stop()
	for {
		select {
		case <-a.stop:
			if shown {
				fmt.Fprint(out, "\r"+clearLine)
			}
			return
		case <-ticker.C:
			a.mu.Lock()
			line := fmt.Sprintf("%s (%s)", a.step, time.Since(began).Truncate(time.Second))
			a.mu.Unlock()
			fmt.Fprint(out, "\r"+clearLine+Short(line, progressWidth))
			shown = true
		}
	}
}
