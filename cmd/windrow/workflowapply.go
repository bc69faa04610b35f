package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func workflowApply(a *app) *cobra.Command {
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
		Args:    want(1, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if name != "" && len(args) > 1 {
				return usagef("--name is for one workflow, but there are %d files", len(args))
			}
			return a.applyWorkflows(cmd.Context(), args, name, dry)
		},
	}
	cmd.Flags().StringVar(&name, "name", "", "`NAME` of the workflow")
	cmd.Flags().BoolVar(&dry, "dry-run", false, "only validate")
	return cmd
}

// applyWorkflows creates or updates the workflow in each file and reports it.
func (a *app) applyWorkflows(ctx context.Context, files []string, name string, dry bool) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	for _, file := range files {
		text, err := readFile(file, a.in)
		if err != nil {
			return err
		}
		own := name
		if own == "" {
			own, _, _ = strings.Cut(filepath.Base(file), ".")
		}
		if own == "" || own == "-" {
			return usagef("%s contains no name for the workflow: set one with --name", file)
		}
		yaml := !bytes.HasPrefix(bytes.TrimSpace(text), []byte("{"))
		w, err := c.Workflows.PutText(ctx, own, text, yaml, dry)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if dry {
			err = a.say(w, "workflow %s is valid: %d steps", w.Name, w.TaskCount)
		} else {
			err = a.say(w, "workflow %s is version %d", w.Name, w.Version)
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

func workflowRun(a *app) *cobra.Command {
	var given []string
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
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(workflowNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			start := wire.WorkflowStart{Version: version, Note: note}
			p := &flagParser{}
			start.LogicalDate = optional(p, "date", date, wire.ParseTime)
			if p.err != nil {
				return p.err
			}
			all, err := source("params", params, a.in)
			if err != nil {
				return err
			}
			if start.Again, err = fullRunID(cmd.Context(), c, copied); err != nil {
				return err
			}
			if copied != "" && len(all) == 0 && len(given) > 0 { // in the API, any parameter replaces all copied ones
				old, err := c.Runs.Get(cmd.Context(), start.Again)
				if err != nil {
					return err
				}
				all = old.Params
			}
			if start.Params, err = paramsOf(all, given); err != nil {
				return err
			}
			s, err := c.Workflows.Start(cmd.Context(), args[0], start)
			if err != nil {
				return err
			}
			if w, err := c.Workflows.Get(cmd.Context(), args[0], 0); err == nil && w.Paused {
				a.note("the run waits, because its workflow is paused: windrow workflow resume " + args[0])
			}
			if wait {
				return a.awaitRun(cmd.Context(), c, s.ID, raw)
			}
			return a.say(s, "%s", s.ID)
		}),
	}
	f := cmd.Flags()
	f.StringArrayVar(&given, "param", nil, "parameter `NAME=VALUE`; repeatable")
	f.StringVar(&params, "params", "", "all parameters as a `JSON` object; @FILE reads a file, - standard input")
	f.StringVar(&date, "date", "", "logical date of the run, a `TIME` (default now)")
	f.StringVar(&note, "note", "", "note `TEXT` for people who look at the run")
	f.StringVar(&copied, "copy", "", "copy parameters, dates and labels from this run `ID` unless given")
	a.completeFlag(cmd, "copy", runIDs)
	f.IntVar(&version, "version", 0, "version `N` (default the newest)")
	f.BoolVar(&wait, "wait", false, "wait for the run to finish and print its result")
	f.BoolVarP(&raw, "raw-output", "r", false, "print a string result without quotes")
	a.helpWithParameters(cmd, findWorkflow)
	return cmd
}

// paramsOf combines a JSON object of parameters with individual ones.
func paramsOf(all []byte, given []string) (json.RawMessage, error) {
	object := map[string]json.RawMessage{}
	if len(all) > 0 && json.Unmarshal(all, &object) != nil || object == nil {
		return nil, usagef("--params: use a JSON object")
	}
	p := &flagParser{}
	for name, value := range p.pairs("param", given, nil) {
		if value = cmp.Or(pythonWords[value], value); !json.Valid([]byte(value)) {
			if strings.IndexAny(value, "[{") == 0 {
				p.add(notJSON("--param "+name, value))
			}
			value = string(windrow.JSON(value))
		}
		object[name] = json.RawMessage(value)
	}
	if len(object) == 0 || p.err != nil {
		return nil, p.err
	}
	return json.Marshal(object)
}

var marks = []string{wire.StateSuccess, wire.StateFailure, wire.StateSkipped}

func runRetry(a *app) *cobra.Command {
	var which wire.Clear
	var alone, all bool
	var items []uint
	cmd := &cobra.Command{
		Use:   "retry ID [STEP]",
		Short: "Run the failed steps of a workflow run again, or any step",
		Long: `Run the failed steps of a workflow run again, and those that did not run because of them.
With STEP, clear that step and everything downstream, so that they run again in any case.
A finished run continues. It uses the current version of the code.

In a repair, items of maps that have succeeded with the same arguments do not run again.`,
		Example:           "  windrow run retry 9c41e07b\n  windrow run retry 9c41e07b load --dry-run\n  windrow run retry 9c41e07b mails --item 17",
		Args:              want(1, 2),
		ValidArgsFunction: a.completeNode(),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if all && (len(args) == 2 || which.FailedOnly) {
				return usagef("--all runs all steps again: use it without STEP and --failed")
			}
			if len(args) == 1 && (alone || which.Upstream) {
				return usagef("--alone and --upstream need a STEP: name it after the id of the run")
			}
			down := !alone
			which.Downstream = &down
			for _, i := range items {
				if i > math.MaxUint32 {
					return usagef("--item %d: the map does not have this many items", i)
				}
				which.Items = append(which.Items, uint32(i))
			}
			var out *wire.Cleared
			var err error
			if len(args) == 2 {
				out, err = c.Steps.Clear(cmd.Context(), args[0], args[1], which)
			} else {
				which.FailedOnly = !all
				out, err = c.Runs.Clear(cmd.Context(), args[0], which)
			}
			if err != nil {
				return err
			}
			noteOldSteps(cmd.Context(), a, c, out.ID)
			verb := "running again"
			if which.DryRun {
				verb = "would run again"
			}
			if len(out.Runs) > 0 {
				verb += " in this run and " + counted(len(out.Runs), "other run")
			}
			for _, step := range out.Nodes {
				if n, ok := out.Items[step]; ok {
					a.note(fmt.Sprintf("the map %s of this run repeats %s, unless its list changes", step, counted(n, "item")))
				}
			}
			return a.say(out, "%s: %s%s", verb, cmp.Or(strings.Join(out.Nodes, ", "), "nothing"), inVersion(out.Module, out.Version))
		}),
	}
	f := cmd.Flags()
	f.BoolVar(&all, "all", false, "all steps, including those that succeeded")
	f.BoolVar(&which.FailedOnly, "failed", false, "with STEP, only what has failed or did not run because of a failure")
	f.BoolVar(&which.AllItems, "all-items", false, "all items of a failed map, including those that succeeded")
	f.UintSliceVar(&items, "item", nil, "only this item of the map STEP, counted from 0 (repeatable)")
	f.BoolVar(&which.Upstream, "upstream", false, "also everything upstream of STEP")
	f.BoolVar(&alone, "alone", false, "only STEP, and nothing downstream")
	f.BoolVar(&which.Past, "past", false, "also the same steps in earlier runs of the workflow")
	f.BoolVar(&which.Future, "future", false, "also the same steps in later runs of the workflow")
	f.BoolVar(&which.DryRun, "dry-run", false, "only list the steps")
	cmd.Flags().Uint32Var(&which.Version, "version", 0, "continue with version `N` of the workflow's module (default the current one)")
	return cmd
}

func runNote(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "note ID TEXT",
		Short:             "Set the note of a workflow run",
		Example:           "  windrow run note 01890a5d-ac96-774b-bcce-b30200000000 \"the supplier had sent last month's file\"",
		Args:              want(2, 2),
		ValidArgsFunction: a.completeFirst(runIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			return c.Runs.SetNote(cmd.Context(), args[0], args[1])
		}),
	}
}

func runMark(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "mark ID STEP (success | failed | skipped)",
		Short:             "Set the state of a step of a workflow run",
		Example:           "  windrow run mark 01890a5d-ac96-774b-bcce-b30200000000 load success",
		Args:              want(3, 3),
		ValidArgsFunction: a.completeNode(marks...),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if args[2] == wire.RunFailed {
				args[2] = wire.StateFailure
			}
			if !slices.Contains(marks, args[2]) {
				return usagef("%s: must be one of %s", args[2], strings.Join(marks, ", "))
			}
			out, err := c.Steps.Mark(cmd.Context(), args[0], args[1], args[2])
			if err != nil {
				return err
			}
			return a.say(out, "%s: %s, run %s", args[1], stateName(args[2]), out.State)
		}),
	}
}

func runAnswer(a *app) *cobra.Command {
	var as string
	cmd := &cobra.Command{
		Use:               "answer ID STEP [JSON]",
		Short:             "Answer an approval of a workflow run",
		Example:           `  windrow run answer 01890a5d-ac96-774b-bcce-b30200000000 publish '{"approved": true}' --as ann`,
		Args:              want(2, 3),
		ValidArgsFunction: a.completeNode(),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.tell(args, "answered", func(c *windrow.Client, value json.RawMessage) (*wire.Started, error) {
				return c.Steps.Answer(cmd.Context(), args[0], args[1], as, value)
			})
		},
	}
	cmd.Flags().StringVar(&as, "as", "", "your `NAME` if the approval has assignees; for the administrator's token, or none")
	return cmd
}

func runSignal(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "signal ID NAME [JSON]",
		Short:             "Send a signal to a workflow run",
		Example:           `  windrow run signal 01890a5d-ac96-774b-bcce-b30200000000 uploaded '{"file": "a.csv"}'`,
		Args:              want(2, 3),
		ValidArgsFunction: a.completeFirst(runIDs),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.tell(args, "sent the signal", func(c *windrow.Client, value json.RawMessage) (*wire.Started, error) {
				return c.Runs.Signal(cmd.Context(), args[0], args[1], value)
			})
		},
	}
}

// sentValue returns the JSON in the third argument. The default is null.
func sentValue(args []string) (json.RawMessage, error) {
	value := json.RawMessage("null")
	if len(args) == 3 {
		if value = json.RawMessage(args[2]); !json.Valid(value) {
			return nil, usagef(`%s is not valid JSON: write a string as '"text"'`, args[2])
		}
	}
	return value, nil
}

// tell sends a JSON value to a run, and prints done with the state of the run.
func (a *app) tell(args []string, done string, do func(*windrow.Client, json.RawMessage) (*wire.Started, error)) error {
	value, err := sentValue(args)
	if err != nil {
		return err
	}
	c, err := a.connect()
	if err != nil {
		return err
	}
	s, err := do(c, value)
	if err != nil {
		return err
	}
	return a.say(s, "%s; run %s: %s", done, s.ID, s.State)
}
