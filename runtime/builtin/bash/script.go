package main

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"strings"
	"sync"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/interp"
	"mvdan.cc/sh/v3/syntax"
)

// script is a shell with its standard streams.
type script struct {
	env            map[string]string
	stdin          io.Reader
	stdout, stderr io.Writer
	dial           func(ctx context.Context, network, address string) (net.Conn, error)
	dir            string // /tmp by default
	name           string // $0, bash by default
	accesses       *accessLog
	functions      sync.Map // the names that the script defines, also with source or eval in a background job
	// refuse is called for each missing program or part of one. See runChecked.
	refuse func(program, problem string)
}

// syntaxError is the exit code of a script that is not valid.
const syntaxError = 2

// run executes a script, and returns its exit code. It returns an error only if the script
// did not end, for example at the soft time limit.
func (s *script) run(ctx context.Context, text string, params ...string) (int, error) {
	file, err := syntax.NewParser().Parse(strings.NewReader(text), cmp.Or(s.name, "bash"))
	if err != nil {
		_, err = io.WriteString(s.stderr, err.Error()+"\n")
		return syntaxError, err
	}
	s.checkSyntax(file)
	s.addFunctions(file)
	if s.dir == "" {
		s.dir = os.TempDir()
	}
	runner, err := interp.New(
		interp.Env(loggedEnviron{expand.ListEnviron(s.environment()...), s.accesses}), interp.Dir(s.dir), interp.StdIO(s.stdin, s.stdout, s.stderr),
		interp.Params(append([]string{"--"}, params...)...), interp.OpenHandler(s.open), interp.CallHandler(s.prepareCall),
		interp.StatHandler(s.stat), interp.AccessHandler(s.access), interp.ReadDirHandler2(s.globber(file)),
		interp.ProcSubstHandler(s.substitute),
		interp.ExecHandlers(func(interp.ExecHandlerFunc) interp.ExecHandlerFunc { return s.execute }),
	)
	if err != nil {
		return 0, err
	}
	err = runner.Run(ctx, file)
	if err != nil && ctx.Err() != nil {
		return 0, ctx.Err() // the exit code of an interrupted command is not the script's answer
	}
	if code, ok := errors.AsType[interp.ExitStatus](err); ok {
		return int(code), nil
	}
	return 0, err
}

func (s *script) addFunctions(file *syntax.File) {
	syntax.Walk(file, func(node syntax.Node) bool {
		if f, ok := node.(*syntax.FuncDecl); ok && f.Name != nil {
			s.functions.Store(f.Name.Value, true)
		}
		return true
	})
}

func (s *script) hasFunction(name string) bool {
	_, ok := s.functions.Load(name)
	return ok
}

// environment returns the variables of the script. Its own replace the defaults.
func (s *script) environment() []string {
	all := map[string]string{"HOME": os.TempDir(), "PATH": binaries, "LANG": "C.UTF-8", "USER": "windrow"}
	maps.Copy(all, s.env)
	var list []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		list = append(list, name+"="+all[name])
	}
	return list
}

// open opens a file for a redirection. The sandbox has no devices, so those that scripts
// use are here.
func (s *script) open(ctx context.Context, path string, flag int, perm os.FileMode) (io.ReadWriteCloser, error) {
	streams := interp.HandlerCtx(ctx)
	switch path {
	case "/dev/null":
		return device{strings.NewReader(""), io.Discard}, nil
	case "/dev/stdin", "/dev/fd/0":
		return device{streams.Stdin, io.Discard}, nil
	case "/dev/stdout", "/dev/fd/1":
		return device{strings.NewReader(""), streams.Stdout}, nil
	case "/dev/stderr", "/dev/fd/2", "/dev/tty":
		return device{strings.NewReader(""), streams.Stderr}, nil
	}
	if isDevice(path) {
		s.refuse("bash", "the sandbox lacks "+path)
	}
	s.accesses.add(accessOf(flag), streams.Dir, path)
	file, err := interp.DefaultOpenHandler()(ctx, path, flag, perm)
	if errors.Is(err, os.ErrPermission) {
		err = errors.New(path + ": tasks can write only to /tmp")
	}
	return file, err
}

// isDevice reports whether Linux itself provides a file.
func isDevice(path string) bool {
	return strings.HasPrefix(path, "/dev/") || strings.HasPrefix(path, "/proc/") || strings.HasPrefix(path, "/sys/")
}

// device is a file that needs no closing.
type device struct {
	io.Reader
	io.Writer
}

// Close implements io.Closer.
func (device) Close() error { return nil }
