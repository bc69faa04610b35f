package workflowcmd

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/callargs"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/runcmd"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// indented formats JSON with indentation.
func indented(text json.RawMessage) string {
	var b bytes.Buffer
	if json.Indent(&b, text, "", "  ") != nil {
		return string(text)
	}
	return b.String()
}

func (g *Group) workflowRun() *cobra.Command {
	var given map[string]string
	var files callargs.Files
	var params, date, note, copied string
	var version int
	var wait, raw bool
	cmd := &cobra.Command{
		Use:   "run WORKFLOW",
		Short: "Start a run of a workflow",
		Long: `Start a run of a workflow and print its id. Pass parameters one at a time with --param, or
as a JSON object with --params. To list them, run "windrow workflow run WORKFLOW --help".`,
		Example: "  windrow workflow run etl --param day=2027-01-31 --param rows=100 --wait\n  windrow workflow run etl --params '{\"day\": " +
			"\"2027-01-31\"}'",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkflowNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			start := wire.WorkflowStart{Version: version, Note: note}
			p := &cli.FlagParser{}
			start.LogicalDate = cli.Optional(p, "date", date, wire.ParseTime)
			if p.Err != nil {
				return p.Err
			}
			all, err := cli.FlagText("params", params, g.app.In)
			if err != nil {
				return err
			}
			start.Again, err = cli.FullRunID(cmd.Context(), c, copied)
			if err != nil {
				return err
			}
			if copied != "" && len(all) == 0 && len(given) > 0 { // in the API, any parameter replaces all copied ones
				old, err := c.Runs.Get(cmd.Context(), start.Again)
				if err != nil {
					return err
				}
				all = old.Params
			}
			start.Params, err = paramsOf(all, given)
			if err != nil {
				return err
			}
			start.Files, err = files.Upload(cmd.Context(), g.app)
			if err != nil {
				return err
			}
			s, err := c.Workflows.Start(cmd.Context(), args[0], start)
			if err != nil {
				return err
			}
			if w, err := c.Workflows.Get(cmd.Context(), args[0], 0); err == nil && w.Paused {
				g.app.Note("the run is queued because its workflow is paused. To start it, run: windrow workflow resume " + args[0])
			}
			if wait {
				return runcmd.AwaitRun(cmd.Context(), g.app, c, s.ID, raw)
			}
			return g.app.Say(s, "%s", s.ID)
		}),
	}
	f := cmd.Flags()
	cli.PairsVar(f, &given, "param", "parameter `NAME=VALUE`")
	f.StringVar(&params, "params", "", "all parameters as a `JSON` object; @FILE reads a file, - standard input")
	files.Add(cmd)
	f.StringVar(&date, "date", "", "logical date of the run, a `TIME` (default now)")
	f.StringVar(&note, "note", "", "note `TEXT` for people who look at the run")
	f.StringVar(&copied, "copy", "", "copy parameters, files, dates and labels from the run with this `ID`; other flags override them")
	g.app.CompleteFlag(cmd, "copy", cli.RunIDs)
	f.IntVar(&version, "version", 0, "version `N` (default: the latest)")
	f.BoolVar(&wait, "wait", false, "wait for the run to finish and print its result")
	f.BoolVarP(&raw, "raw-output", "r", false, "print a string result without quotes")
	callargs.HelpWithParameters(g.app, cmd, callargs.FindWorkflow)
	return cmd
}

// paramsOf combines a JSON object of parameters with individual ones.
func paramsOf(all []byte, given map[string]string) (json.RawMessage, error) {
	object := map[string]json.RawMessage{}
	if len(all) > 0 && json.Unmarshal(all, &object) != nil || object == nil {
		return nil, cli.Usagef("--params: use a JSON object")
	}
	p := &cli.FlagParser{}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		value, err := cli.ParseValue("--param "+name, given[name])
		p.Add(err)
		object[name] = value
	}
	if len(object) == 0 || p.Err != nil {
		return nil, p.Err
	}
	return json.Marshal(object)
}
