package workflowcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/callargs"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/runcmd"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) workflowApply() *cobra.Command {
	var name string
	var dry bool
	cmd := &cobra.Command{
		Use:   "apply FILE…",
		Short: "Create and update workflows from files",
		Long: `Create and update workflows from files in YAML or JSON, one workflow per file. The
workflow's name is the file's name up to the first dot, unless you set --name. If the
newest version already has this definition, nothing changes, so that you can apply the
same files after each change.`,
		Example: "  windrow workflow apply etl.yaml report.json\n  windrow workflow apply - --name etl < etl.json",
		Args:    cli.ArgCount(1, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if name != "" && len(args) > 1 {
				return cli.Usagef("--name is for one workflow, but there are %d files", len(args))
			}
			return g.applyWorkflows(cmd.Context(), args, name, dry)
		},
	}
	cmd.Flags().StringVar(&name, "name", "", "`NAME` of the workflow")
	cmd.Flags().BoolVar(&dry, "dry-run", false, "only validate")
	return cmd
}

// applyWorkflows creates or updates the workflow in each file and reports it.
func (g *Group) applyWorkflows(ctx context.Context, files []string, name string, dry bool) error {
	c, err := g.app.Connect()
	if err != nil {
		return err
	}
	for _, file := range files {
		text, err := cli.ReadFile(file, g.app.In)
		if err != nil {
			return err
		}
		own := name
		if own == "" {
			own, _, _ = strings.Cut(filepath.Base(file), ".")
		}
		if own == "" || own == "-" {
			return cli.Usagef("%s contains no name for the workflow: set one with --name", file)
		}
		yaml := !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{"))
		w, err := c.Workflows.PutText(ctx, own, text, yaml, dry)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if dry {
			err = g.app.Say(w, "workflow %s is valid: %d steps", w.Name, w.TaskCount)
		} else {
			err = g.app.Say(w, "workflow %s is version %d", w.Name, w.Version)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// indented formats JSON with indentation.
func indented(text json.RawMessage) string {
	var b bytes.Buffer
	if json.Indent(&b, text, "", "  ") != nil {
		return string(text)
	}
	return b.String()
}

func (g *Group) workflowRun() *cobra.Command {
	var given []string
	var files callargs.Files
	var params, date, note, copied string
	var version int
	var wait, raw bool
	cmd := &cobra.Command{
		Use:   "run WORKFLOW",
		Short: "Start a run of a workflow",
		Long: `Start a run of a workflow and print its id. Set parameters one by one with --param, as
JSON or as text, or all together with --params. WORKFLOW --help shows the parameters.`,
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
			all, err := cli.FlagValue("params", params, g.app.In)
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
				g.app.Note("the run waits, because its workflow is paused: windrow workflow resume " + args[0])
			}
			if wait {
				return runcmd.AwaitRun(cmd.Context(), g.app, c, s.ID, raw)
			}
			return g.app.Say(s, "%s", s.ID)
		}),
	}
	f := cmd.Flags()
	f.StringArrayVar(&given, "param", nil, "parameter `NAME=VALUE`; repeatable")
	f.StringVar(&params, "params", "", "all parameters as a `JSON` object; @FILE reads a file, - standard input")
	files.Add(cmd)
	f.StringVar(&date, "date", "", "logical date of the run, a `TIME` (default now)")
	f.StringVar(&note, "note", "", "note `TEXT` for people who look at the run")
	f.StringVar(&copied, "copy", "", "copy parameters, files, dates and labels from this run `ID` unless given")
	g.app.CompleteFlag(cmd, "copy", cli.RunIDs)
	f.IntVar(&version, "version", 0, "version `N` (default the newest)")
	f.BoolVar(&wait, "wait", false, "wait for the run to finish and print its result")
	f.BoolVarP(&raw, "raw-output", "r", false, "print a string result without quotes")
	callargs.HelpWithParameters(g.app, cmd, callargs.FindWorkflow)
	return cmd
}

// paramsOf combines a JSON object of parameters with individual ones.
func paramsOf(all []byte, given []string) (json.RawMessage, error) {
	object := map[string]json.RawMessage{}
	if len(all) > 0 && json.Unmarshal(all, &object) != nil || object == nil {
		return nil, cli.Usagef("--params: use a JSON object")
	}
	p := &cli.FlagParser{}
	for name, value := range p.Pairs("param", given, nil) {
		value = cmp.Or(cli.PythonWords[value], value)
		if !json.Valid([]byte(value)) {
			if strings.IndexAny(value, "[{") == 0 {
				p.Add(cli.NotJSON("--param "+name, value))
			}
			value = string(windrow.JSON(value))
		}
		object[name] = json.RawMessage(value)
	}
	if len(object) == 0 || p.Err != nil {
		return nil, p.Err
	}
	return json.Marshal(object)
}
