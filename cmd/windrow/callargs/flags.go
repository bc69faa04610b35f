// Package callargs turns flags into the call of a task, and describes the parameters of tasks and workflows.
package callargs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Flags contains the flags for the options of a call.
type Flags struct {
	args, kwargs []string
	Argv         []string // arguments after -- on the command line; nil without --
	Input, Raw   string
	Files        Files
	env, headers []string
	options      []optionFlags
}

// Add defines the flags for the arguments and options of a call.
func (c *Flags) Add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.SortFlags = false
	f.StringArrayVar(&c.args, "arg", nil, "positional argument `VALUE`, as JSON or as text without quotes; repeatable")
	f.StringArrayVar(&c.kwargs, "kwarg", nil, "keyword argument as `NAME=VALUE`; repeatable")
	f.StringVar(&c.Input, "input", "", "whole input as `JSON`, @FILE to read it from a file, - for standard input")
	f.StringVar(&c.Raw, "raw", "", "`TEXT` to pass to the task's stdin unchanged, @FILE to read it from a file, - for standard input")
	c.Files.Add(cmd)
	f.StringArrayVar(&c.env, "env", nil, "environment variable of a command as `NAME=VALUE`; repeatable")
	f.StringArrayVar(&c.headers, "header", nil, "header as `NAME=VALUE`; repeatable")
	c.AddOptions(cmd, wire.ScopeCall)
}

// AddOptions defines only the flags for the options that have at least the given scope.
func (c *Flags) AddOptions(cmd *cobra.Command, scope wire.Scope) {
	for _, option := range wire.Options(scope) {
		if option.Tag.Get("flag") != "-" {
			c.options = append(c.options, addOption(cmd, &option))
		}
	}
}

// Refuse returns an error if a command that makes no call has the flags of one. advice says what to do.
func (c *Flags) Refuse(cmd *cobra.Command, advice string) (err error) {
	var own cobra.Command
	new(Flags).Add(&own)
	if len(c.Argv) > 0 {
		err = cli.Usagef("the arguments after -- are for a task: %s", advice)
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if own.Flags().Lookup(f.Name) != nil {
			err = cli.Usagef("--%s is for a task: %s", f.Name, advice)
		}
	})
	return err
}

// TakeArgv allows -- and the program's arguments at the end of the command
// line.
func (c *Flags) TakeArgv(cmd *cobra.Command) {
	check, run := cmd.Args, cmd.RunE
	own := func(cmd *cobra.Command, args []string) []string {
		if n := cmd.ArgsLenAtDash(); n >= 0 {
			return args[:n]
		}
		return args
	}
	cmd.Use += " [flags] [-- ARGS]"
	cmd.Args = func(cmd *cobra.Command, args []string) error { return check(cmd, own(cmd, args)) }
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		rest := own(cmd, args)
		if cmd.ArgsLenAtDash() >= 0 {
			c.Argv = append([]string{}, args[len(rest):]...)
		}
		return run(cmd, rest)
	}
}

// Call returns the call that the flags describe, without its files. Every error is a usage error
// that names the flag.
func (c *Flags) Call(task string, stdin io.Reader) (wire.Call, error) {
	call := wire.Call{Task: task, Argv: c.Argv}
	p := &cli.FlagParser{}
	for _, option := range c.options {
		option.apply(p, &call)
	}
	c.values(p, &call, stdin)
	if len(c.env) > 0 {
		call.Env = p.Pairs("env", c.env, nil)
	}
	if p.Err != nil {
		return call, p.Err
	}
	return call, check(call)
}

// CallWithFiles works like Call, and also uploads the files.
func (c *Flags) CallWithFiles(ctx context.Context, a *cli.App, task string) (wire.Call, error) {
	call, err := c.Call(task, a.In)
	if err == nil {
		call.Files, err = c.Files.Upload(ctx, a)
	}
	return call, err
}

// values sets the arguments of the call.
func (c *Flags) values(p *cli.FlagParser, call *wire.Call, stdin io.Reader) {
	if c.Input != "" && c.Raw != "" || c.Input+c.Raw != "" && len(c.args)+len(c.kwargs) > 0 {
		p.Add(cli.Usagef("--input, --raw, and --arg with --kwarg cannot be used together"))
		return
	}
	args := make([]string, len(c.args))
	for i, a := range c.args {
		value, ok := cli.JSONOrText(a)
		if !ok {
			p.Add(cli.NotJSON(fmt.Sprintf("--arg number %d", i+1), a))
		} else if cli.NamedValue.MatchString(a) {
			p.Add(cli.Usagef(`--arg number %d has a name: use --kwarg NAME=VALUE, or quote a text, as in '"a=b"'`, i+1))
		}
		args[i] = value
	}
	if len(args) > 0 {
		call.Args = json.RawMessage("[" + strings.Join(args, ",") + "]")
	}
	call.Kwargs = object(p, "kwarg", c.kwargs)
	for i, h := range c.headers {
		c.headers[i] = cli.HeaderPair(h)
	}
	call.Headers = object(p, "header", c.headers)
	switch {
	case c.Input != "":
		text, err := cli.FlagValue("input", c.Input, stdin)
		if err == nil && !json.Valid(text) {
			err = cli.NotJSON("--input", string(text))
		}
		p.Add(err)
		call.Input = text
	case c.Raw != "":
		text, err := cli.FlagValue("raw", c.Raw, stdin)
		p.Add(err)
		call.Input, call.Stdin = windrow.JSON(string(text)), "raw"
		if !utf8.Valid(text) {
			call.Input, call.Stdin = windrow.JSON(text), "base64"
		}
	}
}

// object builds a JSON object from NAME=VALUE pairs in their order.
func object(p *cli.FlagParser, flag string, pairs []string) json.RawMessage {
	if len(pairs) == 0 {
		return nil
	}
	var members []string
	seen := map[string]bool{}
	for _, pair := range pairs {
		name, text, ok := strings.Cut(pair, "=")
		value, valid := cli.JSONOrText(text)
		switch {
		case !ok || name == "":
			p.Add(cli.Usagef("--%s %s: use NAME=VALUE", flag, pair))
		case seen[name]:
			p.Add(cli.Usagef("--%s %s: %s is set twice", flag, pair, name))
		case !valid:
			p.Add(cli.NotJSON("--"+flag+" "+name, text))
		}
		seen[name] = true
		members = append(members, string(windrow.JSON(name))+":"+value)
	}
	return json.RawMessage("{" + strings.Join(members, ",") + "}")
}

// check decodes the call like the server, so that errors name the field before
// anything is sent.
func check(call wire.Call) error {
	b, err := json.Marshal(call)
	if err != nil {
		return cli.AsUsage(err)
	}
	var again wire.Call
	if err := wire.DecodeNoCopy(b, &again); err != nil {
		return cli.AsUsage(err)
	}
	return nil
}

// Submit submits a call from the command line.
func Submit(ctx context.Context, c *windrow.Client, call wire.Call) (*wire.Submitted, error) {
	if len(call.Argv) > 0 {
		if t, err := FindTask(ctx, c, call.Task); err == nil && strings.Contains(string(t.params), `"x-windrow-args"`) {
			return nil, cli.Usagef("%s does not receive the arguments after --: use --arg VALUE or --kwarg NAME=VALUE", call.Task)
		}
	}
	s, err := c.Tasks.Submit(ctx, call)
	if e, ok := errors.AsType[*windrow.APIError](err); ok && e.Code == wire.CodeInvalidField {
		if full := cli.FullTaskName(ctx, c, call.Task); full != call.Task {
			call.Task = full
			return c.Tasks.Submit(ctx, call)
		}
	}
	return s, err
}

// AddFlags adds the flags of a call to a command, with shell completion.
func AddFlags(a *cli.App, cmd *cobra.Command, flags *Flags) {
	flags.Add(cmd)
	flags.TakeArgv(cmd)
	a.CompleteFlag(cmd, "queue", cli.QueueNames)
	a.CompleteFlag(cmd, "pool", cli.PoolNames)
}
