package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func taskRun(a *app) *cobra.Command {
	var flags callFlags
	var logs, raw bool
	var local localRun
	cmd := &cobra.Command{
		Use:   "run (MODULE.TASK | --local PATH)",
		Short: "Submit a task, wait for it and print its result",
		Long: `Submit a task, wait for it to finish and print its result as JSON. MODULE alone means
MODULE.main, the task of a command module. ARGS replace its default arguments.
MODULE.TASK --help shows the parameters of a task.

On a terminal, the command shows the task's progress. It exits with 1 and the error's type
and message if the task fails. If you interrupt the command, the task continues.

With --local, run one attempt of a task from a file or folder on this machine. It is
validated, compiled and sandboxed as on a node. But no node is needed, nothing is stored,
and there are no retries.`,
		Example: `  windrow task run sums --input '[1, 2, 3]'
  windrow task run mail.render --arg '"Ada"' --kwarg draft=true
  windrow task run log-etl --raw @access.log --timeout 30s --logs
  cat big.json | windrow task run sums --input - --retry 3 -o json
  windrow task run jq --raw @big.json -- -c .items
  windrow task run --local job.py --task price --arg tea
  windrow task run --local hello.wasm --task greet --input '{"name": "you"}' --logs`,
		Args:              want(0, 1),
		ValidArgsFunction: a.completeFirst(callNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case local.file != "":
				local.logs, local.raw = logs, raw
				return a.taskRunLocal(cmd, &local, &flags, args)
			case local.task != "":
				return usagef("--task needs --local: without --local, use MODULE.TASK")
			case len(args) == 0:
				return usagef("missing argument; usage: %s", cmd.UseLine())
			}
			call, err := flags.call(args[0], cmd.Flags(), a.in)
			if err != nil {
				return err
			}
			c, err := a.connect()
			if err != nil {
				return err
			}
			s, err := submitCall(cmd.Context(), c, call)
			if err != nil {
				return err
			}
			return a.await(cmd.Context(), c, s.ID, logs, raw)
		},
	}
	a.addCallFlags(cmd, &flags)
	addAwaitFlags(cmd, &logs, &raw)
	cmd.Flags().StringVar(&local.file, "local", "", "run a task of the code in `PATH` on this machine, without a node")
	cmd.Flags().StringVar(&local.task, "task", "", "`TASK` to run with --local (default the module's only task)")
	a.helpWithParameters(cmd, findTask)
	return cmd
}

func (a *app) addCallFlags(cmd *cobra.Command, flags *callFlags) {
	flags.add(cmd)
	flags.takeArgv(cmd)
	a.completeFlag(cmd, "queue", queueNames)
	a.completeFlag(cmd, "pool", poolNames)
}

func addAwaitFlags(cmd *cobra.Command, logs, raw *bool) {
	cmd.Flags().BoolVar(logs, "logs", false, "print the task's log to stderr while it runs")
	cmd.Flags().BoolVarP(raw, "raw-output", "r", false, "print a string result without quotes")
}

func taskWait(a *app) *cobra.Command {
	var logs, raw bool
	cmd := &cobra.Command{
		Use:               "wait ID",
		Short:             "Wait for a task and print its result, like task run",
		Example:           "  id=$(windrow task submit sums --input '[1, 2]')\n  windrow task wait $id\n  windrow task wait 2f1c9a04 -r | base64 -d > report.csv",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(taskIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			return a.await(cmd.Context(), c, args[0], logs, raw)
		}),
	}
	addAwaitFlags(cmd, &logs, &raw)
	return cmd
}

// logTime limits how long the log can continue after the task has ended.
const logTime = 5 * time.Second

// await waits for the end of a task and prints its outcome.
func (a *app) await(ctx context.Context, c *windrow.Client, id string, logs, raw bool) error {
	finish := a.watch(ctx, c, id, logs)
	t, err := c.Tasks.Wait(ctx, id)
	finish()
	if err != nil {
		return &waitError{id: id, err: err}
	}
	if a.json() {
		if err := a.printJSON(t); err != nil {
			return err
		}
	} else if t.State == wire.StateSuccess {
		return a.printResult(t.Result, raw)
	}
	if t.State == wire.StateSuccess {
		return nil
	}
	failed := &taskFailed{id: t.ID, state: t.State, retriedAs: t.RetriedAs}
	if t.Error != nil {
		failed.kind, failed.message = t.Error.Type, t.Error.Message
	}
	return failed
}

// awaitFollowers waits a short time for the goroutines that follow a finished task.
func (a *app) awaitFollowers(work *sync.WaitGroup, cancel context.CancelFunc) {
	late := time.AfterFunc(logTime, cancel)
	work.Wait()
	late.Stop()
	cancel()
}

// waitError reports that waiting ended before the task or run.
type waitError struct {
	id  string
	run bool
	err error
}

func (e *waitError) Error() string { return e.err.Error() }
func (e *waitError) Unwrap() error { return e.err }

// Hints says how to find the task or run again.
func (e *waitError) Hints() []string {
	switch {
	case windrow.IsNotFound(e.err):
		return nil
	case e.run:
		return []string{"The run continues. Follow it: windrow run watch " + e.id, "Cancel it: windrow run cancel " + e.id}
	}
	return []string{"The task continues. Wait for it: windrow task wait " + e.id, "Stop it: windrow task revoke --terminate " + e.id}
}

func taskSubmit(a *app) *cobra.Command {
	var flags callFlags
	var batch string
	cmd := &cobra.Command{
		Use:   "submit (MODULE.TASK | --batch FILE)",
		Short: "Submit one or many tasks and print their ids",
		Long: `Submit a task and print its id immediately. MODULE alone means MODULE.main.

With --batch, submit a file of calls and print the ids in the same order. Each line is a
JSON object with the fields of a call in the API. Up to 10,000 calls are accepted all or
none. Larger files are sent in batches of 10,000.`,
		Example: `  windrow task submit sums --input '[1, 2, 3]' --countdown 10m
  windrow task submit --batch calls.ndjson
  echo '{"task": "sums.main", "input": [1, 2]}' | windrow task submit --batch -`,
		Args:              want(0, 1),
		ValidArgsFunction: a.completeFirst(callNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			switch {
			case batch != "" && flags.argv != nil:
				return usagef("arguments after -- and --batch cannot be used together: set argv in the calls")
			case batch != "" && len(args) > 0:
				return usagef("a task and --batch cannot be used together: the calls in the file name their tasks")
			case batch != "":
				return a.submitBatch(cmd, batch, flags.idempotencyKey)
			case len(args) == 0:
				return usagef("use a task, MODULE.TASK, or --batch FILE")
			}
			call, err := flags.call(args[0], cmd.Flags(), a.in)
			if err != nil {
				return err
			}
			s, err := submitCall(cmd.Context(), c, call)
			if err != nil {
				return err
			}
			return a.say(s, "%s", s.ID)
		}),
	}
	cmd.Flags().StringVar(&batch, "batch", "", "`FILE` with one call per line (NDJSON), - for standard input")
	a.addCallFlags(cmd, &flags)
	a.helpWithParameters(cmd, findTask)
	return cmd
}

func (a *app) submitBatch(cmd *cobra.Command, file, key string) error {
	var wrong error
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && f.Name != "batch" && f.Name != "idempotency-key" && wrong == nil {
			wrong = usagef("--%s and --batch cannot be used together: set the option in the calls", f.Name)
		}
	})
	if wrong != nil {
		return wrong
	}
	calls, err := readCalls(file, a.in)
	if err != nil {
		return err
	}
	c, err := a.connect()
	if err != nil {
		return err
	}
	var options []windrow.SubmitOption
	if key != "" {
		options = append(options, windrow.IdempotencyKey(key))
	}
	ids, err := c.Tasks.SubmitBatch(cmd.Context(), calls, options...)
	var partly *windrow.BatchError
	if err != nil && !errors.As(err, &partly) {
		return err
	}
	if a.json() {
		if perr := a.printJSON(wire.Batch{IDs: ids}); perr != nil {
			return perr
		}
		return err
	}
	out := bufio.NewWriter(a.out)
	for _, id := range ids {
		fmt.Fprintln(out, id)
	}
	return errors.Join(out.Flush(), err)
}

// lineLimit is the maximum size of a call in a batch in bytes: the largest
// input in escaped form.
const lineLimit = 256 << 20

// readCalls reads one call per line and skips empty lines.
func readCalls(file string, stdin io.Reader) ([]wire.Call, error) {
	r := stdin
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return nil, usagef("--batch: %w", err)
		}
		defer f.Close()
		r = f
	}
	var calls []wire.Call
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 64<<10), lineLimit)
	for n := 1; lines.Scan(); n++ {
		line := bytes.TrimSpace(lines.Bytes())
		if len(line) == 0 {
			continue
		}
		var call wire.Call
		if err := call.UnmarshalJSON(line); err != nil {
			return nil, usagef("--batch %s, line %d: %w", file, n, err)
		}
		calls = append(calls, call)
	}
	if err := lines.Err(); err != nil {
		return nil, usagef("--batch %s: %w", file, err)
	}
	if len(calls) == 0 {
		return nil, usagef("--batch %s has no calls: use one JSON object per line", file)
	}
	return calls, nil
}
