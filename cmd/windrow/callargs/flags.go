// Package callargs turns flags into the call of a task, and describes the parameters of tasks and workflows.
package callargs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Flags contains the flags for the arguments and options of a call.
type Flags struct {
	Argv       []string // arguments after -- on the command line; nil without --
	Input, Raw string
	Files      Files

	set          *pflag.FlagSet
	scope        wire.Scope
	args, kwargs []string
	options      []string // values of --option
	env, labels  map[string]string
}

// AddFlags defines all flags of a call.
func AddFlags(a *cli.App, cmd *cobra.Command, flags *Flags) {
	flags.AddArguments(cmd)
	flags.AddOptions(a, cmd, wire.ScopeCall)
}

// AddArguments defines the flags for the input of a call, and accepts the program's arguments after --.
func (c *Flags) AddArguments(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringArrayVar(&c.args, "arg", nil, "positional argument: a `VALUE` in JSON, or plain text for a string; repeatable")
	f.StringArrayVar(&c.kwargs, "kwarg", nil, "keyword argument as `NAME=VALUE`; repeatable")
	f.StringVar(&c.Input, "input", "", "the whole input as `JSON`, @FILE to read a file, - for standard input")
	f.StringVar(&c.Raw, "raw", "", "`DATA` to pass to a command's stdin unchanged, @FILE to read a file, - for standard input")
	c.Files.Add(cmd)
	cli.PairsVar(f, &c.env, "env", "environment variable of a command as `NAME=VALUE`")
	c.TakeArgv(cmd)
}

// Refuse returns an error if a command that makes no call has the flags of one. advice says what to do.
func (c *Flags) Refuse(stdin io.Reader, advice string) error {
	u, err := c.Update(stdin)
	if err != nil {
		return err
	}
	if len(c.Files.given) > 0 {
		return cli.Usagef("--file applies to a task: %s", advice)
	}
	if flag := u.FirstFlag(); flag != "" {
		return cli.Usagef("%s applies to a task: %s", flag, advice)
	}
	return nil
}

// Update returns the fields of a call that the flags name, without its files. Every error is a usage error.
func (c *Flags) Update(stdin io.Reader) (*Update, error) {
	u := &Update{}
	p := &cli.FlagParser{}
	c.readArguments(p, u, stdin)
	c.readOptions(p, u)
	return u, p.Err
}

// UpdateWithFiles is like Update, and also uploads the files.
func (c *Flags) UpdateWithFiles(ctx context.Context, a *cli.App) (*Update, error) {
	u, err := c.Update(a.In)
	if err != nil {
		return nil, err
	}
	digests, err := c.Files.Upload(ctx, a)
	u.setAll("--file", "files", digests)
	return u, err
}

// Call returns the call that the flags describe, without its files. Every error is a usage error.
func (c *Flags) Call(task string, stdin io.Reader) (call wire.Call, err error) {
	u, err := c.Update(stdin)
	fields := cli.Object{}
	fields.Set("task", task)
	if err = errors.Join(u.Apply(fields), err); err != nil {
		return call, err
	}
	err = fields.Decode(&call)
	if u.kwargs != nil {
		call.Kwargs = u.kwargs
	}
	return call, err
}

// CallWithFiles is like Call, and also uploads the files.
func (c *Flags) CallWithFiles(ctx context.Context, a *cli.App, task string) (wire.Call, error) {
	call, err := c.Call(task, a.In)
	if err == nil {
		call.Files, err = c.Files.Upload(ctx, a)
	}
	return call, err
}

// namedValue matches a positional argument that was probably meant as a keyword argument.
var namedValue = regexp.MustCompile(`^[a-z_][a-z0-9_]*=[^=]`)

// readArguments adds the input of the call to an update.
func (c *Flags) readArguments(p *cli.FlagParser, u *Update, stdin io.Reader) {
	if c.Argv != nil {
		u.set("an argument after --", "argv", c.Argv)
	}
	u.setAll("--env", "env", c.env)
	hasInput, hasRaw, hasArgs := c.set.Changed("input"), c.set.Changed("raw"), len(c.args)+len(c.kwargs) > 0
	switch {
	case hasInput && hasRaw, hasArgs && (hasInput || hasRaw):
		p.Add(cli.Usagef("--input, --raw, and --arg with --kwarg cannot be used together"))
	case hasInput:
		text, err := cli.FlagText("input", c.Input, stdin)
		if err == nil && !json.Valid(text) {
			err = cli.NotJSON("--input", string(text))
		}
		p.Add(err)
		if err == nil {
			u.replaces = []string{"args", "kwargs", "stdin"}
			u.set("--input", "input", json.RawMessage(text))
		}
	case hasRaw:
		data, err := cli.FlagBytes("raw", c.Raw, stdin)
		p.Add(err)
		u.replaces = []string{"args", "kwargs"}
		if utf8.Valid(data) {
			u.set("--raw", "input", string(data))
			u.set("--raw", "stdin", "raw")
		} else {
			u.set("--raw", "input", data)
			u.set("--raw", "stdin", "base64")
		}
	case hasArgs:
		u.replaces = []string{"input", "stdin"}
		c.readArgs(p, u)
		c.readKwargs(p, u)
	}
}

func (c *Flags) readArgs(p *cli.FlagParser, u *Update) {
	var values []json.RawMessage
	for i, text := range c.args {
		what := fmt.Sprintf("--arg number %d", i+1)
		value, err := cli.ParseValue(what, text)
		if err == nil && namedValue.MatchString(text) {
			err = cli.Usagef(`%s has a name: use --kwarg NAME=VALUE, or quote the string, as in '"a=b"'`, what)
		}
		p.Add(err)
		values = append(values, value)
	}
	if values != nil {
		u.set("--arg", "args", values)
	}
}

func (c *Flags) readKwargs(p *cli.FlagParser, u *Update) {
	var members []string
	for _, pair := range c.kwargs {
		name, text, ok := strings.Cut(pair, "=")
		if !ok || name == "" {
			p.Add(cli.Usagef("--kwarg %s: use NAME=VALUE", pair))
			continue
		}
		value, err := cli.ParseValue("--kwarg "+name, text)
		p.Add(err)
		u.set("--kwarg", "kwargs."+name, value)
		members = append(members, string(windrow.JSON(name))+":"+string(value))
	}
	if members != nil {
		u.kwargs = json.RawMessage("{" + strings.Join(members, ",") + "}")
	}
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
