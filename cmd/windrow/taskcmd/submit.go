package taskcmd

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/callargs"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) taskRun() *cobra.Command {
	var flags callargs.Flags
	var delivery cli.Delivery
	cmd := &cobra.Command{
		Use:   "run MODULE.TASK",
		Short: "Submit a task, wait for it and print its result",
		Long: `Submit a task, wait for it to finish and print its result as JSON. MODULE alone means
MODULE.main, the task of a command module. ARGS replace its default arguments. To list a
task's parameters, run "windrow task run MODULE.TASK --help".

On a terminal, the command shows the task's progress. It exits with 1 and the error's type
and message if the task fails. If you interrupt the command, the task continues.`,
		Example: `  windrow task run sums --input '[1, 2, 3]'
  windrow task run mail.render --arg '"Ada"' --kwarg draft=true
  windrow task run log-etl --raw @access.log --timeout 30s --logs
  cat big.json | windrow task run sums --input - --retry 3 -o json
  windrow task run jq --raw @big.json -- -c .items
  windrow task run resvg --file in.svg --outputs out.png --save . -- in.svg out.png`,
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.CallNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			delivery.Stdout = cmd.Flag("stdout").Value.String() == "file"
			call, err := flags.CallWithFiles(cmd.Context(), g.app, args[0])
			if err != nil {
				return err
			}
			c, err := g.app.Connect()
			if err != nil {
				return err
			}
			delivery.Save.Named = slices.Clone(call.Outputs)
			if delivery.Profile != "" {
				delivery.Logs = true // the summary is in the log
				if err := requestProfile(cmd.Context(), c, &call); err != nil {
					return err
				}
			}
			s, err := callargs.Submit(cmd.Context(), c, call)
			if err != nil {
				return err
			}
			return Await(cmd.Context(), g.app, c, s.ID, delivery)
		},
	}
	flags.AddArguments(cmd)
	addAwaitFlags(cmd, &delivery)
	cmd.Flags().StringVar(&delivery.Profile, "profile", "", "show where a Python task spends its time, and save the profile in `FILE`")
	flags.AddOptions(g.app, cmd, wire.ScopeCall)
	callargs.HelpWithParameters(g.app, cmd, callargs.FindTask)
	return cmd
}

func addAwaitFlags(cmd *cobra.Command, d *cli.Delivery) {
	cmd.Flags().BoolVar(&d.Logs, "logs", false, "print the task's log to stderr while it runs")
	cmd.Flags().BoolVarP(&d.Raw, "raw-output", "r", false, "print a string result without quotes")
	cmd.Flags().StringVar(&d.Save.Folder, "save", "", "save the task's outputs in this `FOLDER`")
	cmd.Flags().BoolVar(&d.Save.Overwrite, "overwrite", false, "let --save replace any file and write hidden ones")
}

func (g *Group) taskWait() *cobra.Command {
	var delivery cli.Delivery
	cmd := &cobra.Command{
		Use:               "wait ID",
		Short:             "Wait for a task and print its result, like task run",
		Example:           "  id=$(windrow task submit sums --input '[1, 2]')\n  windrow task wait $id\n  windrow task wait 2f1c9a04 --save reports",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.TaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			return Await(cmd.Context(), g.app, c, args[0], delivery)
		}),
	}
	addAwaitFlags(cmd, &delivery)
	cmd.Flags().BoolVar(&delivery.Stdout, "stdout", false, "print a command's exact stdout instead of its result, even if it failed")
	return cmd
}

// Await waits for the end of a task and prints its outcome.
func Await(ctx context.Context, a *cli.App, c *windrow.Client, id string, d cli.Delivery) error {
	finish := a.Watch(ctx, c, id, d.Logs)
	t, err := c.Tasks.Wait(ctx, id)
	finish()
	if err != nil {
		return &cli.WaitError{ID: id, Err: err}
	}
	if d.Profile != "" {
		if err := saveProfile(ctx, a, c, t, d.Profile); err != nil {
			return err
		}
	}
	if err := saveOutputs(ctx, a, c, t, d.Save); err != nil {
		return err
	}
	switch {
	case a.JSON():
		err = a.PrintJSON(t)
	case d.Stdout && t.ExitCode != nil && !t.IgnoreResult:
		err = printStdout(ctx, a, c, t.ID)
	case t.State == wire.StateSuccess:
		err = a.PrintResult(t.Result, d.Raw)
	}
	if err != nil || t.State == wire.StateSuccess {
		return err
	}
	failed := &cli.TaskError{ID: t.ID, State: t.State, RetriedAs: t.RetriedAs}
	if t.Error != nil {
		failed.Kind, failed.Message = t.Error.Type, t.Error.Message
	}
	return failed
}

func (g *Group) taskSubmit() *cobra.Command {
	var flags callargs.Flags
	var batch string
	cmd := &cobra.Command{
		Use:   "submit (MODULE.TASK | --batch FILE)",
		Short: "Submit one or many tasks and print their ids",
		Long: `Submit a task and print its id immediately. MODULE alone means MODULE.main.

With --batch, submit a file of calls and print the ids in the same order. Each line is a
JSON object with the fields of a call in the API. A file with up to 10,000 calls is
submitted atomically. Larger files are sent in batches of 10,000.`,
		Example: `  windrow task submit sums --input '[1, 2, 3]' --countdown 10m
  windrow task submit --batch calls.ndjson
  echo '{"task": "sums.main", "input": [1, 2]}' | windrow task submit --batch -`,
		Args:              cli.ArgCount(0, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.CallNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			switch {
			case batch != "" && flags.Argv != nil:
				return cli.Usagef("arguments after -- and --batch cannot be used together: set argv in the calls")
			case batch != "" && len(args) > 0:
				return cli.Usagef("a task and --batch cannot be used together: the calls in the file name their tasks")
			case batch != "":
				return g.submitBatch(cmd, batch, cmd.Flag("idempotency-key").Value.String())
			case len(args) == 0:
				return cli.Usagef("use a task, MODULE.TASK, or --batch FILE")
			}
			call, err := flags.CallWithFiles(cmd.Context(), g.app, args[0])
			if err != nil {
				return err
			}
			s, err := callargs.Submit(cmd.Context(), c, call)
			if err != nil {
				return err
			}
			return g.app.Say(s, "%s", s.ID)
		}),
	}
	cmd.Flags().StringVar(&batch, "batch", "", "`FILE` with one call per line (NDJSON), - for standard input")
	callargs.AddFlags(g.app, cmd, &flags)
	callargs.HelpWithParameters(g.app, cmd, callargs.FindTask)
	return cmd
}

func (g *Group) submitBatch(cmd *cobra.Command, file, key string) error {
	if other := cli.OtherFlag(cmd, "batch", "idempotency-key"); other != "" {
		return cli.Usagef("--%s and --batch cannot be used together: set the option in the calls", other)
	}
	calls, err := readCalls(file, g.app.In)
	if err != nil {
		return err
	}
	c, err := g.app.Connect()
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
	if g.app.JSON() {
		if perr := g.app.PrintJSON(wire.Batch{IDs: ids}); perr != nil {
			return perr
		}
		return err
	}
	out := bufio.NewWriter(g.app.Out)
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
			return nil, cli.Usagef("--batch: %w", err)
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
			return nil, cli.Usagef("--batch %s, line %d: %w", file, n, err)
		}
		calls = append(calls, call)
	}
	if err := lines.Err(); err != nil {
		return nil, cli.Usagef("--batch %s: %w", file, err)
	}
	if len(calls) == 0 {
		return nil, cli.Usagef("--batch %s has no calls: use one JSON object per line", file)
	}
	return calls, nil
}
