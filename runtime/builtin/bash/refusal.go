package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/interp"
	"mvdan.cc/sh/v3/syntax"
)

// refusal ends a script that needs a program, or a part of one, that this shell lacks. An exit code would not be enough:
// scripts ignore those in pipes, in substitutions and without set -e, and would succeed with their work undone.
type refusal struct{ program, problem string }

// Error implements error.
func (r *refusal) Error() string {
	return fmt.Sprintf("%s: %s. If the script can do without it, list %q as an optional program", r.program, r.problem, r.program)
}

// runChecked is like run, but returns a *refusal if the script needs something that the shell lacks.
// The optional programs only fail with an exit code.
func (s *script) runChecked(ctx context.Context, text string, optional []string) (int, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	s.refuse = func(program, problem string) {
		program = filepath.Base(program)
		if !slices.Contains(optional, program) && !slices.Contains(optional, "*") {
			cancel(&refusal{program, problem})
		}
	}
	code, err := s.run(ctx, text)
	if cause := context.Cause(ctx); cause != nil {
		return 0, cause
	}
	return code, err
}

// checkSyntax refuses the parts of bash's language for which the interpreter would only print an error.
func (s *script) checkSyntax(file *syntax.File) {
	syntax.Walk(file, func(node syntax.Node) bool {
		if part := missingSyntax(node); part != "" {
			s.refuse("bash", "this shell lacks "+part)
		}
		return true
	})
}

func missingSyntax(node syntax.Node) string {
	switch node := node.(type) {
	case *syntax.CoprocClause:
		return "coproc"
	case *syntax.Redirect:
		return missingRedirect(node)
	case *syntax.DeclClause:
		for _, arg := range node.Args {
			if arg.Name == nil && arg.Value != nil && isOption(arg.Value.Lit()) && strings.Trim(arg.Value.Lit(), "-xraAngfp") != "" {
				return node.Variant.Value + " " + arg.Value.Lit()
			}
		}
	}
	return ""
}

func missingRedirect(r *syntax.Redirect) string {
	op, target := r.Op.String(), r.Word.Lit()
	switch {
	case r.N != nil && !slices.Contains([]string{"0", "1", "2"}, r.N.Value):
		return "the file descriptor " + r.N.Value
	case op == "<>", op == ">|", op == "<&" && target != "-", op == ">&" && !slices.Contains([]string{"1", "2", "-"}, target):
		return "the redirection " + op + target
	}
	return ""
}

func isOption(arg string) bool { return len(arg) > 1 && (arg[0] == '-' || arg[0] == '+') }

// substitute is the interpreter's handler for <(…), which needs a named pipe. The sandbox has none.
func (s *script) substitute(ctx context.Context, op syntax.ProcOperator) (*interp.ProcSubstFile, error) {
	file, err := interp.DefaultProcSubstHandler()(ctx, op)
	if err != nil {
		s.refuse("bash", "this shell lacks process substitution: use a pipe or a file")
	}
	return file, err
}

// checkBuiltin refuses the calls for which the interpreter would only print an error.
func (s *script) checkBuiltin(ctx context.Context, args []string) {
	name, rest := args[0], args[1:]
	switch name {
	case "bind", "caller", "compgen", "complete", "compopt", "fc", "history", "logout", "newgrp", "suspend", "ulimit":
		s.refuse(name, "this shell lacks the builtin")
	}
	if len(rest) == 0 {
		return
	}
	switch name {
	case "builtin", "command":
		if isOption(rest[0]) && rest[0] != "-v" {
			s.refuse(name, "this shell lacks the option "+rest[0])
		}
		s.checkBuiltin(ctx, rest)
	case "eval":
		s.checkText(strings.Join(rest, " "))
	case ".", "source":
		s.checkText(sourcedText(ctx, rest[0]))
	case "printf":
		if rest[0] == "-v" || rest[0] == "--" {
			s.refuse(name, "this shell lacks the option "+rest[0])
		} else if _, _, err := expand.Format(&expand.Config{}, rest[0], rest[1:]); err != nil {
			s.refuse(name, "this shell lacks a part of the format: "+err.Error())
		}
	case "mapfile", "read", "readarray", "set", "shopt", "type", "unset", "wait":
		if problem := missingOption(ctx, args); problem != "" {
			s.refuse(name, "this shell lacks an option: "+problem)
		}
	}
}

// sourcedText returns the script that source would run. For a name without a slash, PATH comes before the current folder.
func sourcedText(ctx context.Context, name string) string {
	caller := interp.HandlerCtx(ctx)
	var folders []string
	if !strings.Contains(name, "/") {
		folders = filepath.SplitList(caller.Env.Get("PATH").String())
	}
	for _, folder := range append(folders, "") {
		if text, err := os.ReadFile(absolutePath(caller.Dir, filepath.Join(folder, name))); err == nil {
			return string(text)
		}
	}
	return "" // the builtin reports the error
}

func (s *script) checkText(text string) {
	if file, err := syntax.NewParser().Parse(strings.NewReader(text), ""); err == nil { // the builtin reports the error
		s.checkSyntax(file)
		s.addFunctions(file)
	}
}

// missingOption tries a builtin in an empty shell, and returns its complaint about an option. The interpreter has no other way to tell.
func missingOption(ctx context.Context, args []string) string {
	if !isOption(args[1]) {
		return ""
	}
	call := &syntax.CallExpr{}
	for _, arg := range args {
		call.Args = append(call.Args, &syntax.Word{Parts: []syntax.WordPart{&syntax.SglQuoted{Value: arg}}})
	}
	var stderr strings.Builder
	runner, err := interp.New(interp.Env(expand.ListEnviron()), interp.Dir(os.TempDir()), interp.StdIO(nil, io.Discard, &stderr))
	if err != nil {
		return err.Error()
	}
	_ = runner.Run(ctx, call) // it can also fail for lack of input
	for _, complaint := range []string{"invalid option", "unsupported option", "NOT IMPLEMENTED"} {
		if strings.Contains(stderr.String(), complaint) {
			return strings.TrimSpace(stderr.String())
		}
	}
	return ""
}

// withoutSignals removes the signals from a call of trap. No script receives any, and the interpreter would skip an EXIT after them.
func (s *script) withoutSignals(args []string) []string {
	args = slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg == "--" })
	if len(args) < 3 {
		return args
	}
	kept := slices.Clone(args[:2])
	for _, event := range args[2:] {
		switch strings.ToUpper(event) {
		case "0", "EXIT":
			kept = append(kept, "EXIT")
		case "ERR":
			kept = append(kept, "ERR")
		case "DEBUG", "RETURN":
			s.refuse("trap", "this shell lacks the event "+event)
		}
	}
	if len(kept) == 2 {
		return []string{"true"}
	}
	return kept
}
