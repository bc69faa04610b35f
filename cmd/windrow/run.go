package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func runCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "run",
		Short:   "Show, retry, approve, cancel and pause runs",
		Example: "  windrow run list --state failed\n  windrow run watch 01890a5d-ac96-774b-bcce-b30200000000",
	})
	cmd.AddCommand(
		runList(a),
		runShow(a),
		runWatch(a),
		runVerb(a, "cancel", "Cancel runs: stop running tasks, revoke waiting ones", (*windrow.RunService).Cancel),
		runVerb(a, "pause", "Pause runs: running tasks continue, no new ones start", (*windrow.RunService).Pause),
		runVerb(a, "resume", "Resume paused runs", (*windrow.RunService).Resume),
		runDelete(a),
		runRetry(a),
		runMark(a),
		runNote(a),
		runFiles(a),
		runLogsCommand(a),
		runApprove(a, "approve", "Approve a step of a workflow run"),
		runApprove(a, "reject", "Reject a step of a workflow run"),
		runAnswer(a),
		runSignal(a),
	)
	return cmd
}

func runVerb(a *app, verb, about string, do func(*windrow.RunService, context.Context, string) (*wire.Started, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " ID…",
		Short:             about,
		Example:           "  windrow run " + verb + " 01890a5d-ac96-774b-bcce-b30200000000",
		Args:              want(1, -1),
		ValidArgsFunction: a.ask(runIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			return a.each(cmd.Context(), args, func(ctx context.Context, id string) error {
				s, err := do(c.Runs, ctx, id)
				if err != nil {
					return err
				}
				state := s.State
				if s.Paused && !wire.RunFinal(state) {
					state += ", paused"
				}
				return a.say(s, "run %s: %s", s.ID, state)
			})
		}),
	}
}

func runFiles(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "files ID [PATH]",
		Short:             "List the files of a workflow run, or print one",
		Example:           "  windrow run files 01890a5d-ac96-774b-bcce-b30200000000 /tmp/report.csv >report.csv",
		Args:              want(1, 2),
		ValidArgsFunction: a.completeFirst(runIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if len(args) == 2 {
				return c.Runs.DownloadFile(cmd.Context(), args[0], args[1], a.out)
			}
			list, err := c.Runs.Files(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			files := func(yield func(wire.RunFile, error) bool) {
				for i := 0; i < len(list.Files) && yield(list.Files[i], nil); i++ {
				}
			}
			return showList(a, files, 0, newTable("PATH", ">BYTES"), func(f wire.RunFile) []string { return []string{f.Path, fmt.Sprint(f.Size)} })
		}),
	}
}
