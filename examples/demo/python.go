package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// post is a line of the example's data.
type post struct {
	ID   int    `json:"id"`
	Text string `json:"text"`
}

// verdict is the result of the task for one post.
type verdict struct {
	Spam   float64
	Action string
}

// python pushes a Python file with a trained model. It runs one of its tasks,
// and then its workflow.
func (d *demo) python(ctx context.Context) error {
	d.say("\n2. Python: examples/python/spam/spam.py scores posts with a trained model")
	if err := d.step("pushed it; the first push also compiles Python", func() error {
		return d.cli(ctx, "push", filepath.Join(d.examples, "..", "python", "spam"))
	}); err != nil {
		return err
	}
	posts, err := d.posts(300)
	if err != nil {
		return err
	}
	var scores []verdict
	if err := d.step("ran a task in a fresh Python interpreter", func() error {
		scores, err = windrow.Run[[]verdict](ctx, d.client, wire.Call{Task: "spam.score", Args: windrow.JSON([]any{posts[:1]})})
		return err
	}); err != nil {
		return err
	}
	d.say("  → %.60q…: %.0f%% spam, %s", posts[0].Text, 100*scores[0].Spam, scores[0].Action)
	return d.moderate(ctx, posts)
}

// moderate runs the workflow of the example.
func (d *demo) moderate(ctx context.Context, posts []post) error {
	var actions map[string]int
	if err := d.step(fmt.Sprintf("ran a workflow that scores %d posts in parallel batches", len(posts)), func() error {
		s, err := d.client.Workflows.Start(ctx, "moderate", wire.WorkflowStart{Params: windrow.JSON(map[string]any{"posts": posts})})
		if err != nil {
			return err
		}
		run, err := d.client.Runs.Wait(ctx, s.ID)
		if err != nil {
			return err
		}
		actions, err = windrow.RunResult[map[string]int](run)
		return err
	}); err != nil {
		return err
	}
	d.say("  → %d published, %d for review, %d hidden", actions["publish"], actions["review"], actions["hide"])
	return nil
}

// cli runs a command of windrow.
func (d *demo) cli(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, filepath.Join(d.bin, "windrow"), append(args, "--server", d.node.url())...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

// posts reads the first posts of the example.
func (d *demo) posts(n int) ([]post, error) {
	f, err := os.Open(filepath.Join(d.examples, "..", "python", "spam", "posts.jsonl"))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var posts []post
	for lines := bufio.NewScanner(f); len(posts) < n && lines.Scan(); {
		var p post
		if err := json.Unmarshal(lines.Bytes(), &p); err != nil {
			return nil, err
		}
		posts = append(posts, p)
	}
	return posts, nil
}

// saga kills the node in the middle of a function.
func (d *demo) saga(ctx context.Context) error {
	d.say("\n9. A durable function: it books a trip, and the node dies while it waits for the payment")
	if err := d.cli(ctx, "push", filepath.Join(d.examples, "..", "python", "waiting")); err != nil {
		return err
	}
	trip, err := d.client.Tasks.Submit(ctx, wire.Call{Task: "waiting.trip", Args: json.RawMessage(`[["train", "hotel"]]`)})
	task := &wire.Task{}
	for pace := time.Tick(20 * time.Millisecond); err == nil && task.Error == nil && task.WaitsFor != "signal paid"; <-pace {
		task, err = d.client.Tasks.Get(ctx, trip.ID)
	}
	if err != nil {
		return err
	}
	d.node.kill()
	return d.step(`restarted the node, and sent the signal "paid"`, func() error {
		if err := errors.Join(d.node.start(ctx), d.cli(ctx, "signal", trip.ID, "paid")); err != nil {
			return err
		}
		results, err := d.collect(ctx, []string{trip.ID})
		if err == nil {
			d.say("  → it resumed with its bookings: %s", results[0])
		}
		return err
	})
}
