package main

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/u-root/u-root/pkg/core"
	"github.com/u-root/u-root/pkg/core/base64"
	"github.com/u-root/u-root/pkg/core/cat"
	"github.com/u-root/u-root/pkg/core/chmod"
	"github.com/u-root/u-root/pkg/core/cp"
	"github.com/u-root/u-root/pkg/core/mkdir"
	"github.com/u-root/u-root/pkg/core/mktemp"
	"github.com/u-root/u-root/pkg/core/mv"
	"github.com/u-root/u-root/pkg/core/rm"
	"github.com/u-root/u-root/pkg/core/touch"
	"mvdan.cc/sh/v3/interp"
)

// binaries is the folder in which scripts expect programs.
const binaries = "/usr/bin"

// findRunner returns the function for a program, or nil.
func findRunner(name string) func(*process) error {
	switch name {
	case "base64":
		return ofURoot(base64.New)
	case "cat":
		return ofURoot(cat.New)
	case "chmod":
		return ofURoot(chmod.New)
	case "cp":
		return ofURoot(cp.New)
	case "mkdir":
		return ofURoot(mkdir.New)
	case "mktemp":
		return ofURoot(mktemp.New)
	case "mv":
		return ofURoot(mv.New)
	case "rm":
		return ofURoot(rm.New)
	case "touch":
		return ofURoot(touch.New)
	}
	return own()[name]
}

// own returns the programs of this package.
func own() map[string]func(*process) error {
	return map[string]func(*process) error{
		"basename": basename, "bash": shell, "curl": curl, "cut": cut, "date": date, "dirname": dirname, "env": env,
		"find": find, "grep": grep, "gunzip": zip, "gzip": zip, "head": head, "hostname": hostname, "jq": jq, "ls": ls, "md5sum": checksum, "nproc": nproc, "rmdir": rmdir, "sed": sed,
		"seq": seq, "sh": shell, "sha1sum": checksum, "sha256sum": checksum, "sha512sum": checksum, "sleep": sleep, "sort": sortLines, "tac": tac, "tail": tailLines, "tar": archiver, "tee": tee, "timeout": timeout,
		"tr": tr, "uname": uname, "uniq": uniq, "wc": wc, "whoami": whoami, "xargs": xargs, "zcat": zip,
	}
}

// ofURoot runs a program of u-root.
func ofURoot(create func() core.Command) func(*process) error {
	return func(p *process) error {
		p.useOperands()
		c := create()
		c.SetIO(p.stdin(), p.Stdout, p.Stderr)
		c.SetWorkingDir(p.Dir)
		c.SetLookupEnv(func(name string) (string, bool) {
			v := p.Env.Get(name)
			return v.Str, v.Set
		})
		err := c.RunContext(p.ctx, p.args...)
		if err != nil && strings.Contains(err.Error(), "flag provided but not defined") { // package flag has no type for it
			return fmt.Errorf("%w: %w", errUsage, err)
		}
		return err
	}
}

// execute runs a program, as the shell's handler.
func (s *script) execute(ctx context.Context, args []string) error {
	p := &process{HandlerContext: interp.HandlerCtx(ctx), ctx: ctx, name: args[0], args: args[1:], script: s}
	if dir, name := filepath.Split(args[0]); dir != "" && !strings.HasSuffix(dir, "bin/") {
		p.args = args
		return p.end(shell(p))
	} else if run := findRunner(name); run != nil {
		p.name = name
		return p.end(run(p))
	}
	problem := "command not found: " + advice(p.name)
	s.refuse(p.name, problem)
	fmt.Fprintf(p.Stderr, "%s: %s\n", p.name, problem)
	return interp.ExitStatus(exitNotFound)
}

// prepareCall checks each command before it runs. It lets `command -v` and `which` find the programs, which are no files.
func (s *script) prepareCall(_ context.Context, args []string) ([]string, error) {
	s.checkBuiltin(args)
	if len(args) == 3 && args[0] == "command" && args[1] == "-v" || len(args) == 2 && args[0] == "which" {
		name := args[len(args)-1]
		if findRunner(name) != nil {
			return []string{"echo", filepath.Join(binaries, name)}, nil
		}
		if !interp.IsBuiltin(name) {
			s.refuse(name, "command not found: "+advice(name))
		}
		if args[0] == "which" {
			return []string{"false"}, nil
		}
	}
	return args, nil
}

// advice says what to use instead of a program that does not exist.
func advice(name string) string {
	switch name = strings.TrimRight(name, "0123456789."); name {
	case "python", "pip", "uv":
		return "write the script as a task in Python, whose packages windrow push installs"
	case "node", "npm", "npx":
		return "write the script as a task in JavaScript"
	case "psql", "mysql", "sqlite":
		return "use the task windrow.sql, or a driver in a task in Python"
	case "aws", "s3cmd":
		return "use the tasks windrow.s3_get and windrow.s3_put, or boto3 in a task in Python"
	case "mail", "sendmail":
		return "use the task windrow.mail"
	case "awk", "perl", "ruby":
		return "use cut, sed or jq, or a task in Python"
	case "docker", "kubectl", "podman", "ssh", "scp", "rsync", "git", "sudo", "systemctl":
		return "a sandbox reaches other systems only through connections: use their HTTP API, with curl or in a task in Python"
	case "wget":
		return "use curl"
	}
	return "a sandbox has only the programs in docs/reference/builtin-tasks.md. Write it as a task in Python, or compile the program to WebAssembly and upload it as a module"
}
