package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"mvdan.cc/sh/v3/expand"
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

// missingBuiltins are the builtins of bash that the interpreter knows, but does not implement.
var missingBuiltins = []string{"bind", "caller", "compgen", "complete", "compopt", "fc", "history", "logout", "newgrp", "suspend", "ulimit"}

// checkBuiltin refuses the calls for which the interpreter would only print an error.
func (s *script) checkBuiltin(args []string) {
	switch {
	case slices.Contains(missingBuiltins, args[0]):
		s.refuse(args[0], "this shell lacks the builtin")
	case args[0] != "printf" || len(args) == 1:
	case args[1] == "-v" || args[1] == "--":
		s.refuse(args[0], "this shell lacks the option "+args[1])
	default:
		if _, _, err := expand.Format(&expand.Config{}, args[1], args[2:]); err != nil {
			s.refuse(args[0], "this shell lacks a part of the format: "+err.Error())
		}
	}
}
