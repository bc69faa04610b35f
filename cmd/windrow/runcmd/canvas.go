package runcmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// CanvasCommand returns the command "canvas".
func (g *Group) CanvasCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "canvas",
		Short:   "Combine tasks into chains, groups, chords and maps",
		Example: "  windrow canvas run nightly.json\n  windrow canvas run --wait=false - < nightly.json",
	})
	cmd.AddCommand(g.canvasRun())
	return cmd
}

func (g *Group) canvasRun() *cobra.Command {
	var key string
	var raw bool
	wait := true
	cmd := &cobra.Command{
		Use:   "run FILE",
		Short: "Submit a canvas, wait for it and print its result",
		Long: `Submit a canvas, wait for it to finish and print its result as JSON. FILE contains the
canvas as the API accepts it; - is standard input. A canvas is a call, or one of
{"chain": […]}, {"group": […]}, {"chord": {"header": […], "body": …}},
{"map": {"task": …, "items": […]}}, "starmap" and "chunks", nested in any way.
The command exits with 1 if a task of the canvas fails. If you interrupt the command,
the run continues.`,
		Example: `  windrow canvas run nightly.json
  echo '{"chain": [{"task": "sums.main", "input": [1, 2]}, {"task": "mail.send"}]}' | windrow canvas run -
  id=$(windrow canvas run --wait=false nightly.json)`,
		Args: cli.ArgCount(1, 1),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			canvas, err := ReadCanvas(args[0], g.app.In)
			if err != nil {
				return err
			}
			var options []windrow.SubmitOption
			if key != "" {
				options = append(options, windrow.IdempotencyKey(key))
			}
			s, err := c.Runs.Submit(cmd.Context(), canvas, options...)
			if err != nil {
				return err
			}
			if !wait {
				return g.app.Say(s, "%s", s.ID)
			}
			return AwaitRun(cmd.Context(), g.app, c, s.ID, raw)
		}),
	}
	cmd.Flags().BoolVar(&wait, "wait", true, "wait for the run to finish; false prints the run's id immediately")
	cmd.Flags().StringVar(&key, "idempotency-key", "", "idempotency `KEY`: within 24 hours, the same key returns the same run")
	cmd.Flags().BoolVarP(&raw, "raw-output", "r", false, "print a string result without quotes")
	return cmd
}

// canvasLimit is the maximum size of a canvas file in bytes: the limit of a
// node, and additional white space.
const canvasLimit = 256 << 20

// ReadCanvas reads a canvas from a file, or from stdin if the name is "-".
func ReadCanvas(file string, stdin io.Reader) (wire.Canvas, error) {
	var c wire.Canvas
	r := stdin
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return c, cli.Usagef("%w", err)
		}
		defer f.Close()
		r = f
	}
	b, err := io.ReadAll(io.LimitReader(r, canvasLimit))
	if err != nil {
		return c, cli.Usagef("%s: %w", file, err)
	}
	if !utf8.Valid(b) {
		return c, cli.Usagef("%s is not valid UTF-8: convert it, or encode binary data with base64", file)
	}
	if err := wire.DecodeNoCopy(b, &c); err != nil {
		return c, cli.Usagef("%s: %w", file, err)
	}
	return c, nil
}

// AwaitRun waits for the end of a run and prints its outcome. On a terminal, it shows
// the run until then.
func AwaitRun(ctx context.Context, a *cli.App, c *windrow.Client, id string, raw bool) error {
	wait := c.Runs.Wait
	if a.ErrScreen.Terminal {
		wait = func(ctx context.Context, id string) (*wire.Run, error) { return watchRun(ctx, a, c, id) }
	}
	r, err := wait(ctx, id)
	if err != nil {
		return &cli.WaitError{ID: id, Run: true, Err: err}
	}
	return ended(ctx, a, c, r, raw)
}

// ended prints the result of a finished run.
func ended(ctx context.Context, a *cli.App, c *windrow.Client, r *wire.Run, raw bool) error {
	if a.JSON() {
		if err := a.PrintJSON(r); err != nil {
			return err
		}
	}
	if r.State != wire.RunSuccess {
		return &runFailed{run: r, task: failedTask(ctx, c, r)}
	}
	if a.JSON() {
		return nil
	}
	return a.PrintResult(r.Result, raw)
}

// childRunsToAsk is the maximum number of child runs in which failedTask searches.
const childRunsToAsk = 20

// failedTask returns the id of the task that made a run fail. If that is a map, a loop or a
// child workflow, which have no logs, it is the failed task in there.
func failedTask(ctx context.Context, c *windrow.Client, r *wire.Run) string {
	for _, t := range r.Tasks {
		if r.Workflow == "" || t.TaskID != r.Cause {
			continue
		}
		for _, id := range t.Runs[:min(len(t.Runs), childRunsToAsk)] {
			if child, err := c.Runs.Get(ctx, id); err == nil && child.Cause != "" {
				return failedTask(ctx, c, child)
			}
		}
	}
	return r.Cause
}

// runFailed reports that a run has failed, and the task that is the reason.
type runFailed struct {
	run  *wire.Run
	task string // id
}

// Report returns the exit code and the message for the user.
func (e *runFailed) Report() cli.Report {
	return cli.Report{Code: cli.ExitFailed, Summary: e.Error(), Details: e.next()}
}

func (e *runFailed) Error() string {
	s := fmt.Sprintf("run %s: %s", e.run.ID, e.run.State)
	node, cause := cli.FailedNode(e.run)
	if node != "" {
		s += " in " + node
	}
	if cause != nil {
		s += " (" + cause.Type + ")"
		if cause.Message != "" {
			s += ": " + cli.ByNodeName(e.run, cause.Message)
		}
	}
	return s
}

// next returns commands that show more details.
func (e *runFailed) next() []string {
	lines := []string{"Show the whole run: windrow run show " + e.run.ID}
	if e.task != "" {
		lines = append(lines, "Show the log of the failed task: windrow task logs "+e.task)
	}
	return lines
}
