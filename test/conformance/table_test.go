package conformance

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// literally compares the model with the expected outcome in the table.
func (s *scene) literally() []string {
	m := play(&s.canvas, s.revoke...)
	var out []string
	if state := map[bool]string{true: "failed", false: "success"}[s.result == ""]; m.State != state {
		out = append(out, "the run: "+m.State)
	}
	if s.result != "" && !reflect.DeepEqual(m.Result, parse([]byte(s.result))) {
		out = append(out, "the result: "+show(m.Result))
	}
	want := strings.Fields(s.tasks)
	if len(want) != len(m.order) {
		out = append(out, fmt.Sprintf("%d tasks: %v", len(m.order), m.order))
	}
	for _, w := range want {
		node, state, _ := strings.Cut(w, "=")
		if m.Elements[node].State != state {
			out = append(out, w+": "+m.Elements[node].State)
		}
	}
	for node, text := range s.gives {
		if !reflect.DeepEqual(m.Elements[node].Result, parse([]byte(text))) {
			out = append(out, fmt.Sprintf("%s gave %s, want %s", node, show(m.Elements[node].Result), text))
		}
	}
	return out
}

// TestModel compares the model with the table.
func TestModel(t *testing.T) {
	names := map[string]bool{}
	for _, s := range scenes() {
		if names[s.name] {
			t.Errorf("two cases are called %q", s.name)
		}
		names[s.name] = true
		for _, d := range s.literally() {
			t.Errorf("%s: %s", s.name, d)
		}
	}
}

// pairs returns all combinations of one kind of canvas in another. In each,
// either all tasks succeed, or one of them fails.
func pairs() []scene {
	var out []scene
	kinds := []string{"task", "chain", "group", "chord", "map", "starmap", "chunks"}
	for _, outer := range kinds {
		for _, inner := range kinds {
			for bad := range 4 {
				count := 0
				next := func() wire.Canvas {
					count++
					if count == bad {
						return trap
					}
					return echo
				}
				c := nest(outer, next, func() wire.Canvas { return nest(inner, next, next) })
				if count < bad {
					break
				}
				out = append(out, scene{name: fmt.Sprintf("%s in %s, %d", inner, outer, bad), canvas: c})
			}
		}
	}
	return out
}

// nest returns a canvas of a kind that contains another one, with callbacks. If
// the kind cannot contain canvases, the other one becomes a callback.
func nest(kind string, task, inner func() wire.Canvas) wire.Canvas {
	switch kind {
	case "task":
		return onError(link(task(), inner()), inner())
	case "chain":
		return onError(link(chain(task(), inner(), echo), echo), echo)
	case "group":
		return onError(link(group(task(), inner()), echo), echo)
	case "chord":
		return onError(chord(list(task(), inner()), onError(link(inner(), echo), echo)), echo)
	case "map":
		return onError(link(canvas.Map(task(), []int{1, 2}), inner()), inner())
	case "starmap":
		return onError(link(canvas.Starmap(task(), [][]any{{1, 2}, {}}), inner()), inner())
	}
	return onError(link(canvas.Chunks(task(), [][]any{{1}, {2}, {3}}, 2), inner()), inner())
}

func all() []scene { return append(scenes(), pairs()...) }

// revokeNode revokes a task that waits for its time.
func revokeNode(ctx context.Context, c *windrow.Client, run, node string) error {
	for t, err := range c.Runs.Tasks(ctx, run) {
		if err != nil {
			return err
		}
		if t.Node == node {
			_, err := c.Tasks.Revoke(ctx, t.TaskID, false)
			return err
		}
	}
	return errors.New("no task " + node)
}

// TestTable runs all cases concurrently, with real modules.
func TestTable(t *testing.T) {
	t.Parallel()
	playOn(t, newClient(t), all())
}

// playOn runs cases on nodes, several of them concurrently.
func playOn(t *testing.T, c *windrow.Client, cases []scene) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	next := make(chan *scene)
	var players sync.WaitGroup
	for range 32 {
		players.Go(func() {
			for s := range next {
				if err := s.playOn(ctx, c); err != nil {
					t.Errorf("%s: %v", s.name, err)
				}
			}
		})
	}
	for i := range cases {
		next <- &cases[i]
	}
	close(next)
	players.Wait()
}

func (s *scene) playOn(ctx context.Context, c *windrow.Client) error {
	started, err := c.Runs.Submit(ctx, s.canvas, windrow.IdempotencyKey(windrow.NewIdempotencyKey()))
	if err != nil {
		return err
	}
	for _, node := range s.revoke {
		tick := time.NewTicker(10 * time.Millisecond)
		for err = revokeNode(ctx, c, started.ID, node); err != nil && ctx.Err() == nil; err = revokeNode(ctx, c, started.ID, node) {
			<-tick.C // the task is not waiting yet
		}
		tick.Stop()
	}
	if _, err := c.Runs.Wait(ctx, started.ID); err != nil {
		return err
	}
	return checkRun(ctx, c, started.ID, &s.canvas, s.revoke...)
}
