package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/interp"
)

// call runs another program, a builtin of the shell or a script.
func (p *process) call(ctx context.Context, args []string) error {
	if len(args) == 0 {
		return fmt.Errorf("%w: pass a command", errUsage)
	}
	streams := p.HandlerContext
	ctx = interp.WithHandlerContext(ctx, streams)
	if interp.IsBuiltin(args[0]) {
		p.script.checkBuiltin(ctx, args)
		return streams.Builtin(ctx, withWholeLines(args))
	}
	return p.script.execute(ctx, args)
}

// shell is bash and sh. It runs a script in a file, after -c or from stdin.
func shell(p *process) error {
	var options []string
	for len(p.args) > 0 && len(p.args[0]) > 1 && (p.args[0][0] == '-' || p.args[0][0] == '+') {
		if letters := p.args[0][1:]; p.args[0][0] == '-' && strings.HasSuffix(letters, "c") && !strings.HasPrefix(letters, "-") {
			if len(p.args) == 1 {
				return fmt.Errorf("%w: pass a script after -c", errUsage)
			}
			if letters = strings.Trim(letters, "cli"); letters != "" {
				options = append(options, "-"+letters)
			}
			return p.nested(p.args[1], options, p.args[2:])
		}
		if p.args[0] != "-l" && p.args[0] != "--login" {
			options = append(options, p.args[0])
		}
		if strings.HasSuffix(p.args[0], "o") && len(p.args) > 1 { // as in -o pipefail
			p.args = p.args[1:]
			options = append(options, p.args[0])
		}
		p.args = p.args[1:]
	}
	text, err := p.read(p.files()[0])
	if err != nil {
		return err
	}
	return p.nested(string(text), options, p.args)
}

// nested runs a script with the variables that this one has exported. The first parameter is $0.
func (p *process) nested(text string, options, params []string) error {
	name := p.name
	if len(params) > 0 {
		name, params = params[0], params[1:]
	}
	env := map[string]string{}
	for name, v := range p.Env.Each {
		if v.Exported && v.Kind == expand.String {
			env[name] = v.Str
		}
	}
	if len(options) > 0 {
		text = "set " + strings.Join(options, " ") + "\n" + text
	}
	s := &script{
		env: env, stdin: p.stdin(), stdout: p.Stdout, stderr: p.Stderr, dial: p.script.dial, dir: p.Dir, name: name,
		accesses: p.script.accesses, refuse: p.script.refuse,
	}
	code, err := s.run(p.ctx, text, params...)
	if err == nil && code != 0 {
		err = interp.ExitStatus(code)
	}
	return err
}

// variables adds variables to an environment.
type variables struct {
	expand.Environ
	own map[string]string
}

// Get implements expand.Environ.
func (v variables) Get(name string) expand.Variable {
	if value, ok := v.own[name]; ok {
		return expand.Variable{Set: true, Exported: true, Kind: expand.String, Str: value}
	}
	return v.Environ.Get(name)
}

// Each implements expand.Environ.
func (v variables) Each(do func(string, expand.Variable) bool) {
	v.Environ.Each(func(name string, value expand.Variable) bool {
		_, replaced := v.own[name]
		return replaced || do(name, value)
	})
	for name := range v.own {
		if !do(name, v.Get(name)) {
			return
		}
	}
}

// env prints the exported variables, or runs a command with others.
func env(p *process) error {
	all := variables{p.Env, map[string]string{}}
	for len(p.args) > 0 {
		if p.args[0] == "-i" || p.args[0] == "-" {
			all.Environ = expand.ListEnviron()
		} else if name, value, ok := strings.Cut(p.args[0], "="); ok {
			all.own[name] = value
		} else {
			break
		}
		p.args = p.args[1:]
	}
	p.Env = all
	if len(p.args) > 0 {
		return p.call(p.ctx, p.args)
	}
	return p.writeText(strings.Join(append(p.exported(), ""), "\n"))
}

// exported returns the environment of the program, as NAME=VALUE.
func (p *process) exported() (list []string) {
	for name, v := range p.Env.Each {
		if v.Exported && v.Kind == expand.String {
			list = append(list, name+"="+v.Str)
		}
	}
	return list
}

// timeout runs a command with a time limit.
func timeout(p *process) error {
	set := p.flags()
	set.SetInterspersed(false)
	_, _ = set.StringP("signal", "s", "", ""), set.StringP("kill-after", "k", "", "") // any signal ends a program here
	if err := p.parse(set); err != nil {
		return err
	}
	if len(p.args) == 0 {
		return fmt.Errorf("%w: pass a time and a command", errUsage)
	}
	limit, err := durationOf(p.args[0])
	if err != nil {
		return err
	}
	if limit == 0 {
		return p.call(p.ctx, p.args[1:])
	}
	ctx, cancel := context.WithTimeout(p.ctx, limit)
	defer cancel()
	err = p.call(ctx, p.args[1:])
	if ctx.Err() != nil && p.ctx.Err() == nil {
		return interp.ExitStatus(exitTimeout)
	}
	return err
}

// xargs runs a command with the words of stdin as arguments.
func xargs(p *process) error {
	set := p.flags()
	set.SetInterspersed(false)
	most, replace := set.IntP("max-args", "n", 0, ""), set.StringP("replace", "I", "", "")
	null, skipEmpty := set.BoolP("null", "0", false, ""), set.BoolP("no-run-if-empty", "r", false, "")
	delimiter, _ := set.StringP("delimiter", "d", "", ""), set.IntP("max-procs", "P", 1, "")
	if err := p.parse(set); err != nil {
		return err
	}
	text, err := io.ReadAll(p.stdin())
	if err != nil {
		return err
	}
	words := strings.Fields(string(text))
	switch {
	case *null:
		words = strings.Split(strings.TrimSuffix(string(text), "\x00"), "\x00")
	case *delimiter != "":
		words = strings.Split(strings.TrimSuffix(string(text), "\n"), strings.ReplaceAll(*delimiter, `\n`, "\n"))
	case strings.ContainsAny(string(text), `"'\`):
		return fmt.Errorf("%w: the input has quotes or backslashes: pass -0 or -d", errUsage)
	case *replace != "":
		words = strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	}
	if len(text) == 0 {
		words = nil
		if *skipEmpty || *replace != "" {
			return nil
		}
	}
	if len(p.args) == 0 {
		p.args = []string{"echo"}
	}
	if *replace != "" {
		return p.forEach(replaced(p.args, *replace, "{}"), words, false)
	}
	if *most == 0 {
		return p.forEach(p.args, words, true)
	}
	for len(words) > 0 {
		n := min(*most, len(words))
		if err := p.forEach(p.args, words[:n], true); err != nil {
			return err
		}
		words = words[n:]
	}
	return nil
}

// exitSomeFailed is the exit code of xargs and find if a command has failed.
const exitSomeFailed = 123

// forEach runs a command for each value, which replaces {}. Or it runs the command once with all
// values at its end.
func (p *process) forEach(command, values []string, together bool) error {
	if together {
		command = replaced(command, "{}", "")
		return p.call(p.ctx, append(slices.Clip(command), values...))
	}
	var status error
	for _, value := range values {
		err := p.call(p.ctx, replaced(command, "{}", value))
		var code interp.ExitStatus
		if err != nil && !errors.As(err, &code) {
			return err
		}
		if err != nil {
			status = interp.ExitStatus(exitSomeFailed)
		}
	}
	return status
}

// replaced replaces a text in arguments, and leaves out those that become empty.
func replaced(args []string, old, with string) []string {
	var out []string
	for _, arg := range args {
		if part := strings.ReplaceAll(arg, old, with); part != "" || arg == "" {
			out = append(out, part)
		}
	}
	return out
}
